/**
 * Keeps the pages of runs that were read last, for a reader that looks up a few rows in many backups. The backups share
 * their runs, and a run never changes, so a page is never out of date.
 */

import { decodeRows } from "../../backup/read.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";

/** The two lengths before a row's key. */
const rowHeaderBytes = 8;
/** A page's objects, and its entry in the cache. */
const pageOverheadBytes = 512;

/** Encoded rows. Decoded, small rows would take five times the memory. */
export class RunPage {
  readonly #payload: Buffer;
  readonly #starts: Uint32Array;

  /** `payload` must be authentic. */
  constructor(payload: Buffer) {
    const starts: number[] = [];
    for (
      let at = 0;
      at < payload.length;
      at += rowHeaderBytes + payload.readUInt32BE(at) + payload.readUInt32BE(at + 4)
    )
      starts.push(at);
    this.#payload = payload;
    this.#starts = Uint32Array.from(starts);
  }

  get sizeBytes(): number {
    return this.#payload.buffer.byteLength + this.#starts.byteLength + pageOverheadBytes;
  }

  rowsIn(range?: KeyRange): readonly Row[] {
    return decodeRows(this.#payload.subarray(range && this.#seek(range.from), range && this.#seek(range.before)));
  }

  #seek(key: Uint8Array): number {
    const payload = this.#payload;
    const isBefore = (start: number) =>
      payload.compare(
        key,
        0,
        key.length,
        start + rowHeaderBytes,
        start + rowHeaderBytes + payload.readUInt32BE(start),
      ) < 0;
    return this.#starts[partitionPoint(this.#starts, isBefore)] ?? payload.length;
  }
}

export class RunCache<Page extends { readonly sizeBytes: number } = RunPage> {
  readonly #maxBytes: number;
  /** The least recently used first. */
  readonly #pages = new Map<string, Page>();
  #sizeBytes = 0;

  constructor(maxBytes = memoryBudgets().runCacheBytes) {
    this.#maxBytes = maxBytes;
  }

  /** Returns the page that begins at `start` of the run, and calls `read` unless it has that page. */
  async page(runId: string, start: number, read: () => Promise<Page>): Promise<Page> {
    const name = `${runId} ${start}`;
    const page = this.#pages.get(name) ?? (await read());
    this.#drop(name);
    this.#pages.set(name, page);
    this.#sizeBytes += page.sizeBytes;
    for (const oldest of this.#pages.keys()) {
      if (this.#sizeBytes <= this.#maxBytes) break;
      this.#drop(oldest);
    }
    return page;
  }

  #drop(name: string): void {
    this.#sizeBytes -= this.#pages.get(name)?.sizeBytes ?? 0;
    this.#pages.delete(name);
  }
}
