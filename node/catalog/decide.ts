import { decideAddKey, decideNoteUses, decideRemoveKey, provenByKey } from "./decide-access-keys.ts";
import {
  decideEditClient,
  decideRegisterClient,
  decideRemoveClient,
  decideRotateSecret,
  decideSealSecret,
  refuseByClient,
} from "./decide-client.ts";
import { decideDeposit } from "./decide-deposit.ts";
import { decideEdit, refuseMissingFile } from "./decide-edit.ts";
import {
  decideAddMember,
  decideDrainMember,
  decideForgetMember,
  decideForgetReplicas,
  decideNoteAway,
  decideRemoveMember,
} from "./decide-members.ts";
import { decideSetPublication } from "./decide-publications.ts";
import { decideMove, decideReassign } from "./decide-reassign.ts";
import { decideReports } from "./decide-reports.ts";
import { decideReplaceRules, decideSetRules } from "./decide-rules.ts";
import type { Draft } from "./draft.ts";
import { agesFrom } from "./file-changes.ts";
import { deleteNull, endFile } from "./former-versions.ts";
import { knownLevel } from "./level.ts";
import { expiryTime, refuseByLock } from "./locks.ts";
import { memberInLife } from "./members.ts";
import { refuse, refuseByFile } from "./preconditions.ts";
import { ruleWork } from "./rule-work.ts";
import { readRules, rulesFor } from "./rules.ts";
import { readClient, readFile, readLevel, readMembers } from "./tables.ts";
import type { ClientRecord, Command, DecisionContext, FileRecord, Outcome } from "./types.ts";

/** Every command but batches, of which each is decided by itself (`decide-encoded.ts`). */
export type SingleCommand = Exclude<Command, { readonly type: "batch" }>;

/**
 * Decides a command at its place in the log, with the same result on every node: it depends only on the catalog before
 * it, the command, the configuration applied before it, and `index`, which becomes the version of a changed file. A
 * refused command writes nothing.
 */
export function decide(draft: Draft, at: DecisionContext & { readonly command: SingleCommand }): Outcome {
  const { index } = at;
  const command = provenByKey(draft, at.command);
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
      return decideAddKey(draft, command);
    case "remove-key":
      return decideRemoveKey(draft, command);
    case "remove-client":
      return decideRemoveClient(draft, command);
    case "note-uses":
      return decideNoteUses(draft, command);
    case "set-rules":
      return decideSetRules(draft, command);
    case "replace-rules":
      return decideReplaceRules(draft, command);
    case "set-publication":
      return decideSetPublication(draft, command);
    case "deposit":
      return decideDeposit(draft, index, command);
    case "edit":
      return decideEdit(draft, index, command);
    case "remove":
      return decideRemove(draft, command);
    case "report-replicas":
      return decideReports(draft, command);
    case "collection-fence":
      return decideCollectionFence(draft, command);
    case "add-member":
      return decideAddMember(draft, at, command);
    case "remove-member":
      return decideRemoveMember(draft, at, command);
    case "drain-member":
      return decideDrainMember(draft, command);
    case "note-away":
      return decideNoteAway(draft, command);
    case "move-replicas":
      return decideMove(draft, command);
    case "raise-level":
      return decideRaiseLevel(draft, command);
    case "reassign-replicas":
      return decideReassign(draft, command);
    case "forget-replicas":
      return decideForgetReplicas(draft, command);
    case "forget-member":
      return decideForgetMember(draft, at, command);
  }
}

/** Removes a file's record; its replicas become pending deletions, unless a rule keeps it. */
export function decideRemove(draft: Draft, remove: Extract<Command, { type: "remove" }>): Outcome {
  const { isForGood = false } = remove;
  const client = readClient(draft, remove.clientId);
  const unknown = refuseByClient(client, remove);
  if (unknown !== undefined) return unknown;
  const standing = readFile(draft, remove.clientId, remove.name);
  if (standing === undefined) {
    const isDeletion = remove.needsNoFile === true && remove.preconditions.ifMatch === undefined;
    return isDeletion && deleteNull(draft, remove, remove) ? { type: "done" } : refuseMissingFile();
  }
  const refusal = refuseByFile(remove.preconditions, standing, readLevel(draft));
  if (refusal !== undefined) return refusal;
  if (remove.agesFrom !== undefined) {
    const work = ruleWork(rulesFor(readRules(draft, client), remove.name), standing, { nowMs: expiryTime(remove) });
    if (work?.type !== "remove" || agesFrom(standing) > remove.agesFrom)
      return refuse("precondition-failed", "the file was deposited again meanwhile, or its rule was changed");
  }
  if (remove.blobId !== undefined && remove.blobId !== standing.blob.blobId)
    return refuse("precondition-failed", "another version stands there now");
  const isOver = isForGood || standing.ended !== undefined;
  const locked = isOver ? refuseByLock(standing, remove) : undefined;
  if (locked !== undefined) return locked;
  noteForgotten(draft, client, standing, remove);
  if (isOver) draft.changeFile(standing, undefined);
  else endFile(draft, standing, "removed", remove);
  if (!isOver && remove.sparesFormer !== true) deleteNull(draft, remove, remove);
  return { type: "done" };
}

/** Of what the group itself gives up. A client that ends a version wants it forgotten. */
function noteForgotten(
  draft: Draft,
  client: ClientRecord | undefined,
  { ended }: FileRecord,
  { provenBy }: Extract<Command, { type: "remove" }>,
): void {
  if (client === undefined || provenBy !== undefined || ended?.how !== "removed") return;
  if (ended.at > (client.forgottenTo ?? 0)) draft.putClient({ ...client, forgottenTo: ended.at });
}

/** Sets a collection fence: later commands cannot name copies on `node` up to `upTo`, so it may delete the orphaned ones. */
export function decideCollectionFence(
  draft: Draft,
  { node, life, upTo }: Extract<Command, { type: "collection-fence" }>,
): Outcome {
  const members = readMembers(draft);
  const member = memberInLife(members, node, life);
  if (member !== undefined && member.collectionFence < upTo)
    draft.changeMember(members, member, { collectionFence: upTo });
  return { type: "done" };
}

/**
 * Raises the level of the group, whose rules hold for all later entries.
 * @throws {DepositoError} `data-directory-foreign`: this node is too old for its group, and must end before it decides any of them.
 */
export function decideRaiseLevel(draft: Draft, { level }: Extract<Command, { type: "raise-level" }>): Outcome {
  if (knownLevel(level) > readLevel(draft)) draft.putLevel(level);
  return { type: "done" };
}
