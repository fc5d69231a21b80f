/**
 * Converts between S3 headers and file metadata: content headers, user metadata (`x-amz-meta-*`), tags, and the storage
 * class, which selects the replica count.
 */

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { explicitMediaType } from "../../../base/media-type.ts";
import type { S3Settings } from "../../../base/settings.ts";
import type { FileMetadata } from "../../../catalog/model/file-metadata.ts";
import { maxAttributeLength, maxContentTypeLength } from "../../../catalog/model/limits.ts";
import type { Checksum, FileAttributes } from "../../../catalog/model/types.ts";
import { storedHeaders } from "../../headers/file-headers.ts";
import { decodeHeaderValue, metadataFromHeaders } from "../../headers/file-metadata.ts";
import { checksumHeaders } from "../body/checksums.ts";
import { S3Error } from "../errors.ts";
import { parseLockHeaders } from "./lock.ts";

const maxMetadataBytes = 2048;
const maxTags = 10;
const maxBucketTags = 50;
const metadataPrefix = "x-amz-meta-";
/**
 * The characters of a header name (RFC 9110 §5.6.2). Forms and presigned URLs can supply names with other characters.
 */
const headerNamePattern = /^[\w!#$%&'*+.^`|~-]*$/;

const stored = Object.entries(storedHeaders) as [keyof typeof storedHeaders, string][];

/**
 * Converts the form fields or query parameters that match `names` to headers as Node would deliver them, with one
 * character per UTF-8 byte.
 * @throws {S3Error} `InvalidArgument` if a value is not allowed in a header
 */
export function toHeaders(
  pairs: Iterable<readonly [name: string, value: string]>,
  names: Pick<RegExp, "test">,
): Readonly<Record<string, string>> {
  const fields = [...pairs].filter(([name]) => names.test(name));
  return Object.fromEntries(fields.map(([name, value]) => [name.toLowerCase(), toHeaderValue(name, value)]));
}

/** Converts one value for `toHeaders`. @throws {S3Error} `InvalidArgument` */
export function toHeaderValue(name: string, value: string): string {
  if (/[^\t\x20-\x7e\x80-\u{10ffff}]/u.test(value))
    throw new S3Error("InvalidArgument", `${name} contains characters that are not allowed in a header`);
  return Buffer.from(value).toString("latin1");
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
  const fields = stored.flatMap(([name, field]) => {
    const value = headers[field.toLowerCase()];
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

/** @throws {S3Error} `MetadataTooLarge`, `InvalidArgument` */
export function parseUserMetadata(headers: IncomingHttpHeaders): Readonly<Record<string, string>> | undefined {
  const fields = Object.entries(headers).flatMap(([name, value]) =>
    name.startsWith(metadataPrefix) && typeof value === "string"
      ? [[name.slice(metadataPrefix.length), value] as const]
      : [],
  );
  const invalid = fields.find(([name]) => !headerNamePattern.test(name));
  if (invalid !== undefined)
    throw new S3Error(
      "InvalidArgument",
      `${metadataPrefix}${invalid[0]} contains characters that are not allowed in a header name`,
    );
  const sizeBytes = fields.reduce((sum, [name, value]) => sum + name.length + value.length, 0);
  if (sizeBytes > maxMetadataBytes)
    throw new S3Error("MetadataTooLarge", "Your metadata headers exceed the maximum allowed metadata size", {
      Size: String(sizeBytes),
      MaxSizeAllowed: String(maxMetadataBytes),
    });
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}

/** @throws {S3Error} `InvalidTag` */
export function checkTags(
  tags: readonly (readonly [name: string, value: string])[],
  target: "object" | "bucket" = "object",
): Readonly<Record<string, string>> {
  const max = target === "object" ? maxTags : maxBucketTags;
  if (tags.length > max) throw new S3Error("InvalidTag", `at most ${max} tags are allowed per ${target}`);
  if (new Set(tags.map(([name]) => name)).size !== tags.length)
    throw new S3Error("InvalidTag", "Cannot provide multiple Tags with the same key");
  for (const [name, value] of tags)
    if (name === "" || name.length > 128 || value.length > 256)
      throw new S3Error("InvalidTag", "a tag must have a key of 1 to 128 characters and a value of up to 256");
  return Object.fromEntries(tags);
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

/** `REDUCED_REDUNDANCY` allows a store to keep less, and does not ask for it. */
const defaultClasses = ["", "STANDARD", "REDUCED_REDUNDANCY"];

/**
 * Returns the replica count of a storage class, or undefined for the default count.
 * @throws {S3Error} `InvalidStorageClass`
 */
export function replicasOfClass(name: string, { storageClasses }: S3Settings): number | undefined {
  if (Object.hasOwn(storageClasses, name)) return storageClasses[name];
  return defaultClasses.includes(name) ? undefined : parseReplicaCount(/^REPLICAS_(.*)$/.exec(name)?.[1] ?? "");
}

function parseReplicaCount(text: string): number {
  if (/^\d{1,3}$/.test(text)) return Number(text);
  const message =
    "The storage class you specified is not valid: use STANDARD, or REPLICAS_<n> for n replicas. Only a lifecycle transition can name a remote";
  throw new S3Error("InvalidStorageClass", message);
}
