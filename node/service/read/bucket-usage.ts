/** Reads the stored totals of buckets from this node's catalog. */

import type { ClientId } from "../../base/ids.ts";
import { bucketOf, decodeFolder } from "../../catalog/folders/folder.ts";
import type { CatalogReader, CatalogView } from "../../catalog/model/types.ts";
import {
  type BucketTotals,
  decodeBucketTotals,
  noBucketTotals,
  readBucketTotals,
} from "../../catalog/tables/bucket-totals.ts";
import { bucketRanges, parseBucketKey } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { Grant } from "../request/grant.ts";
import { listsWhole } from "../request/scan-scope.ts";

export interface BucketUsage extends BucketTotals {
  readonly clientId: ClientId;
  /** Without the trailing `/`. */
  readonly name: string;
  readonly quotaBytes: number | undefined;
}

export interface BucketUsageRequest {
  /** Undefined for all clients. */
  readonly clientId: ClientId | undefined;
  /** Selects among the top-level folders. */
  readonly isWanted: (name: string) => boolean;
}

/** Undefined if the key may not list all of the bucket. `bucket` ends with `/`. */
export function bucketTotalsFor(catalog: CatalogView, grant: Grant, bucket: string): BucketTotals | undefined {
  if (!listsWhole(grant, bucket)) return undefined;
  return readBucketTotals(catalog, grant.clientId, bucket);
}

/** The top-level folders that have current files or settings. */
export async function allBucketUsage(
  catalog: CatalogReader,
  request: BucketUsageRequest,
): Promise<readonly BucketUsage[]> {
  const found = new Map<string, BucketUsage>();
  const { totals: totalsRange, folders } = bucketRanges(request.clientId);
  // Only ranges: reading each bucket's rows by key takes several times as long, and empties the cache of rows.
  for await (const rows of rangePages({ catalog }, folders))
    for (const { key, value } of rows) {
      const { clientId, bucket: prefix } = parseBucketKey(key);
      const name = bucketOf(prefix).slice(0, -1);
      // A bucket's own row comes before those of its subfolders.
      if (!prefix.includes("/") || !request.isWanted(name) || found.has(`${clientId} ${name}`)) continue;
      const quotaBytes = decodeFolder(prefix, value).settings?.quotaBytes;
      found.set(`${clientId} ${name}`, { clientId, name, quotaBytes, ...noBucketTotals });
    }
  for await (const rows of rangePages({ catalog }, totalsRange))
    for (const { key, value } of rows) {
      const { clientId, bucket } = parseBucketKey(key);
      const name = bucket.slice(0, -1);
      const [configured, totals] = [found.get(`${clientId} ${name}`), decodeBucketTotals(value)];
      // The trash of a deleted bucket outlives it.
      if (configured === undefined && (totals.current.files === 0 || !request.isWanted(name))) continue;
      found.set(`${clientId} ${name}`, { clientId, name, quotaBytes: configured?.quotaBytes, ...totals });
    }
  return [...found.values()];
}
