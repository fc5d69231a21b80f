/** How many keys, people, groups and policies a client can have. */

import { hasFeature } from "../../catalog/model/level.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";

/** `keys` includes the users. `external` counts the people from an identity provider and their keys. */
export const accessLimits = { keys: 100_000, external: 100_000, groups: 100_000, policies: 100_000 } as const;

/** Earlier releases read each list in one piece, and would miss what lies far beyond these. */
const earlierLimits = { keys: 1000, external: 5000, groups: 1000, policies: 1000 } as const;

/** `orRaise` ends the advice of a refusal. */
export function limitOf(
  catalog: CatalogView,
  what: keyof typeof accessLimits,
): { readonly limit: number; readonly orRaise: string } {
  if (hasFeature(readLevel(catalog), "manyKeys")) return { limit: accessLimits[what], orRaise: "" };
  const orRaise = `, or finish the upgrade and run \`deposito node raise-level\`, which allows ${accessLimits[what]}`;
  return { limit: earlierLimits[what], orRaise };
}
