/** The time travel page: a folder as it was at a chosen time, what has changed since, and restoring all or some of it. */

import { useMemo, useState } from "preact/hooks";
import { useQuery } from "../components/async-hooks.ts";
import { Breadcrumbs } from "../components/breadcrumbs.tsx";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { VersionViewer } from "../files/details/version-viewer.tsx";
import { dateTime } from "../format.ts";
import { mayWithin } from "../state/files/own-folders.ts";
import {
  changeRows,
  folderRows,
  isRestorable,
  maxPastEntries,
  type PastListing,
  type PastRow,
  type RestoreOutcome,
  type RestoreTarget,
  readPast,
  tallyOf,
} from "../state/history/past.ts";
import { filesLink, pastLink, replaceRoute, route } from "../state/route.ts";
import { client, owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { RetentionNote } from "../trash/retention-note.tsx";
import { PastTable, tallyText } from "./past-table.tsx";
import { OutcomeList, RestoreDialog } from "./restore-dialog.tsx";
import { TimePicker } from "./time-picker.tsx";

interface PastFolderProps {
  readonly timeMs: number;
  readonly folder: string;
  readonly file: string | undefined;
}

export function PastView() {
  const current = route.value;
  const { past: strings, files } = text.value;
  if (current.view !== "past") return null;
  const { timeMs, folder, file } = current;
  return (
    <div class="history-page">
      <div class="toolbar">
        <Breadcrumbs root={files.root} folder={folder} link={(name) => pastLink(timeMs, name)} />
        <a class="button" href={filesLink(folder)}>
          {strings.leave}
        </a>
      </div>
      <TimePicker timeMs={timeMs} folder={folder} />
      {timeMs > Date.now() && <p class="history-note warning">{strings.future}</p>}
      <PastFolder key={`${owner.value} ${timeMs} ${folder}`} timeMs={timeMs} folder={folder} file={file} />
    </div>
  );
}

/** Reads the folder's own entries and the changes at any depth separately, because the changes take longer. */
function usePast({ timeMs, folder }: PastFolderProps) {
  const [reads, setReads] = useState(0);
  const read = (options: { readonly delimiter?: "/"; readonly changed?: true }) => async (signal: AbortSignal) => {
    const api = client.peek();
    return api && (await readPast(api, { at: new Date(timeMs), prefix: folder, signal, ...options }));
  };
  const [entries, changes] = [
    useQuery(`${reads}`, read({ delimiter: "/" })),
    useQuery(`${reads}`, read({ changed: true })),
  ];
  const reload = () => setReads((count) => count + 1);
  return { entries: entries.data, changes: changes.data, error: entries.error ?? changes.error, reload };
}

function PastFolder(props: PastFolderProps) {
  const { timeMs, folder, file } = props;
  const { entries, changes, error, reload } = usePast(props);
  const [onlyChanges, setOnlyChanges] = useState(false);
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const [targets, setTargets] = useState<readonly (RestoreTarget | PastRow)[]>();
  const [opened, setOpened] = useState<string>();
  const [outcome, setOutcome] = useState<RestoreOutcome>();
  const rows = useMemo(() => {
    const changed = changes?.files ?? [];
    return onlyChanges ? changeRows(changed) : entries && folderRows(entries, changed, folder);
  }, [entries, changes, onlyChanges]);
  const tally = useMemo(() => changes && tallyOf(changes.files), [changes]);
  const { past: strings, loading } = text.value;
  const chosen = (rows ?? []).filter((row) => picked.has(row.name) && isRestorable(row));
  const hasGap = entries !== undefined && timeMs < entries.completeSinceMs;
  const isTruncated = entries?.isTruncated === true || changes?.isTruncated === true;
  const canRestore = tally !== undefined && isRestorable({ type: "folder", name: folder, existed: true, tally });
  const mayRestore = mayWithin("put", folder);
  const viewed = (onlyChanges ? changes : entries)?.files.find(({ name }) => name === (opened ?? file));
  const closeViewer = () => {
    setOpened(undefined);
    replaceRoute(pastLink(timeMs, folder));
  };
  const restoreViewed = () => {
    closeViewer();
    setTargets(changeRows(viewed === undefined ? [] : [viewed]));
  };
  return (
    <>
      {hasGap && <Gap listing={entries} folder={folder} onChange={reload} />}
      {outcome !== undefined && <Report outcome={outcome} folder={folder} />}
      <ErrorMessage error={error} />
      {entries?.isPartial === true && <p class="dim">{text.value.files.partial(folder)}</p>}
      {isTruncated && <p class="history-note warning">{strings.truncated(maxPastEntries)}</p>}
      {rows === undefined && error === undefined && <p class="loading">{loading}</p>}
      {rows !== undefined && (
        <div class="pick-bar">
          <p role="status">{tally === undefined ? strings.comparing : strings.summary(tallyText(tally), hasGap)}</p>
          <label>
            <input type="checkbox" checked={onlyChanges} onChange={() => setOnlyChanges(!onlyChanges)} />
            {strings.onlyChanges}
          </label>
          {mayRestore && (
            <Button
              class="primary"
              disabled={!canRestore && !isTruncated}
              onClick={() => setTargets(chosen.length > 0 ? chosen : [{ type: "folder", name: folder }])}
            >
              {chosen.length > 0 ? strings.restoreSome(chosen.length) : strings.restoreAll}
            </Button>
          )}
        </div>
      )}
      {rows?.length === 0 && !onlyChanges && <p class="history-empty">{hasGap ? strings.noTrace : strings.empty}</p>}
      {rows !== undefined && rows.length > 0 && (
        <PastTable timeMs={timeMs} folder={folder} rows={rows} picked={picked} onPick={setPicked} onOpen={setOpened} />
      )}
      {viewed !== undefined && viewed.past !== null && (
        <VersionViewer
          key={viewed.name}
          entry={{ name: viewed.name, ...viewed.past }}
          content={viewed.past}
          onClose={closeViewer}
          onRestore={viewed.change === "unchanged" || !mayRestore ? undefined : restoreViewed}
        />
      )}
      {targets !== undefined && (
        <RestoreDialog
          timeMs={timeMs}
          folder={folder}
          targets={targets}
          notes={[...(hasGap ? [strings.gapNote] : []), ...(targets.some(isMovedFile) ? [strings.movedNote] : [])]}
          onRestored={(result) => {
            setOutcome(result);
            setPicked(new Set());
          }}
          onClose={() => {
            setTargets(undefined);
            reload(); // a restore that failed may have done part of its work
          }}
        />
      )}
    </>
  );
}

function isMovedFile(target: RestoreTarget | PastRow): boolean {
  return "file" in target && target.file.change === "moved";
}

interface GapProps {
  readonly listing: PastListing;
  readonly folder: string;
  readonly onChange: () => void;
}

/** Explains that the history does not reach back to the chosen time, and how long the folder keeps its history. */
function Gap({ listing, folder, onChange }: GapProps) {
  const { past: strings } = text.value;
  return (
    <>
      <p class="history-note warning">{strings.gap(dateTime(listing.completeSinceMs))}</p>
      <RetentionNote folder={folder} onChange={onChange} />
    </>
  );
}

function Report({ outcome, folder }: { readonly outcome: RestoreOutcome; readonly folder: string }) {
  const { past: strings } = text.value;
  return (
    <div class="history-report" role="status">
      <OutcomeList outcome={outcome} folder={folder} tense="done" />
      {outcome.plannedAt !== undefined && (
        <a href={pastLink(Date.parse(outcome.plannedAt) - 1, folder)}>{strings.beforeRestore}</a>
      )}
    </div>
  );
}
