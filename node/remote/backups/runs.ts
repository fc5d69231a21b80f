/**
 * Writes and reads *runs*: the sorted rows of a catalog, or those that have changed since an earlier run. A run is a
 * sealed stream (`remote/format/`) of pages of rows, each deflated by itself, much like a table of LevelDB:
 *
 *   page │ page │ … │ index
 *
 * The index is a page too. It maps the last key of each other page to the offset at which that page ends, so a reader
 * of one folder downloads only that folder's rows.
 *
 * Two objects hold the same bytes. Their ids differ in the last bit, and the even one is the run's id.
 */

import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { RowPages } from "../../backup/format.ts";
import { encodeRows, inBatches } from "../../backup/write.ts";
import { asExpectedError } from "../../base/errors.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { ObjectId } from "../../catalog/model/remote-types.ts";
import { asBuffer, type KeyRange } from "../../catalog/tables/key-space.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { checkedStream, openSpan, streamSealer } from "../format/sealed-stream.ts";
import { dataKey } from "../layout.ts";
import { type ByteSpan, type RemoteStore, uploadLimits } from "../types.ts";
import { abortUploads, uploadStream } from "../upload-stream.ts";
import { type BackupObject, isBackupDamage, type ReadableBackup } from "./backup-object.ts";
import { type RunCache, RunPage } from "./run-cache.ts";

interface StoredCopy {
  readonly id: string;
  readonly sizeBytes: number;
}

export interface Run extends StoredCopy {
  readonly index: ByteSpan;
}

interface Page {
  readonly lastKey: Uint8Array;
  readonly start: number;
  readonly end: number;
}

type Source = Pick<ReadableBackup, "store" | "keys"> & { readonly cache?: RunCache | undefined };

/** Compressing a page holds the event loop for a few milliseconds. */
const pageBytes = 128 << 10;
/** A restore reads many runs side by side, so it asks for ranges, and leaves no connection waiting. */
const rangeBytes = 4 << 20;
const offsetBytes = 6;
/** Rows are mostly ids and digests, on which a harder search is wasted. */
const effort = 3;

/** The two objects of the run, given the id of either. */
export function copiesOf(id: string): readonly [ObjectId, ObjectId] {
  const even = Number.parseInt(id.slice(-1), 16) & ~1;
  const withDigit = (digit: number) => (id.slice(0, -1) + digit.toString(16)) as ObjectId;
  return [withDigit(even), withDigit(even + 1)];
}

/**
 * Returns a function that writes both copies, and throws the errors of `RemoteStore` and of `pages`. Each call sends the
 * same bytes, because a request of an earlier call may still arrive.
 */
export function runWriter(
  { store, keys, id }: BackupObject,
  pages: () => RowPages,
  random: Pick<RandomSource, "secret">,
  signal: AbortSignal,
): () => Promise<Run> {
  const seal = streamSealer(keys, dataKey(id), random);
  const compress = (rows: readonly Row[]) => deflateRawSync(encodeRows(rows), { level: effort });
  async function* compressed(index: { offset: number; length: number }): AsyncGenerator<Uint8Array> {
    const ends: Row[] = [];
    for await (const rows of inBatches(pages(), pageBytes)) {
      const page = compress(rows);
      const value = Buffer.alloc(offsetBytes);
      value.writeUIntBE((index.offset += page.length), 0, offsetBytes);
      // A copy, because the key may be a slice of its whole page.
      ends.push({ key: Uint8Array.from(rows.at(-1)?.key ?? []), value });
      yield page;
    }
    const last = compress(ends);
    index.length = last.length;
    yield last;
  }
  return async () => {
    const index = { offset: 0, length: 0 };
    const sealed = seal(compressed(index));
    return { id, sizeBytes: await uploadStream(store, copiesOf(id).map(dataKey), sealed, signal), index };
  };
}

/** Reads the rows of a run. Where one of the copies is damaged or gone, it reads the other. */
export class RunReader {
  readonly #source: Source;
  readonly #run: Run;
  readonly #signal: AbortSignal;
  readonly #copies: readonly ObjectId[];
  #pages: readonly Page[] | undefined;
  /** The last span that was downloaded. */
  #held: { readonly start: number; readonly bytes: Uint8Array } = { start: 0, bytes: new Uint8Array() };

  constructor(source: Source, run: Run, signal: AbortSignal, copies: readonly ObjectId[] = copiesOf(run.id)) {
    this.#source = source;
    this.#run = run;
    this.#signal = signal;
    this.#copies = copies;
  }

  /** @throws {DepositoError} the errors of `RemoteStore` */
  async *rowsIn(range: KeyRange): AsyncGenerator<readonly Row[], void> {
    const all = (this.#pages ??= await this.#readIndex());
    const pageOf = (key: Uint8Array) => partitionPoint(all, ({ lastKey }) => Buffer.compare(lastKey, key) < 0);
    const pages = all.slice(pageOf(range.from), pageOf(range.before) + 1);
    const [first = 0, last = 0] = [pages[0]?.start, pages.at(-1)?.end];
    for (const { start, end } of pages) {
      // Many readers stop early, so the requests grow with what has been read.
      const aheadBytes = Math.min(start - first, rangeBytes, last - end);
      yield (await this.#readPage(start, end, start, end + aheadBytes)).rowsIn(range);
    }
  }

  async #readIndex(): Promise<readonly Page[]> {
    const { offset, length } = this.#run.index;
    // One request reads all of a small run.
    const index = await this.#readPage(offset, offset + length, offset < pageBytes ? 0 : offset, offset + length);
    let end = 0;
    return index.rowsIn().map(({ key, value }) => ({
      lastKey: key,
      start: end,
      end: (end = asBuffer(value).readUIntBE(0, offsetBytes)),
    }));
  }

  /** If the page must be downloaded, the request covers the bytes between `from` and `before`. */
  #readPage(start: number, end: number, from: number, before: number): Promise<RunPage> {
    const read = async () => {
      if (start < this.#held.start || end > this.#held.start + this.#held.bytes.length) {
        const bytes = await this.#download({ offset: from, length: before - from });
        freeBuffer(this.#held.bytes);
        this.#held = { start: from, bytes };
      }
      const held = this.#held;
      return new RunPage(inflateRawSync(held.bytes.subarray(start - held.start, end - held.start)));
    };
    return this.#source.cache?.page(this.#run.id, start, read) ?? read();
  }

  async #download(span: ByteSpan): Promise<Uint8Array> {
    const { store, keys } = this.#source;
    const object = { name: dataKey(this.#run.id), sizeBytes: this.#run.sizeBytes };
    let damage: unknown;
    for (const copy of this.#copies)
      try {
        return await openSpan(keys, object, span, (range) => store.get(dataKey(copy), range, this.#signal));
      } catch (error) {
        if (!isBackupDamage(error)) throw error;
        damage = error;
      }
    throw damage;
  }
}

async function* readRanges(
  store: RemoteStore,
  { id, sizeBytes }: StoredCopy,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  for (let offset = 0; offset < sizeBytes; offset += rangeBytes) {
    const range = { offset, length: Math.min(rangeBytes, sizeBytes - offset) };
    yield* await Array.fromAsync(store.get(dataKey(id), range, signal));
  }
}

/** Authenticates one copy, and returns its size. @throws {DepositoError} the errors of `RemoteStore` */
export async function verifyCopy({ store, keys }: Source, copy: ObjectId, signal: AbortSignal): Promise<number> {
  let sizeBytes = 0;
  const chunks = store.get(dataKey(copy), undefined, signal);
  for await (const { length } of checkedStream(keys, dataKey(copiesOf(copy)[0]), chunks)) sizeBytes += length;
  return sizeBytes;
}

/**
 * Writes `copy` from an intact copy of its run, in the same store or another. It sends only authentic bytes, so a
 * request that arrives late, after another repair, does no harm.
 * @throws {DepositoError} the errors of `RemoteStore`
 */
export async function repairCopy(
  target: Pick<BackupObject, "store" | "keys">,
  copy: ObjectId,
  intact: StoredCopy & { readonly store?: RemoteStore },
  signal: AbortSignal,
): Promise<void> {
  const { store, keys } = target;
  const key = dataKey(copy);
  const bytes = checkedStream(keys, dataKey(copiesOf(copy)[0]), readRanges(intact.store ?? store, intact, signal));
  const hasParts = intact.sizeBytes >= uploadLimits.minPartBytes;
  // An earlier repair may have been cut off.
  if (hasParts) await abortUploads(store, key, signal);
  try {
    await uploadStream(store, [key], bytes, signal);
  } catch (error) {
    if (hasParts && !signal.aborted) await abortUploads(store, key, signal).catch(asExpectedError);
    throw error;
  }
  await verifyCopy(target, copy, signal);
}
