/** Parses and checks an object's user metadata (`x-amz-meta-*`), tags and storage class. */

import type { IncomingHttpHeaders } from "node:http";
import type { S3Settings } from "../../base/settings.ts";
import { S3Error } from "../errors.ts";

const maxMetadataBytes = 2048;
const maxTags = 10;
const maxBucketTags = 50;
export const metadataPrefix = "x-amz-meta-";
/**
 * The characters of a header name (RFC 9110 §5.6.2). Forms and presigned URLs can supply names with other characters.
 */
export const headerNamePattern = /^[\w!#$%&'*+.^`|~-]*$/;

/** Converts one value for `toHeaders`. @throws {S3Error} `InvalidArgument` */
export function toHeaderValue(name: string, value: string): string {
  if (/[^\t\x20-\x7e\x80-\u{10ffff}]/u.test(value))
    throw new S3Error("InvalidArgument", `${name} contains characters that are not allowed in a header`);
  return Buffer.from(value).toString("latin1");
}

/** @throws {S3Error} `MetadataTooLarge`, `InvalidArgument` */
export function parseUserMetadata(headers: IncomingHttpHeaders): Readonly<Record<string, string>> | undefined {
  const fields = Object.keys(headers)
    .filter((name) => name.startsWith(metadataPrefix) && typeof headers[name] === "string")
    .map((name) => [name.slice(metadataPrefix.length), String(headers[name])] as const);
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

/** `REDUCED_REDUNDANCY` allows a store to keep less, and does not ask for it. */
const defaultClasses = ["", "STANDARD", "REDUCED_REDUNDANCY"];

/**
 * Returns the replica count of a storage class, or undefined for the default count.
 * @throws {S3Error} `InvalidStorageClass`
 */
export function replicasOfClass(
  name: string,
  { storageClasses }: Pick<S3Settings, "storageClasses">,
): number | undefined {
  if (Object.hasOwn(storageClasses, name)) return storageClasses[name];
  return defaultClasses.includes(name) ? undefined : parseReplicaCount(/^REPLICAS_(.*)$/.exec(name)?.[1] ?? "");
}

function parseReplicaCount(text: string): number {
  if (/^\d{1,3}$/.test(text)) return Number(text);
  const message =
    "The storage class you specified is not valid: use STANDARD, or REPLICAS_<n> for n replicas. Only a lifecycle transition can name a remote";
  throw new S3Error("InvalidStorageClass", message);
}
