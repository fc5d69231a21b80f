/**
 * Decides the commands that add, change and remove remotes, and passes those about replicas, objects and backups on to
 * `decide-objects.ts` and `decide-backups.ts`.
 */

import type { LogIndex } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import type { RemoteCommand } from "../commands/remote-commands.ts";
import { pausedWebhooks } from "../events/pause-webhooks.ts";
import { applyPatch } from "../folders/folder.ts";
import { type Feature, hasFeature } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import { maxRemotes, type RemoteId, type RemoteRecord, type StoreEvidence } from "../model/remote-types.ts";
import {
  refuseChangedRemote,
  refuseInactiveRemote,
  refuseLostRemote,
  refuseProtection,
  refuseRemoteInUse,
  refuseRemovedRemote,
  refuseTakenRemoteName,
  refuseTakenRemotePrefix,
  refuseTooManyRemotes,
} from "../model/stored-refusals.ts";
import type { Outcome } from "../model/types.ts";
import { defaultHistoryMs, defaultKeepBackups } from "../remotes/backups.ts";
import { withLossAcknowledged } from "../remotes/lost-history.ts";
import { isSwitching, readMirror, readMirrorByName } from "../remotes/mirrors.ts";
import { isDetaching, keptBy, withInheritedProtection, withProtection } from "../remotes/protection.ts";
import {
  countRemoteFiles,
  readBackupRemote,
  readRemote,
  readRemoteByName,
  readRemoteScanDue,
  readRemotes,
  readRemoteTotals,
} from "../remotes/read-remotes.ts";
import { putRemote, putRemoteScanDue } from "../remotes/write-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { webhooksKey } from "../tables/event-keys.ts";
import { migrationKey } from "../tables/keys.ts";
import { readLevel } from "../tables/read-rows.ts";
import { decideNoteBackup, markDamage } from "./decide-backups.ts";
import { noteHealed, putMirrorEvidence } from "./decide-mirrors.ts";
import {
  decideAssignRemote,
  decideBeginObject,
  decideFinishObject,
  decideForgetObjects,
  decideReleaseRemote,
  decideReportRemote,
  decideRetireObjects,
} from "./decide-objects.ts";

export function decideRemotes(draft: Draft, index: LogIndex, command: RemoteCommand): Outcome {
  if (command.type === "add-remote") return addRemote(draft, index, command);
  if (command.type === "assign-remote") return decideAssignRemote(draft, index, command);
  if (command.type === "finish-remote-scan") {
    if (readRemoteScanDue(draft) === command.dueSince) putRemoteScanDue(draft, undefined);
    return { type: "done" };
  }
  const remote = readRemote(draft, command.remoteId);
  if (remote === undefined) return decideWithoutRemote(draft, index, command);
  if (isSwitching(remote) && addsToRemote(command))
    return refuse("node-busy", "a mirror is taking the place of the backup: try again in a moment");
  switch (command.type) {
    case "set-remote":
      return setRemote(draft, index, remote, command);
    case "forget-remote":
      return forgetRemote(draft, index, remote, command);
    case "note-backup":
      return decideNoteBackup(draft, index, remote, command);
    case "mark-remote":
      return markRemote(draft, index, remote, command);
    case "note-unknown":
      return noteUnknown(draft, index, remote, command);
    case "note-owner":
      return noteOwner(draft, index, remote, command);
    case "note-scrub":
      putRemote(draft, remote.id, { ...remote, scrub: command.position });
      return { type: "done" };
    case "begin-object":
      return decideBeginObject(draft, remote, command);
    case "finish-object":
      return decideFinishObject(draft, index, remote, command);
    case "report-remote":
      noteCheck(draft, index, remote, command);
      return decideReportRemote(draft, remote, command);
    case "release-remote":
      return decideReleaseRemote(draft, command);
    case "retire-objects":
      return decideRetireObjects(draft, command);
    case "forget-objects":
      return decideForgetObjects(draft, remote, command);
  }
}

/**
 * Decides a command whose id names no remote. The id may be a mirror's, which `note-scrub`, `note-owner` and
 * `mark-remote` accept. Otherwise the remote has been removed.
 */
function decideWithoutRemote(
  draft: Draft,
  index: LogIndex,
  command: Extract<RemoteCommand, { readonly remoteId: RemoteId }>,
): Outcome {
  if (command.type === "forget-remote") return { type: "done" };
  const found = hasFeature(draft.cluster.level, "oneKindOfStore") ? readMirror(draft, command.remoteId) : undefined;
  if (found === undefined) return refuseRemovedRemote();
  if (command.type === "note-scrub") return putMirrorEvidence(draft, found, { scrub: command.position });
  if (command.type === "note-owner") return putMirrorEvidence(draft, found, ownership(index, found.mirror, command));
  if (command.type !== "mark-remote") return refuseRemovedRemote();
  if (command.after !== found.mirror.mark?.name) return { type: "done" };
  const doubt = command.cause !== "change" && { doubtedAt: index };
  return putMirrorEvidence(draft, found, { ...newMark(index, command), ...doubt });
}

/**
 * Updates the backup remote when the level has been raised from `before`. For example, a backup whose operator has
 * chosen nothing about keeping points gets the default history.
 */
export function upgradeBackup(draft: Draft, index: LogIndex, before: number): void {
  const backup = readBackupRemote(draft);
  if (backup === undefined) return;
  const gains = (feature: Feature) => hasFeature(readLevel(draft), feature) && !hasFeature(before, feature);
  // Earlier releases kept the folder rules that name a removed remote. The scan removes those rules.
  if (gains("harmlessRemovals")) putRemoteScanDue(draft, index);
  const { historyMs, protection, settings } = backup;
  const isUnchosen = (historyMs ?? protection) === undefined && settings.keepBackups === defaultKeepBackups;
  if (gains("historyForOldBackups") && isUnchosen)
    putRemote(draft, backup.id, { ...backup, historyMs: defaultHistoryMs });
}

function addsToRemote(command: RemoteCommand): boolean {
  if (command.type !== "note-backup") return command.type === "finish-object";
  return (command.begin ?? command.finish ?? command.late) !== undefined;
}

function noteCheck(
  draft: Draft,
  index: LogIndex,
  remote: RemoteRecord,
  { lost, found = [], verified }: CommandOf<"report-remote">,
): void {
  const endsScrub = remote.scrub !== undefined && verified.includes(remote.scrub.objectId);
  // Also if the file has left the object by now, because a backup may still refer to it.
  const isDamaged = lost.length > 0 && hasFeature(draft.cluster.level, "backupContents");
  if (endsScrub || isDamaged)
    putRemote(draft, remote.id, {
      ...remote,
      ...(endsScrub && { scrub: undefined }),
      ...(isDamaged && { damagedAt: index }),
    });
  for (const objectId of new Set(lost.map((blob) => blob.objectId))) markDamage(draft, remote.id, objectId);
  for (const objectId of new Set(found.map((blob) => blob.objectId))) noteHealed(draft, index, remote.id, objectId);
}

/** The remote may lack objects. A point from before the inventory could count their files as saved. */
function inDoubt(draft: Draft, index: LogIndex, { id }: RemoteRecord): Partial<RemoteRecord> {
  const waits = hasFeature(draft.cluster.level, "mirrors") && readRemoteTotals(draft, id).presentFiles > 0;
  return { doubtedAt: index, ...(waits && { uncheckedSince: index }) };
}

function newMark(index: LogIndex, { mark, cause }: CommandOf<"mark-remote">): StoreEvidence {
  return { mark, markedAt: index, ...(cause === "take-over" && { contestedAt: undefined }) };
}

function markRemote(draft: Draft, index: LogIndex, remote: RemoteRecord, command: CommandOf<"mark-remote">): Outcome {
  const { after, cause } = command;
  if (after !== remote.mark?.name) return { type: "done" };
  putRemote(draft, remote.id, {
    ...remote,
    ...newMark(index, command),
    ...(cause === "loss" && inDoubt(draft, index, remote)),
  });
  // The previous owner may have written backups to every remote.
  if (cause === "take-over")
    for (const each of readRemotes(draft))
      putRemote(draft, each.id, { ...each, ...inDoubt(draft, index, each), heldUpTo: index });
  return { type: "done" };
}

function ownership(
  index: LogIndex,
  before: StoreEvidence,
  { isForeign, isContested, provenInTerm = before.provenInTerm }: CommandOf<"note-owner">,
): StoreEvidence {
  // Each term may be a new copy's. Its original finds an objection there already, which must then speak for it too.
  const movesUp = before.contestedAt === undefined ? isContested : provenInTerm !== before.provenInTerm;
  return { isForeign: isForeign || undefined, provenInTerm, contestedAt: movesUp ? index : before.contestedAt };
}

function noteOwner(draft: Draft, index: LogIndex, remote: RemoteRecord, command: CommandOf<"note-owner">): Outcome {
  const { isForeign } = command;
  putRemote(draft, remote.id, { ...remote, ...ownership(index, remote, command) });
  // Another store writes to the remote, so this one may be a copy.
  const webhooks = isForeign && remote.isForeign !== true ? pausedWebhooks(draft, "copied") : undefined;
  if (webhooks !== undefined) draft.write(webhooksKey, webhooks);
  return { type: "done" };
}

function noteUnknown(
  draft: Draft,
  index: LogIndex,
  remote: RemoteRecord,
  { unknown, since }: CommandOf<"note-unknown">,
): Outcome {
  const { heldUpTo } = remote;
  // A listing from before a take-over may have missed the previous owner's last backups.
  const isHeld = unknown.backups > 0 || (heldUpTo !== undefined && heldUpTo > since);
  putRemote(draft, remote.id, {
    ...remote,
    unknown: unknown.objects + unknown.backups === 0 ? undefined : unknown,
    heldUpTo: isHeld ? (heldUpTo ?? index) : undefined,
  });
  return { type: "done" };
}

function addRemote(
  draft: Draft,
  index: LogIndex,
  { remote: info, isBackup, historyMs, isStandby, isProtected }: CommandOf<"add-remote">,
): Outcome {
  // The migration marks the capped counts of older records, without which such a file would lose its only local copy.
  if (draft.get(migrationKey) !== undefined)
    return refuse("node-busy", "the cluster is converting its catalog after an upgrade: retry when that is done");
  const { name } = info;
  const other = readRemoteByName(draft, name) ?? readMirrorByName(draft, name);
  if (other !== undefined || draft.cluster.members.some(({ id }) => id === name.toLowerCase()))
    return refuseTakenRemoteName(name);
  if (readRemotes(draft).length >= maxRemotes) return refuseTooManyRemotes(maxRemotes);
  if (isProtected && !isBackup) return refuseProtection();
  const id = index as number as RemoteId;
  const outcome = putUnlessShared(draft, {
    ...info,
    id,
    isBackup,
    historyMs,
    ...(isStandby && { standby: "following" }),
    ...(isProtected && { protection: keptBy({ historyMs, settings: info.settings }) }),
    state: "active",
    changedBy: index,
    backups: [],
  });
  if (outcome.type === "done" && isBackup) putRemoteScanDue(draft, index);
  return outcome;
}

function setRemote(draft: Draft, index: LogIndex, before: RemoteRecord, change: CommandOf<"set-remote">): Outcome {
  if (change.seen !== undefined && change.seen !== before.changedBy) return refuseChangedRemote(before.name);
  if (before.state === "lost") return refuseLostRemote(before.name);
  const { type: _, remoteId: __, seen: ___, storesResponse: ____, settings: _____, ...given } = change;
  const { caCertificate, standby, isProtected, at: _at, acknowledgesLoss: _acknowledges, ...fields } = given;
  const { state = before.state } = change;
  if (isProtected && !before.isBackup) return refuseProtection();
  // Its points may be going already.
  if (isProtected && before.protection === undefined && before.state !== "active")
    return refuseInactiveRemote(before.name);
  const [mirror] = before.mirrors ?? [];
  if (mirror !== undefined && state !== "active")
    return refuse(
      "forbidden",
      `${before.name} has mirrors. To keep the history, run deposito remote promote ${mirror.name}, and then remove ${before.name}. Otherwise remove the mirrors first`,
    );
  const patched = applyPatch(withoutEnded(before, change), fields) ?? before;
  // A copy may lack objects or the newest backup, even if no loss was accepted: the comparison before it is partial.
  const isInDoubt = !isSamePlace(before, patched) && hasFeature(draft.cluster.level, "backupContents");
  const changed: RemoteRecord = {
    ...patched,
    ...(isInDoubt && inDoubt(draft, index, before)),
    ...(standby !== undefined && { standby: standby === "none" ? undefined : standby }),
    ...(before.isOnOwnMachine && before.url !== patched.url && { isOnOwnMachine: undefined }),
    caCertificate: (caCertificate ?? before.caCertificate) || undefined,
    settings: applyPatch(before.settings, change.settings ?? {}) ?? before.settings,
    changedBy: index,
    ...(change.takeOverFrom !== undefined && before.isReadOnly && { isReadOnly: undefined, isOnDemand: undefined }),
  };
  const outcome = putUnlessShared(draft, withProtection(before, changed, change));
  if (outcome.type === "done" && state !== before.state) putRemoteScanDue(draft, index);
  return outcome;
}

/**
 * Returns the remote without the flags that this request ends. `acknowledgesLoss` ends the report of lost history. A
 * request that sets `state` clears `isDetaching`, so the latest request decides whether a removal deletes the objects.
 */
function withoutEnded(before: RemoteRecord, { state, acknowledgesLoss }: CommandOf<"set-remote">): RemoteRecord {
  const remote = acknowledgesLoss ? withLossAcknowledged(before) : before;
  return state === undefined ? remote : { ...remote, isDetaching: undefined };
}

function isSamePlace(one: RemoteRecord, other: RemoteRecord): boolean {
  return one.url === other.url && one.bucket === other.bucket && one.prefix === other.prefix;
}

/** Two remotes cannot both own one place, or both be the backup. */
function putUnlessShared(draft: Draft, remote: RemoteRecord): Outcome {
  const other = readRemotes(draft).find((each) => each.id !== remote.id && isSamePlace(each, remote));
  if (other !== undefined) return refuseTakenRemotePrefix(other.name);
  const backup = remote.isBackup && remote.state === "active" ? readBackupRemote(draft) : undefined;
  if (backup !== undefined && backup.id !== remote.id)
    return refuse(
      "forbidden",
      `${backup.name} is the backup already: add the new store with --mirror, and then run deposito remote promote`,
    );
  putRemote(draft, remote.id, remote);
  return { type: "done" };
}

function forgetRemote(
  draft: Draft,
  index: LogIndex,
  remote: RemoteRecord,
  { acceptLoss, at = 0 }: CommandOf<"forget-remote">,
): Outcome {
  const { id, name } = remote;
  const totals = readRemoteTotals(draft, id);
  const files = countRemoteFiles(totals);
  const isDetached = remote.state === "draining" && files === 0 && isDetaching(draft, remote);
  if (files + totals.objects === 0 && (acceptLoss || remote.state !== "active" || totals.rules === 0))
    putRemote(draft, id, undefined);
  else if (!acceptLoss && !isDetached) return refuseRemoteInUse(name, files, totals.objects, totals.rules);
  else if (remote.state !== "lost") {
    const rest = { backups: [], mirrors: undefined, protection: undefined };
    putRemote(draft, id, { ...remote, state: "lost", changedBy: index, ...rest });
    putRemoteScanDue(draft, index);
  }
  // The scan also removes the rules that name the remote.
  if (totals.rules > 0 && remote.state !== "lost" && hasFeature(draft.cluster.level, "harmlessRemovals"))
    putRemoteScanDue(draft, index);
  if (remote.isBackup && remote.protection !== undefined && remote.backups.length > 0)
    for (const other of readRemotes(draft).filter(({ isBackup, state }) => !isBackup && state !== "lost"))
      putRemote(draft, other.id, withInheritedProtection(other, at));
  return { type: "done" };
}
