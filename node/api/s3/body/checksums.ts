import type { RunningChecksum } from "../../../base/hash/digests.ts";
import { maxAttributeLength } from "../../../catalog/model/limits.ts";
import { type Checksum, checksumAlgorithms, type FileAttributes } from "../../../catalog/model/types.ts";
import { S3Error } from "../errors.ts";

export { createChecksum, type RunningChecksum } from "../../../base/hash/digests.ts";

export type ChecksumAlgorithm = Checksum["algorithm"];

const digestBytes: Readonly<Record<ChecksumAlgorithm, number>> = {
  crc32: 4,
  crc32c: 4,
  crc64nvme: 8,
  sha1: 20,
  sha256: 32,
  sha512: 64,
  md5: 16,
};

/** That of all bytes that went through `running`. */
export function fullObjectChecksum(algorithm: ChecksumAlgorithm, running: RunningChecksum): Checksum {
  return { algorithm, value: running.digest().toString("base64"), of: "bytes" };
}

/** The checksums of parts as they are kept with their object; undefined: a part has none, or they are too many. */
export function joinPartChecksums(checksums: readonly (Checksum | undefined)[]): string | undefined {
  if (checksums.includes(undefined)) return undefined;
  const joined = Buffer.concat(checksums.map((checksum) => Buffer.from(checksum?.value ?? "", "base64")));
  const text = joined.toString("base64");
  return text.length > maxAttributeLength ? undefined : text;
}

/** That of one part, by its number from 1. */
export function partChecksum({ checksum, partChecksums }: FileAttributes, part: number): string | undefined {
  if (checksum === undefined || partChecksums === undefined) return undefined;
  const sizeBytes = digestBytes[checksum.algorithm];
  return Buffer.from(partChecksums, "base64").toString("base64", (part - 1) * sizeBytes, part * sizeBytes);
}

/** The header field that carries it. */
export function checksumHeader(algorithm: ChecksumAlgorithm): string {
  return `x-amz-checksum-${algorithm}`;
}

/** The element of an XML answer that carries it. */
export function checksumElement(algorithm: ChecksumAlgorithm): string {
  return `Checksum${algorithm.toUpperCase()}`;
}

/** What an XML answer tells of the checksum of an object. */
export function checksumElements(checksum: Checksum | undefined): Readonly<Record<string, string>> {
  if (checksum === undefined) return {};
  const { algorithm, value, of } = checksum;
  return { [checksumElement(algorithm)]: value, ChecksumType: of === "bytes" ? "FULL_OBJECT" : "COMPOSITE" };
}

/** @throws {S3Error} `BadDigest`: it is not the Base64 of as many bytes as such a checksum has. */
export function parseDigest(algorithm: ChecksumAlgorithm, text: string): string {
  if (isDigest(algorithm, text)) return text;
  throw new S3Error("BadDigest", `Value for ${checksumHeader(algorithm)} header is invalid.`);
}

/** `Content-MD5`. @throws {S3Error} `InvalidDigest` */
export function parseContentMd5(text: string): string {
  if (isDigest("md5", text)) return text;
  throw new S3Error("InvalidDigest", "the Content-MD5 is not the Base64 of an MD5");
}

function isDigest(algorithm: ChecksumAlgorithm, text: string): boolean {
  const bytes = Buffer.from(text, "base64");
  return bytes.byteLength === digestBytes[algorithm] && bytes.toString("base64") === text;
}

/** @throws {S3Error} `InvalidRequest` */
export function parseAlgorithm(text: string): ChecksumAlgorithm {
  const found = checksumAlgorithms.find((algorithm) => algorithm === text.toLowerCase());
  if (found !== undefined) return found;
  throw new S3Error("InvalidRequest", `the checksum must be one of ${checksumAlgorithms.join(", ").toUpperCase()}`);
}
