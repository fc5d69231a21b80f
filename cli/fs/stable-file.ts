/**
 * Reads a consistent snapshot of a local file for upload. If another program writes to the file during the read, the
 * bytes could mix two versions. Size and timestamps detect such a write, except in two cases:
 *
 * - A write is stamped with the time at which it started. It may still be in progress, and other writes in the same
 *   clock tick get the same timestamp.
 * - A write through a memory map updates the timestamp only when it dirties a clean page, and writeback takes half a
 *   minute or more.
 *
 * A recently modified file is therefore read twice: if both reads match, the file had these bytes at some moment
 * between them. A large file is always read twice, because its digest is sent before its bytes.
 */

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

/** Longer than a program stalls in the middle of a write on a busy machine. */
const settledMs = 250;
const quietMs = 2 * 60_000;
/** The number of attempts to read a small file that keeps changing. */
const maxAttempts = 4;

/** A snapshot of a file that can be sent any number of times. */
export interface StableFile {
  readonly source: Source;
  readonly sizeBytes: number;
  /** In hex. Undefined for a file in memory, which the client library hashes. */
  readonly sha256?: string | undefined;
  /** The file's attributes at the time of the snapshot. */
  readonly attributes: FsAttributes;
  /**
   * Differs for another file, and for this file after a change. Undefined if that is not certain, or if the file is
   * small.
   */
  readonly identity?: string | undefined;
}

/** @throws {CommandError} `conflict` if the file keeps changing; for a large file, `source` throws this at its end */
export async function readStableFile(path: string, signal: AbortSignal): Promise<StableFile> {
  for (let attempt = 1; ; attempt++) {
    // Synchronous, because the kernel has the inode cached.
    const stats = statSync(path, { bigint: true });
    const attributes = attributesFromStats(stats);
    if (stats.size > chunkBytes) return { ...(await stableStream(path, stats, signal)), attributes };
    // Some special files report size 0 and never end, so this read must be abortable.
    const bytes = stats.size === 0n ? await readFile(path, { signal }) : await readSmallFile(path, signal);
    const isSame = await matchesSecondRead(path, bytes, stats, signal);
    const current = statSync(path, { bigint: true });
    if (isSame && isUnchanged(stats, current) && current.ctimeNs === stats.ctimeNs)
      return { source: bytes, sizeBytes: bytes.byteLength, attributes };
    if (attempt === maxAttempts) throw changedError(path);
  }
}

/** Whether a second read returns the same bytes. True if no second read is needed. */
async function matchesSecondRead(
  path: string,
  bytes: Buffer,
  stats: BigIntStats,
  signal: AbortSignal,
): Promise<boolean> {
  if (stats.size === 0n) return true; // the kernel may generate the contents on each read, as in /proc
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
      // A program can reset mtime but not ctime. A rename or chown also changes ctime, so compare the bytes again.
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

/** `checksum` is a CRC-32, which compares two reads of one file much faster than SHA-256. */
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

/**
 * Yields the chunks of standard input, which may be a file (`< data.db`).
 * @throws {CommandError} `conflict` at the end, if that file changed during the read
 */
export async function* stableInput(stream: Readable, fd: number): AsyncGenerator<Uint8Array> {
  const stats = fstatSync(fd, { bigint: true });
  yield* stream as AsyncIterable<Uint8Array>;
  if (stats.isFile() && !isUnchanged(stats, fstatSync(fd, { bigint: true }))) throw changedError("standard input");
}

function isQuiet({ mtimeMs }: BigIntStats): boolean {
  return Date.now() - Number(mtimeMs) > quietMs;
}

/** Waits until the last write has finished and any further write would get a different timestamp. */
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
    `${path} changed while it was being read`,
    "retry when no program is writing to it, or deposit a copy",
  );
}
