/** The S3 operations that get, put and delete the tags of an object or a bucket. */

import type { OutgoingHttpHeaders } from "node:http";
import { S3Error } from "../../../s3-format/errors.ts";
import { parseTagSet, type Tags, taggingDocument } from "../../../s3-format/tagging.ts";
import { requireChangeBucket, requireChangeObject } from "../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { editRequestedVersion, requestedRecord, versionIdHeaders } from "../object/versions.ts";
import { readDocument } from "../request/read-document.ts";
import { sendEmpty, sendXml } from "../response/send.ts";
import { changeSettings, readSettings } from "./bucket/settings.ts";

export async function getTagging(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const record = await requestedRecord(options, exchange);
  sendTags(exchange, record.attributes?.tags ?? {}, versionIdHeaders(options, exchange, record));
}

function sendTags(exchange: S3Exchange, tagMap: Tags, headers: OutgoingHttpHeaders = {}): void {
  const sorted = Object.entries(tagMap).toSorted(([one], [other]) => (one < other ? -1 : 1));
  const tags = sorted.map(([Key, Value]) => ({ Key, Value }));
  sendXml(exchange, "Tagging", { TagSet: { Tag: tags } }, headers);
}

export async function putTagging(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { TagSet } = await readDocument(options, exchange, taggingDocument, requireChangeObject);
  await changeTags(options, exchange, parseTagSet(TagSet), 200);
}

export async function deleteTagging(options: S3Options, exchange: S3Exchange): Promise<void> {
  await changeTags(options, exchange, {}, 204);
}

export async function getBucketTagging(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { tags = {} } = await readSettings(options, exchange);
  if (Object.keys(tags).length > 0) return sendTags(exchange, tags);
  throw new S3Error("NoSuchTagSet", "The TagSet does not exist", { BucketName: exchange.bucket });
}

export async function putBucketTagging(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { TagSet } = await readDocument(options, exchange, taggingDocument, requireChangeBucket);
  const tags = parseTagSet(TagSet, "bucket");
  await changeSettings(options, exchange, { tags: Object.keys(tags).length > 0 ? tags : null });
  // MinIO's JavaScript library accepts only 200 here, not 204.
  sendEmpty(exchange, 200);
}

async function changeTags(options: S3Options, exchange: S3Exchange, tags: Tags, status: number): Promise<void> {
  await requireBucket(options, exchange);
  const record = await editRequestedVersion(options, exchange, { tags });
  sendEmpty(exchange, status, versionIdHeaders(options, exchange, record));
}
