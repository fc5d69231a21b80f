/** Lays sorted runs of changed rows over each other, holding one page of each. */

import { partitionPoint } from "../base/partition-point.ts";
import type { Write } from "../catalog/model/types.ts";
import type { KeyRange } from "../catalog/tables/key-space.ts";
import type { Row } from "../catalog/tables/read-rows.ts";
import type { RowPages } from "./format.ts";

/** The value by which a run says that a row is deleted. MessagePack never uses this byte, and other rows are longer. */
const tombstone = Buffer.of(0xc1);
const pageRows = 2048;

/** A write as a row of a run. */
export function runRow({ key, value }: Pick<Write, "key" | "value">): Row {
  return { key, value: value ?? tombstone };
}

export function isTombstone(value: Uint8Array): boolean {
  return value.length === 1 && value[0] === tombstone[0];
}

/** Yields the rows that remain when each of `runs` replaces the rows of those before it. */
export async function* mergeRuns(runs: readonly RowPages[]): AsyncGenerator<readonly Row[], void> {
  // From the right, so that the rows of the base, which are most, pass through only one merge.
  const merged = runs.reduceRight((newer, older) => mergeTwo(older, newer));
  for await (const rows of merged) yield rows.filter(({ value }) => !isTombstone(value));
}

async function* mergeTwo(olderPages: RowPages, newerPages: RowPages): AsyncGenerator<readonly Row[], void> {
  await using older = new Cursor(olderPages);
  await using newer = new Cursor(newerPages);
  for (let page: Row[] = []; ;) {
    const [old, fresh] = [
      older.row ?? (older.isDone ? undefined : await older.load()),
      newer.row ?? (newer.isDone ? undefined : await newer.load()),
    ];
    const order = old === undefined ? 1 : fresh === undefined ? -1 : Buffer.compare(old.key, fresh.key);
    const row = order < 0 ? old : fresh;
    if (row === undefined) return void (yield page);
    if (order <= 0) older.advance();
    if (order >= 0) newer.advance();
    if (page.push(row) < pageRows) continue;
    yield page;
    page = [];
  }
}

class Cursor {
  isDone = false;
  readonly #pages: AsyncIterator<readonly Row[]> | Iterator<readonly Row[]>;
  #page: readonly Row[] = [];
  #at = 0;

  constructor(pages: RowPages) {
    this.#pages = Symbol.asyncIterator in pages ? pages[Symbol.asyncIterator]() : pages[Symbol.iterator]();
  }

  /** Undefined at the end of a page. */
  get row(): Row | undefined {
    return this.#page[this.#at];
  }

  advance(): void {
    this.#at += 1;
  }

  /** Moves to the next page that has a row, and returns that row. */
  async load(): Promise<Row | undefined> {
    while (this.row === undefined && !this.isDone) {
      const next = await this.#pages.next();
      this.isDone = next.done === true;
      this.#page = next.done === true ? [] : next.value;
      this.#at = 0;
    }
    return this.row;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pages.return?.();
  }
}

/** The part of the sorted `rows` that lies in the range. */
export function rowsWithin(rows: readonly Row[], { from, before }: KeyRange): readonly Row[] {
  const indexOf = (bound: Uint8Array) => partitionPoint(rows, ({ key }) => Buffer.compare(key, bound) < 0);
  return rows.slice(indexOf(from), indexOf(before));
}
