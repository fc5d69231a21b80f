/** Works out the rights on folders that the log knows of an access key, a user or a service account. */

import { bucketOf } from "../folders/folder.ts";
import { readFolderRow } from "../folders/read-folders.ts";
import { allRights, intersectRights, normalizeRights, presetActions, type Rights } from "../model/rights.ts";
import type { CatalogView } from "../model/types.ts";
import { type AccessKey, foldersOf, isFullAccess, readAccessKey } from "./access-keys.ts";
import { readGroup } from "./groups.ts";
import { readPolicy, readPolicyRights } from "./policies.ts";

const noRights: Rights = [];
/** Rows are decoded once, so the identity of the lists that a result was made from shows whether it is current. */
const cache = new WeakMap<AccessKey, { readonly sources: readonly Rights[]; readonly rights: Rights }>();

/**
 * Returns the key's effective rights. Undefined if the key may not sign in: it is disabled, or the service
 * account of a user who is disabled, or of a user or key that is removed.
 */
export function readRights(view: CatalogView, key: AccessKey): Rights | undefined {
  if (key.isDisabled) return undefined;
  const { clientId, parent, rights: own } = key;
  if (parent !== undefined) {
    const user = readAccessKey(view, parent);
    const inherited = parent === clientId ? allRights : user && readRights(view, user);
    if (inherited !== undefined && key.hasPublishedPassword) return noRights;
    if (inherited === undefined || own === undefined) return inherited;
    return cached(key, [inherited], () => intersectRights(inherited, own));
  }
  if (key.isUser) return readUserRights(view, key);
  if (isFullAccess(key)) return allRights;
  return cached(key, [], () => foldersOf(key).map((prefix) => ({ prefix, actions: presetActions[key.can] })));
}

/** What a user may do while enabled. */
export function readUserRights(view: CatalogView, user: AccessKey): Rights {
  const policies = attachedPolicies(view, user);
  if (policies === undefined) return noRights;
  const attached = policies.map(({ name }) => readPolicyRights(view, user.clientId, name) ?? noRights);
  const own = administers(view, user) ? allRights : (user.rights ?? noRights);
  return cached(user, attached, () => normalizeRights([own, ...attached].flat()));
}

/**
 * Whether the user acts as an administrator while enabled. Whatever suspends a user's rights suspends this too: a
 * published password, or a disabled group. A person also needs one of the policies of the promotion. Others do not
 * count, because a key that is no operator can create a policy for any name in the person's claim.
 */
export function administers(view: CatalogView, user: AccessKey): boolean {
  const policies = user.isUser && user.isAdministrator && attachedPolicies(view, user);
  if (policies === undefined) return false;
  return user.person === undefined || policies.some(({ name }) => user.promotedWith?.includes(name));
}

export interface AttachedPolicy {
  readonly name: string;
  /** Set if the user has the policy as a member of this group. */
  readonly group?: string;
}

/**
 * The policies that apply to a user: its own, and then those of its groups. Undefined if the user has no rights at all,
 * not even its own, because its password is published or one of its groups is disabled.
 */
export function attachedPolicies(view: CatalogView, user: AccessKey): readonly AttachedPolicy[] | undefined {
  if (user.hasPublishedPassword) return undefined;
  const attached: AttachedPolicy[] = (user.policies ?? []).map((name) => ({ name }));
  for (const group of user.groups ?? []) {
    const stored = readGroup(view, user.clientId, group);
    if (stored?.isDisabled !== false) return undefined;
    for (const name of stored.policies) attached.push({ name, group });
  }
  return attached;
}

/** Whether a policy's document may allow the key what `readRights` does not show, such as one setting of a folder. */
export function followsDocument(view: CatalogView, key: AccessKey, folder: string): boolean {
  const { clientId, parent, isPolicyExact } = key;
  const holder = parent === undefined ? key : readAccessKey(view, parent);
  if (isPolicyExact) return true;
  if (holder?.isUser !== true) return false;
  if (readFolderRow(view, clientId, bucketOf(folder))?.policy !== undefined) return true;
  return attachedPolicies(view, holder)?.some(({ name }) => readPolicy(view, clientId, name)?.isExact) === true;
}

function cached(key: AccessKey, sources: readonly Rights[], compute: () => Rights): Rights {
  const known = cache.get(key);
  // A group can gain a policy while the rows of its members stay the same.
  if (known?.sources.length === sources.length && known.sources.every((source, at) => source === sources[at]))
    return known.rights;
  const rights = compute();
  cache.set(key, { sources, rights });
  return rights;
}
