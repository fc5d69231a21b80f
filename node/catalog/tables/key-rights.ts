/** Works out the rights on folders that the log knows of an access key, a user or a service account. */

import { bucketOf } from "../folders/folder.ts";
import { readFolderRow } from "../folders/read-folders.ts";
import { allRights, intersectRights, normalizeRights, presetActions, type Rights } from "../model/rights.ts";
import type { CatalogView } from "../model/types.ts";
import { type AccessKey, foldersOf, isFullAccess, readAccessKey } from "./access-keys.ts";
import { readPolicy, readPolicyRights } from "./policies.ts";

const noRights: Rights = [];
/** Rows are decoded once, so the identity of the lists that a result was made from shows whether it is current. */
const cache = new WeakMap<AccessKey, { readonly sources: readonly Rights[]; readonly rights: Rights }>();

/**
 * Returns the key's effective rights. Undefined if the key may not sign in: it is a disabled user, or the service
 * account of a user who is disabled or removed.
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
  return cached(user, attached, () => normalizeRights([user.rights ?? noRights, ...attached].flat()));
}

/** The policies that apply to a user. Undefined if the user has no rights at all, not even its own. */
export function attachedPolicies(
  _view: CatalogView,
  user: AccessKey,
): readonly { readonly name: string }[] | undefined {
  return user.hasPublishedPassword ? undefined : (user.policies ?? []).map((name) => ({ name }));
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
  if (known?.sources.every((source, at) => source === sources[at]) === true) return known.rights;
  const rights = compute();
  cache.set(key, { sources, rights });
  return rights;
}
