import fs from "node:fs";
import type { Clock } from "../../base/clock.ts";

/** The largest read that is tried: more than a small blob with its checksums, and copied in some microseconds. */
const maxSyncReadBytes = 64 << 10;
/** A read from memory takes less, even on a busy machine. */
const fastReadMs = 1;
const minBackoffMs = 20;
const maxBackoffMs = 10_000;

const log2BlockBytes = 16;
const log2Slots = 20;
/** Bytes that were not used for so long may not be in memory any more. */
const warmMs = 600_000;

/**
 * Reads bytes from the operating system's page cache synchronously, because waking a thread costs several times as much
 * as the read. The system does not say whether the bytes are in memory, and a synchronous read from the disk would
 * block all requests, maybe for half a minute. So only bytes that were read or written lately are read in this way.
 * After a slow read the next ones use threads, for twice as long each time.
 */
export class PageCacheReader {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** A number for each open file, by descriptor, the same for every descriptor of a file. */
  readonly #files: number[] = [];
  /** When blocks of files were touched last, in parts of `warmMs` from 1; two blocks may share a slot. */
  readonly #lastAccess = new Uint32Array(2 ** log2Slots);
  #backoffMs = minBackoffMs;
  #resumeMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  recordOpen(fd: number): void {
    this.#files[fd] = fs.fstatSync(fd).ino;
  }

  /** Bytes of an open file were read or written by a thread. */
  recordAccess(fd: number, position: number, length: number): void {
    const period = periodAt(this.#clock.monotonicMs());
    for (
      let block = Math.floor(position / 2 ** log2BlockBytes);
      block * 2 ** log2BlockBytes < position + length;
      block += 1
    )
      this.#lastAccess[this.#slotOf(fd, block)] = period;
  }

  /** The number of bytes read, perhaps not all; undefined if a thread must read them. @throws the system's error */
  read(fd: number, into: Buffer, position: number): number | undefined {
    if (into.length > maxSyncReadBytes) return undefined;
    const startMs = this.#clock.monotonicMs();
    if (startMs < this.#resumeMs || !this.#isWarm(fd, position, into.length, startMs)) return undefined;
    const bytesRead = fs.readSync(fd, into, 0, into.length, position);
    const endMs = this.#clock.monotonicMs();
    if (endMs - startMs <= fastReadMs) this.#backoffMs = minBackoffMs;
    else {
      this.#resumeMs = endMs + this.#backoffMs;
      this.#backoffMs = Math.min(2 * this.#backoffMs, maxBackoffMs);
    }
    return bytesRead;
  }

  #isWarm(fd: number, position: number, length: number, nowMs: number): boolean {
    const oldest = periodAt(nowMs) - 1;
    const last = Math.floor((position + Math.max(length, 1) - 1) / 2 ** log2BlockBytes);
    for (let block = Math.floor(position / 2 ** log2BlockBytes); block <= last; block += 1)
      if ((this.#lastAccess[this.#slotOf(fd, block)] ?? 0) < oldest) return false;
    return true;
  }

  #slotOf(fd: number, block: number): number {
    const file = this.#files[fd] ?? fd;
    return Math.imul(Math.imul(file, 0x9e3779b1) + block, 0x85ebca6b) >>> (32 - log2Slots);
  }
}

/** 0 is for what was never touched. */
function periodAt(nowMs: number): number {
  return 2 + Math.floor(nowMs / warmMs);
}
