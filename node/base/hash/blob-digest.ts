/**
 * The digest by which a blob's bytes are verified. It has 32 bytes in every row, header and call, and tells its own kind:
 *
 *   SHA-256   the hash
 *   CRC-64    "deposito:crc", 12 bytes · hash of the blob id that the bytes were first written under, 12 · CRC-64/NVME, 8
 *
 * Anybody can make two bodies with one CRC, but a blob id never names different bytes. So equal digests of either kind
 * prove equal bytes, and copies keep their digest. Equal bytes that are written twice get different CRC digests.
 * Finding a SHA-256 that starts with the marker takes 2^96 attempts.
 */

import { hash } from "node:crypto";
import type { BlobId, Sha256 } from "../ids.ts";
import { createChecksum, type RunningChecksum } from "./digests.ts";

/** How to compute a digest: it is `prefix` followed by the result of `algorithm`, in hex. */
export interface DigestScheme {
  readonly algorithm: "sha256" | "crc64nvme";
  readonly prefix: string;
}

const crcMarker = Buffer.from("deposito:crc").toString("hex");
const crcPrefixDigits = 48;

export const sha256Scheme: DigestScheme = { algorithm: "sha256", prefix: "" };

/** The scheme for bytes that are written for the first time, as this blob. */
export function crcScheme(blobId: BlobId): DigestScheme {
  return schemeOf((crcMarker + hash("sha256", blobId)) as Sha256);
}

/** The scheme of a stored digest. Never pass one that a client has declared: that is always a SHA-256. */
export function schemeOf(digest: Sha256): DigestScheme {
  if (!digest.startsWith(crcMarker)) return sha256Scheme;
  return { algorithm: "crc64nvme", prefix: digest.slice(0, crcPrefixDigits) };
}

/** The CRC-64 in a stored digest, or undefined for a SHA-256. */
export function crcIn(digest: Sha256): Buffer | undefined {
  return digest.startsWith(crcMarker) ? Buffer.from(digest.slice(crcPrefixDigits), "hex") : undefined;
}

export function digestOf(bytes: Uint8Array, { algorithm, prefix }: DigestScheme): Sha256 {
  // One call is faster for the many small bodies.
  if (algorithm === "sha256") return hash(algorithm, bytes) as Sha256;
  const checksum = createChecksum(algorithm);
  checksum.update(bytes);
  return (prefix + checksum.digest().toString("hex")) as Sha256;
}

/** Verifies a blob in memory against its stored digest. */
export function matchesDigest(bytes: Uint8Array, digest: Sha256): boolean {
  return digestOf(bytes, schemeOf(digest)) === digest;
}

/** Verifies a streamed blob against its stored digest. */
export class DigestVerifier {
  readonly #prefix: string;
  readonly #checksum: RunningChecksum;

  constructor({ algorithm, prefix }: DigestScheme) {
    this.#prefix = prefix;
    this.#checksum = createChecksum(algorithm);
  }

  update(bytes: Uint8Array): void {
    this.#checksum.update(bytes);
  }

  matches(digest: Sha256): boolean {
    return this.#prefix + this.#checksum.digest().toString("hex") === digest;
  }
}
