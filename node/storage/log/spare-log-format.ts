/**
 * The format of the log's spare (`spare-log.ts`). Its content is a row of records, and the file has each page of that
 * content twice:
 *
 *   content   base, 48 bytes │ (length, 4 bytes │ entry)* │ zeros          both as in `entry-codec.ts`
 *   file      page 0 │ page 0 │ page 1 │ page 1 │ …
 *
 * So the even pages are one whole copy, and the odd pages are another. Release 0.8 wrote the content only once.
 *
 * The content only grows, so an entry replaces those before it that have the same or a higher index.
 */

import { term } from "../../base/ids.ts";
import { baseBytes, type ChainedPosition, chainBytes, decodeBase, decodeEntry, indexOfEntry } from "./entry-codec.ts";
import type { AckedEntry } from "./hard-state-slot.ts";

export const pageBytes = 4096;
export const lengthBytes = 4;

export interface EncodedEntry {
  readonly at: ChainedPosition;
  readonly value: Uint8Array;
}

/** An unbroken chain of verified entries after `base`. */
export interface SpareLogContent {
  readonly base: ChainedPosition;
  readonly entries: readonly EncodedEntry[];
}

export interface DecodedSpareLog {
  /** The content as each copy has it, unverified. */
  readonly copies: readonly Buffer[];
  /** The entries up to the first one that no copy has intact; undefined if no copy has the base. */
  readonly content: SpareLogContent | undefined;
}

/** Appends the entries' records to `start`. */
export function encodeRecords(start: Uint8Array, values: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.allocUnsafe(values.reduce((sum, value) => sum + lengthBytes + value.length, start.length));
  bytes.set(start);
  let offset = start.length;
  for (const value of values) {
    bytes.set(value, bytes.writeUInt32BE(value.length, offset));
    offset += lengthBytes + value.length;
  }
  return bytes;
}

/** Returns the file's pages for content that begins at the start of a page. */
export function doublePages(content: Buffer): Buffer {
  const pages = Buffer.alloc(2 * pageBytes * Math.ceil(content.length / pageBytes));
  for (let at = 0; at < content.length; at += pageBytes) {
    content.copy(pages, 2 * at, at, at + pageBytes);
    content.copy(pages, 2 * at + pageBytes, at, at + pageBytes);
  }
  return pages;
}

export function decodeSpareLog(file: Buffer): DecodedSpareLog {
  const [doubled, single] = [decodeCopies([copyOf(file, 0), copyOf(file, 1)]), decodeCopies([file])];
  // Both formats begin alike, and reading the wrong one ends with the first page.
  return single.end > doubled.end ? single : doubled;
}

function copyOf(file: Buffer, parity: 0 | 1): Buffer {
  const pages: Buffer[] = [];
  for (let at = parity * pageBytes; at < file.length; at += 2 * pageBytes)
    pages.push(file.subarray(at, at + pageBytes));
  return Buffer.concat(pages);
}

function decodeCopies(copies: readonly Buffer[]): DecodedSpareLog & { readonly end: number } {
  const [base] = copies.flatMap((copy) => decodeBase(copy.subarray(0, baseBytes)) ?? []);
  if (base === undefined) return { copies, content: undefined, end: 0 };
  const { entries, end } = readChain(copies, base, baseBytes);
  return { copies, content: { base, entries }, end };
}

/** The entries that continue a log which ends at `acked`. They are found by its chain hash, even after damage. */
export function tailAfter({ copies }: DecodedSpareLog, acked: AckedEntry): readonly EncodedEntry[] {
  const last = { ...acked, term: acked.term ?? term(0) };
  const start = lastMentionOf(copies, last) - chainBytes - lengthBytes;
  return start < 0 ? [] : readChain(copies, last, start).entries;
}

/** Where the content names this entry last: in its newest successor, or else in the entry itself. -1 if nowhere. */
export function lastMentionOf(copies: readonly Buffer[], { chain }: Pick<ChainedPosition, "chain">): number {
  return Math.max(...copies.map((copy) => copy.lastIndexOf(Buffer.from(chain, "hex"))));
}

function readChain(copies: readonly Buffer[], base: ChainedPosition, start: number) {
  const entries: EncodedEntry[] = [];
  for (let end = start; ;) {
    let entry: EncodedEntry | undefined;
    for (const copy of copies) entry ??= entryAt(copy, end, { base, entries });
    if (entry === undefined) return { entries, end };
    entries.length = entry.at.index - base.index - 1;
    entries.push(entry);
    end += lengthBytes + entry.value.length;
  }
}

function entryAt(copy: Buffer, offset: number, before: SpareLogContent): EncodedEntry | undefined {
  const start = offset + lengthBytes;
  if (start > copy.length) return undefined;
  const value = copy.subarray(start, start + copy.readUInt32BE(offset));
  const previous = positionIn(before, indexOfEntry(value) - 1);
  const read = previous && decodeEntry(value, previous);
  return read === undefined || "damage" in read ? undefined : { at: read.at, value };
}

export function positionIn({ base, entries }: SpareLogContent, index: number): ChainedPosition | undefined {
  return index === base.index ? base : entries[index - base.index - 1]?.at;
}
