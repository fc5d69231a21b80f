/** Parses the `Upload-Metadata` header of a tus upload into the file's name, metadata, digest and preconditions. */

import { isUtf8 } from "node:buffer";
import { type MetadataField, tusMetadataKeys } from "../../../../client/base/file-metadata.ts";
import { DepositoError } from "../../../base/errors.ts";
import { parseSha256, type Sha256 } from "../../../base/ids.ts";
import { isDerivedType } from "../../../base/media-type.ts";
import { type FileName, parseFileName } from "../../../catalog/model/names.ts";
import type { UploadInfo } from "../../../storage/uploads/upload-record.ts";
import { parsePreconditions } from "../../headers/entity-tags.ts";
import { metadataFromStrings, metadataNameByHeader } from "../../headers/file-metadata.ts";
import { parseIdempotencyKey } from "../../headers/idempotency-key.ts";

/** The decoded `Upload-Metadata`; null for a key without a value. */
export type UploadMetadata = Readonly<Record<string, string | null>>;

const guards = ["sha256", "ifMatch", "ifNoneMatch", "idempotencyKey"];

/**
 * Returns the parameters of the deposit. The keys are named like the record's fields. `filename`, `filetype`, `type`
 * and `relativePath` are accepted too, because tus clients send them by default. Other keys are stored and returned,
 * but have no effect.
 * @throws {DepositoError} `invalid-name`, `invalid-header`
 */
export function parseUploadMetadata(metadata: UploadMetadata): Omit<UploadInfo, "clientId" | "sizeBytes" | "metadata"> {
  const lookup = metadataReader(metadata);
  const name = uploadName(metadata);
  // A script's unset variable must not pass for a guard.
  const empty = guards.find((key) => key in metadata && !metadata[key]);
  if (empty !== undefined) throw malformed(empty, "left out, or not empty");
  const guessed = lookup("filetype", "type");
  // Ignore a type that a browser derived from the name alone: detecting it from the content is more reliable.
  const type = guessed === undefined || isDerivedType(name, guessed) ? undefined : guessed;
  const textOf = (field: MetadataField) => {
    if (field === "replicas") return lookup(tusMetadataKeys[field]);
    if (field === "contentType") return lookup(tusMetadataKeys[field]) ?? type;
    // As in a header, an empty value clears the file's attribute.
    const text = metadata[tusMetadataKeys[field]];
    return text === null ? "" : text;
  };
  return {
    name,
    ...metadataFromStrings(textOf, (field) => `Upload-Metadata: ${tusMetadataKeys[field]}`),
    sha256: sha256Of(lookup("sha256")),
    key: parseIdempotencyKey(lookup("idempotencyKey")),
    preconditions: parsePreconditions({ "if-match": lookup("ifMatch"), "if-none-match": lookup("ifNoneMatch") }),
  };
}

/** Parses only the file name. @throws {DepositoError} `invalid-name` */
export function uploadName(metadata: UploadMetadata): FileName {
  const lookup = metadataReader(metadata);
  const name = lookup("name", "filename");
  if (name === undefined)
    throw new DepositoError("invalid-name", "Upload-Metadata must contain the file name: name <name in Base64>");
  return parseFileName(folderOf(lookup("relativePath"), name) + name);
}

/** Returns a function that looks up the first non-empty value among the given keys. */
function metadataReader(metadata: UploadMetadata): (...keys: readonly string[]) => string | undefined {
  return (...keys) => keys.map((key) => metadata[key]).find((text) => text) ?? undefined;
}

/**
 * Returns the folder that Uppy sends separately from the name. `relativePath` starts with a slash in older Uppy
 * releases, and is "null" for a file outside any folder.
 */
function folderOf(relativePath = "", name: string): string {
  return name.includes("/") ? "" : relativePath.slice(0, relativePath.lastIndexOf("/") + 1).replace(/^\/+/, "");
}

function sha256Of(text: string | undefined): Sha256 | undefined {
  const sha256 = text === undefined ? undefined : parseSha256(text);
  if (text === undefined || sha256 !== undefined) return sha256;
  throw malformed("sha256", "64 lower-case hexadecimal digits");
}

function malformed(key: string, what: string): DepositoError {
  return new DepositoError("invalid-header", `Upload-Metadata: ${key} must be ${what}`);
}

/** Maps headers of `PUT /v1/files/{name}` to their tus equivalents. */
const misplacedHeaders = {
  "if-match": "ifMatch in Upload-Metadata",
  "if-none-match": "ifNoneMatch in Upload-Metadata",
  "if-unmodified-since": "ifMatch in Upload-Metadata",
  "repr-digest": "sha256 in Upload-Metadata",
  "content-digest": "Upload-Checksum",
  "content-md5": "Upload-Checksum",
  digest: "Upload-Checksum",
  ...Object.fromEntries(
    Object.entries(metadataNameByHeader).map(([field, name]) => [field, `${tusMetadataKeys[name]} in Upload-Metadata`]),
  ),
};

/**
 * Refuses header fields that would have no effect, except `Idempotency-Key`, which programs send with every request.
 * @throws {DepositoError} `invalid-header`
 */
export function refuseMisplacedHeaders(headers: Readonly<Record<string, unknown>>): void {
  for (const [field, instead] of Object.entries(misplacedHeaders))
    if (headers[field] !== undefined)
      throw new DepositoError("invalid-header", `${field} has no effect on an upload: use ${instead} instead`);
}

/**
 * Refuses values that are not UTF-8, because decoding would corrupt them. `@tus/server` checks the rest of the syntax.
 * @throws {DepositoError} `invalid-header`
 */
export function requireUtf8Metadata(field: string | readonly string[] | undefined): void {
  for (const pair of String(field ?? "").split(",")) {
    const [key = "", value = ""] = pair.split(" ");
    if (!isUtf8(Buffer.from(value, "base64"))) throw malformed(key, "UTF-8 in Base64");
  }
}
