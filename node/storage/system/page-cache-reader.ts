/**
 * A fast path for small file reads in `system-files.ts`. If the bytes are probably in the operating system's page
 * cache, the file is opened and read synchronously, because waking a pool thread costs several times as much.
 */

import fs from "node:fs";
import { crc32 } from "node:zlib";
import type { Clock } from "../../base/clock.ts";

/** The largest synchronous read. It fits any blob of a segment with its checksums, and is copied in microseconds. */
const maxSyncReadBytes = 257 << 10;
/** A call that needs only memory is faster than this, even on a busy machine. */
const fastCallMs = 1;
const minBackoffMs = 20;
const maxBackoffMs = 10_000;

const log2BlockBytes = 16;
const log2Slots = 20;
/** Bytes that were not accessed for this long may have been evicted from the page cache. */
const warmMs = 600_000;

/**
 * The operating system does not report whether bytes are cached, and a synchronous read from disk would block all
 * requests, possibly for half a minute. So a read is synchronous only for bytes that were recently read or written
 * (*warm* bytes), and an open only for a path that was recently opened. After a slow call, calls of its kind fall back
 * to the thread pool, with exponential backoff.
 */
export class PageCacheReader {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The inode number of each open file, indexed by descriptor. */
  readonly #files: number[] = [];
  /**
   * A hash table of the last access to each file block or path. Heavy traffic fills all slots, so a time alone would
   * make every block look warm. Each slot therefore holds the rest of the hash too (`markOf`). When two blocks share a
   * slot, the one that was overwritten looks cold, which is the safe error.
   */
  readonly #lastAccess = new Uint32Array(2 ** log2Slots);
  /** The inode numbers of the files that are being written past the cache. */
  readonly #bypassing = new Set<number | undefined>();
  readonly #reads = new Backoff();
  /** Separate, because on a slow disk a fast open would reset the backoff before each slow read. */
  readonly #opens = new Backoff();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  recordOpen(fd: number): void {
    this.#files[fd] = fs.fstatSync(fd).ino;
  }

  /** Records that the thread pool has opened a path. */
  recordLookup(path: string): void {
    this.#record(crc32(path), periodAt(this.#clock.monotonicMs()));
  }

  /**
   * Opens a file for reading. Returns its descriptor, or undefined if the caller must use the thread pool.
   * @throws the system error
   */
  open(path: string): number | undefined {
    const startMs = this.#clock.monotonicMs();
    if (this.#opens.isPaused(startMs) || !this.#isRecent(crc32(path), startMs)) return undefined;
    try {
      return fs.openSync(path, "r");
    } finally {
      this.#opens.record(startMs, this.#clock.monotonicMs());
    }
  }

  /** Until `endBypass`, a write to this file caches at most a part of a block, through whichever descriptor. */
  startBypass(fd: number): void {
    this.#bypassing.add(this.#files[fd]);
  }

  endBypass(fd: number): void {
    this.#bypassing.delete(this.#files[fd]);
  }

  /** A write past the cache makes its blocks cold: their marks may be those of a deleted file with the same inode. */
  recordWrite(fd: number, position: number, length: number): void {
    if (this.#bypassing.has(this.#files[fd])) this.#recordBlocks(fd, position, length, 0);
    else this.recordAccess(fd, position, length);
  }

  /** Records that the thread pool has brought these bytes into the cache. */
  recordAccess(fd: number, position: number, length: number): void {
    this.#recordBlocks(fd, position, length, periodAt(this.#clock.monotonicMs()));
  }

  #recordBlocks(fd: number, position: number, length: number, period: number): void {
    for (
      let block = Math.floor(position / 2 ** log2BlockBytes);
      block * 2 ** log2BlockBytes < position + length;
      block += 1
    )
      this.#record(this.#hashOf(fd, block), period);
  }

  /**
   * Returns the number of bytes read, which may be short, or undefined if the caller must use the thread pool.
   * @throws the system error
   */
  read(fd: number, into: Buffer, position: number): number | undefined {
    if (into.length > maxSyncReadBytes) return undefined;
    const startMs = this.#clock.monotonicMs();
    if (this.#reads.isPaused(startMs) || !this.#isWarm(fd, position, into.length, startMs)) return undefined;
    const bytesRead = fs.readSync(fd, into, 0, into.length, position);
    this.#reads.record(startMs, this.#clock.monotonicMs());
    return bytesRead;
  }

  #isWarm(fd: number, position: number, length: number, nowMs: number): boolean {
    const last = Math.floor((position + Math.max(length, 1) - 1) / 2 ** log2BlockBytes);
    for (let block = Math.floor(position / 2 ** log2BlockBytes); block <= last; block += 1)
      if (!this.#isRecent(this.#hashOf(fd, block), nowMs)) return false;
    return true;
  }

  #record(hash: number, period: number): void {
    this.#lastAccess[slotOf(hash)] = markOf(hash, period);
  }

  #isRecent(hash: number, nowMs: number): boolean {
    const [mark, period] = [this.#lastAccess[slotOf(hash)], periodAt(nowMs)];
    return mark === markOf(hash, period) || mark === markOf(hash, period - 1);
  }

  #hashOf(fd: number, block: number): number {
    const file = this.#files[fd] ?? fd;
    return Math.imul(Math.imul(file, 0x9e3779b1) + block, 0x85ebca6b);
  }
}

/** Pauses one kind of synchronous call after a slow one, and twice as long after each further one. */
class Backoff {
  #backoffMs = minBackoffMs;
  #resumeMs = Number.NEGATIVE_INFINITY;

  isPaused(nowMs: number): boolean {
    return nowMs < this.#resumeMs;
  }

  record(startMs: number, endMs: number): void {
    if (endMs - startMs <= fastCallMs) this.#backoffMs = minBackoffMs;
    else {
      this.#resumeMs = endMs + this.#backoffMs;
      this.#backoffMs = Math.min(2 * this.#backoffMs, maxBackoffMs);
    }
  }
}

function slotOf(hash: number): number {
  return hash >>> (32 - log2Slots);
}

/** The bits of the hash that its slot does not tell, and the period in the other bits. */
function markOf(hash: number, period: number): number {
  return ((hash << log2Slots) | period) >>> 0;
}

/**
 * Numbers time in periods of `warmMs`. An access is recent in its own period and the next. The numbers start at 2, so
 * that not even the previous period is 0, which marks a block that is not cached.
 */
function periodAt(nowMs: number): number {
  return 2 + Math.floor(nowMs / warmMs);
}
