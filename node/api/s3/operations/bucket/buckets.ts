/**
 * The S3 operations ListBuckets, HeadBucket, DeleteBucket and GetBucketLocation. A bucket is a top-level folder of a
 * client.
 */

import { allFilesBucket } from "../../../../../client/base/bucket-names.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { escapeXml, xmlBegin, xmlElements, xmlEnd } from "../../../../s3-format/xml/writer.ts";
import { removeUploadsTo } from "../../../../service/multipart/upload-store.ts";
import { listBucketPage } from "../../../bucket-listing.ts";
import { isoTime } from "../../../iso-time.ts";
import { requireBucket, requireStoredBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { clientUploads } from "../../multipart/requested-upload.ts";
import { ownerOf } from "../../object/info.ts";
import { idempotentBucketContext } from "../../request/idempotency.ts";
import { decodeContinuationToken, encodeContinuationToken, parseNumberParam } from "../../request/pagination.ts";
import { sendEmpty, sendXmlBytes } from "../../response/send.ts";
import { asBucketStateError } from "./versioning.ts";

const defaultRegion = "us-east-1";
const maxBucketsPerPage = 10_000;
/** One less than a page of the listing underneath, which also has to show whether more follow. */
const bucketsPerRead = 999;

/** ListBuckets. Lists the top-level folders whose names are valid bucket names. */
export async function listBuckets(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, grant } = exchange;
  const prefix = query.get("prefix") ?? "";
  const max = parseNumberParam(query, "max-buckets", maxBucketsPerPage);
  if (max < 1 || max > maxBucketsPerPage)
    throw new S3Error("InvalidArgument", `max-buckets must be a number from 1 to ${maxBucketsPerPage}`);
  const token = query.get("continuation-token");
  let after = token && decodeContinuationToken(token);
  // A client that asks for no pages would take the first for the whole list.
  let left = query.has("max-buckets") ? max : Number.POSITIVE_INFINITY;
  const root = "ListAllMyBucketsResult";
  const parts = [Buffer.from(`${xmlBegin(root, { Owner: ownerOf(grant) })}<Buckets>`)];
  do {
    const page = await listBucketPage(options.service, grant, { prefix, after, limit: Math.min(left, bucketsPerRead) });
    const Bucket = page.buckets.map(({ name, createdAt }) => ({ Name: name, CreationDate: isoTime(createdAt) }));
    parts.push(Buffer.from(xmlElements({ Bucket })));
    left -= Bucket.length;
    after = page.next;
  } while (after !== undefined && left > 0);
  const end = {
    ContinuationToken: after && encodeContinuationToken(after),
    Prefix: prefix === "" ? undefined : prefix,
  };
  sendXmlBytes(exchange, Buffer.concat([...parts, Buffer.from(`</Buckets>${xmlEnd(root, end)}`)]));
}

export async function headBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireStoredBucket(options, exchange);
  sendEmpty(exchange, 200, { "x-amz-bucket-region": options.settings.region ?? defaultRegion });
}

/** DeleteBucket. The bucket must be empty. */
export async function deleteBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { bucket, grant } = exchange;
  await requireBucket(options, exchange);
  const uploads = clientUploads(options, exchange);
  // Abort the bucket's unfinished uploads, which would otherwise use space without being listed anywhere.
  const whenEmpty = () => removeUploadsTo(uploads, bucket);
  const context = { ...idempotentBucketContext(exchange, "deletion"), whenEmpty };
  const remove = () => options.service.buckets.remove(grant, prefixOf(bucket), context).catch(asBucketStateError);
  if (bucket === allFilesBucket || !(await remove()))
    throw new S3Error("BucketNotEmpty", "The bucket you tried to delete is not empty", { BucketName: bucket });
  sendEmpty(exchange, 204);
}

/** GetBucketLocation. The cluster accepts any region and reports the configured one. S3 leaves out us-east-1. */
export async function getLocation(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { region = defaultRegion } = options.settings;
  const text = region === defaultRegion ? "" : escapeXml(region);
  sendXmlBytes(
    exchange,
    Buffer.from(`${xmlBegin("LocationConstraint", {})}${text}${xmlEnd("LocationConstraint", {})}`),
  );
}
