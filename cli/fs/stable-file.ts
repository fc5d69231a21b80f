import { createHash } from "node:crypto";
import { type BigIntStats, fstatSync, statSync } from "node:fs";
import { type FileHandle, open, readFile } from "node:fs/promises";
import type { Readable } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { crc32 } from "node:zlib";
import type { Source } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { readSmallFile } from "./adaptive-io.ts";
import { attributesFromStats, type FsAttributes } from "./fs-attributes.ts";
import { chunkBytes } from "./local-files.ts";

// Another program may write to a file while it is read, and what was read would be a mixture of two versions that never
// existed. Size and times tell, but for two cases:
//
// - A change has the time at which its program began to write: it may still be at it, and others in the same tick of the clock
//   have the same time.
// - Writing through a memory map sets the time only when a page is written for the first time since the system had it on disk,
//   which takes half a minute or more.
//
// So a file that was changed lately is read twice: bytes that were the same both times were there at the moment between.
// A large file is always read twice, because its digest is sent before its bytes.

/** Longer than a program rests in the middle of a write on a busy machine. */
const settledMs = 250;
const quietMs = 2 * 60_000;
/** A small file is read so often before it is refused. */
const maxAttempts = 4;

/** A file as it was at one moment, to be sent any number of times. */
export interface StableFile {
  readonly source: Source;
  readonly sizeBytes: number;
  /** In hex; left out for a file in memory, which the library hashes. */
  readonly sha256?: string | undefined;
  /** Those that it had with these bytes. */
  readonly attributes: FsAttributes;
  /** Another file, or this one with other bytes, has another; left out where that is not certain, or the file is small. */
  readonly identity?: string | undefined;
}

/** @throws {CommandError} `conflict` for a file that changes all the time; the source of a large one throws it at its end */
export async function readStableFile(path: string, signal: AbortSignal): Promise<StableFile> {
  for (let attempt = 1; ; attempt++) {
    // Synchronous, because the system has the facts in memory.
    const stats = statSync(path, { bigint: true });
    const attributes = attributesFromStats(stats);
    if (stats.size > chunkBytes) return { ...(await stableStream(path, stats, signal)), attributes };
    // Of files without a size some never end.
    const bytes = stats.size === 0n ? await readFile(path, { signal }) : await readSmallFile(path, signal);
    const isSame = await matchesSecondRead(path, bytes, stats, signal);
    const current = statSync(path, { bigint: true });
    if (isSame && isUnchanged(stats, current) && current.ctimeNs === stats.ctimeNs)
      return { source: bytes, sizeBytes: bytes.byteLength, attributes };
    if (attempt === maxAttempts) throw changedError(path);
  }
}

/** Whether a second reading, where one is needed, has the same bytes. */
async function matchesSecondRead(
  path: string,
  bytes: Buffer,
  stats: BigIntStats,
  signal: AbortSignal,
): Promise<boolean> {
  if (stats.size === 0n) return true; // the system makes such files while they are read, as those of /proc
  if (stats.size !== BigInt(bytes.byteLength)) return false;
  if (isQuiet(stats)) return true;
  await waitUntilSettled(stats, signal);
  return bytes.equals(await readSmallFile(path, signal));
}

async function stableStream(
  path: string,
  stats: BigIntStats,
  signal: AbortSignal,
): Promise<Omit<StableFile, "attributes">> {
  const sizeBytes = Number(stats.size);
  const first = await withFile(path, (file) => digestsOf(file, sizeBytes, signal));
  await waitUntilSettled(stats, signal);
  const source = async function* (): AsyncGenerator<Uint8Array> {
    const file = await open(path);
    try {
      let checksum = 0;
      for await (const chunk of readChunks(file, sizeBytes)) {
        checksum = crc32(chunk, checksum);
        yield chunk;
      }
      const current = await file.stat({ bigint: true });
      // A program can set a file's time back, but not that of its inode, which a new name or owner changes too.
      const last = current.ctimeNs === stats.ctimeNs ? first : await digestsOf(file, sizeBytes, signal);
      if (!isUnchanged(stats, current) || first.checksum !== checksum || last.checksum !== checksum)
        throw changedError(path);
    } finally {
      await file.close();
    }
  };
  const { dev, ino, size, mtimeNs, ctimeNs } = stats;
  const identity = isQuiet(stats) ? [dev, ino, size, mtimeNs, ctimeNs].join(" ") : undefined;
  return { source, sizeBytes, sha256: first.sha256, identity };
}

function readChunks(file: FileHandle, sizeBytes: number): AsyncIterable<Buffer> {
  return file.createReadStream({ highWaterMark: chunkBytes, start: 0, end: sizeBytes - 1, autoClose: false });
}

/** `checksum` tells readings of one file apart, much faster than a digest. */
async function digestsOf(
  file: FileHandle,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<{ readonly checksum: number; readonly sha256: string }> {
  const hash = createHash("sha256");
  let checksum = 0;
  for await (const chunk of readChunks(file, sizeBytes)) {
    signal.throwIfAborted();
    hash.update(chunk);
    checksum = crc32(chunk, checksum);
  }
  return { checksum, sha256: hash.digest("hex") };
}

async function withFile<T>(path: string, action: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await open(path);
  try {
    return await action(file);
  } finally {
    await file.close();
  }
}

/** The pieces of standard input, which may be a file (`< data.db`). @throws {CommandError} `conflict` at the end if it was changed meanwhile */
export async function* stableInput(stream: Readable, fd: number): AsyncGenerator<Uint8Array> {
  const stats = fstatSync(fd, { bigint: true });
  yield* stream as AsyncIterable<Uint8Array>;
  if (stats.isFile() && !isUnchanged(stats, fstatSync(fd, { bigint: true }))) throw changedError("standard input");
}

function isQuiet({ mtimeMs }: BigIntStats): boolean {
  return Date.now() - Number(mtimeMs) > quietMs;
}

/** Resolves when the last change is over, and a further one would get another time. */
async function waitUntilSettled({ mtimeMs }: BigIntStats, signal: AbortSignal): Promise<void> {
  const ageMs = Date.now() - Number(mtimeMs);
  if (ageMs >= 0 && ageMs < settledMs) await delay(settledMs - ageMs, undefined, { signal });
}

function isUnchanged(before: BigIntStats, current: BigIntStats): boolean {
  return (["dev", "ino", "size", "mtimeNs"] as const).every((key) => before[key] === current[key]);
}

function changedError(path: string): CommandError {
  return new CommandError(
    "conflict",
    `${path} was changed while it was read`,
    "do it again when no program writes to it, or deposit a copy",
  );
}
