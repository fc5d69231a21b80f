/**
 * A ring buffer stored in catalog rows, used by the journal for recent command ids and their responses. Each row holds
 * the records of one block of consecutive log entries, in log order, and each record starts with its entry's index. A
 * new block overwrites the block that is one full ring older, which bounds the table's size.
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

/**
 * The window plus one block of the largest size, because a new block's first command overwrites the whole old block.
 */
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

  /**
   * Reads the row of the block that contains `index`; undefined if it does not exist or was overwritten.
   * @throws {DepositoError} `catalog-damaged`
   */
  rowOf(view: CatalogView, index: LogIndex): Buffer | undefined {
    const block = this.blockOf(index);
    const value = view.get(this.keyOf(block));
    if (value === undefined) return undefined;
    const row = asBuffer(value);
    return this.blockOf(indexAt(row, 0)) === block ? row : undefined;
  }
}

/** The blocks are large because a node reads all of these rows at startup. */
export const commandRing = new Ring(table.commandJournal, 64);
/** These blocks are smaller, because every batch rehashes the last row and responses are ten times as long as ids. */
export const responseRing = new Ring(table.responseJournal, 16);

/** Reads the log index of the record at `offset`. @throws {DepositoError} `catalog-damaged` */
export function indexAt(row: Buffer, offset: number): LogIndex {
  if (offset + indexBytes > row.length) throw damagedRow();
  return logIndex(row.readUIntBE(offset, indexBytes));
}

export function damagedRow(): DepositoError {
  return new DepositoError("catalog-damaged", "a row of recent commands ends in the middle of a record");
}

/** Appends records in log order, and buffers them so that each row is written once. */
export class RingWriter {
  readonly #ring: Ring;
  readonly #draft: Overlay;
  readonly #onReplaced: ((row: Buffer) => void) | undefined;
  #block: number | undefined;
  #parts: Uint8Array[] = [];

  /** `onReplaced` is called with each row that is overwritten. */
  constructor(ring: Ring, draft: Overlay, onReplaced?: (row: Buffer) => void) {
    this.#ring = ring;
    this.#draft = draft;
    this.#onReplaced = onReplaced;
  }

  /** Appends a record and returns its buffer. The caller fills the `sizeBytes` that follow the index. */
  append(index: LogIndex, sizeBytes: number): Buffer {
    const block = this.#ring.blockOf(index);
    if (block !== this.#block) this.#open(block);
    const record = Buffer.allocUnsafe(indexBytes + sizeBytes);
    record.writeUIntBE(index, 0, indexBytes);
    this.#parts.push(record);
    return record;
  }

  /** Writes all appended records to the draft. */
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
