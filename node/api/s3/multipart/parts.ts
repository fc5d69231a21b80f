/** The S3 operations on the parts of a multipart upload: UploadPart, UploadPartCopy and ListParts. */

import { prefixOf } from "../../../catalog/model/object-names.ts";
import { sizeOf } from "../../../catalog/model/seal.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import type { FileEncryption } from "../../../encryption/types.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import {
  type ChecksumAlgorithm,
  checksumElement,
  checksumHeader,
  checksumType,
  createChecksum,
  fullObjectChecksum,
} from "../../../s3-format/object/checksums.ts";
import type { XmlFields } from "../../../s3-format/xml/writer.ts";
import {
  type ClientUploads,
  listParts,
  maxParts,
  partNumberOf,
  type Upload,
  uploadFileOf,
  writePart,
} from "../../../service/multipart/upload-store.ts";
import { copyDepositFields, readSource } from "../../transfer/copy-source.ts";
import { fileBody } from "../../transfer/file-body.ts";
import { declaredAlgorithm, declaredType, requireType } from "../body/declared-checksum.ts";
import { extraDigests, ObjectBody } from "../body/object-body.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { reportEncryption, requestedEncryption } from "../object/encryption.ts";
import { attributesOf, etagOf, ownerOf, storageClassOf } from "../object/info.ts";
import { openSource } from "../operations/object/copy-object.ts";
import { lastModified } from "../operations/object/list-objects.ts";
import { parseEncodingType, parseNumberParam } from "../request/pagination.ts";
import { sendEmpty, sendXml, sendXmlWithKeepAlive } from "../response/send.ts";
import { clientUploads, encryptionOfUpload, requireUpload, requireUploadKey } from "./requested-upload.ts";

/** UploadPart */
export async function putPart(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request, payload, signing } = exchange;
  const { headers } = request;
  const target = await resolvePart(options, exchange);
  const requestBody = fileBody(options, exchange, extraDigests(headers));
  const { algorithm } = target;
  const implied = algorithm === undefined ? {} : { "x-amz-sdk-checksum-algorithm": algorithm };
  const body = new ObjectBody({ headers: { ...implied, ...headers }, payload, signing, bytes: requestBody });
  try {
    const record = await writePart(target.uploads, target, {
      body,
      encryption: target.encryption,
      declaredBytes: body.sizeBytes,
      declaredSha256: body.sha256,
      computedAttributes: () => body.computedAttributes,
      sendContinue: () => requestBody.sendContinue(),
    });
    const { checksum } = body.computedAttributes;
    const checksumHeaders = checksum === undefined ? {} : { [checksumHeader(checksum.algorithm)]: checksum.value };
    sendEmpty(exchange, 200, { ETag: `"${etagOf(options, record)}"`, ...checksumHeaders });
  } finally {
    options.httpMetrics.countFileBytes("in", requestBody.receivedBytes);
  }
}

/** UploadPartCopy. Creates a part from an existing object, or from a range of it. */
export async function copyPart(options: S3Options, exchange: S3Exchange): Promise<void> {
  await sendXmlWithKeepAlive(exchange, "CopyPartResult", copyBytes(options, exchange));
}

async function copyBytes(options: S3Options, exchange: S3Exchange): Promise<XmlFields> {
  const target = await resolvePart(options, exchange);
  const source = await openSource(options, exchange);
  const sizeBytes = sizeOf(source.record);
  const range = parseCopyRange(exchange, sizeBytes);
  const { algorithm, encryption } = target;
  const isWhole = range.end - range.start === sizeBytes && algorithm === undefined;
  const isPlain = encryption === undefined && source.record.blob.seal === undefined;
  const { s3Tag } = source.attributes;
  if (isWhole && isPlain && s3Tag?.includes("-") === false) {
    const record = await writePart(target.uploads, target, {
      ...copyDepositFields(exchange.response, source),
      computedAttributes: () => ({ s3Tag }),
    });
    return { LastModified: lastModified(record), ETag: `"${etagOf(options, record)}"` };
  }
  const md5 = createChecksum("md5");
  const checksum = algorithm && createChecksum(algorithm);
  const record = await writePart(target.uploads, target, {
    body: readSource(exchange.response, source, range, (chunk) => {
      md5.update(chunk);
      checksum?.update(chunk);
    }),
    encryption,
    declaredBytes: range.end - range.start,
    computedAttributes: () => ({
      s3Tag: md5.digest().toString("hex"),
      checksum: algorithm && checksum && fullObjectChecksum(algorithm, checksum),
    }),
    sendContinue: () => undefined,
  });
  return {
    LastModified: lastModified(record),
    ETag: `"${etagOf(options, record)}"`,
    ...partChecksumElement(options, record, encryption),
  };
}

function parseCopyRange({ request }: S3Exchange, sizeBytes: number): { readonly start: number; readonly end: number } {
  const field = request.headers["x-amz-copy-source-range"];
  if (field === undefined) return { start: 0, end: sizeBytes };
  const [, first, last] = /^bytes=(\d{1,15})-(\d{1,15})$/.exec(String(field)) ?? [];
  const range = { start: Number(first), end: Number(last) + 1 };
  if (first === undefined || range.start >= range.end)
    throw new S3Error("InvalidArgument", "The x-amz-copy-source-range value must be of the form bytes=first-last");
  if (range.end > sizeBytes) throw new S3Error("InvalidRange", "The requested range is not satisfiable");
  return range;
}

interface PartTarget {
  readonly uploads: ClientUploads;
  readonly id: string;
  readonly part: number;
  readonly upload: Upload;
  /** That of the part's checksum: the upload's, or else the one that the request declares. */
  readonly algorithm: ChecksumAlgorithm | undefined;
  readonly encryption: FileEncryption | undefined;
}

async function resolvePart(options: S3Options, exchange: S3Exchange): Promise<PartTarget> {
  const { query, request } = exchange;
  const id = query.get("uploadId") ?? "";
  const text = query.get("partNumber") ?? "";
  const part = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (part < 1 || part > maxParts)
    throw new S3Error("InvalidArgument", `Part number must be an integer between 1 and ${maxParts}, inclusive`);
  const uploads = clientUploads(options, exchange);
  const upload = await requireUpload(uploads, exchange, id);
  const declared = declaredAlgorithm(request.headers);
  // Without a checksum of the upload's own, the completion chooses the type.
  const { algorithm = declared, of = declared && declaredType(request.headers) } = upload.checksum ?? {};
  if (declared !== undefined && declared !== algorithm)
    throw new S3Error("InvalidRequest", `the upload uses ${algorithm} checksums, but this part uses ${declared}`);
  requireType(request.headers, of);
  const encryption = encryptionOfUpload(uploads, upload, requestedEncryption(options, request));
  requireUploadKey(upload, encryption);
  reportEncryption(options, exchange, encryption);
  return { uploads, id, part, upload, algorithm, encryption };
}

const maxPartsPerPage = 1000;

/** ListParts */
export async function getParts(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, bucket, key, grant } = exchange;
  const id = query.get("uploadId") ?? "";
  grant.includeOthersUploads(prefixOf(bucket) + key);
  const uploads = clientUploads(options, exchange);
  const upload = await requireUpload(uploads, exchange, id);
  const { checksum, replicas } = upload;
  const encryption = encryptionOfUpload(uploads, upload, requestedEncryption(options, exchange.request));
  const marker = parseNumberParam(query, "part-number-marker", 0);
  const pageSize = Math.min(parseNumberParam(query, "max-parts", maxPartsPerPage), maxPartsPerPage);
  const after = (await listParts(uploads, uploadFileOf(exchange, id))).filter((part) => partNumberOf(part) > marker);
  const page = after.slice(0, pageSize);
  const last = page.at(-1);
  const isTruncated = last !== undefined && after.length > page.length;
  // Amazon's paginator for JavaScript goes on for as long as it gets a marker, so an empty page has none. MinIO's SDK for
  // Java fails without one.
  const hasMarker = last !== undefined || /\bminio-java\//.test(exchange.request.headers["user-agent"] ?? "");
  const nextMarker = last === undefined ? marker : partNumberOf(last);
  const { encode, encodingType } = parseEncodingType(query);
  sendXml(exchange, "ListPartsResult", {
    Bucket: bucket,
    Key: encode(key),
    EncodingType: encodingType,
    UploadId: id,
    ...(grant.anonymous === undefined && { Initiator: ownerOf(grant), Owner: ownerOf(grant) }),
    StorageClass: storageClassOf({ replicas }, options.defaultReplicas),
    PartNumberMarker: marker,
    NextPartNumberMarker: hasMarker ? nextMarker : undefined,
    MaxParts: pageSize,
    IsTruncated: isTruncated,
    ChecksumAlgorithm: checksum?.algorithm.toUpperCase(),
    ChecksumType: checksum && checksumType(checksum.of),
    Part: page.map((part) => describePart(options, part, encryption)),
  });
}

function partChecksumElement(options: S3Options, part: FileRecord, encryption: FileEncryption | undefined): XmlFields {
  const { checksum } = attributesOf(options, part, encryption?.key);
  return checksum === undefined ? {} : { [checksumElement(checksum.algorithm)]: checksum.value };
}

function describePart(options: S3Options, part: FileRecord, encryption: FileEncryption | undefined): XmlFields {
  return {
    PartNumber: partNumberOf(part),
    LastModified: lastModified(part),
    ETag: `"${etagOf(options, part)}"`,
    Size: sizeOf(part),
    ...partChecksumElement(options, part, encryption),
  };
}
