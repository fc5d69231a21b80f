/**
 * Reads and changes the settings in a bucket's catalog row, such as tags, CORS rules, ownership and public access
 * blocks. The S3 bucket operations share these helpers.
 */
import { allFilesBucket } from "../../../../../client/base/bucket-names.ts";
import type { BucketChange, BucketSettings } from "../../../../catalog/folders/folder.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { seesSetting } from "../../../../service/folders/buckets.ts";
import type { Operation } from "../../exchange.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { idempotentBucketContext } from "../../request/idempotency.ts";
import { sendEmpty } from "../../response/send.ts";

/** Returns the settings to enforce on a request, regardless of which key signed it. The bucket need not exist. */
export function bucketSettingsOf(
  { service }: S3Options,
  { grant, bucket }: Pick<S3Exchange, "grant" | "bucket">,
): BucketSettings {
  return bucket === allFilesBucket ? {} : service.buckets.settings(grant, prefixOf(bucket));
}

/**
 * Returns the settings to show to the requester. A key that is limited to a folder inside the bucket sees only the
 * settings that restrict it, not the tags or CORS rules.
 * @throws {S3Error} `NoSuchBucket`
 */
export async function readSettings(options: S3Options, exchange: S3Exchange): Promise<BucketSettings> {
  await requireBucket(options, exchange);
  const settings = bucketSettingsOf(options, exchange);
  const shown = <Name extends keyof BucketSettings>(name: Name) =>
    seesSetting(exchange.grant, prefixOf(exchange.bucket), name) ? settings[name] : undefined;
  return { ...settings, tags: shown("tags"), cors: shown("cors") };
}

/** @throws {S3Error} as `requireRealBucket`; {DepositoError} `forbidden` */
export async function changeSettings(options: S3Options, exchange: S3Exchange, change: BucketChange): Promise<void> {
  await requireRealBucket(options, exchange);
  await options.service.buckets.set(
    exchange.grant,
    prefixOf(exchange.bucket),
    change,
    idempotentBucketContext(exchange, change),
  );
}

/** Builds a setting's DELETE operation. If the key can see that it is not set, nothing changes and no right is needed. */
export function deleteSetting(name: keyof BucketSettings): Operation {
  return async (options, exchange) => {
    const isHidden = !seesSetting(exchange.grant, prefixOf(exchange.bucket), name);
    if ((await readSettings(options, exchange))[name] !== undefined || isHidden)
      await changeSettings(options, exchange, { [name]: null });
    sendEmpty(exchange, 204);
  };
}

/** @throws {S3Error} `NoSuchBucket`; `InvalidRequest` for the all-files bucket */
export async function requireRealBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  if (exchange.bucket === allFilesBucket)
    throw new S3Error("InvalidRequest", `${allFilesBucket} has no settings of its own`);
  await requireBucket(options, exchange);
}
