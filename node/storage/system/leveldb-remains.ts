/**
 * Reads what is left of a damaged LevelDB, one file at a time, without opening or changing it. The formats are drawn in
 * `leveldb-tables.ts` and `leveldb-wal.ts`.
 */

import { open } from "node:fs/promises";
import { join } from "node:path";
import { correctOneBit } from "../../base/hash/crc32c.ts";
import type { Write } from "../../catalog/model/types.ts";
import { allRowsRange, keyAfter } from "../../catalog/tables/keys.ts";
import { listDirectory } from "../disk/directories.ts";
import { type KeyRange, orMissing, systemErrorCode } from "../disk/storage-disk.ts";
import { ByteReader } from "./byte-reader.ts";
import { readLevelDbLog } from "./leveldb-log-records.ts";
import { keySuffixBytes, liveFiles } from "./leveldb-manifest.ts";
import { footerBytes, handlesIn, isBlockIntact, tableName, trailerBytes, verifyTable } from "./leveldb-tables.ts";
import { batchHeaderBytes } from "./leveldb-wal.ts";
import { systemFiles } from "./system-files.ts";

/** Among the changes of one key, the highest sequence number counts. */
export interface Change extends Write {
  readonly sequence: number;
}

export interface FileRemains {
  readonly path: string;
  readonly isDamaged: boolean;
  readonly changes: readonly Change[];
  /** The keys of which a change may be missing. */
  readonly gaps: readonly KeyRange[];
  /** The changes that follow a lost batch of the write-ahead log. Without them, the database is only older. */
  readonly afterBreak: readonly Change[];
}

/** Checks the checksum that the database's owner has put into a value. */
type IsIntact = (key: Uint8Array, value: Uint8Array) => boolean;

const pageBytes = 4096;
/** The kind of a change, in a table and in a batch. Any other has a value. */
const deletionKind = 0;
/** Sequence numbers have 7 or 8 bytes, of which a number can hold 6. No database gets that far. */
const sequenceBytes = 6;
/** A log record's header is a checksum of 4 bytes, a length of 2, and its kind. */
const recordKindOffset = 6;
/** The kinds of record with which a batch begins: all of it, or its first fragment. */
const openingKinds: readonly (number | undefined)[] = [1, 2];

export async function* readRemains(folder: string, isIntact: IsIntact): AsyncGenerator<FileRemains> {
  const names = await listDirectory(systemFiles, folder);
  const numbered = (pattern: RegExp) =>
    names
      .filter((name) => pattern.test(name))
      .map((name) => ({ number: Number.parseInt(name, 10), path: join(folder, name) }))
      .sort((one, other) => one.number - other.number);
  const [tables, wals] = [numbered(/^\d+\.ldb$/), numbered(/^\d+\.log$/)];
  const manifest = await orMissing(liveFiles(folder)).catch(unlessBadSector);
  // A truncated manifest parses, but names a write-ahead log that is gone.
  const live = wals.some(({ number }) => number === manifest?.oldestWal) ? manifest : undefined;
  // Without a manifest, a leftover of a compaction can bring back any deleted row.
  if (live === undefined) yield { path: folder, isDamaged: true, changes: [], gaps: [allRowsRange], afterBreak: [] };
  for (const number of live?.tables.keys() ?? tables.map((table) => table.number)) {
    const [path, keys] = [join(folder, tableName(number)), live?.tables.get(number)];
    const range = keys === undefined ? allRowsRange : { from: keys.first, before: keyAfter(keys.last) };
    yield { path, afterBreak: [], ...tableRemains(await readPages(path), range, isIntact) };
  }
  yield* walRemains(wals.filter(({ number }) => number >= (live?.oldestWal ?? 0)).map(({ path }) => path));
}

/** Reads a file or a part of it, with zeros for the pages that the disk cannot read. A missing file is empty. */
export async function readPages(path: string, start = 0, maxBytes = Number.POSITIVE_INFINITY): Promise<Buffer> {
  await using file = await orMissing(open(path, "r"));
  if (file === undefined) return Buffer.alloc(0);
  const bytes = Buffer.alloc(Math.max(0, Math.min(maxBytes, (await file.stat()).size - start)));
  const whole = await file.read(bytes, 0, bytes.length, start).catch(unlessBadSector);
  const restOfPage = (at: number) => pageBytes - ((start + at) % pageBytes);
  for (let at = whole?.bytesRead ?? 0; at < bytes.length; at += restOfPage(at))
    await file.read(bytes, at, Math.min(restOfPage(at), bytes.length - at), start + at).catch(unlessBadSector);
  return bytes;
}

function unlessBadSector(error: unknown): undefined {
  if (systemErrorCode(error) !== "EIO") throw error;
  return undefined;
}

/**
 * A key is certain if its block is whole and its value is intact. A gap reaches from one certain key to the next:
 *
 *   blocks    │ a  b  c │ d  ?  f │ g  h │     the middle block is damaged
 *   changes     a  b  c   d     f   g  h       d and f have passed their own checksums
 *   gap                 └───────────┘
 *
 * A table has the newest change of each key first. So the gap leaves out c, whose lost changes can only be older, and
 * includes g, whose lost changes can be newer.
 */
function tableRemains(table: Buffer, range: KeyRange, isIntact: IsIntact): Omit<FileRemains, "path" | "afterBreak"> {
  const isDamaged = verifyTable(table) !== undefined;
  const changes: Change[] = [];
  const gaps: KeyRange[] = [];
  let lastKey: Uint8Array | undefined;
  let isInGap = false;
  const endGap = (before: Uint8Array) => {
    const from = lastKey === undefined ? range.from : keyAfter(lastKey);
    // Keys are out of order if a compaction has copied a damaged one.
    gaps.push(Buffer.compare(from, before) <= 0 ? { from, before } : allRowsRange);
    isInGap = false;
  };
  for (const { content, isWhole } of indexedBlocks(table) ?? leadingBlocks(table)) {
    isInGap ||= !isWhole;
    for (const change of blockChanges(content)) {
      // A deletion has no checksum of its own.
      const isValid = change.value === undefined ? isWhole : isIntact(change.key, change.value);
      if (isValid) changes.push(change);
      else isInGap = true;
      if (!isValid || !isWhole) continue;
      if (isInGap) endGap(keyAfter(change.key));
      lastKey = change.key;
    }
  }
  if (isInGap) endGap(range.before);
  return { isDamaged: isDamaged || gaps.length > 0, changes, gaps };
}

interface Block {
  readonly content: Buffer;
  readonly isWhole: boolean;
}

function indexedBlocks(table: Buffer): readonly Block[] | undefined {
  const blockAt = (handle: ByteReader): Block => {
    const [offset = 0, size = 0] = [handle.varint(), handle.varint()];
    const end = offset + size;
    const isWhole =
      size > 0 &&
      end + trailerBytes <= table.length &&
      correctOneBit(table.subarray(offset, end + 1), table.readUInt32LE(end + 1));
    return { content: table.subarray(offset, end), isWhole };
  };
  const footer = new ByteReader(table.subarray(-footerBytes));
  const [, index] = [blockAt(footer), blockAt(footer)];
  return index.isWhole ? handlesIn(index.content)?.map((handle) => blockAt(new ByteReader(handle))) : undefined;
}

/** Without an index, finds the end of each block by its checksum, up to the first damaged one. */
function* leadingBlocks(table: Buffer): Generator<Block> {
  let start = 0;
  for (let end = table.indexOf(0); end !== -1; end = table.indexOf(0, end + 1)) {
    const content = table.subarray(start, end);
    if (restartsOf(content) === undefined || !isBlockIntact(table, start, end)) continue;
    yield { content, isWhole: true };
    start = end + trailerBytes;
  }
  yield { content: table.subarray(start), isWhole: false };
}

/** The offsets at which a key is stored in full, followed by the end of the entries. */
function restartsOf(block: Buffer): readonly number[] | undefined {
  const count = block.length < 4 ? 0 : block.readUInt32LE(block.length - 4);
  const end = block.length - 4 * (count + 1);
  if (count === 0 || end <= 0 || block.readUInt32LE(end) !== 0) return undefined;
  const offsets = [0];
  for (let number = 1; number < count; number += 1) {
    const offset = block.readUInt32LE(end + 4 * number);
    if (offset <= (offsets.at(-1) ?? 0) || offset >= end) return undefined;
    offsets.push(offset);
  }
  return [...offsets, end];
}

function* blockChanges(block: Buffer): Generator<Change> {
  const offsets = restartsOf(block) ?? [0, block.length];
  for (let number = 1; number < offsets.length; number += 1) {
    const reader = new ByteReader(block.subarray(offsets[number - 1], offsets[number]));
    for (let stored = Buffer.alloc(0); !reader.atEnd;) {
      const [shared = 0, unshared, length] = [reader.varint(), reader.varint(), reader.varint()];
      const [rest, value] = [reader.take(unshared), reader.take(length)];
      if (rest === undefined || value === undefined) break;
      stored = Buffer.concat([stored.subarray(0, shared), rest]);
      const typeAt = stored.length - keySuffixBytes;
      if (typeAt <= 0) break;
      const sequence = stored.readUIntLE(typeAt + 1, sequenceBytes);
      yield { key: stored.subarray(0, typeAt), sequence, value: stored[typeAt] === deletionKind ? undefined : value };
    }
  }
}

async function* walRemains(paths: readonly string[]): AsyncGenerator<FileRemains> {
  let next: number | undefined;
  let isBroken = false;
  for (const path of paths) {
    const file = await readPages(path);
    const remains = { path, isDamaged: false, gaps: [], changes: [] as Change[], afterBreak: [] as Change[] };
    // After damage, any byte may begin the next record.
    for (let at = 0; at < file.length; at += 1) {
      if (at > 0 && !openingKinds.includes(file[at + recordKindOffset])) continue;
      const { records, end } = readLevelDbLog(file, at);
      for (const change of records.flatMap(({ payload }) => batchChanges(payload))) {
        if (at > 0 || change.sequence !== (next ?? change.sequence)) [isBroken, remains.isDamaged] = [true, true];
        (isBroken ? remains.afterBreak : remains.changes).push(change);
        next = change.sequence + 1;
      }
      if (end === "damaged") [isBroken, remains.isDamaged] = [true, true];
      at = records.at(-1)?.end ?? at;
    }
    yield remains;
  }
}

function batchChanges(batch: Buffer): readonly Change[] {
  const changes: Change[] = [];
  for (const reader = new ByteReader(batch.subarray(batchHeaderBytes)); !reader.atEnd;) {
    const [type, key] = [reader.varint(), reader.string()];
    const value = type === deletionKind ? undefined : reader.string();
    if (key !== undefined) changes.push({ key, value, sequence: batch.readUIntLE(0, sequenceBytes) + changes.length });
  }
  return changes;
}
