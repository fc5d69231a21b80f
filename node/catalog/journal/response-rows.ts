/**
 * Writes, finds and removes the rows that hold the stored responses of recent commands.
 *
 *   from level 4 on, in `responseRing`:       index:u48  length:u16  response
 *   long responses, and all up to level 3:    one row each, under `responseKey`
 */
import type { LogIndex } from "../../base/ids.ts";
import { decodeFields, integerOf } from "../codec/fields.ts";
import type { CatalogView } from "../model/types.ts";
import { responseKey } from "../tables/keys.ts";
import type { Overlay } from "../tables/overlay.ts";
import { damagedRow, indexAt, indexBytes, type RingWriter, responseRing } from "./ring.ts";

const lengthBytes = 2;
const headerBytes = indexBytes + lengthBytes;

/**
 * A longer response, such as a batch's, gets its own row. In the ring it would be hashed and rewritten with every later
 * response in its block.
 */
export const maxJournalledBytes = 1024;

export function appendResponse(responses: RingWriter, index: LogIndex, response: Uint8Array): void {
  const record = responses.append(index, lengthBytes + response.length);
  record.writeUInt16BE(response.length, indexBytes);
  record.set(response, headerBytes);
}

/**
 * Finds the encoded response of the entry at `index`. A separate row may belong to another entry, so the caller must
 * check the index in its first field.
 * @throws {DepositoError} `catalog-damaged`
 */
export function findStoredResponse(view: CatalogView, index: LogIndex): Uint8Array | undefined {
  const row = responseRing.rowOf(view, index) ?? Buffer.of();
  for (let offset = 0; offset < row.length;) {
    if (offset + headerBytes > row.length) throw damagedRow();
    const end = offset + headerBytes + row.readUInt16BE(offset + indexBytes);
    if (indexAt(row, offset) === index) return row.subarray(offset + headerBytes, end);
    offset = end;
  }
  return view.get(responseKey(index));
}

/**
 * Removes a response's separate row, unless a later entry has overwritten it.
 * @throws {DepositoError} `catalog-damaged`
 */
export function removeResponseRow(draft: Overlay, index: LogIndex): void {
  const key = responseKey(index);
  const value = draft.get(key);
  if (value === undefined) return;
  if (decodeFields(value, "catalog-damaged", "a stored response", ([at]) => integerOf(at)) <= index)
    draft.write(key, undefined);
}
