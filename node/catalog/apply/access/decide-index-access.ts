/**
 * Adds the keys, groups and policies that were stored before level 10 to their index (`access/access-index.ts`). Raising
 * the level records that this is due, and the leader then names the rows page by page.
 */

import { changeEntries, entriesOfGroup, entriesOfKey, entriesOfPolicy } from "../../access/access-index.ts";
import type { CommandOf } from "../../commands/command-types.ts";
import type { Outcome } from "../../model/types.ts";
import { readAccessKey } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { readGroup } from "../../tables/groups.ts";
import { accessIndexingKey } from "../../tables/keys.ts";
import { readPolicy } from "../../tables/policies.ts";

/** Indexes each row as it is now, so a page may be stale, or repeated by another leader. */
export function decideIndexAccess(draft: Draft, page: CommandOf<"index-access">): Outcome {
  for (const keyId of page.keyIds) {
    const key = readAccessKey(draft, keyId);
    if (key !== undefined) changeEntries(draft, key.clientId, [], entriesOfKey(key));
  }
  for (const { clientId, name } of page.groups)
    changeEntries(draft, clientId, [], entriesOfGroup(name, readGroup(draft, clientId, name)));
  for (const { clientId, name } of page.policies)
    changeEntries(draft, clientId, [], entriesOfPolicy(name, readPolicy(draft, clientId, name)));
  if (page.isLast) draft.write(accessIndexingKey, undefined);
  return { type: "done" };
}
