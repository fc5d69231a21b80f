/**
 * Reads the stored totals of buckets from this node's catalog. They are unknown below level 6, and until the leader has
 * counted the files of earlier levels.
 */

import type { ClientId } from "../../base/ids.ts";
import { isConfigured, readFolder } from "../../catalog/folders/read-folders.ts";
import type { CatalogReader, CatalogView } from "../../catalog/model/types.ts";
import { areBucketsCounted, type BucketTotals, readBucketTotals } from "../../catalog/tables/bucket-totals.ts";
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

/** Undefined if the totals are unknown, or if the key may not list all of the bucket. `bucket` ends with `/`. */
export function bucketTotalsFor(catalog: CatalogView, grant: Grant, bucket: string): BucketTotals | undefined {
  if (!areBucketsCounted(catalog) || !listsWhole(grant, bucket)) return undefined;
  return readBucketTotals(catalog, grant.clientId, bucket);
}

/** The top-level folders that have current files or settings; undefined while their totals are unknown. */
export async function allBucketUsage(
  catalog: CatalogReader,
  request: BucketUsageRequest,
): Promise<readonly BucketUsage[] | undefined> {
  if (!areBucketsCounted(catalog)) return undefined;
  const found = new Map<string, BucketUsage>();
  for (const range of bucketRanges(request.clientId))
    for await (const rows of rangePages({ catalog }, range))
      for (const { clientId, bucket } of rows.map(({ key }) => parseBucketKey(key))) {
        const name = bucket.slice(0, -1);
        if (!request.isWanted(name)) continue;
        const totals = readBucketTotals(catalog, clientId, bucket);
        // The trash of a deleted bucket outlives it.
        if (totals.current.files === 0 && !isConfigured(catalog, clientId, bucket)) continue;
        const quotaBytes = readFolder(catalog, clientId, bucket)?.settings?.quotaBytes;
        found.set(`${clientId} ${name}`, { clientId, name, quotaBytes, ...totals });
      }
  return [...found.values()];
}
