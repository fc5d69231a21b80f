import type { PublicBlock } from "../../../catalog/folders/folder.ts";
import { type PublicationChange, type PublicTerms, parsePublicName } from "../../../catalog/publications.ts";
import type { AskedSetting } from "../../../depot/order-once.ts";
import { clientOf } from "../../asked.ts";
import { settingsOf } from "../bucket-settings.ts";
import { invalidBucketName, S3Error } from "../errors.ts";
import { prefixOf, type S3Exchange, type S3Options, wholeDepot } from "../exchange.ts";
import { setOnce } from "../invocation.ts";

type OfBucket = Pick<S3Exchange, "grant" | "bucket" | "response">;

/** What everyone may do in a bucket; undefined: nothing. */
export function publicationOf(
  { depot }: S3Options,
  { grant, bucket }: Pick<OfBucket, "grant" | "bucket">,
): PublicTerms | undefined {
  return depot.buckets.row(grant, prefixOf(bucket))?.publication;
}

/** Changes that. A bucket becomes public by its own name, where it has no other. @throws {DepositoError} `forbidden`, `name-taken` */
export async function changePublication(
  options: S3Options,
  of: OfBucket,
  change: PublicationChange,
  asked: AskedSetting = clientOf(of.response),
): Promise<void> {
  const { grant, bucket } = of;
  const isPublic = publicationOf(options, of) !== undefined;
  const isNothing = Object.values(change).every((value) => value === null || value === undefined);
  if (!isPublic && isNothing) return;
  const name = parsePublicName(bucket);
  if (bucket === wholeDepot) throw new S3Error("InvalidRequest", `${wholeDepot} cannot be public: name one bucket`);
  if (name === undefined) throw invalidBucketName(bucket);
  const named = isPublic ? change : { ...change, name };
  await options.depot.publications.set(grant, prefixOf(bucket), named, asked);
}

/** The same for a request that says just that. */
export function publishOnce(options: S3Options, exchange: S3Exchange, change: PublicationChange): Promise<void> {
  return changePublication(options, exchange, change, setOnce(exchange, change));
}

/** @throws {S3Error} `AccessDenied`: the bucket's settings forbid to make something public so */
export function requireUnblocked(options: S3Options, of: OfBucket, block: PublicBlock): void {
  if (settingsOf(options, of).blocks?.includes(block) === true)
    throw new S3Error("AccessDenied", `Access Denied: the bucket has ${block}`);
}
