/** Limits a scan of a client's files or versions to the names that a grant may list. */

import { partitionPoint } from "../../base/partition-point.ts";
import { noncurrentPrefixOf } from "../../catalog/model/names.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { fileRange, rangeFrom } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { eventRange } from "../../catalog/tables/version-keys.ts";
import type { Grant } from "./grant.ts";
import { missingRight } from "./missing-right.ts";

/** Scan `prefix` in this `catalog`, and in no other: the prefix alone may reach beyond the grant. */
export interface ScanScope {
  readonly prefix: string;
  readonly catalog: CatalogReader;
}

/**
 * Returns where to scan for the names under `prefix`; undefined if the grant may list none. If these lie in several of
 * a key's folders, the catalog's ranges skip the rows between them, at two seeks for each folder at most.
 * @throws {DepositoError} `forbidden` if the key may list none but has other actions there, because it would take an
 * empty listing for the truth
 */
export function scanScope(catalog: CatalogReader, grant: Grant, prefix: string): ScanScope | undefined {
  const prefixes = grant.narrowPrefix(prefix);
  const [first] = prefixes;
  if (first === undefined) {
    if (grant.narrowPrefix(prefix, "any").length > 0) throw missingRight("list", prefix);
    return undefined;
  }
  if (prefixes.length === 1) return { prefix: first, catalog };
  const { clientId } = grant;
  const ranges = prefixes
    .flatMap((folder) => [
      fileRange(clientId, folder, undefined),
      fileRange(clientId, noncurrentPrefixOf(folder), undefined),
      eventRange(clientId, folder),
    ])
    .sort((one, other) => Buffer.compare(one.from, other.from));
  return {
    prefix,
    catalog: { get: (key) => catalog.get(key), range: (bounds) => readWithin(catalog, ranges, bounds) },
  };
}

async function readWithin(
  catalog: CatalogReader,
  ranges: readonly KeyRange[],
  bounds: Parameters<CatalogReader["range"]>[0],
): Promise<readonly Row[]> {
  const rows: Row[] = [];
  const firstReaching = (key: Uint8Array) => partitionPoint(ranges, ({ before }) => Buffer.compare(before, key) <= 0);
  for (let at = firstReaching(bounds.from); at < ranges.length && rows.length < bounds.limit; ) {
    const range = ranges[at] as KeyRange;
    const { from } = rangeFrom(range, bounds.from);
    const before = Buffer.compare(range.before, bounds.before) < 0 ? range.before : bounds.before;
    if (Buffer.compare(from, before) >= 0) break;
    const found = await catalog.range({ ...bounds, from, before, limit: bounds.limit - rows.length });
    rows.push(...found);
    at += 1;
    if (found.length > 0 || before === bounds.before) continue;
    // One seek for the next row passes all the empty folders before it.
    const [next] = await catalog.range({ from: before, before: bounds.before, limit: 1 });
    if (next === undefined) break;
    at = firstReaching(next.key);
  }
  return rows;
}
