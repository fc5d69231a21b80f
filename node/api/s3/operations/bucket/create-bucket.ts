import type { IncomingHttpHeaders } from "node:http";
import { isDeepStrictEqual } from "node:util";
import type { Ownership } from "../../../../catalog/folders/folder.ts";
import { hasAcls } from "../../../../catalog/folders/public-access.ts";
import type { PublicName } from "../../../../catalog/model/names.ts";
import { parsePublicName } from "../../../../catalog/tables/publications.ts";
import { requireBucketCreate } from "../../../../service/folders/buckets.ts";
import type { NewBucket } from "../../../../service/folders/options.ts";
import { invalidBucketName, S3Error } from "../../errors.ts";
import { bucketExists, prefixOf, type S3Exchange, type S3Options } from "../../exchange.ts";
import { lockRules } from "../../object/lock.ts";
import { publicationOf } from "../../public/bucket-publication.ts";
import { idempotentBucketContext, isSdkRetry } from "../../request/idempotency.ts";
import { sendEmpty } from "../../response/send.ts";
import { hasBody, readDocument } from "../../xml/read-document.ts";
import { documentShape, text, unsupported } from "../../xml/shape.ts";
import { type Acl, parseAclHeaders } from "../acl.ts";
import { parseTagSet, type Tags, tagSet } from "../tagging.ts";
import { bucketSettingsOf } from "./settings.ts";
import { parseOwnershipHeader } from "./simple-settings.ts";

const directoryBucket = unsupported("there are no directory buckets; create an ordinary one");
const configuration = documentShape("CreateBucketConfiguration", {
  // A cluster answers for every region.
  LocationConstraint: text(),
  Location: directoryBucket,
  Bucket: directoryBucket,
  Tags: tagSet,
});

/** What the request wants the bucket to have. */
interface Settings {
  readonly acl: Acl | undefined;
  readonly hasLocks: boolean;
  readonly ownership: Ownership | undefined;
  readonly tags: Tags | undefined;
}

/**
 * CreateBucket. It never changes a bucket that exists: programs such as rclone send it before every upload, with the ACL that is meant for
 * their objects. The answer is then 200 if the bucket has the requested settings, and otherwise 409, which those programs accept too.
 */
export async function createBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { bucket, grant } = exchange;
  const { buckets } = options.service;
  const name = parsePublicName(bucket);
  if (name === undefined) throw invalidBucketName(bucket);
  const step = (fingerprint: string) => idempotentBucketContext(exchange, fingerprint);
  const context = { ...step("creation"), step };
  const isRetry = isSdkRetry(exchange) && buckets.wasCreated(context);
  const isNew = isRetry || !(await bucketExists(options, exchange));
  const settings = await readRequest(options, exchange, isNew ? name : undefined);
  if (isNew) await buckets.create(grant, prefixOf(bucket), newBucket(name, settings), context);
  // Another request may have created it first.
  const neededOperation = isRetry ? undefined : differingSetting(options, exchange, settings);
  if (neededOperation !== undefined)
    throw new S3Error(
      "BucketAlreadyOwnedByYou",
      `The bucket exists with other settings, and was not changed. To change them, use ${neededOperation}.`,
      { BucketName: bucket },
    );
  sendEmpty(exchange, 200, { Location: `/${bucket}` });
}

/** `newName`: undefined where the bucket exists. */
async function readRequest(
  options: S3Options,
  exchange: S3Exchange,
  newName: PublicName | undefined,
): Promise<Settings> {
  const { request, grant, bucket } = exchange;
  const { headers } = request;
  const inHeaders = {
    acl: parseAclHeaders(headers, grant),
    hasLocks: wantsLocks(headers),
    ownership: parseOwnershipHeader(headers),
  };
  if (inHeaders.acl === "public-read" && !hasAcls(inHeaders))
    throw new S3Error("InvalidBucketAclWithObjectOwnership", "A bucket with BucketOwnerEnforced cannot have an ACL");
  const requireRights = () => {
    if (newName !== undefined)
      requireBucketCreate(grant, prefixOf(bucket), newBucket(newName, { ...inHeaders, tags: undefined }));
  };
  // The bytes of an object whose key is empty come here, too, and must not seem to be kept.
  const { Tags } = hasBody(request) ? await readDocument(options, exchange, configuration, requireRights) : {};
  return { ...inHeaders, tags: Tags?.Tag && parseTagSet(Tags, "bucket") };
}

function newBucket(name: PublicName, { acl, hasLocks, ownership, tags }: Settings): NewBucket {
  return {
    ...((ownership ?? tags) && { settings: { ...(ownership && { ownership }), ...(tags && { tags }) } }),
    ...(hasLocks && { hasLocks }),
    ...(acl === "public-read" && { listedAs: name }),
  };
}

function wantsLocks({ "x-amz-bucket-object-lock-enabled": header = "false" }: IncomingHttpHeaders): boolean {
  const value = String(header).toLowerCase();
  if (value === "true" || value === "false") return value === "true";
  throw new S3Error("InvalidArgument", "x-amz-bucket-object-lock-enabled must be true or false");
}

/** The operation that sets what the existing bucket lacks; undefined if it has all requested settings. */
function differingSetting(
  options: S3Options,
  exchange: S3Exchange,
  { acl, hasLocks, ownership, tags }: Settings,
): string | undefined {
  if (hasLocks && lockRules(options, exchange).hasLocks !== true) return "PutObjectLockConfiguration";
  const isListed = publicationOf(options, exchange)?.isListedByAcl === true;
  if (acl !== undefined && isListed !== (acl === "public-read")) return "PutBucketAcl";
  const existing = bucketSettingsOf(options, exchange);
  if (ownership !== undefined && ownership !== existing.ownership) return "PutBucketOwnershipControls";
  return tags === undefined || isDeepStrictEqual(tags, { ...existing.tags }) ? undefined : "PutBucketTagging";
}
