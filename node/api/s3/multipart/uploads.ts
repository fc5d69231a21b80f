/**
 * The S3 operations CreateMultipartUpload, AbortMultipartUpload and ListMultipartUploads. `parts.ts` and `complete.ts`
 * implement the other multipart operations.
 */

import { hasCode } from "../../../base/errors.ts";
import { refusalError } from "../../../catalog/commands/refusal-error.ts";
import type { FileMetadata } from "../../../catalog/model/file-metadata.ts";
import { compareNames } from "../../../catalog/model/names.ts";
import { refuseReplacing } from "../../../catalog/model/preconditions.ts";
import { requireAttributes, requireDeposit } from "../../../service/request/permissions.ts";
import { parseAlgorithm } from "../body/checksums.ts";
import { S3Error } from "../errors.ts";
import { fileNameOf, requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { parseObjectMetadata } from "../object/attributes.ts";
import { ownerOf, storageClassOf } from "../object/info.ts";
import { writeConditions } from "../request/conditions.ts";
import { type NameEncoding, parseEncodingType, parseNumberParam } from "../request/pagination.ts";
import { sendEmpty, sendXml } from "../response/send.ts";
import type { XmlFields } from "../xml/writer.ts";
import {
  abortAndRemove,
  clientUploads,
  type ListedUpload,
  newUploadId,
  readUploads,
  type Upload,
  writeUpload,
} from "./upload-store.ts";

/** CreateMultipartUpload */
export async function createUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request, bucket, key } = exchange;
  const { headers } = request;
  await requireBucket(options, exchange);
  const metadata = parseObjectMetadata(headers, options.settings);
  await precheckDeposit(options, exchange, metadata);
  const uploads = clientUploads(options, exchange);
  const id = newUploadId(exchange.grant, options.random);
  const checksum = parseChecksumHeaders(headers);
  await writeUpload(uploads, id, {
    bucket,
    key,
    startedAt: options.clock.wallMs(),
    ...metadata,
    preconditions: await writeConditions(options, exchange),
    checksum,
  });
  const fields = { Bucket: bucket, Key: key, UploadId: id };
  const checksumHeaders =
    checksum === undefined
      ? {}
      : {
          "x-amz-checksum-algorithm": checksum.algorithm.toUpperCase(),
          "x-amz-checksum-type": checksum.of === "bytes" ? "FULL_OBJECT" : "COMPOSITE",
        };
  sendXml(exchange, "InitiateMultipartUploadResult", fields, checksumHeaders);
}

/** Fails before any part is sent if the key may not write this name, or is add-only and the object exists. */
async function precheckDeposit(
  { service }: S3Options,
  exchange: S3Exchange,
  { attributes }: FileMetadata,
): Promise<void> {
  const { grant } = exchange;
  const name = fileNameOf(exchange);
  requireDeposit(grant, name);
  requireAttributes(grant, "add", name, attributes);
  if (grant.may("put", name)) return;
  const isFree = await service.record(grant, name, "add").then(
    () => false,
    (error: unknown) => hasCode(error, "file-not-found"),
  );
  if (!isFree) throw refusalError(refuseReplacing());
}

function parseChecksumHeaders(headers: S3Exchange["request"]["headers"]): Upload["checksum"] {
  const field = headers["x-amz-checksum-algorithm"];
  const type = headers["x-amz-checksum-type"];
  if (field === undefined) {
    if (type !== undefined) throw new S3Error("InvalidRequest", "x-amz-checksum-type needs x-amz-checksum-algorithm");
    return undefined;
  }
  if (type !== undefined && type !== "FULL_OBJECT" && type !== "COMPOSITE")
    throw new S3Error("InvalidRequest", "x-amz-checksum-type must be FULL_OBJECT or COMPOSITE");
  const algorithm = parseAlgorithm(String(field));
  const isCrc64 = algorithm === "crc64nvme";
  const of = type === undefined ? (isCrc64 ? "bytes" : "parts") : type === "FULL_OBJECT" ? "bytes" : "parts";
  if ((isCrc64 && of === "parts") || (of === "bytes" && !algorithm.startsWith("crc")))
    throw new S3Error(
      "InvalidRequest",
      `The ${String(type)} checksum type cannot be used with the ${algorithm} checksum algorithm.`,
    );
  return { algorithm, of };
}

/** AbortMultipartUpload */
export async function abortUpload(options: S3Options, exchange: S3Exchange): Promise<void> {
  await abortAndRemove(clientUploads(options, exchange), exchange, exchange.query.get("uploadId") ?? "");
  sendEmpty(exchange, 204);
}

const maxUploadsPerPage = 1000;

/** ListMultipartUploads */
export async function listUploads(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, bucket } = exchange;
  await requireBucket(options, exchange);
  const prefix = query.get("prefix") ?? "";
  const delimiter = query.get("delimiter") || undefined;
  const keyMarker = query.get("key-marker") ?? "";
  const idMarker = query.get("upload-id-marker") ?? "";
  const { encode, encodingType } = parseEncodingType(query);
  const maxUploads = Math.min(parseNumberParam(query, "max-uploads", maxUploadsPerPage), maxUploadsPerPage);
  const entries = groupByDelimiter(await readUploads(clientUploads(options, exchange), bucket), prefix, delimiter);
  const from = startIndex(entries, keyMarker, idMarker);
  const page = entries.slice(from, from + maxUploads);
  const last = entries.length > from + page.length ? page.at(-1) : undefined;
  sendXml(exchange, "ListMultipartUploadsResult", {
    Bucket: bucket,
    KeyMarker: encode(keyMarker),
    UploadIdMarker: idMarker,
    NextKeyMarker: last && encode(last.text),
    NextUploadIdMarker: last?.upload?.uploadId,
    Prefix: encode(prefix),
    Delimiter: delimiter && encode(delimiter),
    EncodingType: encodingType,
    MaxUploads: maxUploads,
    IsTruncated: last !== undefined,
    Upload: page
      .flatMap(({ upload }) => upload ?? [])
      .map((upload) => describeUpload(options, exchange, upload, encode)),
    CommonPrefixes: page.filter(({ upload }) => upload === undefined).map(({ text }) => ({ Prefix: encode(text) })),
  });
}

/** One entry of the listing: an upload, or a common prefix (then `upload` is undefined). */
interface ListEntry {
  readonly text: string;
  readonly upload: ListedUpload | undefined;
}

function groupByDelimiter(
  uploads: readonly ListedUpload[],
  prefix: string,
  delimiter: string | undefined,
): readonly ListEntry[] {
  const entries: ListEntry[] = [];
  for (const upload of uploads) {
    const { key } = upload;
    if (!key.startsWith(prefix)) continue;
    const index = delimiter === undefined ? -1 : key.indexOf(delimiter, prefix.length);
    const commonPrefix = delimiter === undefined || index === -1 ? undefined : key.slice(0, index + delimiter.length);
    if (commonPrefix === undefined) entries.push({ text: key, upload });
    else if (entries.at(-1)?.text !== commonPrefix) entries.push({ text: commonPrefix, upload: undefined });
  }
  return entries;
}

/**
 * Returns the index of the first entry after the markers. If the marker's upload no longer exists, resumes at the first
 * upload with the same key, since those may not have been listed yet.
 */
function startIndex(entries: readonly ListEntry[], key: string, id: string): number {
  const markerIndex = entries.findIndex(({ text, upload }) => text === key && upload?.uploadId === id);
  if (markerIndex !== -1) return markerIndex + 1;
  const isAfterMarker = ({ text, upload }: ListEntry) =>
    (id !== "" && upload?.key === key) || compareNames(text, key) > 0;
  const next = entries.findIndex(isAfterMarker);
  return next === -1 ? entries.length : next;
}

function describeUpload(
  { defaultReplicas }: S3Options,
  { grant }: S3Exchange,
  { key, uploadId, startedAt, replicas }: ListedUpload,
  encode: NameEncoding["encode"],
): XmlFields {
  return {
    Key: encode(key),
    UploadId: uploadId,
    ...(grant.anonymous === undefined && { Initiator: ownerOf(grant), Owner: ownerOf(grant) }),
    StorageClass: storageClassOf({ replicas }, defaultReplicas),
    Initiated: new Date(startedAt).toISOString(),
  };
}
