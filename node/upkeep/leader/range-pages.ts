import type { KeyRange } from "../../catalog/key-space.ts";
import { keyAfter } from "../../catalog/keys.ts";
import type { Row } from "../../catalog/tables.ts";
import type { Replication } from "../../consensus/types.ts";

/** All rows of a range, a page at a time. */
export async function* rangePages(
  { catalog }: Pick<Replication, "catalog">,
  range: KeyRange,
  rowsAtOnce = 256,
): AsyncGenerator<readonly Row[], void> {
  for (let from: Uint8Array | undefined = range.from; from !== undefined; ) {
    const rows: readonly Row[] = await catalog.range({ ...range, from, limit: rowsAtOnce });
    yield rows;
    const last = rows.length < rowsAtOnce ? undefined : rows.at(-1);
    from = last && keyAfter(last.key);
  }
}
