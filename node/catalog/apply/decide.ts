/**
 * Decides one committed command: dispatches on the command's type to the function that checks it against the catalog,
 * writes its changes to the draft and returns its outcome.
 */

import type { LogIndex } from "../../base/ids.ts";
import { emptyValue, encodeFields } from "../codec/fields.ts";
import { isFileCommand } from "../commands/command-layouts.ts";
import type { Command, CommandOf } from "../commands/command-types.ts";
import type { DecidedChange } from "../events/file-events.ts";
import { addToOutbox, decideNoteDelivered } from "../events/outbox.ts";
import { decideRemoveWebhook, decideSetWebhook } from "../events/webhooks.ts";
import { decideAdvanceMove, decideStartMove } from "../folders/decide-moves.ts";
import { hasFeature, hasFolderAndVersionRows, requireKnownLevel } from "../model/level.ts";
import { refuseOutdatedCommand } from "../model/preconditions.ts";
import type { Actor, Author, DecisionContext, Outcome } from "../model/types.ts";
import { memberInEpoch } from "../placement/members.ts";
import { encodeRecount } from "../tables/bucket-totals.ts";
import type { Draft } from "../tables/draft.ts";
import { accessIndexingKey, migrationKey, recountKey } from "../tables/keys.ts";
import { readLevel, readMembers } from "../tables/read-rows.ts";
import { decideLockName, decideUnlockName, refuseByDavLocks } from "../webdav/decide-locks.ts";
import { decideAddKey, decideEditKey, decideNoteUses, decideRemoveKey } from "./access/decide-access-keys.ts";
import {
  decideEditClient,
  decideRegisterClient,
  decideRemoveClient,
  decideRotateSecret,
  decideSealSecret,
} from "./access/decide-client.ts";
import { decideRemoveGroup, decideSetGroup } from "./access/decide-groups.ts";
import { decideIndexAccess } from "./access/decide-index-access.ts";
import { decideRemoveLapsed, decideSetPerson } from "./access/decide-people.ts";
import { decideSetRootKey } from "./access/decide-root-key.ts";
import { decideEditUser, decideEndSessions, decideRemovePolicy, decideSetPolicy } from "./access/decide-users.ts";
import { countReceived, refuseByLink } from "./access/folder-links.ts";
import { refuseNonOperator } from "./access/operators.ts";
import { resolveActor } from "./access/resolve-actor.ts";
import { resolveAuthor } from "./access/resolve-author.ts";
import { decideSetClusterKeys } from "./decide-cluster-keys.ts";
import { decideCountFiles } from "./decide-count-files.ts";
import { decideDeposit } from "./decide-deposit.ts";
import { decideEdit, decideRestore } from "./decide-edit.ts";
import { decideEncryptBlob, decideNoteEncryption, decideRequestEncryption } from "./decide-encrypt.ts";
import { decideFolders, decideForgetPeriods } from "./decide-folders.ts";
import { decideUseInvitation } from "./decide-invitations.ts";
import {
  decideAddMember,
  decideDrainMember,
  decideForgetMember,
  decideForgetReplicas,
  decideNoteAway,
  decideRemoveMember,
  decideSetMember,
} from "./decide-members.ts";
import { decideMirrors } from "./decide-mirrors.ts";
import { decideRaiseCounts } from "./decide-raise-counts.ts";
import { decideMoveReplicas, decideReassign } from "./decide-reassign.ts";
import { decideRemotes, upgradeBackup } from "./decide-remotes.ts";
import { decideRemove, decideRemoveEntry } from "./decide-remove.ts";
import { decideReports } from "./decide-reports.ts";
import { decideSetStore } from "./decide-uploads.ts";
import { decideLegacy } from "./legacy/decide-legacy.ts";
import { decideFinishMigration, decideMigrate } from "./migrate.ts";

/** Any command except a batch. `decide-encoded.ts` splits a batch and decides its commands one by one. */
export type SingleCommand = Exclude<Command, { readonly type: "batch" }>;

/**
 * Decides a command at its log index, with the same result on every node. The result depends only on the catalog before
 * the command, the command itself, the last applied Raft configuration, and `index`, which becomes the version of a
 * changed file. A refused command writes nothing.
 */
export function decide(draft: Draft, context: DecisionContext & { readonly command: SingleCommand }): Outcome {
  draft.index = context.index;
  const { command, actor, key } = resolveActor(draft, context.command);
  if (!isFileCommand(command))
    return refuseNonOperator(draft, command, key) ?? dispatch(draft, context, command, actor);
  const change: DecidedChange = { command, key, records: [], markers: [] };
  draft.change = change;
  const outcome =
    refuseByLink(draft, key, command) ??
    refuseByDavLocks(draft, key, command) ??
    dispatch(draft, context, command, actor, resolveAuthor(draft, command, key));
  draft.change = undefined;
  if (outcome.type === "refused") return outcome;
  countReceived(draft, key, outcome);
  draft.decided.push(change);
  addToOutbox(draft, change);
  return outcome;
}

function dispatch(
  draft: Draft,
  context: DecisionContext,
  command: SingleCommand,
  actor: Actor,
  author?: Author,
): Outcome {
  const { index } = context;
  const legacyOutcome = hasFolderAndVersionRows(draft.cluster.level) ? undefined : decideLegacy(draft, index, command);
  if (legacyOutcome !== undefined) return legacyOutcome;
  switch (command.type) {
    case "register-client":
      return decideRegisterClient(draft, command);
    case "rotate-secret":
      return decideRotateSecret(draft, command);
    case "seal-secret":
      return decideSealSecret(draft, command);
    case "edit-client":
      return decideEditClient(draft, command);
    case "add-key":
      return decideAddKey(draft, actor, command);
    case "edit-key":
      return decideEditKey(draft, command);
    case "remove-key":
      return decideRemoveKey(draft, command);
    case "edit-user":
      return decideEditUser(draft, command);
    case "set-policy":
      return decideSetPolicy(draft, command);
    case "remove-policy":
      return decideRemovePolicy(draft, command);
    case "set-group":
      return decideSetGroup(draft, command);
    case "remove-group":
      return decideRemoveGroup(draft, command);
    case "set-person":
      return decideSetPerson(draft, command);
    case "remove-lapsed":
      return decideRemoveLapsed(draft, command);
    case "index-access":
      return decideIndexAccess(draft, command);
    case "end-sessions":
      return decideEndSessions(draft, command);
    case "set-root-key":
      return decideSetRootKey(draft, index, command);
    case "remove-client":
      return decideRemoveClient(draft, command);
    case "note-uses":
      return decideNoteUses(draft, command);
    case "set-rules":
    case "set-publication":
    case "set-bucket":
    case "set-bucket-rules":
    case "create-bucket":
    case "delete-bucket":
      return decideFolders(draft, index, command);
    case "start-move":
      return decideStartMove(draft, index, command);
    case "advance-move":
      return decideAdvanceMove(draft, command);
    case "lock-name":
      return decideLockName(draft, command);
    case "unlock-name":
      return decideUnlockName(draft, command);
    case "forget-periods":
      return decideForgetPeriods(draft, command);
    case "replace-rules":
      return refuseOutdatedCommand();
    case "deposit":
      return decideDeposit(draft, { index, actor, author }, command);
    case "edit":
      return decideEdit(draft, { index, actor, author }, command);
    case "restore":
      return decideRestore(draft, { index, actor, author }, command);
    case "remove":
      return decideRemove(draft, { index, actor, author }, command);
    case "remove-entry":
      return decideRemoveEntry(draft, { index, actor, author }, command);
    case "migrate":
      return decideMigrate(draft, index, command);
    case "finish-migration":
      return decideFinishMigration(draft);
    case "count-files":
      return decideCountFiles(draft, command);
    case "report-replicas":
      return decideReports(draft, command);
    case "collection-fence":
      return decideCollectionFence(draft, command);
    case "add-member":
      return decideAddMember(draft, context, command);
    case "use-invitation":
      return decideUseInvitation(draft, command);
    case "remove-member":
      return decideRemoveMember(draft, context, command);
    case "set-member":
      return decideSetMember(draft, context, command);
    case "drain-member":
      return decideDrainMember(draft, command);
    case "note-away":
      return decideNoteAway(draft, command);
    case "move-replicas":
      return decideMoveReplicas(draft, command);
    case "raise-counts":
      return decideRaiseCounts(draft, command);
    case "set-store":
      return decideSetStore(draft, command);
    case "set-cluster-keys":
      return decideSetClusterKeys(draft, command);
    case "request-encryption":
      return decideRequestEncryption(draft, index, command);
    case "note-encryption":
      return decideNoteEncryption(draft, command);
    case "encrypt-blob":
      return decideEncryptBlob(draft, command);
    case "set-webhook":
      return decideSetWebhook(draft, command);
    case "remove-webhook":
      return decideRemoveWebhook(draft, command);
    case "note-delivered":
      return decideNoteDelivered(draft, command);
    case "raise-level":
      return decideRaiseLevel(draft, index, command);
    case "reassign-replicas":
      return decideReassign(draft, command);
    case "forget-replicas":
      return decideForgetReplicas(draft, command);
    case "forget-member":
      return decideForgetMember(draft, context, command);
    case "add-remote":
    case "set-remote":
    case "forget-remote":
    case "assign-remote":
    case "finish-remote-scan":
    case "begin-object":
    case "finish-object":
    case "report-remote":
    case "release-remote":
    case "retire-objects":
    case "forget-objects":
    case "note-backup":
    case "mark-remote":
    case "note-unknown":
    case "note-scrub":
    case "note-owner":
      return decideRemotes(draft, index, command);
    case "add-mirror":
    case "set-mirror":
    case "note-mirror":
      return decideMirrors(draft, index, command);
  }
}

/**
 * Advances a node's collection fence. Later commands cannot refer to copies that the node staged up to `upTo`, so the
 * node may delete the orphaned blobs among them.
 */
export function decideCollectionFence(
  draft: Draft,
  { node, membershipEpoch, upTo }: CommandOf<"collection-fence">,
): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, membershipEpoch);
  if (member !== undefined && member.collectionFence < upTo)
    draft.changeMember(members, member, { collectionFence: upTo });
  return { type: "done" };
}

/**
 * Raises the cluster's level. The rules of the new level apply to all later entries.
 * @throws {DepositoError} `data-directory-foreign` if this build does not know the level. The node must exit before it
 * decides any later entry.
 */
export function decideRaiseLevel(draft: Draft, index: LogIndex, { level }: CommandOf<"raise-level">): Outcome {
  const before = readLevel(draft);
  if (requireKnownLevel(level) <= before) return { type: "done" };
  draft.putLevel(level);
  if (hasFolderAndVersionRows(level) && !hasFolderAndVersionRows(before))
    draft.write(migrationKey, encodeFields([index]));
  if (hasFeature(level, "bucketUsage") && !hasFeature(before, "bucketUsage"))
    draft.write(recountKey, encodeRecount({ since: index, through: undefined }));
  if (hasFeature(level, "manyKeys") && !hasFeature(before, "manyKeys")) draft.write(accessIndexingKey, emptyValue);
  upgradeBackup(draft, index, before);
  return { type: "done" };
}
