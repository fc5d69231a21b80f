/**
 * The Trash page: the deleted files of a folder that are still kept. They can be viewed, restored or deleted for good.
 * An administrator's search also covers the backup.
 */

import { useMemo, useState } from "preact/hooks";
import type { Action } from "../../client/base/rights.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { FileVersion } from "../../client/index.ts";
import { EarlierNote } from "../buckets/earlier-note.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Author } from "../components/author.tsx";
import { Breadcrumbs } from "../components/breadcrumbs.tsx";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { SearchField } from "../components/search-field.tsx";
import { Time } from "../components/time.tsx";
import { VersionViewer } from "../files/details/version-viewer.tsx";
import { bytes, dateTime } from "../format.ts";
import { BackupNote, usePoints } from "../past/backup-note.tsx";
import { may } from "../state/access/own-key.ts";
import { lockEndMs } from "../state/files/lock-end.ts";
import { mayWithin } from "../state/files/own-folders.ts";
import {
  deleterOf,
  fileCount,
  keptAmongNewest,
  maxTrashFiles,
  type TrashRow,
  trashRows,
} from "../state/history/trash.ts";
import { finishedJobs, runTrashJob, type Skipped, stopTrashJob, trashJob } from "../state/history/trash-job.ts";
import { replaceRoute, route, trashLink } from "../state/route.ts";
import { client, owner } from "../state/session.ts";
import { take } from "../state/take.ts";
import { text } from "../text/text.ts";
import { BackupMatches } from "./backup-matches.tsx";
import { OmittedSettings } from "./omitted-settings.tsx";
import { type Column, PickTable } from "./pick-table.tsx";
import { RetentionNote } from "./retention-note.tsx";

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
    const listed = client.peek()?.versions.list({ prefix: folder, deleted: true, signal, onPartial });
    const versions = listed === undefined ? [] : await take(listed, maxTrashFiles);
    return { versions, isPartial };
  });
  const deleted = data?.versions;
  const rows = useMemo(() => trashRows(deleted ?? [], folder, search), [deleted, search]);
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
        <p class={searchesBackup ? "history-note" : "history-empty"}>
          {searchesBackup ? strings.noMatch : search.trim() === "" ? strings.empty : files.noMatch(search)}
        </p>
      )}
      {rows.length > 0 && (
        <>
          <TrashActions folder={folder} rows={rows} picked={picked} onStart={() => setPicked(new Set())} />
          <PickTable
            label={strings.title}
            folder={folder}
            rows={rows}
            columns={columns(deleted?.some(({ deletedBy }) => deletedBy !== undefined) === true)}
            linkOf={({ name }) => trashLink(name)}
            picked={picked}
            onPick={setPicked}
            onOpen={setOpened}
          />
        </>
      )}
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

function columns(showsDeleters: boolean): readonly Column<TrashRow>[] {
  const { trash: strings, files } = text.value;
  const deleters: Column<TrashRow> = {
    title: strings.deletedBy,
    kind: "who",
    cell: (row) => {
      const deleter = deleterOf(row.files);
      return deleter === "several" ? strings.severalDeleters : deleter && <Author author={deleter} />;
    },
  };
  return [
    {
      title: files.columns.size,
      kind: "size",
      cell: (row) => (row.name.endsWith("/") ? strings.sum(fileCount(row.files), bytes(row.size)) : bytes(row.size)),
    },
    { title: strings.deleted, kind: "time", cell: ({ deletedMs }) => <Time at={deletedMs} /> },
    ...(showsDeleters ? [deleters] : []),
    {
      title: strings.expires,
      kind: "state",
      cell: ({ deletedMs, expiresMs, files: versions }) => {
        const kept = keptAmongNewest(versions);
        return (
          <>
            {kept !== undefined ? (
              strings.afterNewer(kept.count)
            ) : Number.isFinite(expiresMs) ? (
              <Time at={expiresMs} />
            ) : (
              strings.never
            )}
            {kept !== undefined && expiresMs > Math.max(deletedMs, Date.now()) && Number.isFinite(expiresMs) && (
              <em>
                , {strings.notBefore} <Time at={expiresMs} />
              </em>
            )}
            {kept !== undefined && Number.isFinite(kept.atMostMs) && (
              <em>
                , {strings.atLatest} <Time at={kept.atMostMs} />
              </em>
            )}
            {versions.some((each) => lockEndMs(each) > Date.now()) && <em>, {strings.locked}</em>}
          </>
        );
      },
    },
  ];
}

interface TrashActionsProps {
  readonly folder: string;
  readonly rows: readonly TrashRow[];
  readonly picked: ReadonlySet<string>;
  readonly onStart: () => void;
}

function TrashActions({ folder, rows, picked, onStart }: TrashActionsProps) {
  const [toPurge, setToPurge] = useState<readonly FileVersion[]>();
  const { trash: strings, history, selection, actions } = text.value;
  const chosen = rows.filter(({ name }) => picked.has(name)).flatMap(({ files }) => files);
  const all = rows.flatMap(({ files }) => files);
  const sizeOf = (files: readonly FileVersion[]) => bytes(files.reduce((sum, { size }) => sum + size, 0));
  const isDisabled = (action: Action) =>
    chosen.length === 0 || trashJob.value?.isFinished === false || chosen.some(({ name }) => !may(action, name));
  const start = (...job: Parameters<typeof runTrashJob>) => {
    void runTrashJob(...job);
    onStart();
  };
  return (
    <div class="pick-bar">
      <p class="dim" role="status">
        {chosen.length === 0 && strings.sum(fileCount(all), sizeOf(all))}
        {fileCount(chosen) > 0 && selection.selected(fileCount(chosen), sizeOf(chosen))}
        {chosen.length > 0 && fileCount(chosen) === 0 && actions.onlyFolders.selected(chosen.length)}
      </p>
      {mayWithin("delete", folder) && (
        <Button data-key="Delete" disabled={isDisabled("delete")} onClick={() => setToPurge(chosen)}>
          {strings.purge}
        </Button>
      )}
      {mayWithin("add", folder) && (
        <Button class="primary" disabled={isDisabled("add")} onClick={() => start("restore", chosen)}>
          {history.restore}
        </Button>
      )}
      {toPurge !== undefined && (
        <Confirm
          title={
            fileCount(toPurge) === 0
              ? actions.onlyFolders.deleteTitle(toPurge.length)
              : strings.purgeTitle(fileCount(toPurge), sizeOf(toPurge))
          }
          detail={strings.purgeDetail}
          action={strings.purge}
          isDestructive
          onClose={() => setToPurge(undefined)}
          onConfirm={async () => start("purge", toPurge)}
        />
      )}
    </div>
  );
}

function JobReport() {
  const job = trashJob.value;
  const { trash: strings, deposits } = text.value;
  if (job === undefined) return null;
  const { action, done, total, skipped, returned, error, isFinished } = job;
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
        <p role="status">{strings.done[action](done, total)}</p>
        <Button class="quiet" onClick={isFinished ? dismiss : stopTrashJob}>
          {isFinished ? deposits.dismiss : deposits.stop}
        </Button>
      </div>
      <ErrorMessage error={error} />
      <OmittedSettings buckets={returned} />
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
