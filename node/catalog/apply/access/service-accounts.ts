/** The log's rules for service accounts: who can be a parent, and what a user may do with its own accounts. */

import type { Command } from "../../commands/command-types.ts";
import { hasFeature } from "../../model/level.ts";
import { refuse } from "../../model/preconditions.ts";
import type { CatalogView, Outcome } from "../../model/types.ts";
import { type AccessKey, isFullAccess, readAccessKey } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { attachedPolicies } from "../../tables/key-rights.ts";
import { readLevel } from "../../tables/read-rows.ts";

/** How many service accounts a user can make itself. The log counts them, so concurrent requests cannot pass this. */
export const maxMadeKeys = 20;
/** Likewise for links to folders, which are counted apart. */
const maxMadeLinks = 100;

/** The user's `madeKeys` that share a limit with a new key or link, and whether they have reached it. */
export function madeLike(
  view: CatalogView,
  user: AccessKey,
  { link }: Pick<AccessKey, "link">,
): { readonly keys: readonly AccessKey[]; readonly isFull: boolean } {
  const keys = (user.madeKeys ?? [])
    .flatMap((each) => readAccessKey(view, each) ?? [])
    .filter((each) => (each.link === undefined) === (link === undefined));
  return { keys, isFull: keys.length >= (link === undefined ? maxMadeKeys : maxMadeLinks) };
}

/**
 * Whether the key can have service accounts: a user can, and from level 6 so can a key with full access. The root key
 * cannot, because a new root password replaces that key. The client is the parent of the root key's accounts.
 */
export function canBeParent(view: CatalogView, key: AccessKey): boolean {
  return key.isUser ?? (hasFeature(readLevel(view), "accounts") && isFullAccess(key) && key.isRoot === undefined);
}

/** Whether a user adds or removes a service account of its own. A user whose rights are suspended cannot add one. */
export function isOwnAccountChange(view: CatalogView, key: AccessKey, command: Command): boolean {
  if (!key.isUser || (command.type !== "add-key" && command.type !== "remove-key")) return false;
  if (!hasFeature(readLevel(view), "accounts")) return false;
  if (command.type === "add-key")
    return command.parent === key.keyId && !command.isUser && attachedPolicies(view, key) !== undefined;
  const account = readAccessKey(view, command.keyId);
  return account === undefined || account.parent === key.keyId;
}

/**
 * Adds a new service account to the user's `madeKeys`. For a person from an identity provider, that list includes
 * accounts made by an administrator, and the person's row is extended so that it does not expire before the account.
 * Writes nothing if it returns a refusal.
 */
export function countMadeKey(
  draft: Draft,
  user: AccessKey,
  { keyId, endsAt, link }: Pick<AccessKey, "keyId" | "endsAt" | "link">,
): Outcome | undefined {
  const made = (user.madeKeys ?? []).filter((each) => readAccessKey(draft, each) !== undefined);
  if (madeLike(draft, user, { link }).isFull)
    return link === undefined
      ? refuse("forbidden", `a user can make at most ${maxMadeKeys} keys: remove one first`)
      : refuse("forbidden", `a user can have at most ${maxMadeLinks} links to folders: end one first`);
  if (user.isExternal && endsAt === undefined) return refuse("forbidden", "a person's key must expire");
  const lasting = user.isExternal && { endsAt: Math.max(user.endsAt ?? 0, endsAt ?? 0) };
  draft.putAccessKey({ ...user, ...lasting, madeKeys: [...made, keyId] });
  return undefined;
}
