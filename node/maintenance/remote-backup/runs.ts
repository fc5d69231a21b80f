/**
 * Writes and reads *runs*: the sorted rows of a catalog, or those that have changed since an earlier run. A run is a
 * sealed stream (`remote/format/`) of the frames of a backup file (`backup/format.ts`), each compressed by itself:
 *
 *   (u32 length │ deflated frame) × n
 *
 * Two objects hold the same bytes. Their ids differ in the last bit, and the even one is the run's id.
 */

import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { BackupHeader, RowPages } from "../../backup/format.ts";
import { openBackup } from "../../backup/read.ts";
import { writeRows } from "../../backup/write.ts";
import { ByteReader } from "../../base/byte-reader.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { ObjectId } from "../../catalog/model/remote-types.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { openStream, sealStream } from "../../remote/format/sealed-stream.ts";
import { dataKey } from "../../remote/layout.ts";
import type { RemoteStore } from "../../remote/types.ts";
import { uploadStream } from "../../remote/upload-stream.ts";
import { type BackupObject, isBackupDamage } from "./backup-object.ts";

export interface Run {
  readonly id: string;
  readonly sizeBytes: number;
}

type Source = Pick<BackupObject, "store" | "keys">;

/** Compressing a frame holds the event loop for a few milliseconds. */
const frameBytes = 128 << 10;
/** A restore reads many runs side by side, so it asks for ranges, and leaves no connection waiting. */
const rangeBytes = 4 << 20;
const lengthBytes = 4;
/** Rows are mostly ids and digests, on which a harder search is wasted. */
const effort = 3;

/** The two objects of the run, given the id of either. */
export function copiesOf(id: string): readonly [ObjectId, ObjectId] {
  const even = Number.parseInt(id.slice(-1), 16) & ~1;
  const withDigit = (digit: number) => (id.slice(0, -1) + digit.toString(16)) as ObjectId;
  return [withDigit(even), withDigit(even + 1)];
}

/** Writes both copies. @throws the errors of `RemoteStore` and of `pages` */
export async function writeRun(
  { store, keys, id }: BackupObject,
  { header, pages }: { readonly header: BackupHeader; readonly pages: RowPages },
  random: Pick<RandomSource, "secret">,
  signal: AbortSignal,
): Promise<Run> {
  async function* compressed(): AsyncGenerator<Uint8Array> {
    for await (const frame of writeRows(header, pages, frameBytes)) {
      const bytes = deflateRawSync(frame, { level: effort });
      const length = Buffer.alloc(lengthBytes);
      length.writeUInt32BE(bytes.length);
      yield* [length, bytes];
    }
  }
  const sealed = sealStream(keys, dataKey(id), compressed(), random);
  return { id, sizeBytes: await uploadStream(store, copiesOf(id).map(dataKey), sealed, signal) };
}

/**
 * Yields the run's rows. Where one of the `copies` is damaged or gone, the next continues.
 * @throws {DepositoError} the errors of `RemoteStore`, `backup-damaged`
 */
export async function* readRun(
  source: Source,
  run: Run,
  signal: AbortSignal,
  copies: readonly ObjectId[] = copiesOf(run.id),
): AsyncGenerator<readonly Row[], void> {
  await using file = new ByteReader(readFrames(source, run, copies, signal));
  yield* (await openBackup(file)).pages;
}

async function* readFrames(
  { store, keys }: Source,
  run: Run,
  copies: readonly ObjectId[],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  let offset = 0;
  for (const copy of copies)
    try {
      await using plain = new ByteReader(
        openStream(keys, dataKey(run.id), readRanges(store, { ...run, id: copy }, signal)),
      );
      await plain.skip(offset);
      while (!(await plain.isAtEnd())) {
        const length = Buffer.from(await plain.take(lengthBytes)).readUInt32BE();
        yield inflateRawSync(await plain.take(length));
        offset += lengthBytes + length;
      }
      return;
    } catch (error) {
      if (!isBackupDamage(error) || copy === copies.at(-1)) throw error;
    }
}

async function* readRanges(
  store: RemoteStore,
  { id, sizeBytes }: Run,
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
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const chunk of store.get(dataKey(copy), undefined, signal)) {
      sizeBytes += chunk.length;
      yield chunk;
    }
  }
  await using plain = new ByteReader(openStream(keys, dataKey(copiesOf(copy)[0]), counted()));
  await plain.skip(Number.POSITIVE_INFINITY);
  return sizeBytes;
}

/** Writes `copy` again from the other copy, which must be intact. @throws {DepositoError} the errors of `RemoteStore` */
export async function repairCopy(source: Source, copy: ObjectId, intact: Run, signal: AbortSignal): Promise<void> {
  await uploadStream(source.store, [dataKey(copy)], readRanges(source.store, intact, signal), signal);
  await verifyCopy(source, copy, signal);
}
