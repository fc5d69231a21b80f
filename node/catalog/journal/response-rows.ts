/**
 * Where the answers of recent commands are stored.
 *
 *   from level 4 on, in `responseRing`:    index:u48  length:u16  answer
 *   long ones, and all up to level 3:    a row of their own, under `responseKey`
 */
import type { LogIndex } from "../../base/ids.ts";
import { decodeFields, integerOf } from "../codec/fields.ts";
import type { CatalogView } from "../model/types.ts";
import { responseKey } from "../tables/keys.ts";
import type { Overlay } from "../tables/overlay.ts";
import { damagedRow, indexAt, indexBytes, type RingWriter, responseRing } from "./ring.ts";

const lengthBytes = 2;
const headerBytes = indexBytes + lengthBytes;

/** A longer answer, such as that of a batch, would be hashed and written again with each later one of its block. */
export const maxJournalledBytes = 1024;

export function appendResponse(responses: RingWriter, index: LogIndex, response: Uint8Array): void {
  const record = responses.append(index, lengthBytes + response.length);
  record.writeUInt16BE(response.length, indexBytes);
  record.set(response, headerBytes);
}

/**
 * The encoded answer of the entry at `index`. A row of its own may be that of another entry: the index is its first field.
 * @throws {DepositoError} `catalog-damaged`
 */
export function findStoredResponse(view: CatalogView, index: LogIndex): Uint8Array | undefined {
  const row = responseRing.rowOf(view, index) ?? Buffer.of();
  for (let offset = 0; offset < row.length; ) {
    if (offset + headerBytes > row.length) throw damagedRow();
    const end = offset + headerBytes + row.readUInt16BE(offset + indexBytes);
    if (indexAt(row, offset) === index) return row.subarray(offset + headerBytes, end);
    offset = end;
  }
  return view.get(responseKey(index));
}

/** Removes the row of an answer, unless that of a later entry has replaced it. @throws {DepositoError} `catalog-damaged` */
export function removeResponseRow(draft: Overlay, index: LogIndex): void {
  const key = responseKey(index);
  const value = draft.get(key);
  if (value === undefined) return;
  if (decodeFields(value, "catalog-damaged", "an answer", ([at]) => integerOf(at)) <= index)
    draft.write(key, undefined);
}
