/**
 * The binary layout of the rows that record recent commands, and a search within one row.
 *
 *   from level 4 on, in `commandRing`:                       index:u48  id:16  hasResponseRow:1
 *   up to level 3, in the row chosen by the id's first bits: index:u48  id:16                      newest first
 */
import type { CommandId, LogIndex } from "../../base/ids.ts";
import { uuidSizeBytes, uuidText, uuidToBytes } from "../codec/uuid-bytes.ts";
import { asBuffer } from "../tables/key-space.ts";
import { damagedRow, indexAt, indexBytes } from "./ring.ts";

/** A command's id and the index of the log entry at which it was applied. */
export interface RecentCommand {
  readonly index: LogIndex;
  readonly id: CommandId;
}

export const legacyRecordBytes = indexBytes + uuidSizeBytes;
export const responseFlagOffset = indexBytes + uuidSizeBytes;
export const recordBytes = responseFlagOffset + 1;

/** @throws {DepositoError} `catalog-damaged` unless the row consists of whole records. */
export function checkedRow(value: Uint8Array, bytesPerRecord: number): Buffer {
  if (value.byteLength % bytesPerRecord !== 0) throw damagedRow();
  return asBuffer(value);
}

export function commandAt(row: Buffer, offset: number): RecentCommand {
  return { index: indexAt(row, offset), id: uuidText(row, offset + indexBytes) as CommandId };
}

export function newerOf(one: RecentCommand | undefined, other: RecentCommand | undefined): RecentCommand | undefined {
  return one === undefined || (other !== undefined && other.index > one.index) ? other : one;
}

/**
 * Finds the newest command in a row whose id shares its first `prefixBytes` bytes with `id`.
 * @throws {DepositoError} `catalog-damaged`
 */
export function findInRow(
  value: Uint8Array | undefined,
  bytesPerRecord: number,
  id: CommandId,
  prefixBytes: number,
): RecentCommand | undefined {
  if (value === undefined) return undefined;
  const row = checkedRow(value, bytesPerRecord);
  const wanted = uuidToBytes(id).subarray(0, prefixBytes);
  let found: RecentCommand | undefined;
  for (let offset = row.indexOf(wanted); offset >= 0; offset = row.indexOf(wanted, offset + 1))
    if (offset % bytesPerRecord === indexBytes) found = newerOf(found, commandAt(row, offset - indexBytes));
  return found;
}
