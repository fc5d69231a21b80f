/**
 * The S3 operations GetBucketVersioning and PutBucketVersioning. The versioning state is stored as a rule on the
 * bucket's folder.
 */

import { allFilesBucket } from "../../../../../client/base/bucket-names.ts";
import { hasCode } from "../../../../base/errors.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { parseVersioning, versioningDocument } from "../../../../s3-format/bucket/versioning.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { setVersioningStatus } from "../../../../service/folders/buckets.ts";
import type { VersioningChange } from "../../../../service/folders/options.ts";
import { requireChangeBucketOrRules } from "../../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { idempotentBucketContext } from "../../request/idempotency.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { requireRealBucket } from "./settings.ts";

export async function getVersioning(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { grant, bucket } = exchange;
  const setting =
    bucket === allFilesBucket ? undefined : options.service.buckets.versioningStatus(grant, prefixOf(bucket));
  sendXml(exchange, "VersioningConfiguration", { Status: setting && statusBySetting[setting] });
}

const statusBySetting = { enabled: "Enabled", suspended: "Suspended" } as const;

export async function putVersioning(options: S3Options, exchange: S3Exchange): Promise<void> {
  const document = await readDocument(options, exchange, versioningDocument, requireChangeBucketOrRules);
  const s3Versions = parseVersioning(document);
  await requireRealBucket(options, exchange);
  const isChanged = await setVersioningStatus(
    options.service.buckets,
    exchange.grant,
    prefixOf(exchange.bucket),
    s3Versions,
    (change) => idempotentBucketContext(exchange, change),
  ).catch(asBucketStateError);
  if (!isChanged)
    throw new S3Error(
      "InvalidBucketState",
      "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.",
    );
  sendEmpty(exchange, 200);
}

/**
 * Changes the bucket's versioning or Object Lock rules. Returns false if the change is refused because Object Lock
 * requires versioning to be enabled.
 */
export async function changeVersioning(
  options: S3Options,
  exchange: S3Exchange,
  change: VersioningChange,
): Promise<boolean> {
  const { bucket, grant } = exchange;
  await requireRealBucket(options, exchange);
  return await options.service.buckets
    .setVersioning(grant, prefixOf(bucket), change, idempotentBucketContext(exchange, change))
    .catch(asBucketStateError);
}

/** A change of rules has no preconditions in S3, so its refusal is a conflict with the bucket's other rules. */
export function asBucketStateError(error: unknown): never {
  throw hasCode(error, "precondition-failed") ? new S3Error("InvalidBucketState", error.message) : error;
}
