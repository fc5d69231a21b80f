/**
 * Computes the catalog's digest, an incremental checksum over all rows. Nodes compare their digests at the same log
 * index to detect catalogs that have diverged.
 */

import { hash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { keyText, metaKey } from "./keys.ts";

/**
 * The sum of the rows' hashes, in four 32-bit lanes. The sum does not depend on write order, so nodes with the same
 * rows have the same digest, and updating a row costs two hashes.
 */
export type Digest = readonly [number, number, number, number];

/** The digest of no rows. */
export const emptyDigest: Digest = [0, 0, 0, 0];

const metaKeyText = keyText(metaKey);

/** Formats the digest as 32 hexadecimal digits. */
export function digestHex(digest: Digest): string {
  return digest.map((lane) => lane.toString(16).padStart(8, "0")).join("");
}

/** @throws {DepositoError} `catalog-damaged` unless the rows that were read have the expected digest */
export function requireDigest(found: Digest, expected: Digest): void {
  if (digestHex(found) === digestHex(expected)) return;
  throw new DepositoError(
    "catalog-damaged",
    `expected catalog digest ${digestHex(expected)}, found ${digestHex(found)}`,
  );
}

/** A reusable buffer in which rows are assembled for hashing, if they fit. */
const scratch = Buffer.allocUnsafeSlow(16 << 10);

/** Updates a digest as rows are added and removed, starting from an empty or a given digest. */
export class DigestAccumulator {
  /** Signed, because V8 stores only signed 32-bit numbers without allocating. */
  readonly #lanes: [number, number, number, number];

  constructor(start: Digest = emptyDigest) {
    this.#lanes = [start[0] | 0, start[1] | 0, start[2] | 0, start[3] | 0];
  }

  get value(): Digest {
    const lanes = this.#lanes;
    return [lanes[0] >>> 0, lanes[1] >>> 0, lanes[2] >>> 0, lanes[3] >>> 0];
  }

  /** Adds a row. Returns false for the meta row, which holds the digest itself and is skipped. */
  add(key: Uint8Array, value: Uint8Array): boolean {
    return this.#count(key, value, 1);
  }

  /** Removes a row that was added before. Returns false for the meta row. */
  remove(key: Uint8Array, value: Uint8Array): boolean {
    return this.#count(key, value, -1);
  }

  #count(key: Uint8Array, value: Uint8Array, sign: 1 | -1): boolean {
    if (key.length === metaKeyText.length && keyText(key) === metaKeyText) return false;
    const hashed = rowHash(key, value);
    // Each lane is a sum modulo 2^32.
    for (let lane = 0; lane < 4; lane++)
      this.#lanes[lane] = ((this.#lanes[lane] ?? 0) + sign * laneOf(hashed, lane)) | 0;
    return true;
  }
}

/** The sha256 of key length, key and value, one character per byte. The length keeps (ab, c) and (a, bc) apart. */
function rowHash(key: Uint8Array, value: Uint8Array): string {
  const sizeBytes = 4 + key.length + value.length;
  const bytes = sizeBytes <= scratch.length ? scratch : Buffer.allocUnsafe(sizeBytes);
  bytes.writeUInt32BE(key.length, 0);
  bytes.set(key, 4);
  bytes.set(value, 4 + key.length);
  return hash("sha256", bytes.subarray(0, sizeBytes), "latin1");
}

function laneOf(hashed: string, lane: number): number {
  const at = lane * 4;
  return (
    (hashed.charCodeAt(at) << 24) |
    (hashed.charCodeAt(at + 1) << 16) |
    (hashed.charCodeAt(at + 2) << 8) |
    hashed.charCodeAt(at + 3)
  );
}
