/**
 * The read path of the blob store. Opens a blob's file or in-memory record and streams a range of it, verifying every
 * block against its CRC before returning any of its bytes, unless the caller authenticates them (`BlobRange`).
 */

import { type BufferAccount, borrow, type Loan, largeChunkBytes, minPooledBytes } from "../../base/buffer-pool.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { crc32 } from "../../base/hash/crc32.ts";
import { invariant } from "../../base/invariant.ts";
import type { BlobRange, BlobReader } from "../types.ts";
import { type BlobFile, damagedError, fileLength, openBlobFile, readExactly } from "./blob-file.ts";
import {
  type BlobContent,
  type BlobHeader,
  BlockChecksums,
  blockBytes,
  blockCount,
  crcBytes,
  crcOffset,
  decodeHeader,
  fileBytes,
  findHeader,
  headerBytes,
  isLinked,
  type RecordLocation,
  type StoredBlob,
  standaloneLocation,
  type VerifiedBlock,
} from "./blob-format.ts";
import { openLinkedContent } from "./linked-reader.ts";

/** Bytes `[start, end)` of a blob. */
interface Span {
  readonly firstBlock: number;
  readonly start: number;
  readonly end: number;
}

const chunkBytes = largeChunkBytes;
/** A blob of up to this size is read at once when it is opened, with its header and its CRCs. */
const maxWholeBytes = 4 * blockBytes;
/** Once readers hold this much, they keep the disk busy. Fewer and larger reads then gain more than prefetching. */
const maxPrefetchingBytes = 4 * chunkBytes;
/** The number of CRCs loaded in one read. They cover 64 MiB. */
const crcsPerRead = 1024;

/** Reads one range of a published blob, and verifies each block before returning it. */
export class VerifyingReader implements BlobReader {
  readonly blob: StoredBlob;
  readonly #content: BlobContent;
  /** Called once, when the reader is closed. */
  readonly #onClose: (reader: VerifyingReader) => void;
  /** Called for each verified block, before its chunk is returned. */
  readonly #onBlock: ((block: VerifiedBlock) => void) | undefined;
  readonly #checksums: BlockChecksums;
  /** The cached part of the CRC table, starting at block `#crcsFrom`. */
  #crcs: Buffer = noCrcs;
  #crcsFrom = 0;
  #reading: Promise<unknown> | undefined;
  #blocksPerRead = chunkBytes / blockBytes;
  #started = false;
  #closed = false;

  constructor(
    content: BlobContent,
    onClose: (reader: VerifyingReader) => void,
    onBlock?: (block: VerifiedBlock) => void,
  ) {
    this.blob = content.header.blob;
    this.#content = content;
    this.#onClose = onClose;
    this.#onBlock = onBlock;
    this.#checksums = new BlockChecksums(this.blob.blobId);
  }

  /** @throws {DepositoError} `range-not-satisfiable` */
  read(range: BlobRange, buffers?: BufferAccount): AsyncIterable<Uint8Array> {
    const { start, end } = range;
    if (!(Number.isSafeInteger(start) && Number.isSafeInteger(end) && 0 <= start && start <= end))
      throw new DepositoError("range-not-satisfiable", `invalid range: [${start}, ${end})`);
    if (end > this.blob.sizeBytes)
      throw new DepositoError("range-not-satisfiable", `range [${start}, ${end}) exceeds ${this.blob.sizeBytes} bytes`);
    invariant(!this.#started, () => `blob ${this.blob.blobId}: a reader can read only one range`);
    this.#started = true;
    const chunks = this.#chunks(range, buffers);
    // `return()` and `throw()` skip the `finally` block of a generator that never started, so close explicitly.
    const thenClose = async <Result>(result: Promise<Result>): Promise<Result> => {
      try {
        return await result;
      } finally {
        await this.close();
      }
    };
    const iterator: AsyncIterator<Uint8Array, void, void> = {
      next: () => chunks.next(),
      return: () => thenClose(chunks.return()),
      throw: (error) => thenClose(chunks.throw(error)),
    };
    return { [Symbol.asyncIterator]: () => iterator };
  }

  /** Returns the verified CRCs of all full blocks, without reading those. @throws as a read does */
  async crcsOfFullBlocks(): Promise<Buffer> {
    const { sizeBytes } = this.blob;
    try {
      const table = await this.#bytes(crcOffset(sizeBytes, 0), blockCount(sizeBytes) * crcBytes);
      requireIntactTable(this.#content.header, table);
      return table.subarray(0, Math.floor(sizeBytes / blockBytes) * crcBytes);
    } catch (error) {
      if (isFailedRead(error)) this.#content.onFailure(error);
      throw error;
    }
  }

  async close(): Promise<void> {
    if (this.#closed) return await this.#reading?.then(() => undefined);
    this.#closed = true;
    await this.#reading; // a read still uses the descriptor, and its number could be reused for another file
    this.#content.close();
    this.#onClose(this);
  }

  /**
   * Yields verified chunks. With two buffers, it prefetches the next chunk into one while the caller uses the other.
   */
  async *#chunks(
    { start, end, isAuthenticated }: BlobRange,
    buffers?: BufferAccount,
  ): AsyncGenerator<Uint8Array, void, void> {
    const { loan } = this.#content;
    const needsBuffers = buffers !== undefined && start < end && this.blob.sizeBytes > maxWholeBytes;
    const into = needsBuffers && loan === undefined ? borrowForRange(buffers, start, end) : [];
    this.#blocksPerRead = (into[0]?.bytes.length ?? chunkBytes) / blockBytes;
    // A consumer that stops without asking for more may have left its chunk in a socket's queue.
    let isChunkOut = false;
    try {
      let prefetch: Promise<Buffer> | undefined;
      for (let at = start, chunkIndex = 0; at < end; chunkIndex++) {
        const span = this.#spanAt(at, end);
        const chunk = await (prefetch ?? this.#load(span, into[chunkIndex % into.length]?.bytes));
        if (isAuthenticated !== true) await this.#verify(span.firstBlock, chunk);
        const until = Math.min(end, span.end);
        prefetch =
          into.length === 2 && until < end
            ? this.#load(this.#spanAt(until, end), into[(chunkIndex + 1) % 2]?.bytes)
            : undefined;
        prefetch?.catch(() => undefined); // the error is thrown when the next iteration awaits the prefetch
        const wanted = chunk.subarray(at - span.start, until - span.start);
        isChunkOut = buffers !== undefined;
        yield buffers === undefined && loan !== undefined ? Buffer.from(wanted) : wanted;
        isChunkOut = false;
        at = until;
      }
    } catch (error) {
      if (isFailedRead(error)) this.#content.onFailure(error);
      throw error;
    } finally {
      // Closing waits for a prefetch, which still fills its buffer.
      await this.close().finally(() => {
        for (const each of [loan, ...into]) each?.end(!isChunkOut);
      });
    }
  }

  /** The block-aligned span of the chunk that starts with the block containing `at`. */
  #spanAt(at: number, end: number): Span {
    const firstBlock = Math.floor(at / blockBytes);
    const blocks = Math.min(this.#blocksPerRead, blockCount(end) - firstBlock);
    const start = firstBlock * blockBytes;
    return { firstBlock, start, end: Math.min(start + blocks * blockBytes, this.blob.sizeBytes) };
  }

  #load({ start, end }: Span, into: Buffer | undefined): Promise<Buffer> {
    return this.#bytes(headerBytes + start, end - start, into);
  }

  async #verify(firstBlock: number, chunk: Buffer): Promise<void> {
    for (let at = 0; at < chunk.length; at += blockBytes) {
      const block = firstBlock + at / blockBytes;
      if (block < this.#crcsFrom || block >= this.#crcsFrom + this.#crcs.length / crcBytes) await this.#loadCrcs(block);
      const expected = this.#crcs.readUInt32BE((block - this.#crcsFrom) * crcBytes);
      const bytes = chunk.subarray(at, at + blockBytes);
      const seed = this.#checksums.seed(block);
      if (crc32(bytes, seed) !== expected)
        throw damagedError(this.blob.blobId, `block ${block} does not match its checksum`);
      this.#onBlock?.({ bytes, seed, crc: expected });
    }
  }

  async #loadCrcs(firstBlock: number): Promise<void> {
    const { sizeBytes } = this.blob;
    const count = Math.min(crcsPerRead, blockCount(sizeBytes) - firstBlock);
    this.#crcs = await this.#bytes(crcOffset(sizeBytes, firstBlock), count * crcBytes);
    this.#crcsFrom = firstBlock;
  }

  async #bytes(position: number, length: number, into?: Buffer): Promise<Buffer> {
    if (this.#closed) throw new DepositoError("internal-error", `blob ${this.blob.blobId} was closed during a read`);
    const bytes = this.#content.bytes(position, length, into);
    if (!("then" in bytes)) return bytes;
    this.#reading = bytes.catch(() => undefined);
    return await bytes;
  }
}

/** Borrows two buffers to use alternately, one if the range is short or readers are many, or a block if memory is short. */
function borrowForRange(buffers: BufferAccount, start: number, end: number): readonly Loan[] {
  const rangeBytes = (blockCount(end) - Math.floor(start / blockBytes)) * blockBytes;
  const sizeBytes = Math.min(rangeBytes, 2 * chunkBytes);
  if (!buffers.canLend(sizeBytes)) return [borrow(blockBytes)];
  const prefetches = rangeBytes > chunkBytes && buffers.lentBytes < maxPrefetchingBytes;
  return prefetches ? [buffers.lend(chunkBytes), buffers.lend(chunkBytes)] : [buffers.lend(sizeBytes)];
}

/**
 * Opens a blob's file. A small file is read into memory at once.
 * @throws {DepositoError} `blob-not-found`, `blob-damaged` (header, length, or CRC table of a small blob),
 * `storage-unreadable`
 */
export function openBlobContent(file: BlobFile): Promise<BlobContent> {
  return withFile(file, async (fd, length) => {
    const { blobId, disk, onFailure } = file;
    const close = () => disk.close(fd);
    const isSmall = length <= fileBytes(maxWholeBytes);
    const loan = isSmall ? borrowForRecord(length) : undefined;
    const head = await readExactly(file, fd, 0, isSmall ? length : headerBytes, loan?.bytes);
    if (isLinked(head)) return await openLinkedContent(file, fd, decodeHeader(head, blobId, length), length);
    if (isSmall) return { ...inMemoryContent(file, head, { close }), loan };
    const header = decodeHeader(head, blobId, length);
    return { header, close, onFailure, bytes: (...args) => readExactly(file, fd, ...args) };
  });
}

/** Borrows a buffer for a whole file or record, unless it is too small for the pool. */
export function borrowForRecord(lengthBytes: number): Loan | undefined {
  return lengthBytes < minPooledBytes ? undefined : borrow(lengthBytes);
}

/**
 * Wraps a file or record that is completely in memory.
 * @throws {DepositoError} `blob-damaged` (header, length or CRC table)
 */
export function inMemoryContent(
  { blobId, onFailure }: Pick<BlobFile, "blobId" | "onFailure">,
  record: Buffer,
  {
    close = () => undefined,
    location = standaloneLocation,
  }: { readonly close?: () => void; readonly location?: RecordLocation },
): BlobContent {
  const header = decodeHeader(record, blobId, record.length, location);
  requireIntactTable(header, record.subarray(crcOffset(header.blob.sizeBytes, 0)));
  return { header, close, onFailure, bytes: (position, length) => record.subarray(position, position + length) };
}

function requireIntactTable({ blob: { blobId }, tableCrc }: BlobHeader, table: Buffer): void {
  if (new BlockChecksums(blobId).table(table) !== tableCrc)
    throw damagedError(blobId, "its CRC table does not match its checksum");
}

/** Reads only the header. @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable` */
export function readHeader(options: BlobFile): Promise<StoredBlob> {
  return withFile(options, async (fd, length) => {
    const head = await readExactly(options, fd, 0, Math.min(length, headerBytes));
    const { blob } = decodeHeader(head, options.blobId, length);
    options.disk.close(fd);
    return blob;
  });
}

/**
 * Whether the file has a valid header of a blob that is not linked, and so holds the payload itself.
 * @throws {DepositoError} `blob-not-found`, `storage-unreadable`
 */
export function isPlainFile(file: BlobFile): Promise<boolean> {
  return withFile(file, async (fd, length) => {
    const head = await readExactly(file, fd, 0, Math.min(length, headerBytes));
    file.disk.close(fd);
    return findHeader(head, standaloneLocation) !== undefined;
  });
}

/**
 * Verifies that the file is this blob's, holds the payload itself, and has the length that its header states.
 * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`
 */
export function requirePlainFile(file: BlobFile): Promise<void> {
  return withFile(file, async (fd, length) => {
    const head = await readExactly(file, fd, 0, Math.min(length, headerBytes));
    decodeHeader(head, file.blobId, length);
    if (isLinked(head)) throw damagedError(file.blobId, "its header is not that of a plain file");
    file.disk.close(fd);
  });
}

/**
 * Reads part of the payload without verifying it.
 * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`
 */
export function readUnverified(file: BlobFile, start: number, length: number): Promise<Buffer> {
  return withFile(file, async (fd) => {
    const bytes = await readExactly(file, fd, headerBytes + start, length);
    file.disk.close(fd);
    return bytes;
  });
}

/**
 * Opens the file and calls `use`. If `use` succeeds, it owns the descriptor; otherwise the descriptor is closed here.
 */
async function withFile<Result>(
  options: BlobFile,
  use: (fd: number, length: number) => Promise<Result>,
): Promise<Result> {
  const { disk, onFailure } = options;
  let fd: number | undefined;
  try {
    fd = await openBlobFile(options);
    return await use(fd, fileLength(options, fd));
  } catch (error) {
    if (fd !== undefined) disk.close(fd);
    if (isFailedRead(error)) onFailure(error);
    throw error;
  }
}

/** Whether the error means that the blob is damaged or that the disk could not read it. */
export function isFailedRead(error: unknown): error is DepositoError {
  return hasCode(error, "blob-damaged") || hasCode(error, "storage-unreadable");
}

const noCrcs = Buffer.alloc(0);
