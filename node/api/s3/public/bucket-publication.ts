/**
 * Reads and changes a bucket's publication, the settings that give anonymous users access to it. The S3 policy, ACL and
 * website operations share these functions.
 */

import { allFilesBucket } from "../../../../client/base/bucket-names.ts";
import type { PublicBlock } from "../../../catalog/folders/folder.ts";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import { type PublicationSettings, parsePublicName } from "../../../catalog/tables/publications.ts";
import { invalidBucketName, S3Error } from "../../../s3-format/errors.ts";
import type { PolicyChange } from "../../../service/policy/policy-change.ts";
import type { SettingContext } from "../../../service/request/propose-once.ts";
import { withPublicName } from "../../bucket-policy.ts";
import { connectionStateOf } from "../../request-context.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { bucketSettingsOf } from "../operations/bucket/settings.ts";
import { idempotentBucketContext } from "../request/idempotency.ts";

type BucketRequest = Pick<S3Exchange, "grant" | "bucket" | "response">;

/** Returns the bucket's publication settings, or undefined if the bucket is not published. */
export function publicationOf(
  { service }: S3Options,
  { grant, bucket }: Pick<BucketRequest, "grant" | "bucket">,
): PublicationSettings | undefined {
  return service.buckets.row(grant, prefixOf(bucket))?.publication;
}

/**
 * Changes the publication settings. A bucket that has no public name yet is published under its own name.
 * @throws {DepositoError} `forbidden`, `name-taken`
 */
export async function changePublication(
  options: S3Options,
  request: BucketRequest,
  change: PolicyChange,
  context: SettingContext = connectionStateOf(request.response),
): Promise<void> {
  const { grant, bucket } = request;
  const named = withPublicName(options.service.buckets.row(grant, prefixOf(bucket)), change, () => {
    const name = parsePublicName(bucket);
    if (bucket === allFilesBucket)
      throw new S3Error("InvalidRequest", `${allFilesBucket} cannot be public: publish a specific bucket`);
    if (name === undefined) throw invalidBucketName(bucket);
    return name;
  });
  if (named !== undefined) await options.service.publications.set(grant, prefixOf(bucket), named, context);
}

/** Like `changePublication`, but safe against SDK retries. For requests that change nothing else. */
export function changePublicationIdempotently(
  options: S3Options,
  exchange: S3Exchange,
  change: PolicyChange,
): Promise<void> {
  return changePublication(options, exchange, change, idempotentBucketContext(exchange, change));
}

/** @throws {S3Error} `AccessDenied` if the bucket's public access block has the setting `block` */
export function requireUnblocked(options: S3Options, request: BucketRequest, block: PublicBlock): void {
  if (bucketSettingsOf(options, request).blocks?.includes(block) === true)
    throw new S3Error("AccessDenied", `Access Denied: the bucket has ${block} enabled`);
}
