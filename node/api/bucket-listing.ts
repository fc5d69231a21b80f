/** Lists a client's buckets, in the same way for both APIs. A bucket is a top-level folder with a valid bucket name. */

import { isBucketName } from "../../client/base/bucket-names.ts";
import type { ClientId } from "../base/ids.ts";
import type { WallMs } from "../catalog/model/types.ts";
import type { BucketUsage } from "../service/read/bucket-usage.ts";
import type { Grant } from "../service/request/grant.ts";
import type { Service } from "../service/service.ts";

const listPageSize = 1000;

export interface ListedBucket {
  /** Without the trailing `/`. */
  readonly name: string;
  readonly createdAt: WallMs;
}

interface BucketPageRequest {
  readonly prefix: string;
  /** Only the names that contain this text, in any case. */
  readonly search?: string | undefined;
  /** The name of the last bucket of the previous page. */
  readonly after: string | undefined;
  readonly limit: number;
}

type BucketReader = Pick<Service, "list" | "buckets">;

/**
 * Returns one page of buckets in folder order. Omits the all-files bucket, so that a tool that copies every bucket gets
 * each file once.
 */
export async function listBucketPage(
  service: BucketReader,
  grant: Grant,
  { prefix, search = "", after: afterName, limit }: BucketPageRequest,
): Promise<{ readonly buckets: readonly ListedBucket[]; readonly next: string | undefined }> {
  const buckets: ListedBucket[] = [];
  if (grant.folders.length === 0) return { buckets, next: undefined };
  const names = grant.ofBucketNames();
  // A wildcard in a policy can match fewer buckets than its prefix does.
  // A `Deny` hides no bucket: S3 cannot mark a list as partial, so a mirror would delete its copy of that bucket.
  const isShown = (folder: string) => names.hasFullAccess || grant.access.reach("any", folder) !== "none";
  const text = search.toLowerCase();
  let after = afterName && `${afterName}/`;
  do {
    const page = await service.list({ grant: names, prefix, delimiter: "/", after, limit: listPageSize });
    for (const folder of page.prefixes) {
      const name = folder.slice(0, -1);
      if (!name.includes(text) || !isBucketName(name)) continue;
      await grant.pacer?.next();
      const createdAt = isShown(folder) ? await creationTimeOf(service, grant, folder) : undefined;
      if (createdAt === undefined) continue;
      if (buckets.length === limit) return { buckets, next: buckets.at(-1)?.name };
      buckets.push({ name, createdAt });
    }
    after = page.next;
  } while (after !== undefined);
  return { buckets, next: undefined };
}

/** The buckets of one client, or of all, with their stored totals. The caller decides who may see them. */
export function usageOfBuckets(
  service: Pick<Service, "allBucketUsage">,
  clientId?: ClientId,
): Promise<readonly BucketUsage[]> {
  return service.allBucketUsage({ clientId, isWanted: isBucketName });
}

/**
 * Returns the bucket's creation time, or undefined if the bucket does not exist. A bucket that no request has created
 * uses the creation time of its first file, or else that of its client. The caller decides whether the key may see it.
 */
export async function creationTimeOf(service: BucketReader, grant: Grant, prefix: string): Promise<WallMs | undefined> {
  const { createdAt } = service.buckets.row(grant, prefix) ?? {};
  if (createdAt !== undefined) return createdAt;
  // The time of the first file is not for a user who may not list that file.
  const reach = grant.access.reach("list", prefix);
  if (reach === "none" || (reach === "some" && grant.canChange)) return grant.client.createdAt;
  const { records } = await service.list({ grant, prefix, delimiter: undefined, after: undefined, limit: 1 });
  return records[0]?.createdAt ?? (service.buckets.isConfigured(grant, prefix) ? grant.client.createdAt : undefined);
}
