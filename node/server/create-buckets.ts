/** Creates the buckets that the environment lists or that empty folders ask for. */

import { bucketExists } from "../api/s3/exchange.ts";
import { DepositoError, hasCode } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { PublicName } from "../catalog/model/names.ts";
import { prefixOf } from "../catalog/model/object-names.ts";
import type { Grant } from "../service/request/grant.ts";
import type { Service } from "../service/service.ts";
import { isTemporary } from "../startup/prepare-service.ts";
import { movedBucketFolders, removeBucketFolder } from "./directory/bucket-folders.ts";
import type { Inspection } from "./directory/inspect-directory.ts";
import type { WantedBucket } from "./settings/bucket-list.ts";

interface Context {
  readonly service: Service;
  readonly grant: Grant;
  readonly logger: Logger;
}

/**
 * Creates the missing buckets, and never changes an existing one: a restart must not publish what its owner has made
 * private. A bucket that cannot be created is logged, because the other buckets must still be served.
 * @throws {DepositoError} if the cluster cannot commit at the moment; call again.
 */
export async function createBuckets(
  context: Context,
  listed: readonly WantedBucket[],
  inspection: Pick<Inspection, "layout" | "bucketFolders" | "hasMinioFiles">,
): Promise<void> {
  const folders = new Set([...inspection.bucketFolders, ...movedBucketFolders(inspection.layout)]);
  const names = new Set(listed.map(({ name }) => name));
  const unlisted = [...folders].filter((name) => !names.has(name));
  for (const bucket of [...listed, ...unlisted.map((name) => ({ name, isPublic: undefined }))]) {
    try {
      await createBucket(context, bucket);
    } catch (error) {
      if (!(error instanceof DepositoError) || isTemporary(error)) throw error;
      context.logger.error({ bucket: bucket.name, error: error.message }, "the bucket was not created");
      continue;
    }
    // Left in place, the folder would bring back a bucket that was deleted, and would invite copying files into it.
    if (folders.has(bucket.name)) await removeBucketFolder(inspection, bucket.name);
  }
}

async function createBucket({ service, grant, logger }: Context, { name, isPublic }: WantedBucket): Promise<void> {
  const folder = prefixOf(name);
  if (await bucketExists({ service }, { grant, bucket: name })) {
    const isPublished = service.buckets.row(grant, folder)?.publication !== undefined;
    if (isPublic === undefined || isPublic === isPublished) return;
    const [state, policy] = isPublished ? ["public", "none"] : ["private", "download"];
    return logger.warn(
      { bucket: name },
      `the bucket stays ${state}, because a policy in the bucket list applies only to a new bucket. ` +
        `To change it, run mc anonymous set ${policy} ALIAS/BUCKET`,
    );
  }
  if (isPublic !== true) return await service.buckets.create(grant, folder, {});
  // A publication makes the bucket exist, so it comes first: after a crash in between, the next start would skip it.
  await service.publications
    .set(grant, folder, { name: name as PublicName, reads: ["*"], lists: [""] })
    .catch((error: unknown) => {
      if (!hasCode(error, "name-taken")) throw error;
      logger.error(
        { bucket: name },
        "the bucket could not be published: another client has published one of that name",
      );
    });
  // `create` would do nothing here. Without its creation time, an empty bucket would end with its publication.
  await service.buckets.set(grant, folder, {});
}
