/**
 * The format of an encrypted file's blob: its parts back to back, without a header, because the file's seal has their
 * sizes and salts. A part is a sequence of blocks (`remote/format/blocks.ts`) under a key of its own.
 */

import type { KeyObject } from "node:crypto";
import type { Chunks } from "../base/byte-reader.ts";
import { totalLength } from "../base/chunks.ts";
import { DepositoError } from "../base/errors.ts";
import { invariant } from "../base/invariant.ts";
import type { RandomSource } from "../base/random-source.ts";
import { allocateTransient, freeBuffer } from "../base/transient-buffers.ts";
import { type Content, saltBytes } from "../catalog/model/seal.ts";
import type { Seal } from "../catalog/model/types.ts";
import { blockBytes, openBlock, sealBlock, sealedBlockBytes, tagBytes } from "../remote/format/blocks.ts";
import { sealedSize } from "../remote/format/sealed-blob.ts";
import type { FileKey } from "./file-key.ts";
import type { FileEncryption } from "./types.ts";

/** Bytes `[start, end)`. */
interface ByteRange {
  readonly start: number;
  readonly end: number;
}

type Parts = Pick<Seal, "partSizes" | "salts">;

/** Seals one part. It draws its own salt and cannot go back, so no retry can use a key and nonce twice. */
export class PartSealer {
  readonly #encryption: FileEncryption;
  readonly #salt: Uint8Array;
  readonly #key: KeyObject;
  /** The start of the next block. A full one waits here too, until it is known whether it is the last. */
  #pending: Buffer | undefined;
  #pendingBytes = 0;
  #blocks = 0;
  #isEnded = false;

  constructor(encryption: FileEncryption, random: Pick<RandomSource, "secret">) {
    this.#encryption = encryption;
    this.#salt = random.secret(saltBytes);
    this.#key = encryption.key.partKey(this.#salt);
  }

  /** Returns the blocks that these bytes complete, as one transient chunk. Keeps no reference to `chunks`. */
  update(chunks: readonly Uint8Array[]): Buffer {
    invariant(!this.#isEnded, () => "bytes after the end of a part");
    let left = Math.max(0, Math.ceil((this.#pendingBytes + totalLength(chunks)) / blockBytes) - 1);
    const sealed = allocateTransient(left * sealedBlockBytes);
    const add = (block: Uint8Array) => this.#sealInto(sealed, sealed.length - left-- * sealedBlockBytes, block, false);
    for (let rest of chunks)
      while (rest.length > 0) {
        if (this.#pending !== undefined && this.#pendingBytes === blockBytes) {
          add(this.#pending);
          this.#pendingBytes = 0;
        }
        const next = rest.subarray(0, blockBytes - this.#pendingBytes);
        rest = rest.subarray(next.length);
        if (next.length === blockBytes && left > 0) add(next);
        else this.#keep(next);
      }
    return sealed;
  }

  /** Returns the last block. `whole` is all of a part of at most one block, for which `update` was not called. */
  end(whole?: Uint8Array): Buffer {
    const last = whole ?? this.#pending?.subarray(0, this.#pendingBytes) ?? Buffer.alloc(0);
    invariant(!this.#isEnded && last.length <= blockBytes, () => `cannot end a part with ${last.length} bytes`);
    this.#isEnded = true;
    const sealed = Buffer.allocUnsafe(last.length + tagBytes);
    this.#sealInto(sealed, 0, last, true);
    return sealed;
  }

  /** The seal of a file that is just this part. `plain` describes the bytes that were sealed. */
  sealFor({ sizeBytes, sha256 }: Content): Seal {
    const { kind, key } = this.#encryption;
    return { kind, keyId: key.id, sizeBytes, sha256: key.mask(sha256), partSizes: [sizeBytes], salts: this.#salt };
  }

  #keep(bytes: Uint8Array): void {
    this.#pending ??= Buffer.allocUnsafeSlow(blockBytes);
    this.#pending.set(bytes, this.#pendingBytes);
    this.#pendingBytes += bytes.length;
  }

  #sealInto(sealed: Buffer, at: number, block: Uint8Array, isLast: boolean): void {
    const [ciphertext, tag] = sealBlock(this.#key, this.#blocks++, isLast, block);
    sealed.set(ciphertext, at);
    sealed.set(tag, at + ciphertext.length);
    freeBuffer(ciphertext);
  }
}

/** The blocks of the blob that hold `range` of the file, which must not be empty. */
export function sealedRange(parts: Parts, range: ByteRange): ByteRange {
  const spans = [...spansOf(parts, range)];
  const [first, last] = [spans[0], spans.at(-1)];
  invariant(first !== undefined && last !== undefined, () => `no part has [${range.start}, ${range.end})`);
  return {
    start: first.sealedOffset + first.firstBlock * sealedBlockBytes,
    end: last.sealedOffset + Math.min(last.endBlock * sealedBlockBytes, sealedSize(last.sizeBytes)),
  };
}

/** Opens `range` of a file from the chunks of its `sealedRange`. It is synchronous, because a chunk has many blocks. */
export class RangeOpener {
  readonly #range: ByteRange;
  readonly #blocks: Iterator<Block, undefined>;
  #next: Block | undefined;
  /** The start of the next block, if a chunk ended inside it. */
  #pending: Buffer | undefined;
  #pendingBytes = 0;

  constructor(key: FileKey, parts: Parts, range: ByteRange) {
    this.#range = range;
    this.#blocks = blocksOf(key, parts, range);
    this.#next = this.#blocks.next().value;
  }

  /**
   * Yields the plain bytes of each block that `chunk` completes, once that block is authenticated. The caller owns
   * them. Keeps no reference to `chunk`.
   * @throws {DepositoError} `blob-damaged`
   */
  *update(chunk: Uint8Array): Generator<Uint8Array, void, undefined> {
    const { start, end } = this.#range;
    for (let at = 0; at < chunk.length && this.#next !== undefined;) {
      const { key, number, isLast, offset, sizeBytes } = this.#next;
      const piece = chunk.subarray(at, at + sizeBytes + tagBytes - this.#pendingBytes);
      at += piece.length;
      const sealed = piece.length === sizeBytes + tagBytes ? piece : this.#keep(piece);
      if (sealed.length < sizeBytes + tagBytes) return;
      const plain = openBlock(key, number, isLast, sealed);
      if (plain === undefined) throw damagedError(this.#next, "failed authentication");
      this.#pendingBytes = 0;
      this.#next = this.#blocks.next().value;
      if (sizeBytes > 0) yield plain.subarray(Math.max(0, start - offset), end - offset);
    }
  }

  /** @throws {DepositoError} `blob-damaged` if the chunks ended before the range did */
  end(): void {
    if (this.#next !== undefined) throw damagedError(this.#next, "is incomplete");
  }

  /** Returns all pending bytes. */
  #keep(bytes: Uint8Array): Buffer {
    this.#pending ??= Buffer.allocUnsafeSlow(sealedBlockBytes);
    this.#pending.set(bytes, this.#pendingBytes);
    this.#pendingBytes += bytes.length;
    return this.#pending.subarray(0, this.#pendingBytes);
  }
}

/** Passes `chunks` through a `RangeOpener`, block by block. @throws {DepositoError} `blob-damaged` */
export async function* openRange(
  key: FileKey,
  parts: Parts,
  range: ByteRange,
  chunks: Chunks,
): AsyncGenerator<Uint8Array, void, undefined> {
  const opener = new RangeOpener(key, parts, range);
  for await (const chunk of chunks) yield* opener.update(chunk);
  opener.end();
}

interface Block {
  readonly key: KeyObject;
  readonly part: number;
  readonly number: number;
  readonly isLast: boolean;
  /** Where the block's plain bytes start in the file. */
  readonly offset: number;
  readonly sizeBytes: number;
}

function* blocksOf(fileKey: FileKey, parts: Parts, range: ByteRange): Generator<Block, undefined> {
  for (const span of spansOf(parts, range)) {
    const { part } = span;
    const key = fileKey.partKey(parts.salts.subarray(part * saltBytes, (part + 1) * saltBytes));
    for (let number = span.firstBlock; number < span.endBlock; number++) {
      const offset = span.offset + number * blockBytes;
      const left = span.sizeBytes - number * blockBytes;
      yield { key, part, number, isLast: left <= blockBytes, offset, sizeBytes: Math.min(left, blockBytes) };
    }
  }
}

function damagedError({ number, part }: Block, what: string): DepositoError {
  return new DepositoError("blob-damaged", `block ${number} of part ${part + 1} ${what}`);
}

/** The blocks `[firstBlock, endBlock)` of one part. */
interface Span {
  readonly part: number;
  /** Where the part starts in the file, and in the blob. */
  readonly offset: number;
  readonly sealedOffset: number;
  readonly sizeBytes: number;
  readonly firstBlock: number;
  readonly endBlock: number;
}

function* spansOf({ partSizes }: Parts, { start, end }: ByteRange): Generator<Span> {
  let [offset, sealedOffset] = [0, 0];
  for (const [part, sizeBytes] of partSizes.entries()) {
    if (offset >= end) return;
    if (offset + sizeBytes > start) {
      const firstBlock = Math.floor(Math.max(0, start - offset) / blockBytes);
      // An empty part has one block.
      const endBlock = Math.max(1, Math.ceil(Math.min(sizeBytes, end - offset) / blockBytes));
      yield { part, offset, sealedOffset, sizeBytes, firstBlock, endBlock };
    }
    offset += sizeBytes;
    sealedOffset += sealedSize(sizeBytes);
  }
}
