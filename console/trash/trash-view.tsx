/**
 * The Trash page: the deleted and replaced files of a folder that are still kept. They can be viewed, restored or deleted
 * for good. An administrator's search also covers the backup.
 */

import { useMemo, useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { FileVersion } from "../../client/index.ts";
import { EarlierNote } from "../buckets/earlier-note.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Breadcrumbs } from "../components/breadcrumbs.tsx";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { SearchField } from "../components/search-field.tsx";
import { VersionViewer } from "../files/details/version-viewer.tsx";
import { dateTime } from "../format.ts";
import { BackupNote, usePoints } from "../past/backup-note.tsx";
import { may } from "../state/access/own-key.ts";
import { maxTrashFiles, replacedRows, trashRows } from "../state/history/trash.ts";
import { finishedJobs, runTrashJob, type Skipped, stopTrashJob, trashJob } from "../state/history/trash-job.ts";
import { filesLink, replaceRoute, route, trashLink } from "../state/route.ts";
import { client, owner } from "../state/session.ts";
import { take } from "../state/take.ts";
import { text } from "../text/text.ts";
import { BackupMatches } from "./backup-matches.tsx";
import { OmittedSettings } from "./omitted-settings.tsx";
import { PickTable } from "./pick-table.tsx";
import { ReplacedFiles } from "./replaced-files.tsx";
import { RetentionNote } from "./retention-note.tsx";
import { TrashActions } from "./trash-actions.tsx";
import { trashColumns } from "./trash-columns.tsx";

/** The most skipped files that are named. */
const maxNames = 1000;

export function TrashView() {
  const current = route.value;
  if (current.view !== "trash") return null;
  return <TrashFolder key={`${owner.value} ${current.folder}`} folder={current.folder} file={current.file} />;
}

function TrashFolder({ folder, file }: { readonly folder: string; readonly file: string | undefined }) {
  const [search, setSearch] = useState("");
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const [opened, setOpened] = useState<string>();
  const [ruleChanges, setRuleChanges] = useState(0);
  const { data, error } = useQuery(`${finishedJobs.value} ${ruleChanges}`, async (signal) => {
    let isPartial = false;
    const onPartial = () => (isPartial = true);
    const read = async (onlyDeleted: boolean) => {
      const listed = client.peek()?.versions.list({ prefix: folder, deleted: onlyDeleted, signal, onPartial });
      return listed === undefined ? [] : await take(listed, maxTrashFiles);
    };
    const [versions, kept] = await Promise.all([read(true), read(false)]);
    return { versions, kept, isPartial };
  });
  const deleted = data?.versions;
  const rows = useMemo(() => trashRows(deleted ?? [], folder, search), [deleted, search]);
  const replaced = useMemo(() => replacedRows(data?.kept ?? [], deleted ?? [], folder, search), [data, search]);
  const { trash: strings, files, loading } = text.value;
  const viewed = deleted?.find(({ name }) => name === (opened ?? file));
  const searchesBackup = usePoints().length > 0 && search.trim() !== "";
  const closeViewer = () => {
    setOpened(undefined);
    replaceRoute(trashLink(folder));
  };
  const restoreViewed = (version: FileVersion) => {
    closeViewer();
    void runTrashJob("restore", [version]);
  };
  const isTruncated = deleted?.length === maxTrashFiles;
  return (
    <div class="history-page">
      <div class="toolbar">
        <Breadcrumbs root={strings.title} folder={folder} link={trashLink} />
        <SearchField label={strings.search} value={search} onInput={setSearch} />
      </div>
      <RetentionNote folder={folder} onChange={() => setRuleChanges(ruleChanges + 1)} />
      <EarlierNote folder={folder} />
      <BackupNote folder={folder} />
      <JobReport />
      <ErrorMessage error={error} />
      {data?.isPartial === true && <p class="dim">{files.partial(folder)}</p>}
      {isTruncated && <p class="history-note warning">{strings.truncated(maxTrashFiles)}</p>}
      {deleted === undefined && error === undefined && <p class="loading">{loading}</p>}
      {deleted !== undefined && rows.length === 0 && (
        <NoDeletedFiles search={search} searchesBackup={searchesBackup} hasReplaced={replaced.length > 0} />
      )}
      {rows.length > 0 && (
        <>
          <TrashActions folder={folder} rows={rows} picked={picked} onStart={() => setPicked(new Set())} />
          <PickTable
            label={strings.title}
            folder={folder}
            rows={rows}
            columns={trashColumns(deleted?.some(({ deletedBy }) => deletedBy !== undefined) === true)}
            linkOf={({ name }) => trashLink(name)}
            picked={picked}
            onPick={setPicked}
            onOpen={setOpened}
          />
        </>
      )}
      <ReplacedFiles folder={folder} rows={replaced} isTruncated={data?.kept.length === maxTrashFiles} />
      {searchesBackup && (
        <BackupMatches key={`${finishedJobs.value} ${search}`} folder={folder} search={search} trashed={rows} />
      )}
      {viewed !== undefined && (
        <VersionViewer
          key={viewed.name}
          entry={viewed}
          content={viewed}
          onClose={closeViewer}
          onRestore={may("add", viewed.name) ? () => restoreViewed(viewed) : undefined}
        />
      )}
    </div>
  );
}

interface NoDeletedFilesProps {
  readonly search: string;
  readonly searchesBackup: boolean;
  readonly hasReplaced: boolean;
}

function NoDeletedFiles({ search, searchesBackup, hasReplaced }: NoDeletedFilesProps) {
  const { trash: strings, files } = text.value;
  const isSearch = search.trim() !== "";
  if (hasReplaced) return <p class="history-note">{isSearch ? strings.noDeletedMatch : strings.empty}</p>;
  if (searchesBackup) return <p class="history-note">{strings.noMatch}</p>;
  return <p class="history-empty">{isSearch ? files.noMatch(search) : strings.empty}</p>;
}

function JobReport() {
  const job = trashJob.value;
  const { trash: strings, deposits } = text.value;
  if (job === undefined) return null;
  const { action, done, total, skipped, returned, copies, error, isFinished } = job;
  const dismiss = () => {
    trashJob.value = undefined;
  };
  const reasonOf = (file: Skipped) => {
    if (file.reason !== "locked") return strings.reasons[file.reason];
    return Number.isFinite(file.untilMs) ? strings.reasons.locked(dateTime(file.untilMs)) : strings.reasons.held;
  };
  return (
    <div class="history-report">
      <div class="history-note">
        <p role="status">{strings.done[action.startsWith("restore") ? "restore" : "purge"](done, total)}</p>
        <Button class="quiet" onClick={isFinished ? dismiss : stopTrashJob}>
          {isFinished ? deposits.dismiss : deposits.stop}
        </Button>
      </div>
      <ErrorMessage error={error} />
      <OmittedSettings buckets={returned} />
      {copies.length > 0 && (
        <ul class="name-list" aria-label={strings.replaced.copies} tabIndex={0}>
          {copies.slice(0, maxNames).map((name) => (
            <li key={name}>
              <a href={filesLink(name)}>{escapeUnprintable(name)}</a>
            </li>
          ))}
        </ul>
      )}
      {skipped.length > 0 && (
        <ul class="name-list" aria-label={strings.skipped} tabIndex={0}>
          {skipped.slice(0, maxNames).map((file) => (
            <li key={file.name}>
              <bdi>{escapeUnprintable(file.name)}</bdi>: <em>{reasonOf(file)}</em>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
