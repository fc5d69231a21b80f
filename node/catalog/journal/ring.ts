/**
 * A table of the journal. Each row holds the records of one block of consecutive log entries, in log order, and each record
 * begins with the index of its entry. A block replaces the one that is a whole ring older, so the table is bounded.
 *
 *   table  block % slots:u16   ──►   index:u48 …   index:u48 …
 */
import { DepositoError } from "../../base/errors.ts";
import { type LogIndex, logIndex } from "../../base/ids.ts";
import { commandWindowEntries } from "../model/limits.ts";
import type { CatalogView } from "../model/types.ts";
import { asBuffer, table } from "../tables/key-space.ts";
import { ringKey } from "../tables/keys.ts";
import type { Overlay } from "../tables/overlay.ts";

export const indexBytes = 6;

/** The window and one of the largest blocks, because the first command of a block removes all of the old one. */
const ringEntries = commandWindowEntries + 64;

export class Ring {
  readonly slots: number;
  readonly blockEntries: number;
  readonly #table: number;

  constructor(tableByte: number, blockEntries: number) {
    this.#table = tableByte;
    this.blockEntries = blockEntries;
    this.slots = ringEntries / blockEntries;
  }

  blockOf(index: number): number {
    return Math.floor(index / this.blockEntries);
  }

  keyOf(block: number): Uint8Array {
    return ringKey(this.#table, block % this.slots);
  }

  /** The row of the block of `index`; undefined if it has none, or was replaced. @throws {DepositoError} `catalog-damaged` */
  rowOf(view: CatalogView, index: LogIndex): Buffer | undefined {
    const block = this.blockOf(index);
    const value = view.get(this.keyOf(block));
    if (value === undefined) return undefined;
    const row = asBuffer(value);
    return this.blockOf(indexAt(row, 0)) === block ? row : undefined;
  }
}

/** A node reads all of these rows at its start, so they are few. */
export const commandRing = new Ring(table.commandJournal, 64);
/** Every apply hashes the last row again, and answers are ten times as long as ids, so these blocks are shorter. */
export const responseRing = new Ring(table.responseJournal, 16);

/** The index of the record that begins at `offset`. @throws {DepositoError} `catalog-damaged` */
export function indexAt(row: Buffer, offset: number): LogIndex {
  if (offset + indexBytes > row.length) throw damagedRow();
  return logIndex(row.readUIntBE(offset, indexBytes));
}

export function damagedRow(): DepositoError {
  return new DepositoError("catalog-damaged", "a row of recent commands ends in the middle of one");
}

/** Appends records in log order, and writes each row once for all of them. */
export class RingWriter {
  readonly #ring: Ring;
  readonly #draft: Overlay;
  readonly #onReplaced: ((row: Buffer) => void) | undefined;
  #block: number | undefined;
  #parts: Uint8Array[] = [];

  /** `onReplaced` is called with each row that leaves the ring. */
  constructor(ring: Ring, draft: Overlay, onReplaced?: (row: Buffer) => void) {
    this.#ring = ring;
    this.#draft = draft;
    this.#onReplaced = onReplaced;
  }

  /** Returns a new record, of which the caller fills the `sizeBytes` after the index. */
  append(index: LogIndex, sizeBytes: number): Buffer {
    const block = this.#ring.blockOf(index);
    if (block !== this.#block) this.#open(block);
    const record = Buffer.allocUnsafe(indexBytes + sizeBytes);
    record.writeUIntBE(index, 0, indexBytes);
    this.#parts.push(record);
    return record;
  }

  /** Makes the draft show all records that were appended. */
  flush(): void {
    if (this.#block === undefined) return;
    this.#draft.write(this.#ring.keyOf(this.#block), Buffer.concat(this.#parts));
    this.#block = undefined;
    this.#parts = [];
  }

  #open(block: number): void {
    this.flush();
    this.#block = block;
    const value = this.#draft.get(this.#ring.keyOf(block));
    if (value === undefined) return;
    const row = asBuffer(value);
    if (this.#ring.blockOf(indexAt(row, 0)) === block) this.#parts.push(row);
    else this.#onReplaced?.(row);
  }
}
