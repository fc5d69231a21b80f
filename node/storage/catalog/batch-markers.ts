import { crc32 } from "node:zlib";
import { DepositoError } from "../../base/errors.ts";
import type { Write } from "../../catalog/model/types.ts";
import { readFailure } from "../disk/disk-errors.ts";
import type { LevelDbStore } from "../disk/leveldb-store.ts";

/**
 * Numbered marks, one in each batch, which reveal a batch that is lost between others. `system/leveldb-wal.ts` prevents
 * that for the write-ahead log; the marks check the result, and LevelDB's tables.
 *
 *   0xff <number, 8 bytes>  →  CRC32 of the key
 *
 * The last `markersKept` stay. A batch that is still in the write-ahead log is among them, because a write buffer holds
 * fewer batches than that; an older one lies in a synced table.
 */
const markersKept = 65_536;
const prefix = 0xff;

/** The first key of the marks, after all keys that a catalog may use. */
export const markersStart: Uint8Array = Buffer.of(prefix);
const markersEnd: Uint8Array = Buffer.of(prefix, 0xff);

/** Whether a key is reserved for marks. */
export const isMarkerKey = (key: Uint8Array): boolean => key[0] === prefix;

/** The mark for the batch with this number, and the removal of an old one. */
export function markerWrites(number: number): Write[] {
  const key = keyOf(number);
  const marker = { key, value: valueOf(key) };
  return number > markersKept ? [marker, { key: keyOf(number - markersKept), value: undefined }] : [marker];
}

/**
 * The number of the last batch, 0 when there was none.
 * @throws {DepositoError} `catalog-damaged` when one before it is missing; `storage-unreadable`
 */
export async function verifyMarkers(db: LevelDbStore): Promise<number> {
  let first: number | undefined;
  let last = 0;
  let gap: string | undefined;
  try {
    for await (const rows of db.rows({ from: markersStart, before: markersEnd }, 1 << 20)) {
      for (const { key, value } of rows) {
        const number = numberOf(key, value);
        first ??= number;
        // Only at its end does the walk tell whether it has passed over what cannot be read now.
        if (number === undefined || (last !== 0 && number !== last + 1)) gap ??= `after mark ${last}`;
        last = number ?? last;
      }
    }
  } catch (error) {
    throw readFailure(db.path, error, "catalog-damaged");
  }
  if (gap !== undefined) throw missingBatchError(gap);
  if (first !== undefined && first !== Math.max(1, last - markersKept + 1))
    throw missingBatchError(`before mark ${first}`);
  return last;
}

function missingBatchError(where: string): DepositoError {
  return new DepositoError("catalog-damaged", `writes ${where} are missing`);
}

function keyOf(number: number): Uint8Array {
  const key = Buffer.allocUnsafe(9);
  key.writeUInt8(prefix, 0);
  key.writeBigUInt64BE(BigInt(number), 1);
  return key;
}

function valueOf(key: Uint8Array): Uint8Array {
  const value = Buffer.allocUnsafe(4);
  value.writeUInt32BE(crc32(key), 0);
  return value;
}

function numberOf(key: Uint8Array, value: Uint8Array): number | undefined {
  if (key.byteLength !== 9 || Buffer.compare(value, valueOf(key)) !== 0) return undefined;
  return Number(Buffer.from(key.buffer, key.byteOffset, key.byteLength).readBigUInt64BE(1));
}
