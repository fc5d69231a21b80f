/**
 * The S3 operations that get and put a bucket's Object Lock configuration: whether objects can be locked, and their
 * default retention. `../object/retention.ts` handles the locks of individual objects.
 */

import { lockDocument, parseDefaultRetention, periodOf } from "../../../../s3-format/bucket/lock.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { requireChangeRules } from "../../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { lockRules } from "../../object/lock.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { changeVersioning } from "./versioning.ts";

export async function getBucketLock(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { hasLocks, retention } = lockRules(options, exchange);
  if (hasLocks !== true)
    throw new S3Error(
      "ObjectLockConfigurationNotFoundError",
      "Object Lock configuration does not exist for this bucket",
      { BucketName: exchange.bucket },
    );
  const Rule = retention && { DefaultRetention: { Mode: retention.mode.toUpperCase(), ...periodOf(retention) } };
  sendXml(exchange, "ObjectLockConfiguration", { ObjectLockEnabled: "Enabled", Rule });
}

/**
 * PutObjectLockConfiguration. Object Lock cannot be disabled once it is enabled; only the default retention can be
 * removed.
 */
export async function putBucketLock(options: S3Options, exchange: S3Exchange): Promise<void> {
  const document = await readDocument(options, exchange, lockDocument, requireChangeRules);
  const retention = parseDefaultRetention(document);
  if (!(await changeVersioning(options, exchange, { hasLocks: true, retention: retention ?? null })))
    throw new S3Error(
      "InvalidBucketState",
      "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration",
    );
  sendEmpty(exchange, 200);
}
