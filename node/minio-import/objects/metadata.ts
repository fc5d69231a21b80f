/** Translates what MinIO stored with a version into a file's metadata, so that S3 answers with the same headers. */

import { storedHeaders, withAttributes } from "../../catalog/model/attributes.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import { maxAttributeLength, maxContentTypeLength, maxFileParts } from "../../catalog/model/limits.ts";
import { checkTags, parseUserMetadata, toHeaderValue } from "../../s3-format/object/attributes.ts";
import { parseLockHeaders } from "../../s3-format/object/lock.ts";
import { isPackage } from "../format/dare.ts";
import type { StoredVersion } from "../format/types.ts";
import { type ProblemKind, UnreadableError } from "../problems.ts";
import { checksumAttributes } from "./checksum.ts";

const contentHeaders = Object.entries(storedHeaders).map(([name, field]) => [name, field.toLowerCase()] as const);
/** Besides the user's metadata. Any other header is one that MinIO would send and deposito would not. */
const translated: ReadonlySet<string> = new Set([
  ...contentHeaders.map(([, field]) => field),
  "content-type",
  "etag",
  "md5sum", // the ETag of MinIO's first releases
  "x-amz-object-lock-legal-hold",
  "x-amz-object-lock-mode",
  "x-amz-object-lock-retain-until-date",
  "x-amz-storage-class",
  "x-amz-tagging",
]);
/** MinIO's notes about its own work, and the entries that it hides from clients. Replication is reported by bucket. */
const bookkeeping =
  /^(?:x-minio-(?:internal|replication|multipart)-|x-amz-meta-x-amz-unencrypted-content-(?:length|md5)$|x-amz-restore|(?:x-amz-replication-status|purgestatus|last-modified)$)/;

/** A version is never stored without such a header, even if the operator accepts lost settings. */
const protection = /^x-amz-(?:object-lock|server-side-encryption)/;

type OmitAttribute = (kind: ProblemKind, attribute: string) => void;

/**
 * Calls `omit` for each attribute that deposito cannot keep, but that the version is still of use without.
 * @throws {UnreadableError} `object-limit`; {S3Error} for what deposito would refuse in an upload
 */
export function metadataOf(version: StoredVersion, omit: OmitAttribute): FileMetadata {
  const headers = headersOf(version, omit);
  const { "x-amz-storage-class": storageClass = "STANDARD" } = headers;
  const { etag, checksum: crc } = version.encryption ?? {
    etag: headers["etag"] ?? headers["md5sum"],
    checksum: version.internal["x-minio-internal-crc"],
  };
  // Both get the default number of replicas, as they do in an upload.
  if (!["STANDARD", "REDUCED_REDUNDANCY"].includes(storageClass))
    omit("storage-class", `the storage class ${storageClass}`);
  // A plain copy inherits the sealed checksum of an encrypted source, but not its key. MinIO shows none then.
  const checksum = crc === undefined || crc.length === 0 || isPackage(crc) ? {} : checksumAttributes(crc);
  if (checksum === undefined) omit("checksum", "a checksum of an unknown format");
  const tagging = version.headers["x-amz-tagging"];
  const attributes = withAttributes(undefined, {
    ...Object.fromEntries(contentHeaders.map(([name, field]) => [name, headers[field]])),
    expires: servedExpires(headers["expires"]),
    s3Tag: etag,
    partSizes: partSizesOf(version, etag),
    metadata: parseUserMetadata(headers),
    tags: tagging ? checkTags([...new URLSearchParams(tagging)]) : undefined,
    ...parseLockHeaders(headers),
    ...checksum,
  });
  return { contentType: headers["content-type"] ?? "binary/octet-stream", attributes };
}

/** The headers as Node would deliver them in an upload. */
function headersOf(version: StoredVersion, omit: OmitAttribute): Readonly<Record<string, string>> {
  const headers: Record<string, string> = {};
  for (const [name, text] of Object.entries(version.headers)) {
    const isUserMetadata = name.startsWith("x-amz-meta-");
    // MinIO removes a retention or the tags by storing empty values.
    if (bookkeeping.test(name) || (text === "" && !isUserMetadata)) continue;
    const isUnknown = !isUserMetadata && !translated.has(name);
    if (isUnknown && protection.test(name)) throw unsupported(`it has the header ${name}`);
    if (isUnknown) omit("header", `the header ${name}`);
    if (isUnknown || name === "x-amz-tagging") continue;
    const value = toHeaderValue(name, text);
    const maxBytes = name === "content-type" ? maxContentTypeLength : maxAttributeLength;
    if (value.length > maxBytes) throw unsupported(`its header ${name} has more than ${maxBytes} bytes`);
    headers[name] = value;
  }
  return headers;
}

/** MinIO stores any `Expires`, but sends only an HTTP date, and formats it anew. */
function servedExpires(stored = ""): string | undefined {
  const timeMs = /^\w{3}, \d\d? \w{3} \d{4} \d\d?:\d\d:\d\d GMT$/.test(stored) ? Date.parse(stored) : Number.NaN;
  return Number.isNaN(timeMs) ? undefined : new Date(timeMs).toUTCString();
}

/** MinIO stores a single upload as one part too. Only the ETag tells it from a multipart upload of one part. */
function partSizesOf({ parts }: StoredVersion, etag = ""): readonly number[] | undefined {
  if (parts.length > maxFileParts) throw unsupported(`it has more than ${maxFileParts} parts`);
  return parts.length > 1 || etag.includes("-") ? parts.map(({ sizeBytes }) => sizeBytes) : undefined;
}

function unsupported(reason: string): UnreadableError {
  return new UnreadableError("object-limit", reason);
}
