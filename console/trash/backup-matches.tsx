/** The part of a search for deleted files that only the backup has. Each file comes back from its newest point. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { RecoveryPoint, SavedFile } from "../../client/index.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Time } from "../components/time.tsx";
import { FileIcon } from "../files/list/file-icon.tsx";
import { bytes, dateTime } from "../format.ts";
import { PointDialog } from "../past/point-dialog.tsx";
import { OutcomeList } from "../past/restore-dialog.tsx";
import { type BackupSearch, noSearch, searchFurther, waitForTyping } from "../state/history/from-backup.ts";
import type { RestoreOutcome } from "../state/history/past.ts";
import { pastLink } from "../state/route.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";

interface BackupMatchesProps {
  readonly folder: string;
  readonly search: string;
  /** What the same search has found in the trash, which has those files' last content. */
  readonly trashed: readonly { readonly name: string }[];
}

interface Chosen {
  readonly name: string;
  readonly point: RecoveryPoint;
}

const parentOf = (name: string) => name.slice(0, name.lastIndexOf("/") + 1);

export function BackupMatches({ folder, search, trashed }: BackupMatchesProps) {
  const [step, setStep] = useState(0);
  const [chosen, setChosen] = useState<Chosen>();
  const [outcome, setOutcome] = useState<RestoreOutcome>();
  const [restored, setRestored] = useState<readonly string[]>([]);
  const query = useQuery(`${step}`, async (signal): Promise<BackupSearch> => {
    if (step === 0) await waitForTyping(signal);
    const api = client.peek();
    return api ? await searchFurther(api, found, { prefix: folder, words: search, signal }) : noSearch;
  });
  const found: BackupSearch = query.data ?? noSearch;
  const isSearching = query.key !== `${step}`;
  const hidden = new Set([...trashed.map(({ name }) => name), ...restored]);
  const files = found.files.filter(({ name }) => !hidden.has(name) && !name.endsWith("/"));
  const { matches: strings } = text.value.fromBackup;
  const { columns } = text.value.files;
  return (
    <section class="backup-matches">
      <h2>{strings.title}</h2>
      {outcome !== undefined && (
        <div class="history-report" role="status">
          <OutcomeList outcome={outcome} folder="" tense="done" isFromBackup />
        </div>
      )}
      {files.length > 0 && (
        <table class="pick-table" aria-label={strings.title}>
          <thead>
            <tr>
              <th scope="col">{columns.name}</th>
              <th scope="col" class="size">
                {columns.size}
              </th>
              <th scope="col" class="time">
                {strings.lastPoint}
              </th>
              <td class="action" />
            </tr>
          </thead>
          <tbody>
            {files.map((file) => (
              <Match key={file.name} file={file} folder={folder} onChoose={setChosen} />
            ))}
          </tbody>
        </table>
      )}
      {!isSearching && <ErrorMessage error={query.error} />}
      <div class="history-note">
        <p role="status">
          {isSearching && strings.searching}
          {!isSearching && found.next === null && files.length === 0 && strings.none}
          {!isSearching && typeof found.next === "string" && strings.upTo(escapeUnprintable(found.next))}
        </p>
        {!isSearching && found.next !== null && <Button onClick={() => setStep(step + 1)}>{strings.more}</Button>}
      </div>
      {found.damagedPoints > 0 && <p class="history-note warning">{strings.damaged(found.damagedPoints)}</p>}
      {found.unknownPoints > 0 && <p class="history-note warning">{strings.unknown(found.unknownPoints)}</p>}
      {chosen !== undefined && (
        <PointDialog
          timeMs={Date.parse(chosen.point.at)}
          point={chosen.point.id}
          folder={parentOf(chosen.name)}
          targets={[{ type: "file", name: chosen.name }]}
          onRestored={(result) => {
            setOutcome(result);
            setRestored([...restored, ...result.revertedNames]);
          }}
          onClose={() => setChosen(undefined)}
        />
      )}
    </section>
  );
}

interface MatchProps {
  readonly file: SavedFile;
  readonly folder: string;
  readonly onChoose: (chosen: Chosen) => void;
}

/** The name links to the file's folder in that point, where the whole folder can be restored. */
function Match({ file: { name, states }, folder, onChoose }: MatchProps) {
  const { fromBackup, history } = text.value;
  const state = states.find(({ change }) => change !== "lost") ?? states[0];
  if (state === undefined) return null;
  const { last: point, size, change, mayBeDamaged } = state;
  const intact = states.find((each) => each.change !== "lost" && each.mayBeDamaged !== true)?.last;
  const linkTo = ({ at, id }: RecoveryPoint) => pastLink(Date.parse(at), parentOf(name), id);
  const path = escapeUnprintable(name.slice(folder.length));
  return (
    <tr>
      <th scope="row">
        <span class="entry">
          <FileIcon name={name} />
          <a href={linkTo(point)}>{path}</a>
        </span>
        {mayBeDamaged && (
          <small class="backup-lacking">
            {fromBackup.matches.mayBeDamaged}{" "}
            {intact && <a href={linkTo(intact)}>{fromBackup.matches.intact(dateTime(intact.at))}</a>}
          </small>
        )}
      </th>
      <td class="size">{bytes(size)}</td>
      <td class="time">
        <Time at={point.at} />
      </td>
      <td class="action">
        {change === "lost" ? (
          <span class="change lost">{fromBackup.matches.lost}</span>
        ) : (
          <Button aria-label={fromBackup.matches.restore(path)} onClick={() => onChoose({ name, point })}>
            {history.restore}
          </Button>
        )}
      </td>
    </tr>
  );
}
