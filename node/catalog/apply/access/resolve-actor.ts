/** Finds the access key that authenticated a command, and therefore the limits that apply to the command. */

import type { Command } from "../../commands/command-types.ts";
import { hasFeature } from "../../model/level.ts";
import { type FileName, originalName } from "../../model/names.ts";
import { allows, type Rights } from "../../model/rights.ts";
import { secretFingerprint } from "../../model/secret-fingerprint.ts";
import type { Actor, CatalogView } from "../../model/types.ts";
import { type AccessKey, hasChangingRights, isFullAccess, readKeyBySecret } from "../../tables/access-keys.ts";
import { administers, followsDocument, readRights } from "../../tables/key-rights.ts";
import { readClient, readLevel } from "../../tables/read-rows.ts";
import { isOwnPasswordChange } from "./decide-users.ts";
import { isOwnAccountChange } from "./service-accounts.ts";

/**
 * Finds the access key that authenticated a command. While that key exists, the command is treated as if the client's
 * own secret had authenticated it, because the coordinator has already checked the key's permissions. Only the client's
 * own secret can authorize `rotate-secret`.
 */
export function resolveActor<C extends Command>(view: CatalogView, command: C): Resolved<C> {
  const resolved = resolveKey(view, command);
  if (command.type !== "deposit" && command.type !== "edit") return resolved;
  // The key's rights do not show every limit. Only the coordinator knows whether a `Deny` applies, a session token is
  // narrowed, or the caller is anonymous. So the coordinator puts the resulting limits into the command.
  const { keepsNoncurrent, isLimited } = command;
  if (keepsNoncurrent && hasFeature(readLevel(view), "exactPolicies")) return { ...resolved, actor: onlyAdding };
  return isLimited ? { ...resolved, actor: { ...resolved.actor, isLimited } } : resolved;
}

interface Resolved<C extends Command> {
  readonly command: C;
  readonly actor: Actor;
  readonly key?: AccessKey;
}

/**
 * If an access key may propose the command, replaces the key's fingerprint in `provenBy` with the client's. Otherwise
 * the command is returned unchanged. `refuseByClient` accepts no fingerprint but the client's, so it then refuses the
 * key's command.
 */
function resolveKey<C extends Command>(view: CatalogView, command: C): Resolved<C> {
  const unchanged = { command, actor: owner };
  if (!("provenBy" in command) || command.provenBy === undefined || command.type === "rotate-secret") return unchanged;
  const client = readClient(view, command.clientId);
  if (client === undefined) return unchanged;
  const clientFingerprint = secretFingerprint(client.secretHash);
  if (command.provenBy === clientFingerprint) return unchanged;
  const key = readKeyBySecret(view, command.clientId, command.provenBy);
  const rights = key && readRights(view, key);
  if (key === undefined || rights === undefined) return unchanged;
  if (!mayPropose(view, key, rights, command) && !isOwnAccountChange(view, key, command)) return unchanged;
  return { command: { ...command, provenBy: clientFingerprint }, actor: actorFor(key, rights, nameIn(command)), key };
}

/** The limits of a key for a change to the file `name`. */
export function actorFor(key: AccessKey | undefined, rights: Rights, name: string): Actor {
  if (key === undefined) return owner;
  return {
    isLimited: !isFullAccess(key) && !key.isAdministrator,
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
  if (isFullAccess(key) || administers(view, key)) return true;
  const { type } = command;
  if (key.link !== undefined) return key.link.kind === "upload" && type === "deposit";
  if (type === "set-rules" || type === "set-bucket-rules" || type === "set-publication")
    return allows(rights, "configure", command.folder) || followsDocument(view, key, command.folder);
  if (type === "end-sessions") return command.keyId === key.keyId;
  if (type === "edit-user") return isOwnPasswordChange(key, command);
  return !fullAccessCommands.includes(type);
}

const fullAccessCommands: readonly Command["type"][] = [
  "add-key",
  "edit-key",
  "remove-key",
  "replace-rules",
  "set-policy",
  "remove-policy",
  "set-group",
  "remove-group",
];
