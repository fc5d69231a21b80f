import type { PublicBlock } from "../../../catalog/folders/folder.ts";
import {
  type PublicationChange,
  type PublicationSettings,
  parsePublicName,
} from "../../../catalog/tables/publications.ts";
import type { SettingContext } from "../../../service/request/propose-once.ts";
import { connectionStateOf } from "../../request-context.ts";
import { invalidBucketName, S3Error } from "../errors.ts";
import { allFilesBucket, prefixOf, type S3Exchange, type S3Options } from "../exchange.ts";
import { bucketSettingsOf } from "../operations/bucket/settings.ts";
import { idempotentBucketContext } from "../request/idempotency.ts";

type BucketRequest = Pick<S3Exchange, "grant" | "bucket" | "response">;

/** What everyone may do in a bucket; undefined: nothing. */
export function publicationOf(
  { service }: S3Options,
  { grant, bucket }: Pick<BucketRequest, "grant" | "bucket">,
): PublicationSettings | undefined {
  return service.buckets.row(grant, prefixOf(bucket))?.publication;
}

/** Changes that. A bucket becomes public by its own name, where it has no other. @throws {DepositoError} `forbidden`, `name-taken` */
export async function changePublication(
  options: S3Options,
  request: BucketRequest,
  change: PublicationChange,
  context: SettingContext = connectionStateOf(request.response),
): Promise<void> {
  const { grant, bucket } = request;
  const isPublic = publicationOf(options, request) !== undefined;
  const onlyRemoves = Object.values(change).every((value) => value === null || value === undefined);
  if (!isPublic && onlyRemoves) return;
  const name = parsePublicName(bucket);
  if (bucket === allFilesBucket)
    throw new S3Error("InvalidRequest", `${allFilesBucket} cannot be public: name one bucket`);
  if (name === undefined) throw invalidBucketName(bucket);
  const named = isPublic ? change : { ...change, name };
  await options.service.publications.set(grant, prefixOf(bucket), named, context);
}

/** The same for a request that says just that. */
export function changePublicationIdempotently(
  options: S3Options,
  exchange: S3Exchange,
  change: PublicationChange,
): Promise<void> {
  return changePublication(options, exchange, change, idempotentBucketContext(exchange, change));
}

/** @throws {S3Error} `AccessDenied`: the bucket's settings forbid to make something public so */
export function requireUnblocked(options: S3Options, request: BucketRequest, block: PublicBlock): void {
  if (bucketSettingsOf(options, request).blocks?.includes(block) === true)
    throw new S3Error("AccessDenied", `Access Denied: the bucket has ${block}`);
}
