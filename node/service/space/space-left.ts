/** Says how much a folder can still take, for programs that show a disk's size. */

import { approximateBytes } from "../../base/approximate-bytes.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { readFolder, rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { readBucketTotals } from "../../catalog/tables/bucket-totals.ts";
import type { ServiceOptions } from "../options.ts";
import type { SpaceLedger } from "../placement/space-ledger.ts";
import type { Grant } from "../request/grant.ts";

export interface SpaceLeft {
  /** What counts towards the quota of the folder's bucket, or of the client at the top. 0 if the key may not know. */
  readonly usedBytes: number;
  /**
   * The smallest of what the quotas and the disks leave. It is rounded down where it depends on other people's files.
   */
  readonly availableBytes: number;
}

export function spaceLeft(options: ServiceOptions, ledger: SpaceLedger, grant: Grant, folder: string): SpaceLeft {
  const { catalog } = options.replication;
  const { clientId, client } = grant;
  const bucket = bucketOf(folder);
  const { current, versions } = readBucketTotals(catalog, clientId, bucket);
  const inBucket = current.bytes + versions.bytes;
  const inClient = client.bytes + (client.versionBytes ?? 0);
  // Only a key with full access may evict the trash to make space in the client's quota.
  const inQuota = grant.hasFullAccess ? inClient : client.bytes + (client.noncurrent?.bytes ?? 0);
  const seesBucket = grant.mayAlso("list", bucket, { isPrefix: true });
  const { replicas = options.defaultReplicas } = rulesOf(catalog, { clientId, name: folder as FileName });
  const free = storingMembers(options.replication.members()).map(({ id }) => ledger.availableBytes(id) ?? 0);
  return {
    usedBytes: !seesBucket ? 0 : bucket === "" ? inClient : inBucket,
    availableBytes: Math.min(
      approximateBytes(fittingBytes(free, replicas)),
      leftOf(client.quotaBytes, inQuota, grant.coversAll),
      leftOf(readFolder(catalog, clientId, bucket)?.settings?.quotaBytes, inBucket, seesBucket),
    ),
  };
}

function leftOf(quotaBytes: number | undefined, usedBytes: number, isExact: boolean): number {
  if (quotaBytes === undefined) return Number.POSITIVE_INFINITY;
  const leftBytes = Math.max(0, quotaBytes - usedBytes);
  return isExact ? leftBytes : approximateBytes(leftBytes);
}

/**
 * How many bytes of files fit on nodes with this free space. No node takes two replicas of a file, so nodes with 900,
 * 50 and 50 bytes free take 100 bytes with two replicas.
 */
function fittingBytes(freeBytes: readonly number[], replicas: number): number {
  const sorted = freeBytes.toSorted((one, other) => other - one);
  const count = Math.max(1, Math.min(replicas, sorted.length));
  const withoutLargest = (skipped: number) => sorted.slice(skipped).reduce((sum, bytes) => sum + bytes, 0);
  return Math.min(...Array.from({ length: count }, (_, skipped) => withoutLargest(skipped) / (count - skipped)));
}
