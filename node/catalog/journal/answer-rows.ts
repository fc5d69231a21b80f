/**
 * Where the answers of recent commands are stored.
 *
 *   from level 4 on, in `answerRing`:    index:u48  length:u16  answer
 *   long ones, and all up to level 3:    a row of their own, under `answerKey`
 */
import type { LogIndex } from "../../base/ids.ts";
import { decodeFields, wholeOf } from "../fields.ts";
import { answerKey } from "../keys.ts";
import type { Overlay } from "../overlay.ts";
import type { CatalogView } from "../types.ts";
import { answerRing, damagedRow, indexAt, indexBytes, type RingWriter } from "./ring.ts";

const lengthBytes = 2;
const headBytes = indexBytes + lengthBytes;

/** A longer answer, such as that of a batch, would be hashed and written again with each later one of its block. */
export const maxJournalledBytes = 1024;

export function appendAnswer(answers: RingWriter, index: LogIndex, answer: Uint8Array): void {
  const record = answers.append(index, lengthBytes + answer.length);
  record.writeUInt16BE(answer.length, indexBytes);
  record.set(answer, headBytes);
}

/**
 * The encoded answer of the entry at `index`. A row of its own may be that of another entry: the index is its first field.
 * @throws {DepositoError} `catalog-damaged`
 */
export function findAnswer(view: CatalogView, index: LogIndex): Uint8Array | undefined {
  const row = answerRing.rowOf(view, index) ?? Buffer.of();
  for (let at = 0; at < row.length; ) {
    if (at + headBytes > row.length) throw damagedRow();
    const end = at + headBytes + row.readUInt16BE(at + indexBytes);
    if (indexAt(row, at) === index) return row.subarray(at + headBytes, end);
    at = end;
  }
  return view.get(answerKey(index));
}

/** Removes the row of an answer, unless that of a later entry has replaced it. @throws {DepositoError} `catalog-damaged` */
export function removeAnswerRow(draft: Overlay, index: LogIndex): void {
  const key = answerKey(index);
  const value = draft.get(key);
  if (value === undefined) return;
  if (decodeFields(value, "catalog-damaged", "an answer", ([at]) => wholeOf(at)) <= index) draft.write(key, undefined);
}
