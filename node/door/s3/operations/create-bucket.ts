import type { IncomingHttpHeaders } from "node:http";
import { isDeepStrictEqual } from "node:util";
import { parsePublicName } from "../../../catalog/publications.ts";
import { sendNothing } from "../answer.ts";
import { invalidBucketName, S3Error } from "../errors.ts";
import { bucketExists, type S3Exchange, type S3Options } from "../exchange.ts";
import { lockRules } from "../object-lock.ts";
import { publicationOf } from "../public/bucket-publication.ts";
import { hasBody, readDocument } from "../read-document.ts";
import { mayChangeRules, mayChangeSomething, mayPublish } from "../rights.ts";
import { documentShape, text, unsupported } from "../xml-shape.ts";
import { type Acl, aclIn, changeBucketAcl } from "./acl.ts";
import { createMark, isRetryOfCreation, readMark } from "./bucket-mark.ts";
import { ownershipMetadata } from "./kept-setting.ts";
import { type Tags, tagSet, tagsOf } from "./tagging.ts";
import { switchVersions } from "./versioning.ts";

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
  readonly metadata: Readonly<Record<string, string>> | undefined;
  readonly tags: Tags | undefined;
}

/**
 * CreateBucket. It never changes a bucket that exists: programs such as rclone send it before every upload, with the ACL that is meant for
 * their objects. The answer is then 200 if the bucket has the requested settings, and otherwise 409, which those programs accept too.
 */
export async function createBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { bucket } = exchange;
  if (parsePublicName(bucket) === undefined) throw invalidBucketName(bucket);
  const isNew = !(await bucketExists(options, exchange)) || (await isRetryOfCreation(options, exchange));
  const settings = await readSettings(options, exchange, isNew);
  const isCreated = isNew && (await create(options, exchange, settings));
  const other = isCreated ? undefined : await differingSetting(options, exchange, settings);
  if (other !== undefined)
    throw new S3Error(
      "BucketAlreadyOwnedByYou",
      `The bucket exists with other settings, and was not changed. To change them, use ${other}.`,
      { BucketName: bucket },
    );
  sendNothing(exchange, 200, { Location: `/${bucket}` });
}

async function readSettings(options: S3Options, exchange: S3Exchange, isNew: boolean): Promise<Settings> {
  const { request, grant } = exchange;
  const { headers } = request;
  const [acl, hasLocks, metadata] = [aclIn(headers, grant), wantsLocks(headers), ownershipMetadata(headers)];
  // All rights first, so that a refusal leaves no bucket without its settings.
  const requireRights = () => {
    if (!isNew) return;
    mayChangeSomething(exchange);
    if (hasLocks) mayChangeRules(exchange);
    if (acl === "public-read") mayPublish(exchange);
  };
  // The bytes of an object whose key is empty come here, too, and must not seem to be kept.
  const { Tags } = hasBody(request) ? await readDocument(options, exchange, configuration, requireRights) : {};
  requireRights();
  return { acl, hasLocks, metadata, tags: Tags?.Tag && tagsOf(Tags, "bucket") };
}

function wantsLocks({ "x-amz-bucket-object-lock-enabled": header = "false" }: IncomingHttpHeaders): boolean {
  const value = String(header).toLowerCase();
  if (value === "true" || value === "false") return value === "true";
  throw new S3Error("InvalidArgument", "x-amz-bucket-object-lock-enabled must be true or false");
}

/** False: another request created the bucket meanwhile. */
async function create(options: S3Options, exchange: S3Exchange, settings: Settings): Promise<boolean> {
  const { acl, hasLocks, metadata, tags } = settings;
  if (!(await createMark(options, exchange, { ...(metadata && { metadata }), ...(tags && { tags }) }))) return false;
  if (hasLocks) await switchVersions(options, exchange, { s3Versions: "enabled", hasLocks });
  if (acl !== undefined) await changeBucketAcl(options, exchange, acl);
  return true;
}

/** The operation that sets what the existing bucket lacks; undefined if it has all requested settings. */
async function differingSetting(
  options: S3Options,
  exchange: S3Exchange,
  { acl, hasLocks, metadata = {}, tags }: Settings,
): Promise<string | undefined> {
  if (hasLocks && lockRules(options, exchange).hasLocks !== true) return "PutObjectLockConfiguration";
  const isListed = (await publicationOf(options, exchange))?.isListedByAcl === true;
  if (acl !== undefined && isListed !== (acl === "public-read")) return "PutBucketAcl";
  const mark = await readMark(options, exchange);
  if (Object.entries(metadata).some(([name, value]) => mark.metadata?.[name] !== value))
    return "PutBucketOwnershipControls";
  return tags === undefined || isDeepStrictEqual(tags, { ...mark.tags }) ? undefined : "PutBucketTagging";
}
