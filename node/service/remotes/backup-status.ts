/**
 * Answers "is it backed up?" from the stored contents of the backup that a restore would take. Rules and the
 * remotes' present totals play no part: a restore knows only the replicas that its backup lists.
 */

import type { RemoteId } from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import {
  type CountedBackup,
  doubtSince,
  emptyScope,
  readCountedBackup,
  scopeOf,
} from "../../catalog/remotes/backup-contents.ts";
import { isFinished, isPartial } from "../../catalog/remotes/backups.ts";
import { readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { currentFileTotals } from "../../catalog/tables/totals.ts";
import { currentRemotes, currentUntil, type RemoteView } from "../../maintenance/health/remote-state.ts";
import type { ServiceOptions } from "../options.ts";
import { bucketTotalsFor } from "../read/bucket-usage.ts";
import type { Grant } from "../request/grant.ts";
import { listsWhole } from "../request/scan-scope.ts";
import { type RemoteStatus, remoteStatus } from "./remote-status.ts";
import type { BackupStatus } from "./types.ts";

type Options = Pick<ServiceOptions, "replication" | "gossip" | "clock">;
type Reason = BackupStatus["reason"];
type Source = CountedBackup & { readonly remote: RemoteStatus };

/** Whether there are files now. `perhaps`: the records have no bytes, so they may all be folder markers. */
type HasFiles = boolean | "perhaps";

interface Subject {
  readonly scope: string;
  readonly hasFiles: HasFiles;
}

const nothing = { state: "none", files: 0, missing: { excluded: 0, waiting: 0, unavailable: 0, versions: 0 } } as const;

/**
 * The answer for the store, a grant's client, or one of its buckets. Undefined if the key may not list all of that, or
 * if it was not counted. `bucket` ends with `/`.
 */
export function backupStatus(options: Options, grant?: Grant, bucket?: string): BackupStatus | undefined {
  const { replication, gossip, clock } = options;
  const { catalog } = replication;
  const hasFiles = hasFilesNow(options, grant, bucket);
  if (hasFiles === undefined) return undefined;
  const remotes = currentRemotes(replication, gossip).map((each) => remoteStatus(catalog, each, clock.wallMs()));
  if (remotes.length === 0) return { ...nothing, reason: "no-remote" };
  const source = newestSource(catalog, remotes);
  if (!("backup" in source)) return source;
  const status = judge({ scope: scopeOf(grant?.clientId, bucket), hasFiles }, source, remotes);
  // Also for plain files, because that key seals the remote's own secrets.
  const needsKey = status !== undefined && status.files > 0 && readClusterKeys(catalog).keys.length > 0;
  return needsKey ? { ...status, needsEncryptionKey: true } : status;
}

function hasFilesNow({ replication }: Options, grant?: Grant, bucket?: string): HasFiles | undefined {
  const { catalog } = replication;
  const bySums = (sums: { readonly files: number; readonly bytes: number } | undefined): HasFiles | undefined =>
    sums && sums.files > 0 && (sums.bytes > 0 || "perhaps");
  if (grant === undefined) return bySums(currentFileTotals(replication.totals()));
  if (bucket === undefined) return listsWhole(grant, "") ? bySums(readClient(catalog, grant.clientId)) : undefined;
  const totals = bucketTotalsFor(catalog, grant, bucket);
  return totals && totals.current.files > totals.folderMarkers;
}

/** If no remote has a backup that counts, returns the answer that says why the last one has none. */
function newestSource(catalog: CatalogView, remotes: readonly RemoteStatus[]): Source | BackupStatus {
  let newest: Source | undefined;
  let refusal: BackupStatus = nothing;
  for (const remote of remotes) {
    const counted = obstacleOf(remote) ?? readCountedBackup(catalog, remote.record);
    if (typeof counted === "string") refusal = { ...nothing, reason: counted, remote: remote.record.name };
    else if (counted.backup.index > (newest?.backup.index ?? 0)) newest = { ...counted, remote };
  }
  return newest ?? refusal;
}

/** Why nothing on the remote can be relied on. */
function obstacleOf({ record, condition }: RemoteView): Reason {
  if (record.state !== "active") return "draining";
  if (record.isForeign === true || record.isReadOnly === true || condition === "foreign") return "foreign";
  return condition === "refused" ? "refused" : undefined;
}

/** Silence is no evidence of loss. */
function warningOf({ condition, isBackupOverdue, isPointStalled }: RemoteStatus): Reason {
  if (condition === "unreachable" || condition === "unknown") return "unreachable";
  return isBackupOverdue || isPointStalled ? "overdue" : undefined;
}

/** Whether a cluster that is restored from `source` can read the replicas on `remote`. */
function isReadable(remote: RemoteStatus, source: Source): boolean {
  if (remote === source.remote) return true;
  // The backup has the address and the key that the other remote had at its time.
  if (remote.record.changedBy > source.backup.index) return false;
  return (obstacleOf(remote) ?? doubtSince(source.backup, remote.record)) === undefined;
}

function judge(
  { scope, hasFiles }: Subject,
  source: Source,
  remotes: readonly RemoteStatus[],
): BackupStatus | undefined {
  const { contents } = source;
  const counted = contents.scopes.find((each) => each.scope === scope);
  if (counted === undefined && contents.isTruncated) return undefined;
  const { saved, excluded, waiting, damaged, missingVersions } = counted ?? emptyScope(scope);
  const filesOn = (id: RemoteId) => saved.find(({ remoteId }) => remoteId === id)?.files ?? 0;
  const holders = remotes.filter((each) => filesOn(each.record.id) > 0 && isReadable(each, source));
  const files = holders.reduce((sum, { record }) => sum + filesOn(record.id), 0);
  const unavailable = saved.reduce((sum, each) => sum + each.files, damaged - files);
  const named = [source.remote, ...holders].find((each) => warningOf(each) !== undefined) ?? source.remote;
  const facts = {
    remote: named.record.name,
    reason: warningOf(named),
    ...([source.remote, ...holders].some((each) => each.sharesDiskWith ?? each.record.isOnOwnMachine) && {
      sharesDisk: true as const,
    }),
    files,
    missing: { excluded, waiting, unavailable, versions: missingVersions },
  };
  const needsBackup = hasFiles === "perhaps" ? excluded + waiting + unavailable > 0 : hasFiles;
  if (files === 0) return needsBackup ? { ...facts, state: "none" } : { ...facts, ...nothing, state: "empty" };
  if (excluded + waiting + unavailable > 0) return { ...facts, state: "partial" };
  const missing = { ...facts.missing, waiting: scope === scopeOf() ? waitingAfter(source) : 0 };
  return { ...facts, missing, state: "complete", until: currentUntil(source.remote, source.backup) };
}

/** The files that a later, partial backup lacks. */
function waitingAfter({ backup, remote }: Source): number {
  const newest = remote.record.backups.findLast(isFinished) ?? backup;
  return isPartial(newest) ? (newest.summary?.missingFiles ?? 0) : 0;
}
