/**
 * Decides the commands that add and remove a client's access keys and record their last use. Also resolves which key
 * authenticated a command, and therefore which limits apply to the command.
 */

import type { Command } from "../../commands/command-types.ts";
import type { KeyName } from "../../model/key-names.ts";
import { hasFeature } from "../../model/level.ts";
import { type FileName, originalName } from "../../model/names.ts";
import { refuse } from "../../model/preconditions.ts";
import { allows, type Rights } from "../../model/rights.ts";
import { secretFingerprint } from "../../model/secret-fingerprint.ts";
import type { Actor, CatalogView, Outcome } from "../../model/types.ts";
import {
  type AccessKey,
  hasChangingRights,
  isFullAccess,
  readAccessKey,
  readKeyByName,
  readKeyBySecret,
} from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { followsDocument, readRights } from "../../tables/key-rights.ts";
import { readClient, readLevel } from "../../tables/read-rows.ts";
import { isClientIdTaken, refuseByClient } from "./decide-client.ts";
import { leaveGroups } from "./decide-groups.ts";
import { removeExternal } from "./decide-people.ts";
import { countAttachments, isOwnPasswordChange, refuseMissingPolicy, refuseMissingUser } from "./decide-users.ts";
import { canBeParent, countMadeKey, isOwnAccountChange } from "./service-accounts.ts";

/**
 * Adds an access key. A retry is idempotent: it does not create the key again, even if the key was removed in between.
 */
export function decideAddKey(draft: Draft, actor: Actor, command: Extract<Command, { type: "add-key" }>): Outcome {
  const { keyId, clientId, secretHash, label, can, folder, endsAt, at, sealedSecret } = command;
  const client = readClient(draft, clientId);
  const refusal = refuseByClient(client, command);
  if (refusal !== undefined) return refusal;
  const existing = readAccessKey(draft, keyId);
  if (existing?.clientId === clientId && existing.secretHash === secretHash) return { type: "done" };
  const fingerprint = secretFingerprint(secretHash);
  const isTaken =
    existing !== undefined ||
    isClientIdTaken(draft, keyId) ||
    readKeyBySecret(draft, clientId, fingerprint) !== undefined ||
    (client !== undefined && secretFingerprint(client.secretHash) === fingerprint);
  if (isTaken) return refuse("unauthenticated", "this key's id is taken: request another key");
  const { name, isSecretChosen, otherFolders, isNotAdmin } = command;
  if (name !== undefined && readKeyByName(draft, name) !== undefined) return refuseTakenName(name);
  const { isUser, rights, policies, isDisabled, hasPublishedPassword, parent, description, policyDocument } = command;
  const parentKey = parent === undefined ? undefined : readAccessKey(draft, parent);
  const hasParent = parentKey?.clientId === clientId && canBeParent(draft, parentKey);
  if (parent !== undefined && parent !== clientId && !hasParent) return refuseMissingUser();
  const isExternal = parentKey?.isExternal;
  const obstacle =
    refuseMissingPolicy(draft, clientId, policies) ??
    ((actor.isLimited || isExternal) && hasParent ? countMadeKey(draft, parentKey, command) : undefined);
  if (obstacle !== undefined) return obstacle;
  const key = { keyId, clientId, secretHash, label, can, folder, endsAt, createdAt: at, sealedSecret };
  const user = { isUser, rights, policies, isDisabled, hasPublishedPassword, parent, description, policyDocument };
  const { isPolicyExact } = command;
  draft.putAccessKey({ ...key, isPolicyExact, name, isSecretChosen, otherFolders, isNotAdmin, isExternal, ...user });
  countAttachments(draft, clientId, { after: policies });
  return { type: "done" };
}

export function refuseTakenName(name: KeyName): Outcome {
  return refuse("precondition-failed", `another key has the id ${name}: remove that key, or choose another id`);
}

/** Removes an access key. Succeeds if the key does not exist. */
export function decideRemoveKey(draft: Draft, command: Extract<Command, { type: "remove-key" }>): Outcome {
  const refusal = refuseByClient(readClient(draft, command.clientId), command);
  if (refusal !== undefined) return refusal;
  const existing = readAccessKey(draft, command.keyId);
  if (existing?.clientId !== command.clientId) return { type: "done" };
  if (existing.isRoot)
    return refuse("forbidden", "the root key cannot be removed: start the server with another root user or password");
  if (existing.isExternal) {
    removeExternal(draft, existing);
    return { type: "done" };
  }
  draft.removeAccessKey(existing);
  leaveGroups(draft, existing);
  countAttachments(draft, existing.clientId, { before: existing.policies });
  return { type: "done" };
}

/**
 * Advances the last-use time of keys and clients. Coordinators report only a few uses, so each key costs at most one
 * row write per hour.
 */
export function decideNoteUses(draft: Draft, { uses }: Extract<Command, { type: "note-uses" }>): Outcome {
  for (const { keyId, at: usedAt } of uses) {
    const key = readAccessKey(draft, keyId);
    if (key !== undefined && usedAt > (key.usedAt ?? 0)) draft.putAccessKey({ ...key, usedAt });
    const client = readClient(draft, keyId);
    if (client !== undefined && usedAt > (client.usedAt ?? 0)) draft.putClient({ ...client, usedAt });
  }
  return { type: "done" };
}

/**
 * Finds the access key that authenticated a command. While that key exists, the command is treated as if the client's
 * own secret had authenticated it, because the coordinator has already checked the key's permissions. Only the client's
 * own secret can authorize `rotate-secret`.
 */
export function resolveActor<C extends Command>(view: CatalogView, command: C): Resolved<C> {
  const resolved = resolveKey(view, command);
  // Only the coordinator knows of a `Deny`, of a token's limits, and of a caller without a key.
  if (command.type !== "deposit" && command.type !== "edit") return resolved;
  const { keepsNoncurrent, isLimited } = command;
  if (keepsNoncurrent && hasFeature(readLevel(view), "exactPolicies")) return { ...resolved, actor: onlyAdding };
  return isLimited ? { ...resolved, actor: { ...resolved.actor, isLimited } } : resolved;
}

interface Resolved<C extends Command> {
  readonly command: C;
  readonly actor: Actor;
  readonly key?: AccessKey;
}

function resolveKey<C extends Command>(view: CatalogView, command: C): Resolved<C> {
  const unchanged = { command, actor: owner };
  if (!("provenBy" in command) || command.provenBy === undefined || command.type === "rotate-secret") return unchanged;
  const client = readClient(view, command.clientId);
  if (client === undefined) return unchanged;
  const clientFingerprint = secretFingerprint(client.secretHash);
  const key =
    clientFingerprint === command.provenBy ? undefined : readKeyBySecret(view, command.clientId, command.provenBy);
  const rights = key && readRights(view, key);
  if (key === undefined || rights === undefined) return unchanged;
  if (!mayPropose(view, key, rights, command) && !isOwnAccountChange(view, key, command)) return unchanged;
  return { command: { ...command, provenBy: clientFingerprint }, actor: actorFor(key, rights, nameIn(command)), key };
}

/** The limits of a key for a change to the file `name`. */
export function actorFor(key: AccessKey | undefined, rights: Rights, name: string): Actor {
  if (key === undefined) return owner;
  return {
    isLimited: !isFullAccess(key),
    mayOnlyAdd: hasChangingRights(key)
      ? !allows(rights, "delete", originalName(name as FileName) ?? name)
      : key.can !== "write",
  };
}

const owner: Actor = { isLimited: false, mayOnlyAdd: false };
export const onlyAdding: Actor = { isLimited: true, mayOnlyAdd: true };

/** The name that the command writes. */
function nameIn(command: Command): string {
  if (command.type === "edit") return command.newName ?? command.name;
  return "name" in command ? (command.name ?? "") : "";
}

function mayPropose(view: CatalogView, key: AccessKey, rights: Rights, command: Command): boolean {
  if (isFullAccess(key)) return true;
  const { type } = command;
  if (type === "set-rules" || type === "set-bucket-rules" || type === "set-publication")
    return allows(rights, "configure", command.folder) || followsDocument(view, key, command.folder);
  if (type === "end-sessions") return command.keyId === key.keyId;
  if (type === "edit-user") return isOwnPasswordChange(key, command);
  return !fullAccessCommands.includes(type);
}

const fullAccessCommands: readonly Command["type"][] = [
  "add-key",
  "remove-key",
  "replace-rules",
  "set-policy",
  "remove-policy",
  "set-group",
  "remove-group",
];
