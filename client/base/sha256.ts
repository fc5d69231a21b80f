/**
 * SHA-256 hashing that works in Node and in browsers, and conversions between hex digests and the `Repr-Digest` header.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { base64 } from "./headers.ts";
import { runtimeModule } from "./runtime-module.ts";

/** An incremental sha256. */
export interface Sha256 {
  update(bytes: Uint8Array): unknown;
  digest(): Uint8Array;
}

interface RuntimeCrypto {
  createHash(algorithm: "sha256"): Sha256;
  /** Missing in older runtimes. */
  readonly hash?: (algorithm: "sha256", bytes: Uint8Array, encoding: "hex") => string;
}

/** Loaded on demand, because a listing does not need it. */
const runtimeCrypto = () => runtimeModule<RuntimeCrypto>("node:crypto");

/**
 * Prefers the runtime's native hash, which is many times faster. Browsers get a JavaScript implementation, because Web
 * Crypto cannot hash incrementally.
 */
export function newSha256(): Sha256 {
  return runtimeCrypto()?.createHash("sha256") ?? sha256.create();
}

/** Hashes a buffer and returns the digest in lower-case hex, the form that records use. */
export function sha256Of(bytes: Uint8Array): string {
  const crypto = runtimeCrypto();
  if (crypto?.hash !== undefined) return crypto.hash("sha256", bytes, "hex");
  const hash = newSha256();
  hash.update(bytes);
  return hexOf(hash.digest());
}

/** Validates a hex digest from the caller and converts it to lower case. @throws {TypeError} */
export function parseSha256(text: string | undefined): string | undefined {
  if (text === undefined || /^[0-9a-f]{64}$/i.test(text)) return text?.toLowerCase();
  throw new TypeError("sha256: must be 64 hexadecimal digits");
}

/** Encodes bytes as lower-case hex. */
export function hexOf(digest: Uint8Array): string {
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Builds a `Repr-Digest` header (RFC 9530) from a hex digest. */
export function digestHeader(sha256: string): string {
  const bytes = Uint8Array.from(sha256.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));
  return `sha-256=:${base64(bytes)}:`;
}

/** Returns the sha256 of a `Repr-Digest` header in hex, or undefined if the header has none. */
export function parseDigestHeader(field: string | null): string | undefined {
  const base64 = /(?:^|,)\s*sha-256=:([A-Za-z0-9+/]{43}=):/.exec(field ?? "")?.[1];
  return base64 === undefined ? undefined : hexOf(Uint8Array.from(atob(base64), (char) => char.charCodeAt(0)));
}
