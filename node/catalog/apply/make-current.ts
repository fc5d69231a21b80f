/**
 * What happens when a file arrives under a name? Deposits of every kind, copies, moves and reverts all come here.
 *
 *   quota ──► what becomes of the version that it replaces ──► replica count, default retention, version id, ACL ──► its row
 */
import { type ClientId, type ReplicaCount, version } from "../../base/ids.ts";
import { epochForAcl } from "../folders/public-access.ts";
import { rulesOfClient } from "../folders/read-folders.ts";
import { cancelBucketDeletion } from "../folders/write-folders.ts";
import { maxDateMs, withAttributes } from "../model/attributes.ts";
import { pickReplicaCount, type StoredMetadata, type StoredReplicaCount } from "../model/file-metadata.ts";
import { type CommandTime, refuseShorterLock } from "../model/locks.ts";
import { type FileName, originalName } from "../model/names.ts";
import { refuse } from "../model/preconditions.ts";
import type {
  Actor,
  CatalogView,
  ClientRecord,
  ClientTotals,
  FileAttributes,
  FileContext,
  FileRecord,
  MemberRecord,
  Mutable,
  Outcome,
} from "../model/types.ts";
import { countPresent } from "../placement/holders.ts";
import { cappedReplicaCount } from "../placement/replica-count.ts";
import type { Draft } from "../tables/draft.ts";
import { readClient, readFile } from "../tables/read-rows.ts";
import { defaultReplicaCount, type Rules } from "../tables/rules.ts";
import { addToClient, noClientTotals } from "../tables/totals.ts";
import { isS3Version, namedAtOf } from "../versions/history-entries.ts";
import {
  addDeleteMarker,
  addMoveEvent,
  asNoncurrent,
  displaceNullVersion,
  inheritedNamedAt,
  type NameChange,
  retireVersion,
} from "../versions/write-history.ts";

export interface WriteTarget extends NameChange {
  readonly client: ClientRecord | undefined;
  readonly actor: Actor;
  /** The current version, which it replaces. */
  readonly current: FileRecord | undefined;
}

/** What arrives. */
export interface IncomingBytes {
  readonly sizeBytes: number;
  /** The version whose bytes move here; undefined for new bytes. */
  readonly source?: FileRecord | undefined;
  /** The bytes of the upload's parts, which are removed next. */
  readonly partsBytes?: number | undefined;
}

interface WriteCommand extends CommandTime {
  readonly clientId: ClientId;
  readonly isRevert?: true | undefined;
}

export function writeTargetOf(
  view: CatalogView,
  { index, actor }: FileContext,
  command: WriteCommand,
  name: FileName,
): WriteTarget {
  const { clientId } = command;
  const client = readClient(view, clientId);
  const rules = rulesOfClient(view, client, name);
  const mustKeep = actor.mayOnlyAdd || command.isRevert === true;
  return {
    index,
    clientId,
    name,
    rules,
    time: command,
    mustKeep,
    client,
    actor,
    current: readFile(view, clientId, name),
  };
}

/** `pendingTotals`: what the client's row lacks of the commands that were decided since it was written. */
export function refuseOverQuota(
  target: WriteTarget,
  incoming: IncomingBytes,
  pendingTotals: ClientTotals = noClientTotals,
): Outcome | undefined {
  const { client, current, actor } = target;
  if (client?.quotaBytes === undefined) return undefined;
  const { bytes, noncurrent, versionBytes = 0 } = addToClient(client, pendingTotals, 1);
  // The undo history is evicted to make room, but never for a limited key.
  const countsTowardsQuota = (file: FileRecord | undefined) =>
    file !== undefined && (actor.isLimited || file.ended === undefined || isS3Version(file));
  const historyBytes = actor.isLimited ? (noncurrent?.bytes ?? 0) : versionBytes;
  const freedBytes =
    current === undefined || countsTowardsQuota(asNoncurrent(target, current, "replaced")) ? 0 : current.blob.sizeBytes;
  const addedBytes =
    (countsTowardsQuota(incoming.source) ? 0 : incoming.sizeBytes) - freedBytes - (incoming.partsBytes ?? 0);
  // What takes no more room is accepted also where the quota was lowered since.
  if (addedBytes <= 0 || bytes + historyBytes + addedBytes <= client.quotaBytes) return undefined;
  const used = `the client may store ${client.quotaBytes} bytes, and has ${bytes - freedBytes} besides this file`;
  const history = actor.isLimited
    ? "noncurrent versions, which this key may not push out"
    : "noncurrent versions of S3";
  return refuse(
    "not-enough-space",
    historyBytes === 0 ? used : `${used}, and ${historyBytes} in ${history}: delete some`,
  );
}

/** A revert loses nothing. */
export function refuseLossyRevert(target: WriteTarget): Outcome | undefined {
  const { current, name } = target;
  if (current === undefined || countPresent(current.holders) === 0) return undefined;
  if (asNoncurrent(target, current, "replaced") !== undefined) return undefined;
  return refuse(
    "precondition-failed",
    `no versions of ${name} are kept, so its current bytes would be lost: set a rule first`,
  );
}

/** The replica count of what arrives without asking for one. `before`: the file whose count it keeps where no rule gives one. */
export function initialReplicaCount(
  { rules }: Pick<WriteTarget, "rules">,
  before: FileRecord | undefined,
  defaultReplicas: ReplicaCount,
  members: readonly MemberRecord[],
): StoredReplicaCount {
  const defaultValue = defaultReplicaCount(rules, before, defaultReplicas);
  // That count may be from a time with more nodes, which come back.
  if (defaultValue === before?.replicas) return pickReplicaCount(before);
  return { replicas: cappedReplicaCount(defaultValue, members), hasDefaultCount: true };
}

/** Whether a moved file keeps its count. One that nobody asked for may come from `later`, and the file's age starts again. */
export function keepsCountOnMove(source: FileRecord, from: Rules, to: Rules): boolean {
  if (source.hasDefaultCount !== true) return true;
  return from.replicas === to.replicas && from.later === undefined && to.later === undefined;
}

/** What arrives, as far as its command decides it. `attributes.isPublic` means that it shall be public here. */
export type NewVersion = StoredMetadata & Pick<FileRecord, "blob" | "holders"> & Partial<Pick<FileRecord, "createdAt">>;

/**
 * Makes the content the current version of its name. `source`: the version that moves here; if the content has another blob, that
 * is its copy, and its own name is deleted. `requested`: the attributes that the command itself names.
 */
export function makeCurrent(
  draft: Draft,
  target: WriteTarget,
  content: NewVersion,
  { source, requested }: { readonly source?: FileRecord | undefined; readonly requested: FileAttributes | undefined },
): FileRecord {
  const { index, clientId, name, rules, time, current } = target;
  const at = Math.max(time.at, current?.updatedAt ?? 0, source?.updatedAt ?? 0);
  const { createdAt = current?.createdAt ?? time.at, attributes: given } = content;
  const namedAt =
    inheritedNamedAt(draft, target) ??
    (current === undefined ? (source === undefined ? createdAt : at) : namedAtOf(current));
  const attributes = requested?.retention === undefined ? withDefaultRetention(given, rules, time) : given;
  const { blob, holders, replicas, contentType } = content;
  const record: Mutable<FileRecord> = {
    clientId,
    name,
    blob,
    contentType,
    replicas,
    version: version(index),
    createdAt,
    updatedAt: at,
    holders,
  };
  if (content.hasDefaultCount === true) record.hasDefaultCount = true;
  if (attributes !== undefined) record.attributes = attributes;
  if (namedAt !== createdAt) record.namedAt = namedAt;
  if (rules.s3Versions === "enabled") record.s3Version = "own";
  if (attributes?.isPublic === true) record.aclEpoch = epochForAcl(draft, index, clientId, name);
  if (current !== undefined) retireVersion(draft, target, current, asNoncurrent(target, current, "replaced"));
  draft.changeFile(isSameBlob(source, record) ? source : undefined, record);
  if (record.s3Version === undefined) displaceNullVersion(draft, target);
  if (source !== undefined) recordMoveFromSource(draft, target, source, record);
  if (target.client?.folders !== undefined) cancelBucketDeletion(draft, index, clientId, name);
  return record;
}

function isSameBlob(source: FileRecord | undefined, { blob }: FileRecord): boolean {
  return source?.blob.blobId === blob.blobId;
}

/** Records in the history of the source's name where it went, or that it was deleted there. */
function recordMoveFromSource(draft: Draft, target: WriteTarget, source: FileRecord, record: FileRecord): void {
  const name = originalName(source.name) ?? source.name;
  const change = { ...target, name, rules: rulesOfClient(draft, target.client, name) };
  const isMoved = isSameBlob(source, record);
  if (isMoved) addMoveEvent(draft, change, source, record);
  else retireVersion(draft, change, source, asNoncurrent(change, source, "removed"));
  if (source.ended !== undefined) return;
  const marker = addDeleteMarker(draft, change, source, isMoved ? record.name : undefined);
  if (marker?.s3Version !== undefined) cancelBucketDeletion(draft, change.index, change.clientId, name);
}

/** The default retention of a bucket shortens none that came with the file. */
function withDefaultRetention(
  attributes: FileAttributes | undefined,
  { retention }: Rules,
  time: CommandTime,
): FileAttributes | undefined {
  if (retention === undefined) return attributes;
  const locked = { retention: { mode: retention.mode, until: Math.min(time.at + retention.forMs, maxDateMs) } };
  return refuseShorterLock({ attributes }, locked, time) === undefined
    ? withAttributes(attributes, locked)
    : attributes;
}
