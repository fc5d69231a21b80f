/** The settings in a bucket's row, for the operations that read and change them. */
import type { BucketChange, BucketSettings } from "../../../../catalog/folders/folder.ts";
import { S3Error } from "../../errors.ts";
import { allFilesBucket, prefixOf, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { idempotentBucketContext } from "../../request/idempotency.ts";

/** Those that apply to a request, whichever key has signed it. The bucket need not exist. */
export function bucketSettingsOf(
  { service }: S3Options,
  { grant, bucket }: Pick<S3Exchange, "grant" | "bucket">,
): BucketSettings {
  return bucket === allFilesBucket ? {} : service.buckets.settings(grant, prefixOf(bucket));
}

/** For a client to read. A key for a folder in the bucket sees only those that limit what it may do. @throws {S3Error} `NoSuchBucket` */
export async function readSettings(options: S3Options, exchange: S3Exchange): Promise<BucketSettings> {
  await requireBucket(options, exchange);
  const settings = bucketSettingsOf(options, exchange);
  return exchange.grant.covers(prefixOf(exchange.bucket))
    ? settings
    : { ...settings, tags: undefined, cors: undefined };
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

/** Removing a setting that was never made changes nothing, and needs no right. @throws likewise */
export async function removeSetting(
  options: S3Options,
  exchange: S3Exchange,
  name: keyof BucketSettings,
): Promise<void> {
  if ((await readSettings(options, exchange))[name] !== undefined)
    await changeSettings(options, exchange, { [name]: null });
}

/** @throws {S3Error} `NoSuchBucket`; `InvalidRequest`: it is the bucket of all files */
export async function requireRealBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  if (exchange.bucket === allFilesBucket)
    throw new S3Error("InvalidRequest", `${allFilesBucket} has no settings of its own`);
  await requireBucket(options, exchange);
}
