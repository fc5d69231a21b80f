import type { Turns } from "../../base/turns.ts";
import type { KeyRange } from "../../catalog/key-space.ts";
import { keyAfter } from "../../catalog/keys.ts";
import type { Row } from "../../catalog/tables.ts";
import type { CatalogReader } from "../../catalog/types.ts";

const fewestRows = 8;
const firstRows = 64;
const mostRows = 1024;

/** The rows of a range, one after the other. They are read some at a time, and fewer after a leap. */
export class RowStream {
  readonly #catalog: CatalogReader;
  readonly #turns: Turns;
  readonly #before: Uint8Array;
  /** Where the next rows are read; undefined: there are none. */
  #from: Uint8Array | undefined;
  #rows: readonly Row[] = [];
  #at = 0;
  #rowsAtOnce: number;

  /** `wanted`: so many may be needed. */
  constructor(catalog: CatalogReader, turns: Turns, range: KeyRange, wanted: number) {
    this.#catalog = catalog;
    this.#turns = turns;
    this.#from = range.from;
    this.#before = range.before;
    this.#rowsAtOnce = Math.min(firstRows, wanted);
  }

  /** Undefined: the range is at its end. */
  async head(): Promise<Row | undefined> {
    while (this.#at === this.#rows.length) {
      if (this.#from === undefined || Buffer.compare(this.#from, this.#before) >= 0) return undefined;
      const limit = this.#rowsAtOnce;
      this.#rows = await this.#catalog.range({ from: this.#from, before: this.#before, limit });
      await this.#turns.next();
      this.#at = 0;
      const last = this.#rows.length < limit ? undefined : this.#rows.at(-1);
      this.#from = last && keyAfter(last.key);
      this.#rowsAtOnce = Math.min(2 * limit, mostRows);
    }
    return this.#rows[this.#at];
  }

  pass(): void {
    this.#at += 1;
  }

  /** Passes all rows before `key`. */
  leap(key: Uint8Array): void {
    while (this.#at < this.#rows.length && Buffer.compare((this.#rows[this.#at] as Row).key, key) < 0) this.#at += 1;
    if (this.#at < this.#rows.length || this.#from === undefined || Buffer.compare(this.#from, key) >= 0) return;
    this.#from = key;
    this.#rowsAtOnce = Math.max(fewestRows, this.#rowsAtOnce >> 2);
  }
}
