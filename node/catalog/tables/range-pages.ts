/** Reads a key range of the catalog page by page. Background scans that must yield to clients use `throttledScan`. */

import type { CatalogReader } from "../model/types.ts";
import type { KeyRange } from "./key-space.ts";
import { keyAfter } from "./keys.ts";
import type { Row } from "./read-rows.ts";

/** Yields all rows of the range. The last page may be empty. */
export async function* rangePages(
  { catalog }: { readonly catalog: Pick<CatalogReader, "range"> },
  range: KeyRange,
  pageRows = 256,
): AsyncGenerator<readonly Row[], void> {
  for (let from: Uint8Array | undefined = range.from; from !== undefined;) {
    const rows: readonly Row[] = await catalog.range({ ...range, from, limit: pageRows });
    yield rows;
    const last = rows.length < pageRows ? undefined : rows.at(-1);
    from = last && keyAfter(last.key);
  }
}
