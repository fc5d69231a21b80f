/**
 * Decides the `edit` command (change a file's metadata, or move the file) and the `restore` command (make an earlier
 * version current again). Applies from cluster level 4 on; `legacy/decide-edit.ts` has the rules of earlier levels.
 */
import type { LogIndex, NodeId, ReplicaCount } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { epochForAcl, staysPublic } from "../folders/public-access.ts";
import { rulesOf, rulesOfClient } from "../folders/read-folders.ts";
import { countAfterReset, dueRuleAction, dueVersionCount } from "../folders/rule-actions.ts";
import { countReachesVersions } from "../folders/version-counts.ts";
import { withAttributes } from "../model/attributes.ts";
import { type FileMetadata, mergeMetadata, pickReplicaCount, type StoredMetadata } from "../model/file-metadata.ts";
import { hasFeature } from "../model/level.ts";
import { expiryTime } from "../model/locks.ts";
import { originalName } from "../model/names.ts";
import { refuseByRecord, refuseOutdatedCommand } from "../model/preconditions.ts";
import { modifiedAtOf, originOf, updateRecord } from "../model/record-updates.ts";
import { sizeOf } from "../model/seal.ts";
import {
  refuseChangedFile,
  refuseDiscardedVersion,
  refuseLostSource,
  refuseMissingFile,
  refuseMovedVersion,
  refuseS3Version,
  refuseTakenFileName,
} from "../model/stored-refusals.ts";
import type { CatalogView, FileAttributes, FileContext, FileRecord, Outcome } from "../model/types.ts";
import { hasReplica } from "../placement/remote-replica.ts";
import { maxReplicaCount, recountHolders, refuseByCount } from "../placement/replica-count.ts";
import { followLock, replicaByRule, withRemoteReplica } from "../remotes/follow-rule.ts";
import { exemptLocked } from "../remotes/opt-outs.ts";
import { remoteByRule } from "../remotes/read-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { readClient, readFile, readVersionByBlob } from "../tables/read-rows.ts";
import type { TotalsDelta } from "../tables/totals.ts";
import { staysInHistory } from "../versions/write-history.ts";
import { refuseByClient } from "./access/decide-client.ts";
import { blobInfoOf, type DepositWithBytes, deleteUnusedCopies, placeCopies } from "./deposit-copies.ts";
import { refuseDestruction, refuseWeakening } from "./destruction-guards.ts";
import { refuseLeadingSlash } from "./leading-slashes.ts";
import {
  initialReplicaCount,
  keepsCountOnMove,
  makeCurrent,
  refuseLossyRevert,
  type WriteTarget,
  writeTargetOf,
} from "./make-current.ts";
import { migrateVersion } from "./migrate.ts";
import { refuseOverQuota } from "./quota.ts";

type Edit = CommandOf<"edit">;

/**
 * Changes a version's replica count, content type or attributes, or moves a file. A missing file and an impossible
 * replica count are refused before the preconditions are checked (RFC 9110 §13.2.1). An edit that changes nothing keeps
 * the record's version.
 */
export function decideEdit(draft: Draft, context: FileContext, edit: Edit): Outcome {
  const { clientId, name, newName = name } = edit;
  const client = readClient(draft, clientId);
  const clientRefusal = refuseByClient(client, edit);
  if (clientRefusal !== undefined) return clientRefusal;
  const file = readFile(draft, clientId, name);
  if (file === undefined) return refuseMissingFile();
  if (edit.countsAs !== undefined || (file.ended !== undefined && newName !== name)) return refuseOutdatedCommand();
  const { members, level } = draft.cluster;
  const rules = edit.replicas === undefined ? {} : rulesOfClient(draft, client, originalName(newName) ?? newName);
  const remote = remoteByRule(draft, rules);
  const refusal =
    refuseByCount(edit.replicas, members, remote) ??
    refuseByRecord(edit.preconditions, file, level) ??
    refuseByNewName(draft, edit);
  if (refusal !== undefined) return refusal;
  if (newName !== name) return move(draft, writeTargetOf(draft, context, edit, newName), file, edit);
  if (edit.isByRule !== true) return editInPlace(draft, context.index, file, edit);
  // Since the proposer read the rule, the rule may have changed or the client may have set an explicit replica count.
  const maxReplicas = maxReplicaCount(members, remoteByRule(draft, exemptLocked(draft, file, rules)));
  if (file.ended !== undefined && hasFeature(level, "versionCounts"))
    return lowerVersion(draft, file, edit, dueVersionCount(rules, file, maxReplicas));
  const now = { nowMs: expiryTime(edit), maxReplicas };
  const action = dueRuleAction(rulesOfClient(draft, client, name), file, now);
  const isDue = action?.type === "recount" && action.replicas === edit.replicas;
  return isDue ? editInPlace(draft, context.index, file, edit) : { type: "edited", record: file };
}

/** Changes only the count and the holders. Like a repair, it leaves the version's number and times alone. */
function lowerVersion(draft: Draft, file: FileRecord, edit: Edit, replicas: ReplicaCount | undefined): Outcome {
  const isReached = countReachesVersions(draft, file.clientId, originalName(file.name) ?? file.name);
  if (!isReached || replicas === undefined || replicas !== edit.replicas) return { type: "edited", record: file };
  const { cappedFrom: _, ...kept } = file;
  const record = { ...kept, replicas, holders: recountHolders(file, replicas, edit.ranking, draft.cluster) };
  const refusal = refuseWeakening(file, record, edit);
  if (refusal !== undefined) return refusal;
  draft.changeFile(file, record);
  return { type: "edited", record };
}

/** The file with the count of its folder in place of its own. */
function withResetCount(draft: Draft, file: FileRecord, edit: Edit): FileRecord {
  const { cappedFrom: _, ...kept } = file;
  const now = { nowMs: expiryTime(edit), defaultReplicas: edit.defaultReplicas ?? file.replicas };
  return { ...kept, ...countAfterReset(rulesOf(draft, file), file, now, draft.cluster.members) };
}

function editInPlace(draft: Draft, index: LogIndex, file: FileRecord, edit: Edit): Outcome {
  const counted = edit.resetsCount === true ? withResetCount(draft, file, edit) : file;
  const metadata = { ...mergeMetadata(counted, edit), ...(edit.isByRule && { hasDefaultCount: edit.isByRule }) };
  const refusal = refuseWeakening(file, metadata, edit);
  if (refusal !== undefined) return refusal;
  const changeInfo = { index, at: edit.at, level: draft.cluster.level, isNewVersion: edit.isNewVersion ?? false };
  // A reset to the same number is no new version, and neither is making that number explicit.
  const before = counted.replicas === file.replicas ? counted : file;
  const updated = withAclEpoch(draft, index, updateRecord(before, metadata, changeInfo), edit.attributes);
  if (updated === file) return { type: "edited", record: file };
  const holders = recountHolders(file, updated.replicas, edit.ranking, draft.cluster);
  const record = followLock(draft, file, { ...updated, holders });
  draft.changeFile(file, record);
  return { type: "edited", record };
}

/**
 * If the request sets a public ACL, stamps the file with the bucket's current ACL epoch, replacing any earlier epoch.
 */
export function withAclEpoch(
  view: CatalogView,
  index: LogIndex,
  file: FileRecord,
  requested: FileAttributes | undefined,
): FileRecord {
  if (requested?.isPublic !== true) return file;
  const aclEpoch = epochForAcl(view, index, file.clientId, originalName(file.name) ?? file.name);
  return aclEpoch === file.aclEpoch ? file : { ...file, aclEpoch };
}

/**
 * Makes a version the current file of a name without copying its bytes. The command identifies the version by its blob
 * id, so the restores in one batch can swap files. An S3 version is never moved this way; it is copied instead.
 */
export function decideRestore(draft: Draft, context: FileContext, restore: CommandOf<"restore">): Outcome {
  const { clientId, name, blobId } = restore;
  const target = writeTargetOf(draft, context, { ...restore, isRevert: true }, name);
  const { client, current } = target;
  const clientRefusal = refuseByClient(client, restore);
  if (clientRefusal !== undefined) return clientRefusal;
  const source = readVersionByBlob(draft, blobId);
  if (source?.clientId !== clientId) return refuseDiscardedVersion();
  if (source.name === name) return { type: "edited", record: source };
  const sourceName = originalName(source.name) ?? source.name;
  if (sourceName !== name && (restore.within === undefined || !sourceName.startsWith(restore.within)))
    return refuseMovedVersion();
  if (staysInHistory(source, rulesOfClient(draft, client, sourceName), restore)) return refuseS3Version();
  if (restore.seen !== undefined && current !== undefined && originOf(current).version > restore.seen)
    return refuseChangedFile();
  return (
    refuseLossyRevert(target) ??
    refuseMove(draft, target, source, { isCopied: false, pending: draft.totalsDelta }) ??
    relocate(draft, target, source, restore)
  );
}

interface Relocation extends FileMetadata<ReplicaCount> {
  readonly ranking: readonly NodeId[];
  readonly defaultReplicas?: ReplicaCount | undefined;
  readonly resetsCount?: true | undefined;
}

/**
 * Moves a file to a new name. If the source version must stay in the history of its old name, it becomes a deleted
 * version there, and the new name gets the copy that the command carries. If the command has no copy of the file's
 * current bytes, nothing changes and the outcome `bytes-needed` makes the proposer create one.
 */
function move(draft: Draft, target: WriteTarget, source: FileRecord, edit: Edit): Outcome {
  const isCopied = staysInHistory(source, rulesOfClient(draft, target.client, source.name), edit);
  const refusal = refuseMove(draft, target, source, { isCopied, pending: draft.totalsDelta });
  if (refusal !== undefined) return refusal;
  if (!isCopied) return relocate(draft, target, source, edit);
  const { copy, defaultReplicas = source.replicas } = edit;
  if (copy === undefined) return { type: "bytes-needed" };
  const deposit: DepositWithBytes = { ...edit, ...copy, type: "deposit", name: target.name, defaultReplicas };
  // The source's seal opens only its own ciphertext, so the blobs are compared and not the files.
  if (copy.sizeBytes !== source.blob.sizeBytes || copy.sha256 !== source.blob.sha256) return { type: "bytes-needed" };
  const metadata = metadataAfterMove(draft, target, source, edit);
  const holders = placeCopies(deposit, metadata.replicas, draft.cluster.members);
  if ("type" in holders) return holders;
  const blob = blobInfoOf({ ...deposit, seal: source.blob.seal });
  const content = { ...metadata, blob, holders, createdAt: source.createdAt };
  const record = makeCurrent(draft, target, content, { source, requested: edit.attributes });
  deleteUnusedCopies(draft, deposit, holders);
  return { type: "edited", record };
}

/**
 * Checks whether `source` may move to the target. With `isCopied` the source is kept, so its bytes count twice towards
 * the quota. For `pending` see `refuseOverQuota`.
 */
export function refuseMove(
  view: CatalogView,
  target: WriteTarget,
  source: FileRecord,
  { isCopied, pending }: { readonly isCopied: boolean; readonly pending?: TotalsDelta },
): Outcome | undefined {
  if (target.current !== undefined && !hasReplica(source)) return refuseLostSource();
  const incoming = { sizeBytes: sizeOf(source), source: isCopied ? undefined : source };
  return (
    refuseLeadingSlash(view, target) ??
    refuseDestruction(source, target.time) ??
    refuseOverQuota(view, target, incoming, pending)
  );
}

function relocate(draft: Draft, target: WriteTarget, source: FileRecord, change: Relocation): Outcome {
  const metadata = metadataAfterMove(draft, target, source, change);
  const replica = replicaByRule(draft, source.remote, target.rules);
  const placement = { count: metadata, ranking: change.ranking };
  const { replicas, cappedFrom, holders, remote } = withRemoteReplica(source, replica, draft.cluster, placement);
  const { blob, createdAt } = source;
  const content = { ...metadata, replicas, cappedFrom, blob, holders, remote, createdAt };
  const migrated = migrateVersion(draft, source);
  return {
    type: "edited",
    record: makeCurrent(draft, target, content, { source: migrated, requested: change.attributes }),
  };
}

function metadataAfterMove(draft: Draft, target: WriteTarget, source: FileRecord, change: Relocation): StoredMetadata {
  const isPublic = staysPublic(draft, source, target.name);
  const sourceModifiedAt = source.attributes?.sourceModifiedAt ?? timeBeforeMove(draft, source);
  // Only an unlocked version can move, so any retention on it has expired.
  const attributes = withAttributes(source.attributes, { isPublic, retention: undefined, sourceModifiedAt });
  return mergeMetadata(
    { ...countAfterMove(draft, target, source, change), contentType: source.contentType, attributes },
    change,
  );
}

/**
 * Caches need a new `Last-Modified` under the new name. A sync must not take that for an edit, or the moved file would
 * replace a copy that was edited since its upload.
 */
function timeBeforeMove({ cluster }: Draft, source: FileRecord): string | undefined {
  const isKept = source.ended === undefined && hasFeature(cluster.level, "datedMoves");
  return isKept ? new Date(modifiedAtOf(source)).toISOString() : undefined;
}

function countAfterMove(draft: Draft, target: WriteTarget, source: FileRecord, change: Relocation) {
  const { defaultReplicas, resetsCount } = change;
  const from = rulesOfClient(draft, target.client, originalName(source.name) ?? source.name);
  if (resetsCount !== true && keepsCountOnMove(source, from, target.rules)) return pickReplicaCount(source);
  return initialReplicaCount(target, undefined, defaultReplicas ?? source.replicas, draft.cluster.members);
}

/** Refuses a move with `noOverwrite` if a file already exists under the new name. */
export function refuseByNewName(
  view: CatalogView,
  edit: Pick<Edit, "clientId" | "name" | "newName" | "noOverwrite" | "overwritesUpTo">,
): Outcome | undefined {
  const { clientId, name, newName = name, noOverwrite, overwritesUpTo = -1 } = edit;
  const existing = noOverwrite === true && newName !== name ? readFile(view, clientId, newName) : undefined;
  if (existing === undefined || existing.version <= overwritesUpTo) return undefined;
  return refuseTakenFileName(newName);
}
