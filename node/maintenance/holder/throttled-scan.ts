/** Scans a key range of the catalog page by page under a throttle, so that long background scans yield to clients. */

import { DepositoError } from "../../base/errors.ts";
import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { keyAfter } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";

/** Small enough that a page takes only a few milliseconds. */
const pageRows = 256;

/** The live catalog, and the throttle that paces reads from it. */
export interface ThrottledCatalog {
  readonly replication: Pick<Replication, "catalog">;
  readonly throttle: Throttle;
}

/** The rows to scan. `read` maps each row to an item, or to undefined to skip the row. */
export interface RowScan<Item> {
  readonly signal?: AbortSignal;
  /** For a scan that serves a request: whether its client has disconnected. */
  readonly isAborted?: (() => boolean) | undefined;
  readonly range: KeyRange;
  readonly read: (row: Row) => Item | undefined;
}

/**
 * Yields the items of a range in key order, in non-empty pages. This is not a snapshot: each page is read on demand.
 * @throws {DepositoError} `no-quorum` if the catalog is closed, `catalog-damaged`, `upload-aborted`; the signal's reason
 */
export async function* throttledScan<Item>(
  { replication, throttle }: ThrottledCatalog,
  { signal = new AbortController().signal, isAborted, range, read }: RowScan<Item>,
): AsyncGenerator<readonly Item[], void, void> {
  for (let from: Uint8Array | undefined = range.from; from !== undefined;) {
    const bounds = { from, before: range.before, limit: pageRows };
    const page = await throttle.run(signal, async () => {
      const rows = await replication.catalog.range(bounds);
      const last = rows.length < pageRows ? undefined : rows.at(-1);
      return { found: rows.flatMap((row) => read(row) ?? []), next: last && keyAfter(last.key) };
    });
    if (isAborted?.() === true) throw new DepositoError("upload-aborted", "the client disconnected");
    if (page.found.length > 0) yield page.found;
    from = page.next;
  }
}
