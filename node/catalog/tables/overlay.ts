import type { CatalogView, Write } from "../model/types.ts";
import { keyText } from "./keys.ts";

/** A changed row; at most one of `before` and `value` is undefined. */
export interface ChangedRow {
  readonly key: Uint8Array;
  /** The value in the view below. */
  readonly before: Uint8Array | undefined;
  readonly value: Uint8Array | undefined;
}

interface OverlaidRow extends ChangedRow, Write {
  key: Uint8Array;
  readonly text: string;
  value: Uint8Array | undefined;
}

/** Changes on top of a view that is left as it is; reads see them, and each row below is read at most once. */
export class Overlay implements CatalogView {
  readonly #view: CatalogView;
  readonly #rows = new Map<string, OverlaidRow>();
  /** The row that was used last in each table. */
  readonly #latest = new Map<number | undefined, OverlaidRow>();

  /** How often a row was written. */
  writeCount = 0;

  constructor(view: CatalogView) {
    this.#view = view;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#row(key, false).value;
  }

  /** Undefined removes the row. `isNew`: there can be none below, which saves a look. Returns the key as a map's key. */
  write(key: Uint8Array, value: Uint8Array | undefined, isNew = false): string {
    const row = this.#row(key, isNew);
    this.writeCount += 1;
    row.value = value;
    return row.text;
  }

  /** Each row whose value differs now from the one below, once. */
  changes(): readonly (ChangedRow & Write)[] {
    return [...this.#rows.values()].filter(({ before, value }) => !sameValue(before, value));
  }

  #row(key: Uint8Array, isNew: boolean): OverlaidRow {
    const latest = this.#latest.get(key[0]);
    if (latest?.key === key) return latest;
    const text = keyText(key);
    let row = this.#rows.get(text);
    if (row === undefined) {
      const before = isNew ? undefined : this.#view.get(key, text);
      row = { key, text, before, value: before };
      this.#rows.set(text, row);
    }
    row.key = key;
    this.#latest.set(key[0], row);
    return row;
  }
}

/** Whether two rows are the same, or both missing. */
export function sameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (a === b) return true;
  return a !== undefined && b !== undefined && Buffer.compare(a, b) === 0;
}
