/**
 * Iterates over version histories (versions, delete markers and moves) in name order. S3 version listings, `history`,
 * the trash, reverts and purges all use this reader.
 */

import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { ClientId } from "../../base/ids.ts";
import { type FileName, noncurrentName, noncurrentPrefixOf } from "../../catalog/model/names.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { fileKey, fileRange, keyAfter, rangeFrom } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { type Row, readFile } from "../../catalog/tables/read-rows.ts";
import { eventRange } from "../../catalog/tables/version-keys.ts";
import {
  type EntryRef,
  entryTypes,
  eventOfRow,
  type HistoryEntry,
  keyOfEvent,
} from "../../catalog/versions/history-entries.ts";
import { entryOf } from "../../catalog/versions/read-history.ts";
import { RowStream } from "./row-stream.ts";

export interface HistorySource {
  readonly catalog: CatalogReader;
  readonly ticks: TickLimiter;
}

export interface HistoryScope {
  readonly clientId: ClientId;
  /** Either all names with a prefix, or a single name. */
  readonly of: { readonly prefix: string } | { readonly name: FileName };
  /**
   * Where to resume. Without `entry`, reading starts at the next name. With `entry`, the name's current version is
   * returned again first, followed by the entries older than `entry`.
   */
  readonly after?: { readonly name: string; readonly entry?: EntryRef | undefined } | undefined;
  /** The last name to read. */
  readonly through?: FileName | undefined;
  /** Roughly how many entries the caller needs. */
  readonly sizeHint: number;
  /** Restricts reading to current versions or to all other entries. Default: both. */
  readonly tables?: "current" | "noncurrent" | undefined;
}

/** One of the three tables, with its next entry. */
interface Table {
  readonly rows: RowStream;
  readonly read: (row: Row) => HistoryEntry;
  /** Returns the key range of the names with `prefix`. A trailing NUL selects exactly that name. */
  readonly rangeOf: (prefix: string) => KeyRange;
  head: { readonly entry: HistoryEntry; readonly name: Buffer } | undefined;
}

/**
 * Merges three tables in name order. For each name, the current version comes first, then the other entries, newest
 * first.
 *
 *   a        b            d       current versions
 *   a a a         c c        e    noncurrent versions
 *     a           c          e    delete markers and moves
 */
export class HistoryReader {
  readonly #after: HistoryScope["after"];
  readonly #tables: readonly Table[];
  /** An entry to return before reading the tables again. */
  #pending: HistoryEntry | undefined;
  #current: HistoryEntry | undefined;

  constructor({ catalog, ticks }: HistorySource, { clientId, of, after, through, sizeHint, tables }: HistoryScope) {
    this.#after = after;
    const prefix = "name" in of ? `${of.name}\0` : of.prefix;
    const table = (rangeOf: Table["rangeOf"], read: Table["read"], from?: Uint8Array): Table => {
      const start = from ?? (after && rangeOf(`${after.name}\0`).before);
      const whole = { ...rangeOf(prefix), ...(through && { before: rangeOf(`${through}\0`).before }) };
      const range = start === undefined ? whole : rangeFrom(whole, start);
      return { rows: new RowStream(catalog, ticks, range, sizeHint), read, rangeOf, head: undefined };
    };
    const version = (row: Row) => entryOf(listedFile(clientId, row));
    const name = after?.name as FileName;
    const entry = after?.entry;
    const current = (text: string): KeyRange =>
      text.endsWith("\0")
        ? singleKeyRange(fileKey(clientId, text.slice(0, -1) as FileName))
        : fileRange(clientId, text, undefined);
    const noncurrent = (text: string) => fileRange(clientId, noncurrentPrefixOf(text), undefined);
    const history = [
      table(noncurrent, version, entry && fileKey(clientId, noncurrentName(name, entry.position))),
      table((text) => eventRange(clientId, text), eventOfRow, entry && keyOfEvent(clientId, name, entry)),
    ];
    // For a single name, the current version needs only a point read.
    const hasCurrent = tables !== "noncurrent";
    const includesCurrent = hasCurrent && (after === undefined || entry !== undefined);
    const file = "name" in of && includesCurrent ? readFile(catalog, clientId, of.name) : undefined;
    this.#pending = file && entryOf(file);
    this.#current = this.#pending;
    this.#tables = [
      ...("name" in of || !hasCurrent ? [] : [table(current, version, entry && fileKey(clientId, name))]),
      ...(tables === "current" ? [] : history),
    ];
  }

  /** Returns the next entry, or undefined at the end. @throws {DepositoError} `catalog-damaged` */
  async next(): Promise<HistoryEntry | undefined> {
    for (;;) {
      const entry = await this.#read();
      if (entry === undefined || isCurrent(entry)) return entry;
      const { name, entry: last } = this.#after ?? {};
      if (entry.name !== name || last === undefined || compareEntries(entry, last) > 0) return entry;
    }
  }

  /** Skips the remaining entries of a name. */
  skipName(name: FileName): void {
    this.skipPrefix(`${name}\0`);
  }

  /** Skips the remaining entries of all names that start with `prefix`. */
  skipPrefix(prefix: string): void {
    const isSkipped = ({ name }: HistoryEntry) => `${name}\0`.startsWith(prefix);
    if (this.#pending !== undefined && isSkipped(this.#pending)) this.#pending = undefined;
    for (const table of this.#tables) {
      if (table.head !== undefined && !isSkipped(table.head.entry)) continue;
      table.head = undefined;
      table.rows.seek(table.rangeOf(prefix).before);
    }
  }

  async #read(): Promise<HistoryEntry | undefined> {
    const pending = this.#pending;
    this.#pending = undefined;
    if (pending !== undefined) return pending;
    const entry = await this.#nextMerged();
    if (entry === undefined) return undefined;
    if (isCurrent(entry)) this.#current = entry;
    // The tables are read at different times, so a version replaced in between appears twice. Skip the duplicate.
    else if (entry.name === this.#current?.name && compareEntries(entry, this.#current) === 0)
      return await this.#read();
    return entry;
  }

  async #nextMerged(): Promise<HistoryEntry | undefined> {
    let first: Table | undefined;
    for (const table of this.#tables) {
      const row = table.head === undefined ? await table.rows.peek() : undefined;
      if (row !== undefined) {
        const entry = table.read(row);
        table.head = { entry, name: Buffer.from(entry.name) };
        table.rows.advance();
      }
      if (table.head !== undefined && (first?.head === undefined || comesBefore(table.head, first.head))) first = table;
    }
    const entry = first?.head?.entry;
    if (first !== undefined) first.head = undefined;
    return entry;
  }
}

export function isCurrent(entry: HistoryEntry): boolean {
  return entry.type === "version" && entry.record.ended === undefined;
}

/** Orders two entries of a name, newest first: negative if `one` is newer. */
export function compareEntries(one: EntryRef, other: EntryRef): number {
  return other.position - one.position || entryTypes.indexOf(one.type) - entryTypes.indexOf(other.type);
}

export function refOf({ type, position }: EntryRef): EntryRef {
  return { type, position };
}

function comesBefore(one: NonNullable<Table["head"]>, other: NonNullable<Table["head"]>): boolean {
  const byName = Buffer.compare(one.name, other.name);
  return byName === 0 ? !isCurrent(other.entry) && compareEntries(one.entry, other.entry) < 0 : byName < 0;
}

function singleKeyRange(key: Uint8Array): KeyRange {
  return { from: key, before: keyAfter(key) };
}
