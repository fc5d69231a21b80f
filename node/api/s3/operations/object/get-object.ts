/**
 * The S3 operations GetObject and HeadObject: conditional requests, selection of a range or a part, and the response
 * headers. The handler for public files reuses some of these helpers.
 */

import type { OutgoingHttpHeader, OutgoingHttpHeaders } from "node:http";
import { hasCode } from "../../../../base/errors.ts";
import { storedHeaders } from "../../../../catalog/model/attributes.ts";
import { modifiedAtOf } from "../../../../catalog/model/record-updates.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { Checksum, FileAttributes, FileRecord } from "../../../../catalog/model/types.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { toHeaderValue } from "../../../../s3-format/object/attributes.ts";
import { partChecksum } from "../../../../s3-format/object/checksums.ts";
import { lockHeaders } from "../../../../s3-format/object/lock.ts";
import type { Retrieval } from "../../../../service/types.ts";
import type { Exchange } from "../../../exchange.ts";
import { linkSecurityPolicyOf } from "../../../headers/browser-display.ts";
import { allowsRange, floorToSecondMs } from "../../../headers/conditions.ts";
import { cacheHeadersOf, fileHeadersOf } from "../../../headers/file-headers.ts";
import { needsKey, type SelectedRange, selectRange, sendFile } from "../../../transfer/send-file.ts";
import { lookupNameOf, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { taggingHeader } from "../../minio-compat.ts";
import { addAttributeHeaders } from "../../object/attributes.ts";
import { keyToRead, reportEncryption } from "../../object/encryption.ts";
import { attributesOf, etagOf, storageClassOf } from "../../object/info.ts";
import { deleteMarkerHeaders, findDeleteMarker, retrieveVersion, versionIdHeaders } from "../../object/versions.ts";
import { etagsOf, failedReadCondition, preconditionFailed } from "../../request/conditions.ts";
import { requestIdHeader, sendEmpty } from "../../response/send.ts";
import { expirationHeaders } from "../bucket/lifecycle.ts";

/** The `response-*` query parameters, each with the response header that it overrides. Presigned URLs use them. */
const responseOverrides: ReadonlyMap<string, string> = new Map(
  ["Content-Type", ...Object.values(storedHeaders)].map((field) => [`response-${field.toLowerCase()}`, field]),
);

/** Whether the query parameter `name` overrides a response header. */
export function isResponseOverride(name: string): boolean {
  return responseOverrides.has(name);
}

/** GetObject and HeadObject. */
export async function getObject(options: S3Options, exchange: S3Exchange): Promise<void> {
  const startMs = options.clock.monotonicMs();
  let found: Retrieval;
  try {
    found = await retrieveVersion(options, exchange, lookupNameOf(exchange), exchange.query.get("versionId"));
  } catch (error) {
    if (!hasCode(error, "forbidden")) await explainMissing(options, exchange, error);
    throw error;
  }
  const { retrieval, attributes } = openObject(options, exchange, found);
  const { record } = retrieval;
  if (sendIfNotModified(options, exchange, record)) return;
  const bytes = selectBytes(options, exchange, record, attributes);
  const headers = flattenHeaders(
    objectHeaders(options, exchange, record, bytes.checksum),
    versionIdHeaders(options, exchange, record),
    { "x-amz-mp-parts-count": bytes.partsCount },
    requestIdHeader(exchange),
  );
  await sendFile(options, exchange, { retrieval, bytes, headers, startMs });
}

/**
 * Opens an object with the key that it needs, and reports its encryption. `attributes` are as readers see them.
 * @throws as `keyToRead` does
 */
export function openObject(
  options: S3Options,
  exchange: S3Exchange,
  found: Retrieval,
): { readonly retrieval: Retrieval; readonly attributes: FileAttributes } {
  const partNumber = exchange.query.get("partNumber");
  // A part that does not exist is reported before a key that is missing.
  if (partNumber !== undefined && found.record.blob.seal !== undefined)
    selectPart(sizeOf(found.record), found.record.attributes ?? {}, partNumber);
  const key = keyToRead(options, exchange.request, found.record);
  reportEncryption(options, exchange, found.record.blob.seal);
  const retrieval = needsKey(exchange.request, found.record.blob.seal) ? found.withKey(key) : found;
  return { retrieval, attributes: attributesOf(options, found.record, key) };
}

/**
 * Checks the request's conditions. Sends 304 and returns true if the requester's cached copy is current.
 * @throws {S3Error} `PreconditionFailed`
 */
export function sendIfNotModified(options: S3Options, exchange: Exchange, record: FileRecord): boolean {
  const failed = failedReadCondition(options, exchange.request.headers, record);
  if (failed === undefined) return false;
  if (!failed.isNotModified) throw preconditionFailed(failed.name);
  // A 304 must carry the headers that a cache needs to refresh its entry (RFC 9110 §15.4.5).
  sendEmpty(exchange, 304, { ...validatorHeaders(options, record), ...cacheHeadersOf(record) });
  return true;
}

/** Returns the cache validators, which distinguish this content from other versions of the object. */
export function validatorHeaders(
  options: S3Options,
  record: FileRecord,
): { readonly ETag: string; readonly "Last-Modified": string } {
  const modifiedAt = new Date(floorToSecondMs(modifiedAtOf(record)));
  return { ETag: `"${etagOf(options, record)}"`, "Last-Modified": modifiedAt.toUTCString() };
}

/** Sets the headers that report a delete marker. @throws {S3Error} `NoSuchBucket` */
async function explainMissing(options: S3Options, exchange: S3Exchange, error: unknown): Promise<void> {
  const versionId = exchange.query.get("versionId");
  // Distinguish `NoSuchBucket` from `NoSuchKey`: some tools create a missing bucket automatically.
  await requireBucket(options, exchange);
  const isMarker = error instanceof S3Error && error.code === "MethodNotAllowed";
  const marker = isMarker ? versionId : versionId === undefined ? await findDeleteMarker(options, exchange) : undefined;
  if (marker !== undefined) exchange.response.setHeaders(new Map(Object.entries(deleteMarkerHeaders(marker))));
  if (isMarker) exchange.response.setHeader("Allow", "DELETE");
}

/** Returns the response headers that describe the object. */
function objectHeaders(
  options: S3Options,
  { request, response, query }: S3Exchange,
  record: FileRecord,
  checksum: Checksum | undefined,
): OutgoingHttpHeaders {
  const storageClass = storageClassOf(
    record,
    options.defaultReplicas,
    record.remote && options.service.remotes.names(),
  );
  const wantsChecksum = String(request.headers["x-amz-checksum-mode"]).toUpperCase() === "ENABLED";
  const headers: OutgoingHttpHeaders = fileHeadersOf(options.service.clusterKeys, record);
  Object.assign(headers, validatorHeaders(options, record), expirationHeaders(options, record));
  // A presigned URL is its own authorization, and any page may embed it.
  headers["Cross-Origin-Resource-Policy"] = "cross-origin";
  if (storageClass !== "STANDARD") headers["x-amz-storage-class"] = storageClass;
  if (record.attributes !== undefined) {
    addAttributeHeaders(headers, record.attributes, wantsChecksum ? checksum : undefined);
    Object.assign(headers, taggingHeader(request.headers, record.attributes), lockHeaders(record.attributes));
  }
  for (const [parameter, value] of query) {
    const field = responseOverrides.get(parameter);
    if (field !== undefined) headers[field] = toHeaderValue(parameter, value);
  }
  headers["Content-Security-Policy"] = linkSecurityPolicyOf(String(headers["Content-Type"]), response.locals.isGuest);
  return headers;
}

export interface ObjectBytes extends SelectedRange {
  /** The checksum of exactly the selected bytes, or undefined if none is stored. */
  readonly checksum: Checksum | undefined;
  /** The object's number of parts. Set only if the request selects a part of a multipart object. */
  readonly partsCount?: number;
}

/**
 * Selects the bytes to send: a numbered part, a range, or the whole object.
 * @throws {S3Error} `InvalidRange`, `InvalidPart`, `InvalidRequest`
 */
export function selectBytes(
  options: S3Options,
  { request, query }: S3Exchange,
  record: FileRecord,
  attributes: FileAttributes,
): ObjectBytes {
  const sizeBytes = sizeOf(record);
  const partNumber = query.get("partNumber");
  if (partNumber !== undefined && request.headers.range !== undefined)
    throw new S3Error("InvalidRequest", "Send either Range or partNumber, not both.");
  if (partNumber !== undefined) return selectPart(sizeBytes, attributes, partNumber);
  const tags = etagsOf(options, record);
  const bytes = selectRange(request.headers, tags, sizeBytes);
  // Amazon's common runtime takes the size from the response to a closed range, and a 200 has no `Content-Range`.
  const isPastEmpty = sizeBytes === 0 && /^bytes=\d+-\d+$/.test(request.headers.range ?? "");
  if (bytes !== undefined && !(isPastEmpty && tags.some((tag) => allowsRange(request.headers, tag))))
    return { ...bytes, checksum: bytes.status === 200 ? attributes.checksum : undefined };
  throw new S3Error("InvalidRange", "The requested range is not satisfiable", {
    RangeRequested: request.headers.range ?? "",
    ActualObjectSize: String(sizeBytes),
  });
}

function selectPart(objectBytes: number, attributes: FileAttributes, text: string): ObjectBytes {
  const sizes = attributes.partSizes ?? [objectBytes];
  const number = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  const sizeBytes = sizes[number - 1];
  if (number < 1 || sizeBytes === undefined)
    throw new S3Error("InvalidPart", "The requested partnumber is not satisfiable");
  const start = sizes.slice(0, number - 1).reduce((sum, size) => sum + size, 0);
  // `Content-Range` cannot describe an empty part.
  const isRange = sizeBytes > 0 && sizeBytes < objectBytes;
  const bytes = { status: isRange ? 206 : 200, start, end: start + sizeBytes } as const;
  if (attributes.partSizes === undefined) return { ...bytes, checksum: attributes.checksum };
  const value = partChecksum(attributes, number);
  const checksum = value && attributes.checksum ? { ...attributes.checksum, value } : undefined;
  return { ...bytes, checksum, partsCount: sizes.length };
}

/** Joins headers with distinct names into the flat `[name, value, name, value, …]` array that `startResponse` expects. */
export function flattenHeaders(...groups: readonly OutgoingHttpHeaders[]): OutgoingHttpHeader[] {
  const list: OutgoingHttpHeader[] = [];
  for (const headers of groups)
    for (const name in headers) if (headers[name] !== undefined) list.push(name, headers[name]);
  return list;
}
