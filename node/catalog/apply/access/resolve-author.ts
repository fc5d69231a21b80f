/** Decides whom a file command's versions, deletions and moves name as their author. */

import type { FileCommand } from "../../commands/command-types.ts";
import { hasFeature } from "../../model/level.ts";
import type { Author, CatalogView } from "../../model/types.ts";
import { type AccessKey, type KeyId, readAccessKey, readRootKey } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";

/** Each file's row repeats the label, so only its first characters are stored. */
const maxLabelCharacters = 48;

const client: Author = { type: "client" };
const root: Author = { type: "root" };
const anonymous: Author = { type: "anonymous" };

/**
 * `key` is the access key that authenticated the command. A session or a temporary key has its parent's fingerprint,
 * and therefore counts as its parent. The cluster's own commands, such as an expiry or an import, have no author.
 */
export function resolveAuthor(draft: Draft, command: FileCommand, key: AccessKey | undefined): Author | undefined {
  if (!hasFeature(draft.cluster.level, "authors")) return undefined;
  if (key !== undefined) return authorOfKey(draft, key);
  if (command.provenBy !== undefined) return client;
  return "isAnonymous" in command && command.isAnonymous === true ? anonymous : undefined;
}

function authorOfKey(view: CatalogView, key: AccessKey): Author {
  if (key.isRoot === true) return root;
  const { keyId, name, person } = key;
  const label = person?.displayName ?? (name === undefined ? key.label : undefined);
  return {
    type: typeOf(key),
    keyId,
    name,
    label: label && shortened(label),
    parent: key.parent && authorOfParent(view, key.parent),
  };
}

/** The root key's service accounts and links have its client as their parent, so that they outlast a new root key. */
function authorOfParent(view: CatalogView, keyId: KeyId): Author {
  const parent = readAccessKey(view, keyId);
  if (parent !== undefined) return authorOfKey(view, parent);
  return readRootKey(view)?.clientId === keyId ? root : client;
}

function typeOf({ person, isUser, link }: AccessKey): Author["type"] {
  if (link !== undefined) return "link";
  if (person !== undefined) return "person";
  return isUser === true ? "user" : "key";
}

function shortened(label: string): string {
  return label.length <= maxLabelCharacters ? label : Array.from(label).slice(0, maxLabelCharacters).join("");
}
