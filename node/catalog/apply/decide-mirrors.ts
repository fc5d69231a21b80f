/** Decides the commands about the backup's mirrors (`remotes/mirrors.ts`). */

import type { LogIndex } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import type { MirrorCommand } from "../commands/mirror-commands.ts";
import { hasFeature } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import {
  evidenceOf,
  type MirrorId,
  type MirrorRecord,
  maxMirrors,
  type ObjectId,
  type Promotion,
  placeOf,
  type RemoteBackup,
  type RemoteId,
  type RemoteRecord,
  type StoreEvidence,
  type StorePlace,
} from "../model/remote-types.ts";
import {
  refuseChangedRemote,
  refuseRemovedRemote,
  refuseTakenRemoteName,
  refuseTakenRemotePrefix,
} from "../model/stored-refusals.ts";
import type { Outcome } from "../model/types.ts";
import { isFinished, mayRefer, rankOf, stateOf } from "../remotes/backups.ts";
import { withDamage } from "../remotes/damage-marks.ts";
import { type FoundMirror, readMirror, readMirrorByName, withLag } from "../remotes/mirrors.ts";
import { refuseIfProtected } from "../remotes/protection.ts";
import { readBackupRemote, readObject, readRemote, readRemoteByName, readRemotes } from "../remotes/read-remotes.ts";
import { putRemote } from "../remotes/write-remotes.ts";
import type { Draft } from "../tables/draft.ts";

const done: Outcome = { type: "done" };

export function decideMirrors(draft: Draft, index: LogIndex, command: MirrorCommand): Outcome {
  if (command.type === "add-mirror") return addMirror(draft, index, command);
  const found = readMirror(draft, command.mirrorId);
  if (found === undefined) return refuseRemovedRemote();
  return command.type === "set-mirror"
    ? setMirror(draft, index, found, command)
    : noteMirror(draft, index, found, command);
}

function addMirror(draft: Draft, index: LogIndex, { place, settings, at }: CommandOf<"add-mirror">): Outcome {
  const backup = readBackupRemote(draft);
  if (backup === undefined)
    return refuse("forbidden", "a mirror copies the backup: first add one with deposito remote add --backup");
  if (readRemoteByName(draft, place.name) ?? readMirrorByName(draft, place.name))
    return refuseTakenRemoteName(place.name);
  if ((backup.mirrors?.length ?? 0) >= maxMirrors)
    return refuse("forbidden", `a backup can have ${maxMirrors} mirrors: remove one first`);
  const mirror = { ...newMirror(backup, index, at), ...place, settings };
  return refuseSharedPlace(draft, place) ?? putMirror(draft, backup, mirror.id, mirror);
}

function newMirror({ mark }: RemoteRecord, index: LogIndex, addedAt: number) {
  const id = index as number as MirrorId;
  const unclaimedAt = mark?.name ?? "";
  return { id, state: "active", changedBy: index, addedAt, unclaimedAt, backups: [], pendingIds: [] } as const;
}

function refuseSharedPlace(draft: Draft, { url, bucket, prefix }: StorePlace): Outcome | undefined {
  const other = readRemotes(draft).find((each) => each.url === url && each.bucket === bucket && each.prefix === prefix);
  // Disks that take turns at one path are told apart by their markers.
  return other && url !== "file:" ? refuseTakenRemotePrefix(other.name) : undefined;
}

function setMirror(draft: Draft, index: LogIndex, found: FoundMirror, command: CommandOf<"set-mirror">): Outcome {
  const { backup, mirror: before } = found;
  const { seen, place, settings = before.settings, promotion, request } = command;
  if (seen !== undefined && seen !== before.changedBy) return refuseChangedRemote(before.name);
  if (request === "remove") return putMirror(draft, backup, before.id, undefined);
  const refusal = request === "empty" ? refuseIfProtected(backup) : undefined;
  if (refusal !== undefined) return refusal;
  const mirror = { ...withPlace(draft, before, place), settings, changedBy: index };
  const put = (fields: Partial<MirrorRecord>) => putMirror(draft, backup, before.id, { ...mirror, ...fields });
  if (request !== undefined && request !== "switch-now")
    return put({ state: request === "empty" ? "emptying" : "active", promotion: undefined });
  if (promotion === undefined) return (place && refuseSharedPlace(draft, place)) ?? put({});
  const obstacle = refusePromotion(found);
  if (obstacle !== undefined) return obstacle;
  if (request === "switch-now") return switchPlaces(draft, index, { backup, mirror }, promotion, { isInDoubt: true });
  return put({ state: before.state === "active" ? "promoting" : before.state, promotion });
}

function refusePromotion({ backup, mirror }: FoundMirror): Outcome | undefined {
  const other = backup.mirrors?.find((each) => each.id !== mirror.id && each.promotion !== undefined);
  if (other !== undefined)
    return refuse(
      "forbidden",
      `${other.name} is being promoted: wait for that, or run deposito remote promote ${other.name} --cancel`,
    );
  if (mirror.state === "emptying" || backup.state !== "active" || backup.standby === "handing-over")
    return refuse("forbidden", `a removal or a hand-over is under way: cancel it before you promote ${mirror.name}`);
  if (mirror.isArchived)
    return refuse(
      "forbidden",
      `${mirror.name} has objects in an archive class: make them readable before you promote it`,
    );
  return undefined;
}

function withPlace(draft: Draft, mirror: MirrorRecord, place: StorePlace | undefined): MirrorRecord {
  if (place === undefined) return mirror;
  const hasLeftMachine = place.url !== mirror.url && hasFeature(draft.cluster.level, "oneKindOfStore");
  return { ...mirror, ...placeOf(place), ...(hasLeftMachine && { isOnOwnMachine: undefined }) };
}

function noteMirror(draft: Draft, index: LogIndex, found: FoundMirror, note: CommandOf<"note-mirror">): Outcome {
  const { backup } = found;
  const before = withArchive(afterCheck(draft, index, found, note), note);
  const { begun = [], copied = [], deleted = [], step } = note;
  // One that has expired meanwhile may lack objects, and stays pending until it is deleted.
  const added = backup.backups
    .filter((each) => copied.includes(each.id) && isFinished(each))
    // It may need a suspect that was noted during its round.
    .map((each): RemoteBackup => (before.suspects === undefined ? each : { ...each, hasDamage: true }));
  const isReplaced = (id: string) => deleted.includes(id) || added.some((each) => each.id === id);
  const counted = note.hasLoss ? [] : before.backups.filter(({ id }) => !isReplaced(id));
  const backups = [...counted, ...added].sort((one, other) => one.index - other.index);
  const known = [...before.backups.map(({ id }) => id), ...before.pendingIds.filter((id) => !begun.includes(id))];
  const mirror: MirrorRecord = {
    ...before,
    backups,
    pendingIds: [...new Set([...known, ...begun])].filter(
      (id) => !deleted.includes(id) && !backups.some((each) => each.id === id),
    ),
    ...(note.isClaimed && { unclaimedAt: undefined }),
    ...(note.unknownBackups !== undefined && { unknownBackups: note.unknownBackups || undefined }),
    ...(note.isOutranked !== undefined && { isOutranked: note.isOutranked || undefined }),
  };
  return takeStep(draft, index, { backup, mirror }, step);
}

function takeStep(
  draft: Draft,
  index: LogIndex,
  { backup, mirror }: FoundMirror,
  step: CommandOf<"note-mirror">["step"],
): Outcome {
  const { state, promotion, backups } = mirror;
  if (step === "forget" && state === "emptying") return putMirror(draft, backup, mirror.id, undefined);
  if (step === "resume" && state === "switching")
    return putMirror(draft, backup, mirror.id, { ...mirror, state: "promoting" });
  if (step === "pause" && state === "promoting") {
    // No late upload can follow, so a coming point stays partial.
    const paused = { ...backup, backups: backup.backups.map((each) => ({ ...each, isAwaited: undefined })) };
    return putMirror(draft, paused, mirror.id, { ...mirror, state: "switching" });
  }
  if (step !== "switch") return putMirror(draft, backup, mirror.id, mirror);
  const hasAll = backup.backups.filter(isFinished).every(({ id }) => backups.some((each) => each.id === id));
  if (state !== "switching" || promotion === undefined || !hasAll || mirror.suspects !== undefined)
    return refuseChangedRemote(mirror.name);
  return switchPlaces(draft, index, { backup, mirror }, promotion, { isInDoubt: false });
}

function afterCheck(
  draft: Draft,
  index: LogIndex,
  { backup, mirror }: FoundMirror,
  { damagedObject, damagedCover, rechecked }: CommandOf<"note-mirror">,
): MirrorRecord {
  const object = damagedObject && readObject(draft, backup.id, damagedObject);
  if (object !== undefined) {
    const { objectId } = object;
    const backups = mirror.backups.map((each) => (mayRefer(each, object) ? withDamage(draft, each, objectId) : each));
    return withSuspect({ ...mirror, backups }, objectId, index);
  }
  if (damagedCover !== undefined) {
    const marked = (each: RemoteBackup): RemoteBackup =>
      each.id === damagedCover ? { ...each, hasDamage: true } : each;
    return { ...mirror, backups: mirror.backups.map(marked), suspects: { objects: mirror.suspects?.objects, index } };
  }
  if (rechecked === undefined || rechecked !== mirror.suspects?.index) return mirror;
  // What damage is left, the backup has too, and its marks say which points that costs.
  const original = ({ id }: RemoteBackup) => backup.backups.filter(isFinished).find((each) => each.id === id);
  const backups = mirror.backups.map((each) => (each.hasDamage && original(each)) || each);
  return { ...mirror, backups, suspects: undefined };
}

function withArchive(mirror: MirrorRecord, { isArchived }: CommandOf<"note-mirror">): MirrorRecord {
  if (isArchived === undefined) return mirror;
  if (!isArchived) return { ...mirror, isArchived: undefined };
  return { ...mirror, isArchived, ...(mirror.promotion && { state: "active", promotion: undefined }) };
}

function withSuspect(mirror: MirrorRecord, id: ObjectId, index: LogIndex): MirrorRecord {
  const { first = id, last = id } = mirror.suspects?.objects ?? {};
  return { ...mirror, suspects: { objects: { first: id < first ? id : first, last: id > last ? id : last }, index } };
}

/** The backup returns blobs of this object again. Its mirrors may have got the object without them. */
export function noteHealed(draft: Draft, index: LogIndex, remoteId: RemoteId, objectId: ObjectId): void {
  const backup = readRemote(draft, remoteId);
  if (backup?.mirrors === undefined) return;
  putRemote(draft, remoteId, { ...backup, mirrors: backup.mirrors.map((each) => withSuspect(each, objectId, index)) });
}

/** Whoever had the mirror in between may have left later points there. */
export function putMirrorEvidence(draft: Draft, { backup, mirror }: FoundMirror, evidence: StoreEvidence): Outcome {
  const isOutranked = evidence.doubtedAt !== undefined || mirror.isOutranked;
  return putMirror(draft, backup, mirror.id, { ...mirror, ...evidence, isOutranked });
}

/** The remote keeps its id, so no file record changes. */
function switchPlaces(
  draft: Draft,
  index: LogIndex,
  { backup, mirror }: FoundMirror,
  { isStandby, backupEveryMs, at, formerSettings }: Promotion,
  { isInDoubt }: { readonly isInDoubt: boolean },
): Outcome {
  // These would finish in the former place.
  const backups = backup.backups.filter((each) => stateOf(each) !== "writing");
  // A store keeps its marks. The new backup's may be lower than the ranks of its points.
  const keepsMarks = hasFeature(draft.cluster.level, "oneKindOfStore");
  const former: MirrorRecord = {
    ...newMirror(backup, index, at),
    ...placeOf(backup),
    ...(keepsMarks && evidenceOf(backup)),
    settings: { ...formerSettings, maxBytesPerSecond: backup.settings.maxBytesPerSecond },
    isOnOwnMachine: backup.isOnOwnMachine,
    networkUrl: backup.networkUrl,
    backups: backups.filter((each) => isFinished(each) && !each.isAwaited),
    pendingIds: backup.backups.filter((each) => !isFinished(each) || each.isAwaited).map(({ id }) => id),
  };
  putRemote(draft, backup.id, {
    ...backup,
    ...placeOf(mirror),
    ...(keepsMarks && { ...evidenceOf(mirror), doubtedAt: backup.doubtedAt, minRank: rankOf(backup) }),
    settings: { ...backup.settings, backupEveryMs, maxBytesPerSecond: mirror.settings.maxBytesPerSecond },
    standby: isStandby ? "following" : undefined,
    isOnOwnMachine: mirror.isOnOwnMachine,
    networkUrl: mirror.networkUrl,
    changedBy: index,
    backups: backups.map((each) => ({ ...each, ...marksOn(mirror, each), isAwaited: undefined })),
    mirrors: [...(backup.mirrors ?? []).filter(({ id }) => id !== mirror.id), former],
    unknown: undefined,
    // Until an inventory has looked, as after a take-over.
    ...((isInDoubt || mirror.unknownBackups !== undefined) && { doubtedAt: index, heldUpTo: index }),
    ...(isInDoubt && { uncheckedSince: index }),
  });
  return done;
}

/** The marks of damage that only the mirror's copy of this backup has. */
function marksOn({ backups }: MirrorRecord, backup: RemoteBackup): Partial<RemoteBackup> {
  const { hasDamage, damagedObjects } = backups.find(({ id }) => id === backup.id) ?? {};
  return hasDamage && !backup.hasDamage ? { hasDamage, damagedObjects, isAcknowledged: undefined } : {};
}

function putMirror(draft: Draft, backup: RemoteRecord, id: MirrorId, mirror: MirrorRecord | undefined): Outcome {
  const { mirrors: before = [] } = backup;
  const earlier = before.find((each) => each.id === id);
  const changed = mirror === undefined ? [] : [withLag(mirror, backup.backups, earlier)];
  const mirrors = [...before.filter((each) => each !== earlier), ...changed].sort((one, other) => one.id - other.id);
  putRemote(draft, backup.id, { ...backup, mirrors: mirrors.length > 0 ? mirrors : undefined });
  return done;
}

/**
 * The mirrors after a change of the backup's list. `lostIds` have left it because the backup could not return them. A
 * mirror forgets those, so that they count as unknown there, and stay for the whole history.
 */
export function mirrorsAfter(
  { mirrors, backups }: RemoteRecord,
  lostIds: readonly string[],
): Pick<RemoteRecord, "mirrors"> {
  if (mirrors === undefined) return {};
  const changed = mirrors.map((mirror) => {
    const kept = mirror.backups.filter(({ id }) => !lostIds.includes(id));
    const pendingIds = mirror.pendingIds.filter((id) => !lostIds.includes(id));
    return withLag({ ...mirror, backups: kept, pendingIds }, backups, mirror);
  });
  return { mirrors: changed };
}
