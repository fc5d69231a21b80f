import { crc32 } from "node:zlib";
import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import type { Write } from "../../catalog/model/types.ts";
import { isMarkerKey, markerWrites } from "./batch-markers.ts";

/**
 * A catalog value on disk: 4 bytes CRC32 over key and value, then the value. The key is included to detect a value that
 * LevelDB returns for another key.
 */
const checksumBytes = 4;

/** The value as it is stored under `key`. */
export function addChecksum(key: Uint8Array, value: Uint8Array): Uint8Array {
  const stored = Buffer.allocUnsafe(checksumBytes + value.byteLength);
  stored.writeUInt32BE(crc32(value, crc32(key)), 0);
  stored.set(value, checksumBytes);
  return stored;
}

/** The value that was sealed under `key`. @throws {DepositoError} `catalog-damaged` */
export function verifyChecksum(key: Uint8Array, stored: Uint8Array): Uint8Array {
  const bytes = Buffer.isBuffer(stored) ? stored : Buffer.from(stored.buffer, stored.byteOffset, stored.byteLength);
  const value = bytes.subarray(checksumBytes);
  if (bytes.byteLength < checksumBytes || bytes.readUInt32BE(0) !== crc32(value, crc32(key))) {
    throw new DepositoError("catalog-damaged", `the value of ${Buffer.from(key).toString("hex")} has a wrong checksum`);
  }
  return value;
}

/** What the batch with this number writes to LevelDB. */
export function encodeBatch(writes: Iterable<Write>, number: number): readonly Write[] {
  const batch = markerWrites(number);
  for (const { key, value } of writes) {
    invariant(!isMarkerKey(key), () => `key ${Buffer.from(key).toString("hex")} is reserved`);
    batch.push({ key, value: value === undefined ? undefined : addChecksum(key, value) });
  }
  return batch;
}
