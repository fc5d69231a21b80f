/**
 * Makes a file the current version of a name. Deposits of every kind, copies, moves and reverts all share these steps:
 *
 *   build the record: times, default retention, version id, ACL, remote ──► retire the replaced version ──► write the row
 *
 * The caller has checked the quota, and has chosen the replica count and the holders.
 */

import { type ClientId, type ReplicaCount, version } from "../../base/ids.ts";
import { epochForAcl } from "../folders/public-access.ts";
import { rulesOfClient } from "../folders/read-folders.ts";
import { importedAgeStart } from "../folders/rule-actions.ts";
import { cancelBucketDeletion } from "../folders/write-folders.ts";
import { maxDateMs, withAttributes } from "../model/attributes.ts";
import { staleUpToAfter, timeAfter } from "../model/change-times.ts";
import { pickReplicaCount, type StoredMetadata, type StoredReplicaCount } from "../model/file-metadata.ts";
import { hasFeature } from "../model/level.ts";
import { type CommandTime, refuseShorterLock } from "../model/locks.ts";
import { type FileName, originalName } from "../model/names.ts";
import { keptAge } from "../model/record-updates.ts";
import { refuseRevertWithoutVersions } from "../model/stored-refusals.ts";
import type {
  Actor,
  CatalogView,
  ClientRecord,
  FileAttributes,
  FileContext,
  FileRecord,
  Imported,
  MemberRecord,
  Mutable,
  Outcome,
  WallMs,
} from "../model/types.ts";
import { countedReplica, mayHaveBytes } from "../placement/remote-replica.ts";
import { cappedReplicaCount, defaultCountOf } from "../placement/replica-count.ts";
import { followRemoteRule } from "../remotes/follow-rule.ts";
import { exemptLocked } from "../remotes/opt-outs.ts";
import { readBackupRemote } from "../remotes/read-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { readClient, readFile, readLevel, readNoncurrentNull } from "../tables/read-rows.ts";
import { defaultReplicaCount, type Rules } from "../tables/rules.ts";
import { namedAtOf } from "../versions/history-entries.ts";
import { rulesForImport } from "../versions/imported-entries.ts";
import { entryOf } from "../versions/read-history.ts";
import {
  addDeleteMarker,
  addMoveEvent,
  addsOwnId,
  asDisplaced,
  asNoncurrent,
  displaceNullVersion,
  inheritedNamedAt,
  type NameChange,
  retireVersion,
} from "../versions/write-history.ts";
import { isCompanion, withScratchFlag } from "../webdav/scratch-files.ts";

export interface WriteTarget extends NameChange {
  readonly client: ClientRecord | undefined;
  readonly actor: Actor;
  /** The name's current version, which the write replaces. */
  readonly current: FileRecord | undefined;
  /** The noncurrent `null` version, which the write displaces while versioning is suspended. */
  readonly displaced: FileRecord | undefined;
  /** What becomes of that version; undefined if it is destroyed. */
  readonly afterDisplacement: FileRecord | undefined;
  readonly isRevert: boolean;
  /** Whether the quota has the rules of the feature `strictEviction`. */
  readonly isStrict: boolean;
  readonly isWebdav: boolean;
}

interface WriteCommand extends CommandTime {
  readonly clientId: ClientId;
  readonly isRevert?: true | undefined;
  readonly imported?: Imported | undefined;
  readonly lockTokens?: readonly string[] | undefined;
}

export function writeTargetOf(
  view: CatalogView,
  { index, actor, author }: FileContext,
  command: WriteCommand,
  name: FileName,
): WriteTarget {
  const { clientId, imported } = command;
  const client = readClient(view, clientId);
  const inForce = rulesOfClient(view, client, name);
  const rules = imported === undefined ? inForce : rulesForImport(inForce);
  const isRevert = command.isRevert === true;
  const mustKeep = actor.mayOnlyAdd || isRevert;
  const displaced = rules.s3Versions === "suspended" ? readNoncurrentNull(view, clientId, name) : undefined;
  return {
    index,
    clientId,
    name,
    rules,
    time: imported ?? command,
    mustKeep,
    importedId: imported?.id,
    isRevert,
    isStrict: client?.quotaBytes !== undefined && hasFeature(readLevel(view), "strictEviction"),
    isWebdav: command.lockTokens !== undefined,
    client,
    actor,
    author,
    current: readFile(view, clientId, name),
    displaced,
    afterDisplacement:
      displaced && asDisplaced(view, { index, clientId, name, rules, time: command, mustKeep }, displaced),
  };
}

/** Refuses a revert that would destroy the current version's bytes. A revert must never lose data. */
export function refuseLossyRevert(target: WriteTarget): Outcome | undefined {
  const { current, name } = target;
  if (current === undefined || !mayHaveBytes(current)) return undefined;
  if (asNoncurrent(target, current, "replaced") !== undefined) return undefined;
  return refuseRevertWithoutVersions(name);
}

/**
 * The replica count of a new file whose command specifies none. If no rule sets a count, the file keeps the count of
 * `before`.
 */
export function initialReplicaCount(
  { rules }: Pick<WriteTarget, "rules">,
  before: FileRecord | undefined,
  defaultReplicas: ReplicaCount,
  members: readonly MemberRecord[],
): StoredReplicaCount {
  const defaultValue = defaultReplicaCount(rules, before, defaultReplicas);
  // The previous count is not capped: it may date from a time with more nodes, and those nodes may return.
  // A default count that includes a remote is capped again, because the new version may not get that remote.
  if (defaultValue === before?.replicas && (countedReplica(before) === undefined || before.hasDefaultCount !== true))
    return pickReplicaCount({ replicas: before.replicas, hasDefaultCount: before.hasDefaultCount });
  return defaultCountOf(cappedReplicaCount(defaultValue, members), defaultValue);
}

/**
 * Whether a moved file keeps its replica count. An explicit count is always kept. A default count is recomputed if the
 * folders' counts differ or either has a `later` rule, because a move resets the file's age.
 */
export function keepsCountOnMove(source: FileRecord, from: Rules, to: Rules): boolean {
  if (source.hasDefaultCount !== true) return true;
  return from.replicas === to.replicas && from.later === undefined && to.later === undefined;
}

/**
 * The fields of a new version that its command determines. `attributes.isPublic` means that it should be public under
 * its new name.
 */
export type NewVersion = StoredMetadata &
  Pick<FileRecord, "blob" | "holders" | "remote"> &
  Partial<Pick<FileRecord, "createdAt">>;

interface Origin {
  /**
   * The version that moves to the target name. If the new version has a different blob, that blob is a copy, and the
   * source is deleted under its old name.
   */
  readonly source?: FileRecord | undefined;
  /** The attributes that the command itself specifies. */
  readonly requested: FileAttributes | undefined;
}

/** Makes `content` the current version of the target name. */
export function makeCurrent(
  draft: Draft,
  target: WriteTarget,
  content: NewVersion,
  { source, requested }: Origin,
): FileRecord {
  const { index, clientId, name, rules, current } = target;
  let record = newRecord(draft, target, content, { source, requested });
  if (rules.remote !== undefined || readBackupRemote(draft) !== undefined)
    record = followRemoteRule(draft, record, exemptLocked(draft, record, rules));
  if (current !== undefined) retireVersion(draft, target, current, asNoncurrent(target, current, "replaced"));
  draft.changeFile(isSameBlob(source, record) ? source : undefined, record);
  if (record.s3Version === undefined) displaceNullVersion(draft, target);
  if (source !== undefined) recordMoveFromSource(draft, target, source, record);
  if (target.client?.folders !== undefined) cancelBucketDeletion(draft, index, clientId, name);
  return record;
}

/** Builds the new version's record, and writes nothing. */
function newRecord(draft: Draft, target: WriteTarget, content: NewVersion, origin: Origin): FileRecord {
  const { index, clientId, name, importedId } = target;
  const { source } = origin;
  const { level } = draft.cluster;
  const { at, createdAt, namedAt, staleUpTo, renewedAt } = timesOf(draft, target, content, source);
  const attributes = attributesOf(target, content, origin, level);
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
  if (content.cappedFrom !== undefined) record.cappedFrom = content.cappedFrom;
  if (attributes !== undefined) record.attributes = attributes;
  if (target.author !== undefined) record.author = target.author;
  if (namedAt !== createdAt) record.namedAt = namedAt;
  if (staleUpTo !== undefined) record.staleUpTo = staleUpTo;
  if (renewedAt !== undefined) record.renewedAt = renewedAt;
  if (addsOwnId(target)) record.s3Version = "own";
  if (importedId !== undefined) record.importedId = importedId;
  if (attributes?.isPublic === true) record.aclEpoch = epochForAcl(draft, index, clientId, name);
  if (content.remote !== undefined) record.remote = content.remote;
  if (source !== undefined && hasFeature(level, "moveOrigins")) {
    const { name: oldName, position } = entryOf(source);
    if (oldName !== name) record.movedFrom = { name: oldName, position };
  }
  return record;
}

/** Adds the bucket's default retention, unless the command sets a retention, and marks WebDAV's scratch files. */
function attributesOf(
  { name, rules, time, isWebdav }: WriteTarget,
  { blob, attributes: given }: NewVersion,
  { source, requested }: Origin,
  level: number,
): FileAttributes | undefined {
  const attributes = requested?.retention === undefined ? withDefaultRetention(given, rules, time, level) : given;
  const mayBeScratch = source === undefined ? isWebdav : source.attributes?.isScratch === true;
  return withScratchFlag({ name, blob, attributes }, mayBeScratch);
}

interface Times extends Pick<FileRecord, "createdAt" | "staleUpTo" | "renewedAt"> {
  readonly at: WallMs;
  readonly namedAt: WallMs;
}

/**
 * The times of a new version. For example, `a.txt` is created on Monday, replaced on Tuesday, and moved to the free name
 * `b.txt` on Wednesday. `b.txt` then has `createdAt` Monday, and both `at` and `namedAt` Wednesday.
 *
 * `staleUpTo` and `renewedAt` are usually absent. Suppose that a clock which was ahead dated a file on Friday, and that
 * the file is replaced on the Tuesday before. `at` is then Tuesday. `staleUpTo` is Friday, because readers may hold that
 * date for the old bytes. `renewedAt` is Friday too, so that folder rules do not delete the file any sooner. An imported
 * file can also have `renewedAt`; see `importedAgeStart`.
 */
function timesOf(draft: Draft, target: WriteTarget, content: NewVersion, source: FileRecord | undefined): Times {
  const { time, current, importedId } = target;
  const { level } = draft.cluster;
  const at = Math.max(timeAfter(current, time.at, level), timeAfter(source, time.at, level));
  const notLater = (ms: WallMs) => (hasFeature(level, "presentTimes") ? Math.min(ms, at) : ms);
  const createdAt = notLater(content.createdAt ?? current?.createdAt ?? time.at);
  // A replaced companion (such as `.DS_Store`, see `scratch-files.ts`) that the trash does not keep counts as never
  // having existed. A revert would otherwise report it as lost.
  const isNew = current === undefined || (isCompanion(current) && !asNoncurrent(target, current, "replaced"));
  const firstNamedAt = source === undefined && current === undefined ? createdAt : at;
  const namedAt = inheritedNamedAt(draft, target) ?? (isNew ? firstNamedAt : notLater(namedAtOf(current)));
  let renewedAt = current && keptAge(current, at, level).renewedAt;
  renewedAt = (source && keptAge(source, renewedAt ?? at, level).renewedAt) ?? renewedAt;
  if (importedId !== undefined && importedAgeStart(at) > at) renewedAt = importedAgeStart(at);
  return { at, createdAt, namedAt, staleUpTo: staleUpToAfter(current, at), renewedAt };
}

function isSameBlob(source: FileRecord | undefined, { blob }: FileRecord): boolean {
  return source?.blob.blobId === blob.blobId;
}

/**
 * Records in the history of the source's old name that the version was moved, or that it was deleted if a copy moved
 * instead.
 */
function recordMoveFromSource(draft: Draft, target: WriteTarget, source: FileRecord, record: FileRecord): void {
  const name = originalName(source.name) ?? source.name;
  const change = { ...target, name, rules: rulesOfClient(draft, target.client, name) };
  const isMoved = isSameBlob(source, record);
  if (isMoved) addMoveEvent(draft, change, source, record);
  else retireVersion(draft, change, source, asNoncurrent(change, source, "removed"));
  if (source.ended !== undefined) return;
  const marker = addDeleteMarker(draft, change, source, isMoved ? { movedTo: record.name } : { isMove: true });
  if (marker?.s3Version !== undefined) cancelBucketDeletion(draft, change.index, change.clientId, name);
}

/** Applies the bucket's default retention, unless that would shorten a retention that the file already has. */
export function withDefaultRetention(
  attributes: FileAttributes | undefined,
  { retention }: Rules,
  time: CommandTime,
  level: number,
): FileAttributes | undefined {
  if (retention === undefined) return attributes;
  const locked = { retention: { mode: retention.mode, until: Math.min(time.at + retention.forMs, maxDateMs) } };
  // A compliance retention that lasts at least as long takes nothing away from a governance one.
  const isStricter =
    retention.mode === "compliance" &&
    locked.retention.until >= (attributes?.retention?.until ?? 0) &&
    hasFeature(level, "redepositProtections");
  return isStricter || refuseShorterLock({ attributes }, locked, time) === undefined
    ? withAttributes(attributes, locked)
    : attributes;
}
