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

const crypto = runtimeModule<RuntimeCrypto>("node:crypto");

/** The runtime's own if there is one, which is many times as fast. Browsers can only hash complete buffers. */
export function newSha256(): Sha256 {
  return crypto?.createHash("sha256") ?? sha256.create();
}

/** Of bytes that are there, as records have it. */
export function sha256Of(bytes: Uint8Array): string {
  if (crypto?.hash !== undefined) return crypto.hash("sha256", bytes, "hex");
  const hash = newSha256();
  hash.update(bytes);
  return hexOf(hash.digest());
}

/** A caller's digest, as records have it. @throws {TypeError} */
export function parseSha256(text: string | undefined): string | undefined {
  if (text === undefined || /^[0-9a-f]{64}$/i.test(text)) return text?.toLowerCase();
  throw new TypeError("sha256: must be 64 hexadecimal digits");
}

/** As records have it. */
export function hexOf(digest: Uint8Array): string {
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** A `Repr-Digest` field (RFC 9530) of a sha256 in hex. */
export function digestHeader(sha256: string): string {
  const bytes = Uint8Array.from(sha256.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));
  return `sha-256=:${base64(bytes)}:`;
}

/** The sha256 in a `Repr-Digest` field, in hex; undefined where it has none. */
export function parseDigestHeader(field: string | null): string | undefined {
  const base64 = /(?:^|,)\s*sha-256=:([A-Za-z0-9+/]{43}=):/.exec(field ?? "")?.[1];
  return base64 === undefined ? undefined : hexOf(Uint8Array.from(atob(base64), (char) => char.charCodeAt(0)));
}
