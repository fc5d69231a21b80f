/**
 * Detects lost writes in the catalog's LevelDB. Every write batch includes a numbered marker row, so a gap in the
 * numbers reveals a missing batch when the catalog is opened. `system/leveldb-wal.ts` prevents such gaps in the
 * write-ahead log; the markers check its result, and also cover LevelDB's tables.
 *
 *   0xff <number, 8 bytes>  →  CRC32 of the key
 */

import { crc32 } from "node:zlib";
import { DepositoError } from "../../base/errors.ts";
import type { Write } from "../../catalog/model/types.ts";
import { readFailure } from "../disk/disk-errors.ts";
import type { LevelDbStore } from "../disk/leveldb-store.ts";

/**
 * How many of the newest markers are kept. A write buffer holds fewer batches than this, so every batch in the
 * write-ahead log still has its marker. Older batches are in synced tables.
 */
const markersKept = 65_536;
const prefix = 0xff;

/** The start of the marker key range, which sorts after all catalog keys. */
export const markersStart: Uint8Array = Buffer.of(prefix);
const markersEnd: Uint8Array = Buffer.of(prefix, 0xff);

export const isMarkerKey = (key: Uint8Array): boolean => key[0] === prefix;

/** Returns the writes that add this batch's marker and delete the expired one. */
export function markerWrites(number: number): Write[] {
  const key = keyOf(number);
  const marker = { key, value: valueOf(key) };
  return number > markersKept ? [marker, { key: keyOf(number - markersKept), value: undefined }] : [marker];
}

/**
 * Checks that the markers have no gap. Returns the number of the last batch, or 0 if there is none.
 * @throws {DepositoError} `catalog-damaged` if an earlier batch is missing; `storage-unreadable`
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
        // Keep scanning after a gap: LevelDB reports skipped unreadable data only at the end of the scan.
        if (number === undefined || (last !== 0 && number !== last + 1)) gap ??= `after batch ${last}`;
        last = number ?? last;
      }
    }
  } catch (error) {
    throw readFailure(db.path, error, "catalog-damaged");
  }
  if (gap !== undefined) throw missingBatchError(gap);
  if (first !== undefined && first !== Math.max(1, last - markersKept + 1))
    throw missingBatchError(`before batch ${first}`);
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
