/** How many keys, people, groups and policies a client can have. */

import type { ClientId } from "../../base/ids.ts";
import { type AccessCounter, readAccessCount } from "../../catalog/access/access-index.ts";
import type { CatalogView } from "../../catalog/model/types.ts";

type Limits = Readonly<Record<AccessCounter, number>>;

/** Concurrent requests may pass a limit by a few. */
export const accessLimits: Limits = { keys: 100_000, external: 100_000, groups: 100_000, policies: 100_000 };

export function hasReached(
  catalog: CatalogView,
  clientId: ClientId,
  what: AccessCounter,
  limit = accessLimits[what],
): boolean {
  return readAccessCount(catalog, clientId, what) >= limit;
}
