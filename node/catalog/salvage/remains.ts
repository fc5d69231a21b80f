/** The rows that are left of a damaged catalog, and the keys whose rows may be missing or outdated. */

import type { CatalogReader, Write } from "../model/types.ts";
import { type KeyRange, prefixRange } from "../tables/key-space.ts";
import { keyAfter } from "../tables/keys.ts";
import { rangePages } from "../tables/range-pages.ts";
import type { Row } from "../tables/read-rows.ts";

export interface WritableCatalog extends CatalogReader {
  write(writes: readonly Write[]): Promise<void>;
}

export interface Remains {
  readonly catalog: WritableCatalog;
  readonly gaps: readonly KeyRange[];
}

export function hasGapIn({ gaps }: Remains, { from, before }: KeyRange): boolean {
  return gaps.some((gap) => Buffer.compare(gap.from, before) < 0 && Buffer.compare(from, gap.before) < 0);
}

export function isDoubtful(remains: Remains, key: Uint8Array): boolean {
  return hasGapIn(remains, { from: key, before: keyAfter(key) });
}

/** The tables from `first` through `last`. */
export function tablesRange(first: number, last = first): KeyRange {
  return { from: Buffer.of(first), before: prefixRange(Buffer.of(last)).before };
}

export async function* rowsIn(catalog: CatalogReader, range: KeyRange): AsyncGenerator<Row> {
  for await (const page of rangePages({ catalog }, range)) yield* page;
}
