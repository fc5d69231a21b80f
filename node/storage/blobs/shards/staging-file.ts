/**
 * Writes the file of a large blob from front to back, and its header last. Whole pages bypass the page cache, whose
 * growth costs several times as much processor time as the write itself.
 *
 *   append ──copy──► aligned buffer ──whole pages──► uncached descriptor ──refused──┐
 *      │                   └──incomplete pages, the header──► ordinary descriptor ◄─┘
 *      └──the writers' memory is used up───────────────────────────┘
 *
 * Invariant: at most one write is in flight, so the kernel keeps the two descriptors coherent. Nothing is durable
 * before `sync`, whichever descriptor wrote it.
 */

import { type BufferAccount, type Loan, largeChunkBytes, pageBytes } from "../../../base/buffer-pool.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import { guardStaging } from "../../disk/guard-staging.ts";
import { type StorageDisk, systemErrorCode } from "../../disk/storage-disk.ts";
import { headerBytes } from "../blob-format.ts";

export interface StagingFileOptions {
  readonly stagePath: string;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly writeBuffers: BufferAccount;
  /** See `WriteHints`. */
  readonly isReadSoon?: boolean | undefined;
}

/**
 * A file gets a large buffer only while this much of the writers' memory is free, and otherwise a small one. A slow
 * client holds its buffer for a long time.
 */
const reservedBytes = 8 * largeChunkBytes;
const smallBufferBytes = 256 * 1024;
/**
 * A background sync starts after this many bytes, so that the final sync and concurrent syncs of the log stay short.
 */
const syncEveryBytes = 16 * 1024 * 1024;

/** A buffer that mirrors the file from the page boundary `position` on. Only the bytes from index `from` on are valid. */
interface Window {
  readonly loan: Loan;
  readonly position: number;
  readonly from: number;
}

/**
 * Holds at most two buffers, and fills one while the other is written. Await each call before the next. A write that
 * fails in the background makes a later call throw, as `guardStaging` does.
 */
export class StagingFile {
  readonly #options: StagingFileOptions;
  readonly #fd: number;
  #uncachedFd: number | undefined;
  #bypassesCache: boolean;
  /**
   * A copy of the first page, which is written again with the header. Writing only the header would make the kernel
   * read the rest of that page from the disk.
   */
  readonly #firstPage = Buffer.alloc(pageBytes);
  #window: Window | undefined;
  /** The length of the file, including the bytes in buffers. */
  #sizeBytes = headerBytes;
  #writing: Promise<void> = Promise.resolve();
  #lastSyncPosition = 0;
  #syncInFlight: Promise<void> = Promise.resolve();

  private constructor(options: StagingFileOptions, fd: number) {
    this.#options = options;
    this.#fd = fd;
    this.#bypassesCache = options.isReadSoon !== true;
  }

  static async create(options: StagingFileOptions): Promise<StagingFile> {
    const { failStop, disk, stagePath } = options;
    return new StagingFile(
      options,
      await guardStaging(failStop, "creating a staging file", () => disk.create(stagePath)),
    );
  }

  /** Adds bytes after the header and all earlier bytes. Resolves when the caller may reuse their memory. */
  async append(bytes: Uint8Array): Promise<void> {
    if (this.#sizeBytes < pageBytes)
      this.#firstPage.set(bytes.subarray(0, pageBytes - this.#sizeBytes), this.#sizeBytes);
    for (let at = 0; at < bytes.length;) {
      const window = (this.#window ??= this.#openWindow());
      if (window === undefined) return await this.#appendUnbuffered(bytes.subarray(at));
      const buffer = window.loan.bytes;
      const filledBytes = this.#sizeBytes - window.position;
      const part = bytes.subarray(at, at + buffer.length - filledBytes);
      buffer.set(part, filledBytes);
      this.#sizeBytes += part.length;
      at += part.length;
      if (filledBytes + part.length === buffer.length) await this.#flush(window);
    }
  }

  /** Writes the buffered bytes and the header. Nothing may be appended afterwards. */
  async finish(header: Uint8Array): Promise<void> {
    const window = this.#window;
    const hasHeader = window?.position === 0 && window.from === 0;
    if (hasHeader) window.loan.bytes.set(header);
    if (window !== undefined) await this.#flush(window);
    await this.#writing;
    if (hasHeader) return;
    this.#firstPage.set(header);
    await this.#guard(() => this.#write(this.#firstPage.subarray(0, this.#sizeBytes), 0));
  }

  /** Makes the finished file durable. */
  async sync(): Promise<void> {
    await this.#syncInFlight;
    await this.#syncFile();
  }

  /** Resolves once nothing uses the descriptors. Any error has already been reported or is irrelevant now. */
  async settle(): Promise<void> {
    await this.#writing.catch(() => undefined);
    await this.#syncInFlight.catch(() => undefined);
  }

  /** Closes the descriptors and returns the buffer. Call it once, after `sync` or `settle`. */
  close(): void {
    const { disk } = this.#options;
    this.#window?.loan.end(true);
    this.#window = undefined;
    if (this.#uncachedFd !== undefined) disk.close(this.#uncachedFd);
    disk.close(this.#fd);
  }

  #openWindow(): Window | undefined {
    const { writeBuffers } = this.#options;
    const loan = writeBuffers.tryLendAligned(writeBuffers.canLend(reservedBytes) ? largeChunkBytes : smallBufferBytes);
    if (loan === undefined) return undefined;
    // Zeros stand in for the header, so that the first page is whole.
    const isFirst = this.#sizeBytes === headerBytes;
    if (isFirst) loan.bytes.fill(0, 0, headerBytes);
    const inPage = this.#sizeBytes % pageBytes;
    return { loan, position: this.#sizeBytes - inPage, from: isFirst ? 0 : inPage };
  }

  /** Starts the write once the previous one has finished, so that a slow disk applies backpressure to the sender. */
  async #flush(window: Window): Promise<void> {
    await this.#writing;
    this.#window = undefined;
    this.#writing = this.#writeWindow(window, this.#sizeBytes);
    this.#writing.catch(() => undefined);
  }

  async #writeWindow({ loan, position, from }: Window, end: number): Promise<void> {
    const to = end - position;
    const pagesFrom = Math.ceil(from / pageBytes) * pageBytes;
    const pagesTo = to - (to % pageBytes);
    const write = (start: number, until: number) => this.#write(loan.bytes.subarray(start, until), position + start);
    await this.#guard(async () => {
      const pages = loan.bytes.subarray(pagesFrom, pagesTo);
      if (pages.length === 0 || !(await this.#tryWriteUncached(pages, position + pagesFrom)))
        return await write(from, to);
      if (from < pagesFrom) await write(from, pagesFrom);
      if (pagesTo < to) await write(pagesTo, to);
    }).finally(() => loan.end(true));
    await this.#syncIfDue(end);
  }

  async #appendUnbuffered(bytes: Uint8Array): Promise<void> {
    await this.#writing;
    await this.#guard(() => this.#write(bytes, this.#sizeBytes));
    this.#sizeBytes += bytes.length;
    await this.#syncIfDue(this.#sizeBytes);
  }

  /**
   * Writes whole pages past the cache. Returns false if that is not possible or not wanted. The caller must then write
   * these pages through the cache, and the rest of the file goes the same way.
   */
  async #tryWriteUncached(pages: Uint8Array, position: number): Promise<boolean> {
    const { disk, stagePath } = this.#options;
    if (!this.#bypassesCache) return false;
    // Any failure to open only turns the bypass off. A real fault of the disk shows on the ordinary descriptor too.
    this.#uncachedFd ??= await disk.open(stagePath, "uncached").catch(() => undefined);
    try {
      if (this.#uncachedFd === undefined) this.#bypassesCache = false;
      else await disk.write(this.#uncachedFd, [pages], position);
    } catch (error) {
      if (!refusalCodes.includes(systemErrorCode(error))) throw error;
      this.#bypassesCache = false;
    }
    return this.#bypassesCache;
  }

  #write(bytes: Uint8Array, position: number): Promise<void> {
    return this.#options.disk.write(this.#fd, [bytes], position);
  }

  #guard(write: () => Promise<void>): Promise<void> {
    return guardStaging(this.#options.failStop, "writing a staging file", write);
  }

  async #syncIfDue(writtenBytes: number): Promise<void> {
    if (writtenBytes - this.#lastSyncPosition < syncEveryBytes) return;
    await this.#syncInFlight; // limits unsynced data to twice `syncEveryBytes`
    this.#lastSyncPosition = writtenBytes;
    this.#syncInFlight = this.#syncFile();
    this.#syncInFlight.catch(() => undefined); // `failStop` records the error, and the next await rethrows it
  }

  #syncFile(): Promise<void> {
    const { failStop, disk } = this.#options;
    return failStop.guard("syncing a staging file", () => disk.syncFile(this.#fd));
  }
}

/** How a file system refuses an uncached write, for example if its blocks are larger than a page. The disk is intact. */
const refusalCodes: readonly (string | undefined)[] = ["EINVAL", "ENOTSUP"];
