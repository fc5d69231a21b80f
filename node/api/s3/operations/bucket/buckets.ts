/**
 * The S3 operations ListBuckets, HeadBucket, DeleteBucket and GetBucketLocation. A bucket is a top-level folder of a
 * client.
 */

import type { WallMs } from "../../../../catalog/model/types.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { Service } from "../../../../service/service.ts";
import { isoTime } from "../../../iso-time.ts";
import { S3Error } from "../../errors.ts";
import { allFilesBucket, prefixOf, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { clientUploads, readUploads, removeUpload } from "../../multipart/upload-store.ts";
import { ownerOf } from "../../object/info.ts";
import { idempotentBucketContext } from "../../request/idempotency.ts";
import { decodeContinuationToken, encodeContinuationToken, parseNumberParam } from "../../request/pagination.ts";
import { sendEmpty, sendXml, sendXmlBytes } from "../../response/send.ts";
import { escapeXml, type XmlFields, xmlBegin, xmlEnd } from "../../xml/writer.ts";
import { asBucketStateError } from "./versioning.ts";

const defaultRegion = "us-east-1";
const bucketName = /^(?!\d+\.\d+\.\d+\.\d+$)(?!.*(?:\.\.|-\.|\.-))[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const listPageSize = 1000;
const maxBucketsPerPage = 10_000;

/** ListBuckets. Lists the top-level folders whose names are valid bucket names. */
export async function listBuckets(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, grant } = exchange;
  const prefix = query.get("prefix") ?? "";
  const max = parseNumberParam(query, "max-buckets", maxBucketsPerPage);
  if (max < 1 || max > maxBucketsPerPage)
    throw new S3Error("InvalidArgument", `max-buckets must be a number from 1 to ${maxBucketsPerPage}`);
  const token = query.get("continuation-token");
  const found: Bucket[] = [];
  for await (const bucket of bucketsAfter(options, exchange, prefix, token && decodeContinuationToken(token))) {
    found.push(bucket);
    if (found.length > max) break;
  }
  const buckets = found.slice(0, max);
  const last = found.length > max ? buckets.at(-1) : undefined;
  sendXml(exchange, "ListAllMyBucketsResult", {
    Owner: ownerOf(grant),
    Buckets: { Bucket: buckets },
    ContinuationToken: last && encodeContinuationToken(last.Name),
    Prefix: prefix === "" ? undefined : prefix,
  });
}

interface Bucket extends XmlFields {
  readonly Name: string;
  readonly CreationDate: string;
}

/**
 * Yields the buckets in folder order. Omits the all-files bucket, so that a tool that copies every bucket gets each
 * file once.
 */
async function* bucketsAfter(
  { service }: S3Options,
  { grant }: S3Exchange,
  prefix: string,
  token: string | undefined,
): AsyncGenerator<Bucket> {
  const names = grant.ofBucketNames();
  let after = token && `${token}/`;
  for (let isLast = false; !isLast; ) {
    const page = await service.list({ grant: names, prefix, delimiter: "/", after, limit: listPageSize });
    for (const folder of page.prefixes) {
      const Name = folder.slice(0, -1);
      const isBucket = bucketName.test(Name) && Name !== allFilesBucket;
      const createdAt = isBucket ? await creationTimeOf(service, grant, folder) : undefined;
      if (createdAt !== undefined) yield { Name, CreationDate: isoTime(createdAt) };
    }
    after = page.next;
    isLast = after === undefined;
  }
}

/**
 * Returns the bucket's creation time, or undefined if the bucket does not exist. A bucket that was not created through
 * S3 uses the creation time of its first file, or else that of its client.
 */
async function creationTimeOf(service: Service, grant: Grant, prefix: string): Promise<WallMs | undefined> {
  const { createdAt } = service.buckets.row(grant, prefix) ?? {};
  if (createdAt !== undefined) return createdAt;
  // The time of the first file is not for a user who may not list that file.
  if (grant.preset === undefined && !grant.may("list", prefix)) return grant.client.createdAt;
  const { records } = await service.list({ grant, prefix, delimiter: undefined, after: undefined, limit: 1 });
  return records[0]?.createdAt ?? (service.buckets.isConfigured(grant, prefix) ? grant.client.createdAt : undefined);
}

/** HeadBucket */
export async function headBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  sendEmpty(exchange, 200, { "x-amz-bucket-region": options.settings.region ?? defaultRegion });
}

/** DeleteBucket. The bucket must be empty. */
export async function deleteBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { bucket, grant } = exchange;
  await requireBucket(options, exchange);
  const uploads = clientUploads(options, exchange);
  // Abort the bucket's unfinished uploads, which would otherwise use space without being listed anywhere.
  const whenEmpty = async () => {
    for (const { uploadId } of await readUploads(uploads, bucket)) await removeUpload(uploads, uploadId);
  };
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
