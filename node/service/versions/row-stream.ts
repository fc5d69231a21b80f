/**
 * A buffered, seekable iterator over a key range of the catalog. `HistoryReader` uses one for each table that it
 * merges.
 */

import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { keyAfter } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";

const minRows = 8;
const initialRows = 64;
const maxRows = 1024;

/** Reads rows in batches, which grow during sequential reading and shrink after a seek beyond the buffer. */
export class RowStream {
  readonly #catalog: CatalogReader;
  readonly #ticks: TickLimiter;
  readonly #before: Uint8Array;
  /** The key at which the next batch starts; undefined if no rows remain. */
  #from: Uint8Array | undefined;
  #rows: readonly Row[] = [];
  #index = 0;
  #rowsPerRead: number;

  /** `sizeHint` is roughly how many rows the caller needs. */
  constructor(catalog: CatalogReader, ticks: TickLimiter, range: KeyRange, sizeHint: number) {
    this.#catalog = catalog;
    this.#ticks = ticks;
    this.#from = range.from;
    this.#before = range.before;
    this.#rowsPerRead = Math.min(initialRows, sizeHint);
  }

  /** Returns the next row without consuming it; undefined at the end of the range. */
  async peek(): Promise<Row | undefined> {
    while (this.#index === this.#rows.length) {
      if (this.#from === undefined || Buffer.compare(this.#from, this.#before) >= 0) return undefined;
      const limit = this.#rowsPerRead;
      this.#rows = await this.#catalog.range({ from: this.#from, before: this.#before, limit });
      await this.#ticks.acquire();
      this.#index = 0;
      const last = this.#rows.length < limit ? undefined : this.#rows.at(-1);
      this.#from = last && keyAfter(last.key);
      this.#rowsPerRead = Math.min(2 * limit, maxRows);
    }
    return this.#rows[this.#index];
  }

  advance(): void {
    this.#index += 1;
  }

  /** Skips all rows before `key`. */
  seek(key: Uint8Array): void {
    while (this.#index < this.#rows.length && Buffer.compare((this.#rows[this.#index] as Row).key, key) < 0)
      this.#index += 1;
    if (this.#index < this.#rows.length || this.#from === undefined || Buffer.compare(this.#from, key) >= 0) return;
    this.#from = key;
    this.#rowsPerRead = Math.max(minRows, this.#rowsPerRead >> 2);
  }
}
