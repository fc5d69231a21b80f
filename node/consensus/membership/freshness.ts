/** The one order in which copies of a cluster's metadata are compared: by running nodes, and by operators before a restore. */

import type { CatalogMeta } from "../../catalog/tables/meta.ts";
import { isUpToDateWith } from "../../raft/log-position.ts";
import type { LogPosition } from "../../raft/types.ts";

export interface Freshness {
  /** The committed changes of clients and operators. None are counted below level 5. */
  readonly changes: number;
  readonly applied: LogPosition;
}

export function freshnessOf({ changes = 0, applied }: CatalogMeta): Freshness {
  return { changes, applied };
}

/**
 * Terms and indexes only break a tie. Voters that start on older copies elect a leader in a term that follows the
 * clock, and add entries without any client's help.
 */
export function isFresher(one: Freshness, other: Freshness): boolean {
  return one.changes === other.changes ? !isUpToDateWith(other.applied, one.applied) : one.changes > other.changes;
}
