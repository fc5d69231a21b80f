/**
 * Reads a key range of the catalog page by page, for the leader's scanning jobs. Unlike `throttledScan` it is not
 * throttled, because the supervisor paces those jobs.
 */

import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { keyAfter } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";

/** Yields all rows of the range. The last page may be empty. */
export async function* rangePages(
  { catalog }: Pick<Replication, "catalog">,
  range: KeyRange,
  pageRows = 256,
): AsyncGenerator<readonly Row[], void> {
  for (let from: Uint8Array | undefined = range.from; from !== undefined; ) {
    const rows: readonly Row[] = await catalog.range({ ...range, from, limit: pageRows });
    yield rows;
    const last = rows.length < pageRows ? undefined : rows.at(-1);
    from = last && keyAfter(last.key);
  }
}
