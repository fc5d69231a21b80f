import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { keyAfter } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";

/** Few enough for a piece of some milliseconds. */
const pageRows = 256;

/** The catalog that is applied at each moment, and when there is time to read it. */
export interface ThrottledCatalog {
  readonly replication: Pick<Replication, "catalog">;
  readonly throttle: Throttle;
}

/** Which rows, and what is made of each; undefined: it is passed over. */
export interface RowScan<Item> {
  readonly signal: AbortSignal;
  readonly range: KeyRange;
  readonly read: (row: Row) => Item | undefined;
}

/**
 * What is found in the rows of a range, in their order; a page at a time, none empty. They are not of one moment: each page is
 * read when it is asked for.
 * @throws {DepositoError} `no-quorum` when the catalog is closed, `catalog-damaged`; the signal's reason
 */
export async function* throttledScan<Item>(
  { replication, throttle }: ThrottledCatalog,
  { signal, range, read }: RowScan<Item>,
): AsyncGenerator<readonly Item[], void, void> {
  for (let from: Uint8Array | undefined = range.from; from !== undefined; ) {
    const bounds = { from, before: range.before, limit: pageRows };
    const page = await throttle.run(signal, async () => {
      const rows = await replication.catalog.range(bounds);
      const last = rows.length < pageRows ? undefined : rows.at(-1);
      return { found: rows.flatMap((row) => read(row) ?? []), next: last && keyAfter(last.key) };
    });
    if (page.found.length > 0) yield page.found;
    from = page.next;
  }
}
