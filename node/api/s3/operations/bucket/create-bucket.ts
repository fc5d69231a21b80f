/**
 * The S3 operation CreateBucket, including the settings that it can give a new bucket: ACL, object lock, ownership and
 * tags.
 */

import type { IncomingHttpHeaders } from "node:http";
import { isDeepStrictEqual } from "node:util";
import { allFilesBucket } from "../../../../../client/base/bucket-names.ts";
import type { Ownership } from "../../../../catalog/folders/folder.ts";
import { hasAcls } from "../../../../catalog/folders/public-access.ts";
import type { PublicName } from "../../../../catalog/model/names.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { parsePublicName } from "../../../../catalog/tables/publications.ts";
import { invalidBucketName, S3Error } from "../../../../s3-format/errors.ts";
import { parseTagSet, type Tags, tagSet } from "../../../../s3-format/tagging.ts";
import { documentShape, text, unsupported } from "../../../../s3-format/xml/shape.ts";
import { requireBucketCreate, seesSetting } from "../../../../service/folders/buckets.ts";
import type { NewBucket } from "../../../../service/folders/options.ts";
import { hasBody } from "../../../transfer/unused-body.ts";
import { bucketExists, isBucketStored, type S3Exchange, type S3Options } from "../../exchange.ts";
import { lockRules } from "../../object/lock.ts";
import { publicationOf } from "../../public/bucket-publication.ts";
import { idempotentBucketContext, isSdkRetry } from "../../request/idempotency.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty } from "../../response/send.ts";
import { type Acl, allowsPublicAcls, parseAclHeaders } from "../acl.ts";
import { bucketSettingsOf } from "./settings.ts";
import { parseOwnershipHeader } from "./simple-settings.ts";

const directoryBucket = unsupported("create a general purpose bucket instead of a directory bucket");
const configuration = documentShape("CreateBucketConfiguration", {
  // Ignored: a cluster serves every region.
  LocationConstraint: text(),
  Location: directoryBucket,
  Bucket: directoryBucket,
  Tags: tagSet,
});

/** The bucket settings that the request specifies. */
interface Settings {
  readonly acl: Acl | undefined;
  readonly hasLocks: boolean;
  readonly ownership: Ownership | undefined;
  readonly tags: Tags | undefined;
}

/**
 * CreateBucket. Never changes an existing bucket, because tools such as rclone send this request before every upload,
 * with the ACL that is meant for their objects. For an existing bucket the response is 200 if the bucket has the
 * requested settings, and otherwise 409, which those tools also accept.
 */
export async function createBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { bucket, grant } = exchange;
  const { buckets } = options.service;
  const name = parsePublicName(bucket);
  if (name === undefined) throw invalidBucketName(bucket);
  const context = idempotentBucketContext(exchange, "creation");
  const isRetry = isSdkRetry(exchange) && buckets.wasApplied(context);
  const isNew = isRetry || (await isMissing(options, exchange));
  const settings = await readRequest(options, exchange, isNew ? name : undefined);
  if (isNew) await buckets.create(grant, prefixOf(bucket), newBucket(name, settings), context);
  // The comparison would confirm a guess at tags that the key may not read.
  else if (settings.tags !== undefined && !seesSetting(grant, prefixOf(bucket), "tags"))
    throw new S3Error(
      "BucketAlreadyOwnedByYou",
      "The bucket exists, and was not changed. This key may not see its tags.",
      { BucketName: bucket },
    );
  // Compare even after creating: a concurrent request may have created the bucket first.
  const neededOperation = isRetry ? undefined : differingSetting(options, exchange, settings);
  if (neededOperation !== undefined)
    throw new S3Error(
      "BucketAlreadyOwnedByYou",
      `The bucket exists with other settings, and was not changed. To change them, use ${neededOperation}.`,
      { BucketName: bucket },
    );
  sendEmpty(exchange, 200, { Location: `/${bucket}` });
}

/** A bucket that a key's rights name takes its uploads from the start. A key that may create it really does so. */
async function isMissing(options: S3Options, { grant, bucket }: S3Exchange): Promise<boolean> {
  const prefix = prefixOf(bucket);
  const mayCreate = grant.may("bucket", prefix) || grant.may("add", prefix);
  if (!mayCreate || bucket === allFilesBucket) return !(await bucketExists(options, { grant, bucket }));
  return !(await isBucketStored(options, { grant: grant.ofClient(), bucket }));
}

/** Parses the requested settings from the headers and the body. `newName` is undefined if the bucket exists. */
async function readRequest(
  options: S3Options,
  exchange: S3Exchange,
  newName: PublicName | undefined,
): Promise<Settings> {
  const { request, grant, bucket } = exchange;
  const { headers } = request;
  const [acl, hasLocks, ownership] = [
    parseAclHeaders(headers, grant),
    wantsLocks(headers),
    parseOwnershipHeader(headers),
  ];
  const isIgnored = acl === "public-read" && ownership === undefined && !allowsPublicAcls(options, exchange);
  const inHeaders = { acl: isIgnored ? undefined : acl, hasLocks, ownership };
  if (inHeaders.acl === "public-read" && !hasAcls(inHeaders))
    throw new S3Error("InvalidBucketAclWithObjectOwnership", "A bucket with BucketOwnerEnforced cannot have an ACL");
  const requireRights = () => {
    if (newName !== undefined)
      requireBucketCreate(grant, prefixOf(bucket), newBucket(newName, { ...inHeaders, tags: undefined }));
  };
  // A PutObject with an empty key is routed here too. Parse every body, so that such a request fails instead of
  // appearing to store its data.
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

/**
 * Returns the name of the S3 operation that would apply a missing setting, or undefined if the bucket has all requested
 * settings.
 */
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
