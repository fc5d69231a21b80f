import { hasCode } from "../../../base/errors.ts";
import { parseFileName } from "../../../catalog/names.ts";
import type { FileRecord } from "../../../catalog/types.ts";
import type { Grant } from "../../../depot/grant.ts";
import type { Depot } from "../../../depot/types.ts";
import { sendNothing, sendXml } from "../answer.ts";
import { S3Error } from "../errors.ts";
import { prefixOf, requireBucket, type S3Exchange, type S3Options, wholeDepot } from "../exchange.ts";
import { askedOnce } from "../invocation.ts";
import { clientUploads, readUploads, removeUpload } from "../multipart/unfinished.ts";
import { ownerOf } from "../object-facts.ts";
import { numberIn, readToken, writeToken } from "../page-query.ts";
import { publicationOf, publishOnce } from "../public/bucket-publication.ts";
import type { XmlFields } from "../xml.ts";
import { endRules } from "./bucket-lifecycle.ts";
import { hasVersions } from "./versioning.ts";

const region = "us-east-1";
const bucketName = /^(?!\d+\.\d+\.\d+\.\d+$)(?!.*(?:\.\.|-\.|\.-))[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const namesOfPage = 1000;
const bucketsOfPage = 10_000;

/** ListBuckets: the folders that S3 clients can name. */
export async function listBuckets(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, grant } = exchange;
  const prefix = query.get("prefix") ?? "";
  const max = numberIn(query, "max-buckets", bucketsOfPage);
  if (max < 1 || max > bucketsOfPage)
    throw new S3Error("InvalidArgument", `max-buckets must be a number from 1 to ${bucketsOfPage}`);
  const token = query.get("continuation-token");
  const found: Bucket[] = [];
  for await (const bucket of bucketsAfter(options, exchange, prefix, token && readToken(token))) {
    found.push(bucket);
    if (found.length > max) break;
  }
  const buckets = found.slice(0, max);
  const last = found.length > max ? buckets.at(-1) : undefined;
  sendXml(exchange, "ListAllMyBucketsResult", {
    Owner: ownerOf(grant),
    Buckets: { Bucket: buckets },
    ContinuationToken: last && writeToken(last.Name),
    Prefix: prefix === "" ? undefined : prefix,
  });
}

interface Bucket extends XmlFields {
  readonly Name: string;
  readonly CreationDate: string;
}

/** In the order of the folders. The whole depot is not among them: who copies all buckets wants each file once. */
async function* bucketsAfter(
  { depot }: S3Options,
  { grant }: S3Exchange,
  prefix: string,
  token: string | undefined,
): AsyncGenerator<Bucket> {
  let after = token && `${token}/`;
  for (let isLast = false; !isLast; ) {
    const page = await depot.list({ grant, prefix, delimiter: "/", after, limit: namesOfPage });
    for (const folder of page.prefixes) {
      const Name = folder.slice(0, -1);
      const isBucket = bucketName.test(Name) && Name !== wholeDepot;
      const first = isBucket ? await firstOf(depot, grant, folder) : undefined;
      if (first !== undefined) yield { Name, CreationDate: timeOf(first.createdAt) };
    }
    after = page.next;
    isLast = after === undefined;
  }
}

async function firstOf(depot: Depot, grant: Grant, prefix: string): Promise<FileRecord | undefined> {
  const { records } = await depot.list({ grant, prefix, delimiter: undefined, after: undefined, limit: 1 });
  return records[0];
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString();
}

/** HeadBucket */
export async function headBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  sendNothing(exchange, 200, { "x-amz-bucket-region": region });
}

/** DeleteBucket, which must be empty. At the other door a file may have been put in the place of its mark. */
export async function deleteBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { bucket, grant } = exchange;
  await requireBucket(options, exchange);
  const marker = prefixOf(bucket);
  // It may not see all that is in the bucket.
  if (!grant.reaches(marker) || !grant.may("write"))
    throw new S3Error("AccessDenied", `this key may only ${grant.key?.can} files in ${grant.folder || "buckets"}`);
  const { records } = await options.depot.list({
    grant,
    prefix: marker,
    delimiter: undefined,
    after: undefined,
    limit: 2,
  });
  const isEmpty = records.every(({ name, blob }) => name === marker && blob.sizeBytes === 0);
  if (bucket === wholeDepot || !isEmpty || (await hasVersions(options, exchange)))
    throw new S3Error("BucketNotEmpty", "The bucket you tried to delete is not empty", { BucketName: bucket });
  await endRules(options, exchange);
  // Else nobody would find what they take.
  const uploads = clientUploads(options, exchange);
  for (const { uploadId } of await readUploads(uploads, bucket)) await removeUpload(uploads, uploadId);
  try {
    const name = parseFileName(marker);
    const terms = { ifMatch: undefined, ifNoneMatch: undefined, ...askedOnce(exchange, { name, verb: "remove" }) };
    await options.depot.remove(name, terms);
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
  }
  if ((await publicationOf(options, exchange)) !== undefined) await publishOnce(options, exchange, { name: null });
  sendNothing(exchange, 204);
}

/** GetBucketLocation. Any region is taken; the first one has no name there. */
export async function getLocation(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  sendXml(exchange, "LocationConstraint", {});
}
