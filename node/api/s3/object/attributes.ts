/**
 * Converts between S3 headers and file metadata: content headers, user metadata (`x-amz-meta-*`), tags, and the storage
 * class, which selects the replica count.
 */

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { explicitMediaType } from "../../../base/media-type.ts";
import type { S3Settings } from "../../../base/settings.ts";
import { storedHeaders } from "../../../catalog/model/attributes.ts";
import type { FileMetadata } from "../../../catalog/model/file-metadata.ts";
import { maxAttributeLength, maxContentTypeLength } from "../../../catalog/model/limits.ts";
import type { Checksum, FileAttributes } from "../../../catalog/model/types.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import {
  checkTags,
  headerNamePattern,
  metadataPrefix,
  parseUserMetadata,
  replicasOfClass,
  toHeaderValue,
} from "../../../s3-format/object/attributes.ts";
import { checksumHeaders } from "../../../s3-format/object/checksums.ts";
import { parseLockHeaders } from "../../../s3-format/object/lock.ts";
import { decodeHeaderValue, metadataFromHeaders } from "../../headers/file-metadata.ts";

const stored = Object.entries(storedHeaders).map(([name, field]) => ({ name, field, key: field.toLowerCase() }));

/**
 * Converts the form fields or query parameters that match `names` to headers as Node would deliver them, with one
 * character per UTF-8 byte.
 * @throws {S3Error} `InvalidArgument` if a value is not allowed in a header
 */
export function toHeaders(
  pairs: Iterable<readonly [name: string, value: string]>,
  names: Pick<RegExp, "test">,
): Readonly<Record<string, string>> {
  const headers: Record<string, string> = {};
  for (const [name, value] of pairs) if (names.test(name)) headers[name.toLowerCase()] = toHeaderValue(name, value);
  return headers;
}

/**
 * Parses the metadata of a new object from the request headers.
 * @throws {S3Error} `MetadataTooLarge`, `InvalidTag`, `InvalidStorageClass`, `InvalidArgument`, `InvalidRequest`
 */
export function parseObjectMetadata(headers: IncomingHttpHeaders, settings: S3Settings): FileMetadata {
  const { replicas = replicasOfClass(String(headers["x-amz-storage-class"] ?? ""), settings), attributes } =
    metadataFromHeaders(headers);
  const contentType = explicitMediaType(headers["content-type"]) ?? "binary/octet-stream";
  requireMaxLength("Content-Type", contentType, maxContentTypeLength);
  return { replicas, contentType, attributes: { ...attributes, ...parseAttributes(headers) } };
}

function parseAttributes(headers: IncomingHttpHeaders): FileAttributes {
  const fields = stored.flatMap(({ name, field, key }) => {
    const value = headers[key];
    const text = name === "contentEncoding" ? stripAwsChunked(String(value ?? "")) : value;
    if (text === undefined) return [];
    requireMaxLength(field, String(text), maxAttributeLength);
    return [[name, text] as const];
  });
  const metadata = parseUserMetadata(headers);
  const tags = headers["x-amz-tagging"];
  return {
    ...Object.fromEntries(fields),
    ...(metadata === undefined ? {} : { metadata }),
    ...(headers["x-amz-acl"] === "public-read" ? { isPublic: true } : {}),
    ...parseLockHeaders(headers),
    ...(typeof tags === "string" ? { tags: checkTags([...new URLSearchParams(decodeHeaderValue(tags))]) } : {}),
  };
}

/** Fails early. The log would also reject the value, but only after the whole body was uploaded. */
function requireMaxLength(field: string, text: string, maxBytes: number): void {
  if (text.length > maxBytes) throw new S3Error("InvalidRequest", `${field} must not exceed ${maxBytes} bytes`);
}

/** `aws-chunked` describes how the request was sent, not the object, so it is not stored. */
function stripAwsChunked(field: string): string | undefined {
  if (!/aws-chunked/i.test(field)) return field || undefined;
  const codings = field.split(",").map((coding) => coding.trim());
  return codings.filter((coding) => coding !== "" && coding.toLowerCase() !== "aws-chunked").join(", ") || undefined;
}

/**
 * Adds an object's user metadata, tag count and checksum to response headers. `checksum` covers the bytes being sent.
 */
export function addAttributeHeaders(
  headers: OutgoingHttpHeaders,
  attributes: FileAttributes,
  checksum: Checksum | undefined,
): void {
  const { metadata = {}, tags = {} } = attributes;
  let missingCount = 0;
  // Earlier releases stored any name. Like S3, report how many entries cannot be sent as headers.
  for (const name in metadata)
    if (headerNamePattern.test(name)) headers[metadataPrefix + name] = metadata[name];
    else headers["x-amz-missing-meta"] = ++missingCount;
  const tagCount = Object.keys(tags).length;
  if (tagCount > 0) headers["x-amz-tagging-count"] = tagCount;
  if (checksum !== undefined) Object.assign(headers, checksumHeaders(checksum));
}
