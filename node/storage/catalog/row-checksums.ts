/**
 * Adds a checksum to each catalog row that is written to LevelDB, and verifies it on each read. A stored value is a
 * 4-byte CRC32 of key and value, followed by the value. Covering the key detects a value that LevelDB returns for the
 * wrong key.
 */

import { crc32 } from "node:zlib";
import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import type { Write } from "../../catalog/model/types.ts";
import { isMarkerKey, markerWrites } from "./batch-markers.ts";

const checksumBytes = 4;

/** Returns the bytes to store under `key`. */
export function addChecksum(key: Uint8Array, value: Uint8Array): Uint8Array {
  const stored = Buffer.allocUnsafe(checksumBytes + value.byteLength);
  stored.writeUInt32BE(crc32(value, crc32(key)), 0);
  stored.set(value, checksumBytes);
  return stored;
}

export function hasValidChecksum(key: Uint8Array, stored: Uint8Array): boolean {
  return Buffer.compare(stored, addChecksum(key, stored.subarray(checksumBytes))) === 0;
}

/** Verifies the stored bytes and returns the value without its checksum. @throws {DepositoError} `catalog-damaged` */
export function verifyChecksum(key: Uint8Array, stored: Uint8Array): Uint8Array {
  const bytes = Buffer.isBuffer(stored) ? stored : Buffer.from(stored.buffer, stored.byteOffset, stored.byteLength);
  const value = bytes.subarray(checksumBytes);
  if (bytes.byteLength < checksumBytes || bytes.readUInt32BE(0) !== crc32(value, crc32(key))) {
    throw new DepositoError("catalog-damaged", `the value of ${Buffer.from(key).toString("hex")} has a wrong checksum`);
  }
  return value;
}

/** Returns the LevelDB writes for batch `number`: its marker, and the rows with their checksums. */
export function encodeBatch(writes: Iterable<Write>, number: number): readonly Write[] {
  const batch = markerWrites(number);
  for (const { key, value } of writes) {
    invariant(!isMarkerKey(key), () => `key ${Buffer.from(key).toString("hex")} is reserved`);
    batch.push({ key, value: value === undefined ? undefined : addChecksum(key, value) });
  }
  return batch;
}
