/**
 * Parses and formats S3 checksums (`x-amz-checksum-*` and `Content-MD5`), and packs the part checksums that are stored
 * with a multipart object.
 */

import { createChecksum, type RunningChecksum } from "../../base/hash/digests.ts";
import { maxAttributeLength } from "../../catalog/model/limits.ts";
import { type Checksum, checksumAlgorithms, type FileAttributes } from "../../catalog/model/types.ts";
import { S3Error } from "../errors.ts";

export { createChecksum, type RunningChecksum };

export type ChecksumAlgorithm = Checksum["algorithm"];

export const digestBytes: Readonly<Record<ChecksumAlgorithm, number>> = {
  crc32: 4,
  crc32c: 4,
  crc64nvme: 8,
  sha1: 20,
  sha256: 32,
  sha512: 64,
  md5: 16,
};

/** Returns the checksum of all bytes that were fed to `running`. */
export function fullObjectChecksum(algorithm: ChecksumAlgorithm, running: RunningChecksum): Checksum {
  return { algorithm, value: running.digest().toString("base64"), of: "bytes" };
}

/**
 * Packs part checksums into the attribute stored with their object. Returns undefined if a part has no checksum, or if
 * the result is too long for an attribute.
 */
export function joinPartChecksums(checksums: readonly (Checksum | undefined)[]): string | undefined {
  if (checksums.includes(undefined)) return undefined;
  const joined = Buffer.concat(checksums.map((checksum) => Buffer.from(checksum?.value ?? "", "base64")));
  const text = joined.toString("base64");
  return text.length > maxAttributeLength ? undefined : text;
}

/** Returns the stored checksum of one part. Parts are numbered from 1. */
export function partChecksum({ checksum, partChecksums }: FileAttributes, part: number): string | undefined {
  if (checksum === undefined || partChecksums === undefined) return undefined;
  const sizeBytes = digestBytes[checksum.algorithm];
  return Buffer.from(partChecksums, "base64").toString("base64", (part - 1) * sizeBytes, part * sizeBytes);
}

/** Returns the name of the header that carries a checksum. */
export function checksumHeader(algorithm: ChecksumAlgorithm): string {
  return `x-amz-checksum-${algorithm}`;
}

/** Returns the name of the XML element that carries a checksum. */
export function checksumElement(algorithm: ChecksumAlgorithm): string {
  return `Checksum${algorithm.toUpperCase()}`;
}

/** Returns the XML elements that describe an object's checksum. */
export function checksumElements(checksum: Checksum | undefined): Readonly<Record<string, string>> {
  if (checksum === undefined) return {};
  const { algorithm, value, of } = checksum;
  return { [checksumElement(algorithm)]: value, ChecksumType: checksumType(of) };
}

/** Returns the response headers that describe an object's checksum. */
export function checksumHeaders(checksum: Checksum | undefined): Readonly<Record<string, string>> {
  if (checksum === undefined) return {};
  return { [checksumHeader(checksum.algorithm)]: checksum.value, "x-amz-checksum-type": checksumType(checksum.of) };
}

export function checksumType(of: Checksum["of"]): "FULL_OBJECT" | "COMPOSITE" {
  return of === "bytes" ? "FULL_OBJECT" : "COMPOSITE";
}

/** Whether `value` is the checksum of an empty body, which SDKs also add to requests that have none. */
export function isChecksumOfNothing(name: string, value: string): boolean {
  const algorithm = checksumAlgorithms.find((each) => each === name);
  return algorithm !== undefined && createChecksum(algorithm).digest().toString("base64") === value;
}

/** @throws {S3Error} `BadDigest` unless `text` is the Base64 of a digest of the algorithm's length */
export function parseDigest(algorithm: ChecksumAlgorithm, text: string): string {
  if (isDigest(algorithm, text)) return text;
  throw new S3Error("BadDigest", `Value for ${checksumHeader(algorithm)} header is invalid.`);
}

/** Validates a `Content-MD5` header. @throws {S3Error} `InvalidDigest` */
export function parseContentMd5(text: string): string {
  if (isDigest("md5", text)) return text;
  throw new S3Error("InvalidDigest", "Content-MD5 must be a Base64-encoded MD5 digest");
}

function isDigest(algorithm: ChecksumAlgorithm, text: string): boolean {
  const bytes = Buffer.from(text, "base64");
  return bytes.byteLength === digestBytes[algorithm] && bytes.toString("base64") === text;
}

/** @throws {S3Error} `InvalidRequest` */
export function parseAlgorithm(text: string): ChecksumAlgorithm {
  const found = checksumAlgorithms.find((algorithm) => algorithm === text.toLowerCase());
  if (found !== undefined) return found;
  throw new S3Error(
    "InvalidRequest",
    `the checksum algorithm must be one of ${checksumAlgorithms.join(", ").toUpperCase()}`,
  );
}
