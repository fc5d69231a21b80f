/**
 * The read path of the blob store. Opens a blob's file or in-memory record and streams a range of it, verifying every
 * block against its CRC before returning any of its bytes.
 */

import { totalLength } from "../../base/chunks.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { crc32 } from "../../base/hash/crc32.ts";
import { invariant } from "../../base/invariant.ts";
import type { BlobReader } from "../types.ts";
import { type BlobFile, damagedError, fileLength, openBlobFile, readExactly } from "./blob-file.ts";
import {
  type BlobContent,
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
import { blocksPerChunk, type ReadBufferPool } from "./read-buffer-pool.ts";

/** Bytes `[start, end)` of a blob. */
interface Span {
  readonly firstBlock: number;
  readonly start: number;
  readonly end: number;
}

const chunkBytes = blocksPerChunk * blockBytes;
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
  #blocksPerRead = blocksPerChunk;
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
  read(range: { readonly start: number; readonly end: number }, buffers?: ReadBufferPool): AsyncIterable<Uint8Array> {
    const { start, end } = range;
    if (!(Number.isSafeInteger(start) && Number.isSafeInteger(end) && 0 <= start && start <= end))
      throw new DepositoError("range-not-satisfiable", `invalid range: [${start}, ${end})`);
    if (end > this.blob.sizeBytes)
      throw new DepositoError("range-not-satisfiable", `range [${start}, ${end}) exceeds ${this.blob.sizeBytes} bytes`);
    invariant(!this.#started, () => `blob ${this.blob.blobId}: a reader can read only one range`);
    this.#started = true;
    const isLarge = this.blob.sizeBytes > chunkBytes;
    const chunks =
      buffers !== undefined && isLarge ? this.#pooledChunks(buffers, start, end) : this.#chunks(start, end);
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

  async close(): Promise<void> {
    if (this.#closed) return await this.#reading?.then(() => undefined);
    this.#closed = true;
    await this.#reading; // a read still uses the descriptor, and its number could be reused for another file
    this.#content.close();
    this.#onClose(this);
  }

  async *#pooledChunks(buffers: ReadBufferPool, start: number, end: number): AsyncGenerator<Uint8Array, void, void> {
    const acquired = buffers.acquire();
    this.#blocksPerRead = totalLength(acquired) / acquired.length / blockBytes;
    // If the consumer stops early, the last chunk may still be waiting to be sent, so its buffer cannot be reused.
    let areReusable = false;
    try {
      yield* this.#chunks(start, end, acquired);
      areReusable = true;
    } finally {
      buffers.release(acquired, areReusable);
    }
  }

  /**
   * Yields verified chunks. Given two buffers, it prefetches the next chunk into one while the caller uses the other.
   */
  async *#chunks(start: number, end: number, into: readonly Buffer[] = []): AsyncGenerator<Uint8Array, void, void> {
    try {
      let prefetch: Promise<Buffer> | undefined;
      for (let at = start, chunkIndex = 0; at < end; chunkIndex++) {
        const span = this.#spanAt(at, end);
        const chunk = await (prefetch ?? this.#load(span, into[chunkIndex % into.length]));
        await this.#verify(span.firstBlock, chunk);
        const until = Math.min(end, span.end);
        prefetch =
          into.length === 2 && until < end
            ? this.#load(this.#spanAt(until, end), into[(chunkIndex + 1) % 2])
            : undefined;
        prefetch?.catch(() => undefined); // the error is thrown when the next iteration awaits the prefetch
        yield chunk.subarray(at - span.start, until - span.start);
        at = until;
      }
    } catch (error) {
      if (isFailedRead(error)) this.#content.onFailure(error);
      throw error;
    } finally {
      await this.close();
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

/**
 * Opens a blob's file. A small file is read into memory at once.
 * @throws {DepositoError} `blob-not-found`, `blob-damaged` (header, length, or CRC table of a small blob),
 * `storage-unreadable`
 */
export function openBlobContent(file: BlobFile): Promise<BlobContent> {
  return withFile(file, async (fd, length) => {
    const { blobId, disk, onFailure } = file;
    const close = () => disk.close(fd);
    const isSmall = length <= fileBytes(chunkBytes);
    const head = await readExactly(file, fd, 0, isSmall ? length : headerBytes);
    if (isLinked(head)) return await openLinkedContent(file, fd, decodeHeader(head, blobId, length), length);
    if (isSmall) return inMemoryContent(file, head, { close });
    const header = decodeHeader(head, blobId, length);
    return { header, close, onFailure, bytes: (...args) => readExactly(file, fd, ...args) };
  });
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
  const table = record.subarray(crcOffset(header.blob.sizeBytes, 0));
  if (new BlockChecksums(blobId).table(table) !== header.tableCrc)
    throw damagedError(blobId, "its CRC table does not match its checksum");
  return { header, close, onFailure, bytes: (position, length) => record.subarray(position, position + length) };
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
