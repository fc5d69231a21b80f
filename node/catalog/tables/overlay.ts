/**
 * An in-memory write buffer on top of a read-only catalog view. `Draft` extends it to collect the changes of a batch of
 * log entries.
 */

import type { CatalogView, Write } from "../model/types.ts";
import { keyText } from "./keys.ts";

/** A changed row; at most one of `before` and `value` is undefined. */
export interface ChangedRow {
  readonly key: Uint8Array;
  /** The value in the underlying view. */
  readonly before: Uint8Array | undefined;
  readonly value: Uint8Array | undefined;
}

interface OverlaidRow extends ChangedRow, Write {
  readonly text: string;
  value: Uint8Array | undefined;
}

/** Reads see the buffered writes. The underlying view is never modified, and each of its rows is read at most once. */
export class Overlay implements CatalogView {
  readonly #view: CatalogView;
  readonly #rows = new Map<string, OverlaidRow>();

  /** The number of calls to `write`. */
  writeCount = 0;

  constructor(view: CatalogView) {
    this.#view = view;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#row(key, false).value;
  }

  /**
   * Writes a row, or removes it if `value` is undefined. Set `isNew` if the underlying view cannot have the row, which
   * saves a read. Returns `keyText(key)`.
   */
  write(key: Uint8Array, value: Uint8Array | undefined, isNew = false): string {
    const row = this.#row(key, isNew);
    this.writeCount += 1;
    row.value = value;
    return row.text;
  }

  /** The rows whose values differ from the underlying view, each listed once. */
  changes(): readonly (ChangedRow & Write)[] {
    return [...this.#rows.values()].filter(({ before, value }) => !sameValue(before, value));
  }

  #row(key: Uint8Array, isNew: boolean): OverlaidRow {
    const text = keyText(key);
    let row = this.#rows.get(text);
    if (row === undefined) {
      const before = isNew ? undefined : this.#view.get(key, text);
      row = { key, text, before, value: before };
      this.#rows.set(text, row);
    }
    return row;
  }
}

/** Whether two values are equal, or both undefined. */
export function sameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (a === b) return true;
  return a !== undefined && b !== undefined && Buffer.compare(a, b) === 0;
}
