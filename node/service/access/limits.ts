/** How many keys, people, groups and policies a client can have. */

import type { ClientId } from "../../base/ids.ts";
import { type AccessCounter, isAccessIndexed, readAccessCount } from "../../catalog/access/access-index.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { CatalogReader, CatalogView } from "../../catalog/model/types.ts";
import { externalKeyRange, groupRange, keyBySecretRange, policyRange } from "../../catalog/tables/keys.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";

type Limits = Readonly<Record<AccessCounter, number>>;

/** Concurrent requests may pass a limit by a few. */
export const accessLimits: Limits = { keys: 100_000, external: 100_000, groups: 100_000, policies: 100_000 };

/** Earlier releases read each list in one piece, and would miss what lies far beyond these. */
const earlierLimits: Limits = { keys: 1000, external: 5000, groups: 1000, policies: 1000 };

const ranges = { keys: keyBySecretRange, external: externalKeyRange, groups: groupRange, policies: policyRange };

/** `orRaise` ends the advice of a refusal. */
export function limitOf(
  catalog: CatalogView,
  what: AccessCounter,
): { readonly limit: number; readonly orRaise: string } {
  if (hasFeature(readLevel(catalog), "manyKeys")) return { limit: accessLimits[what], orRaise: "" };
  const orRaise = `, or finish the upgrade and run \`deposito node raise-level\`, which allows ${accessLimits[what]}`;
  return { limit: earlierLimits[what], orRaise };
}

export async function hasReached(
  catalog: CatalogReader,
  clientId: ClientId,
  what: AccessCounter,
  limit: number,
): Promise<boolean> {
  if (isAccessIndexed(catalog)) return readAccessCount(catalog, clientId, what) >= limit;
  return (await catalog.range({ ...ranges[what](clientId), limit })).length >= limit;
}
