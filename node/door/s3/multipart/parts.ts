import type { FileRecord } from "../../../catalog/types.ts";
import { fileBody } from "../../file-body.ts";
import { readSource, wholeCopy } from "../../whole-copy.ts";
import { sendNothing, sendXml, sendXmlInTime } from "../answer.ts";
import { checksumElement, checksumField, checksumOfBytes, startChecksum } from "../checksums.ts";
import { S3Error } from "../errors.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { digestsBeside, ObjectBody } from "../object-body.ts";
import { ownerOf, storageClassOf, tagOf } from "../object-facts.ts";
import { openSource } from "../operations/copy-object.ts";
import { lastModified } from "../operations/list-objects.ts";
import { numberIn } from "../page-query.ts";
import type { XmlFields } from "../xml.ts";
import {
  type ClientUploads,
  clientUploads,
  listParts,
  maxParts,
  numberOfPart,
  requireUpload,
  type Upload,
  writePart,
} from "./unfinished.ts";

/** UploadPart */
export async function putPart(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request, payload, signing } = exchange;
  const { headers } = request;
  const at = await partAt(options, exchange);
  const sent = fileBody(options, exchange, digestsBeside(headers));
  const { algorithm } = at.upload.checksum ?? {};
  const implied = algorithm === undefined ? {} : { "x-amz-sdk-checksum-algorithm": algorithm };
  const body = new ObjectBody({ headers: { ...implied, ...headers }, payload, signing, bytes: sent });
  if (algorithm !== undefined && body.algorithm !== algorithm)
    throw new S3Error("InvalidRequest", `the upload has ${algorithm} checksums, and this part ${body.algorithm}`);
  try {
    const record = await writePart(at.uploads, at, {
      body,
      declaredBytes: body.sizeBytes,
      declaredSha256: body.sha256,
      found: () => body.found,
      wantBody: () => sent.want(),
    });
    const { checksum } = body.found;
    const told = checksum === undefined ? {} : { [checksumField(checksum.algorithm)]: checksum.value };
    sendNothing(exchange, 200, { ETag: `"${tagOf(record)}"`, ...told });
  } finally {
    options.requests.fileBytes("in", sent.receivedBytes);
  }
}

/** UploadPartCopy: a part that is in another object already. */
export async function copyPart(options: S3Options, exchange: S3Exchange): Promise<void> {
  await sendXmlInTime(exchange, "CopyPartResult", copyBytes(options, exchange));
}

async function copyBytes(options: S3Options, exchange: S3Exchange): Promise<XmlFields> {
  const at = await partAt(options, exchange);
  const source = await openSource(options, exchange);
  const { blob, attributes } = source.record;
  const range = rangeIn(exchange, blob.sizeBytes);
  const isWhole = range.end - range.start === blob.sizeBytes && at.upload.checksum === undefined;
  const s3Tag = attributes?.s3Tag;
  if (isWhole && s3Tag?.includes("-") === false) {
    const record = await writePart(at.uploads, at, {
      ...wholeCopy(exchange.response, source),
      found: () => ({ s3Tag }),
    });
    return { LastModified: lastModified(record), ETag: `"${tagOf(record)}"` };
  }
  const md5 = startChecksum("md5");
  const algorithm = at.upload.checksum?.algorithm;
  const checksum = algorithm && startChecksum(algorithm);
  const record = await writePart(at.uploads, at, {
    body: readSource(exchange.response, source, range, (piece) => {
      md5.update(piece);
      checksum?.update(piece);
    }),
    declaredBytes: range.end - range.start,
    found: () => ({
      s3Tag: md5.digest().toString("hex"),
      checksum: algorithm && checksum && checksumOfBytes(algorithm, checksum),
    }),
    wantBody: () => undefined,
  });
  return { LastModified: lastModified(record), ETag: `"${tagOf(record)}"`, ...checksumOf(record) };
}

function rangeIn({ request }: S3Exchange, sizeBytes: number): { readonly start: number; readonly end: number } {
  const field = request.headers["x-amz-copy-source-range"];
  if (field === undefined) return { start: 0, end: sizeBytes };
  const [, first, last] = /^bytes=(\d{1,15})-(\d{1,15})$/.exec(String(field)) ?? [];
  const range = { start: Number(first), end: Number(last) + 1 };
  if (first === undefined || range.start >= range.end)
    throw new S3Error("InvalidArgument", "The x-amz-copy-source-range value must be of the form bytes=first-last");
  if (range.end > sizeBytes) throw new S3Error("InvalidRange", "The requested range is not satisfiable");
  return range;
}

async function partAt(
  options: S3Options,
  exchange: S3Exchange,
): Promise<{ readonly uploads: ClientUploads; readonly id: string; readonly part: number; readonly upload: Upload }> {
  const { query } = exchange;
  const id = query.get("uploadId") ?? "";
  const text = query.get("partNumber") ?? "";
  const part = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (part < 1 || part > maxParts)
    throw new S3Error("InvalidArgument", `Part number must be an integer between 1 and ${maxParts}, inclusive`);
  const uploads = clientUploads(options, exchange);
  return { uploads, id, part, upload: await requireUpload(uploads, exchange, id) };
}

const partsOfPage = 1000;

/** ListParts */
export async function getParts(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, bucket, key, grant } = exchange;
  const id = query.get("uploadId") ?? "";
  const uploads = clientUploads(options, exchange);
  const { checksum, replicas } = await requireUpload(uploads, exchange, id);
  const marker = numberIn(query, "part-number-marker", 0);
  const maxOfPage = Math.min(numberIn(query, "max-parts", partsOfPage), partsOfPage);
  const after = (await listParts(uploads, id)).filter((part) => numberOfPart(part) > marker);
  const page = after.slice(0, maxOfPage);
  const last = page.at(-1);
  sendXml(exchange, "ListPartsResult", {
    Bucket: bucket,
    Key: key,
    UploadId: id,
    Initiator: ownerOf(grant),
    Owner: ownerOf(grant),
    StorageClass: storageClassOf({ replicas }, options.defaultReplicas),
    PartNumberMarker: marker,
    NextPartNumberMarker: last === undefined ? marker : numberOfPart(last),
    MaxParts: maxOfPage,
    IsTruncated: after.length > page.length,
    ChecksumAlgorithm: checksum?.algorithm.toUpperCase(),
    Part: page.map(describePart),
  });
}

function checksumOf({ attributes }: FileRecord): XmlFields {
  const checksum = attributes?.checksum;
  return checksum === undefined ? {} : { [checksumElement(checksum.algorithm)]: checksum.value };
}

function describePart(part: FileRecord): XmlFields {
  return {
    PartNumber: numberOfPart(part),
    LastModified: lastModified(part),
    ETag: `"${tagOf(part)}"`,
    Size: part.blob.sizeBytes,
    ...checksumOf(part),
  };
}
