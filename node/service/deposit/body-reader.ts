/**
 * Reads the body of a deposit exactly once, either whole (small bodies) or piece by piece (streamed bodies). It counts
 * and hashes the bytes, merges tiny chunks, and checks the size and digest that the client declared.
 */

import { largeChunkBytes } from "../../base/buffer-pool.ts";
import { DepositoError } from "../../base/errors.ts";
import { type DigestScheme, digestOf, sha256Scheme } from "../../base/hash/blob-digest.ts";
import { type BodyHash, hashInline, hashInWorker } from "../../base/hash/body-hash.ts";
import type { Sha256 } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { TextDetector } from "../../base/media-type.ts";
import { freeTransient, joinTransient } from "../../base/transient-buffers.ts";
import type { PartSealer } from "../../encryption/sealed-file.ts";
import { sealedSize } from "../../remote/format/sealed-blob.ts";
import type { Body, DelegatedDigests, DepositRequest } from "../request/file-requests.ts";

/**
 * The coordinator holds a body up to this size in memory, and sends it to each node in one piece. Whether a node then
 * packs the blob into a segment depends on a separate, higher limit (`storage/blobs/segments/segment-tuning.ts`).
 */
export const maxBufferedBodyBytes = 64 * 1024;
/**
 * The sizes of the pieces sent to holders, chosen by how much memory the body may use. Each piece costs every holder
 * one message and one write. These sizes are unrelated to the limit for a small body, `maxBufferedBodyBytes`.
 */
export const pieceBytes = { small: 32 * 1024, medium: 256 * 1024, large: largeChunkBytes } as const;
/**
 * A body that may reach this size is hashed in a worker thread. For smaller ones the handoff costs more than it saves.
 */
export const minWorkerHashBytes = 1024 * 1024;
/** This many buffered chunks are merged into one, because a slow client may send one byte per chunk. */
const maxChunks = 64;

/** A gathered chunk falls short of the wanted size by its framing. Adding the rest would cost a copy. */
const minPieceShare = 0.9;

type Piece = readonly Uint8Array[];

/** What a client has declared about its body. */
type DeclaredBody = Pick<DepositRequest, "body" | "declaredBytes" | "declaredSha256" | "metadata">;

/** The size and digest of a completely read body. */
export interface BodyInfo {
  readonly sizeBytes: number;
  readonly sha256: Sha256;
}

/**
 * The allowed orders of calls:
 *
 *   limitTo, digestBy, validateWith ─┬─► readIfBuffered, readAll ── the whole body ────────────┬─► info, isText
 *                                    │            │ undefined                                  │
 *                                    │            ▼                                            │
 *                                    ├─► next, and hashOldest for each piece ──► finish ───────┤
 *                                    │            │ storing has failed                         │
 *                                    │            ▼                                            │
 *                                    ├─► drain ────────────────────────────────────────────────┘
 *                                    └─► sealedBy: go on with the reader that it returns
 *
 * `close` comes last in every case.
 *
 * After any error the caller must discard the bytes. The errors are `file-too-large`, `size-mismatch`,
 * `digest-mismatch`, and those of the body itself.
 */
export class BodyReader {
  readonly #declared: DeclaredBody;
  readonly #maxFileBytes: number;
  readonly #chunks: AsyncIterator<Uint8Array>;
  /** Set only if the client gave no content type. */
  readonly #text: TextDetector | undefined;
  /** The running hash of a streamed body. A body that is read whole is hashed in one call instead. */
  #hash: BodyHash | undefined;
  #scheme = sha256Scheme;
  #delegated: DelegatedDigests | undefined;
  /** Chunks that have been read but not yet returned. */
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  /** The last call of `next`, and the pieces that have been returned but not yet hashed. */
  #reading: Promise<Piece | undefined> | undefined;
  readonly #unhashed: Piece[] = [];
  #sizeBytes = 0;
  #ended = false;
  #info: BodyInfo | undefined;
  #whole: Uint8Array | undefined;
  #validate: (info: BodyInfo) => void = () => undefined;
  /** The reader of the sealed bytes, which reads from this one. */
  #sealed: BodyReader | undefined;
  #limit: { readonly bytes: number; readonly error: () => DepositoError } | undefined;

  constructor(declared: DeclaredBody, maxFileBytes: number) {
    this.#declared = declared;
    this.#maxFileBytes = maxFileBytes;
    this.#chunks = declared.body[Symbol.asyncIterator]();
    this.#text = declared.metadata.contentType === undefined ? new TextDetector() : undefined;
  }

  /** Makes reading fail with `error` once the body exceeds `bytes`. */
  limitTo(bytes: number, error: () => DepositoError): void {
    this.#limit = { bytes, error };
  }

  /** Computes the digest, and checks a declared one, by this scheme instead of SHA-256. Call it before `next`. */
  digestBy(scheme: DigestScheme): void {
    this.#scheme = scheme;
  }

  /** Runs `validate` once size and digest are known. If it throws, reading fails as it does for a wrong digest. */
  validateWith(validate: (info: BodyInfo) => void): void {
    this.#validate = validate;
    if (this.#info !== undefined) validate(this.#info);
  }

  get receivedBytes(): number {
    return this.#sizeBytes;
  }

  /** Whether the declared size is at most `maxBufferedBodyBytes`. False for a chunked body, however short. */
  get isSmall(): boolean {
    const { declaredBytes } = this.#declared;
    return declaredBytes !== undefined && declaredBytes <= maxBufferedBodyBytes;
  }

  /** A synchronous `readAll`, for a small body that has already arrived. Otherwise returns undefined. */
  readIfBuffered(): Uint8Array | undefined {
    if (this.#whole !== undefined || this.#sizeBytes > 0 || !this.isSmall) return this.#whole;
    const bytes = this.#declared.body.takeBuffered?.();
    if (bytes === undefined) return undefined;
    this.#add(bytes);
    this.#end();
    return this.#joinAll();
  }

  /**
   * Returns the whole body if it has at most `maxBytes`, on every call. Otherwise returns undefined, and `next` still
   * starts at the first byte.
   */
  async readAll(maxBytes: number): Promise<Uint8Array | undefined> {
    if (this.#whole !== undefined) return this.#whole;
    while (!this.#ended && this.#sizeBytes <= maxBytes) await this.#readChunk();
    if (!this.#ended || this.#sizeBytes > maxBytes) return undefined;
    return this.#joinAll();
  }

  #joinAll(): Uint8Array {
    const chunks = this.#takeBuffered();
    const [only] = chunks;
    const bytes = chunks.length === 1 && only !== undefined ? only : Buffer.concat(chunks);
    if (bytes !== only) freeTransient(chunks);
    this.#finish(digestOf(bytes, this.#scheme));
    this.#whole = bytes;
    return bytes;
  }

  /**
   * Returns the next piece, which has about `wantedBytes` or more unless it is the last one or the chunks are tiny.
   * Returns undefined at the end of the body. Call `hashOldest` once for each piece, and then `finish`.
   */
  next(wantedBytes: () => number): Promise<Piece | undefined> {
    this.#reading = this.#readPiece(wantedBytes);
    return this.#reading;
  }

  async #readPiece(wantedBytes: () => number): Promise<Piece | undefined> {
    this.#hash ??= this.#startHash();
    this.#declared.body.gather?.(() => wantedBytes() - this.#bufferedBytes);
    while (!this.#ended && !this.#hasPiece(wantedBytes())) await this.#readChunk();
    const chunks = this.#takePiece();
    if (chunks.length === 0) return undefined;
    this.#unhashed.push(chunks);
    return chunks;
  }

  /** Hashing comes last, so that a thread can take over a piece that nothing uses any more (`isLastUse`). */
  async hashOldest(isLastUse: boolean): Promise<void> {
    const piece = this.#unhashed.shift() ?? [];
    await this.#hash?.add(piece, isLastUse);
  }

  /** Verifies the body once all its pieces are hashed. */
  async finish(): Promise<BodyInfo> {
    invariant(this.#ended && this.#hash !== undefined, () => `finished after ${this.#sizeBytes} bytes, before the end`);
    invariant(this.#unhashed.length === 0, () => `${this.#unhashed.length} pieces were not hashed`);
    const digests = await this.#hash.digests();
    this.#delegated?.verify(digests);
    this.#finish(await this.#hash.digest());
    return this.info;
  }

  /** Returns the reader of the encrypted body, which takes this one's place. It ends only if this body is valid. */
  sealedBy(sealer: PartSealer, scheme: DigestScheme): BodyReader {
    const { declaredBytes } = this.#declared;
    let wantedBytes = (): number => pieceBytes.small;
    const body: Body = {
      gather: (wanted) => void (wantedBytes = wanted),
      [Symbol.asyncIterator]: () => this.#seal(sealer, () => Math.max(pieceBytes.small, wantedBytes())),
    };
    const sealedBytes = declaredBytes === undefined ? undefined : sealedSize(declaredBytes);
    const declared = { body, declaredBytes: sealedBytes, declaredSha256: undefined, metadata: { contentType: "" } };
    this.#sealed = new BodyReader(declared, sealedSize(this.#maxFileBytes));
    this.#sealed.digestBy(scheme);
    return this.#sealed;
  }

  async *#seal(sealer: PartSealer, wantedBytes: () => number): AsyncGenerator<Uint8Array> {
    for (let piece = await this.next(wantedBytes); piece !== undefined; piece = await this.next(wantedBytes)) {
      const sealed = sealer.update(piece);
      await this.hashOldest(true);
      yield sealed;
    }
    await this.finish();
    yield sealer.end();
  }

  /** Reads and discards the rest of the body, also after an attempt to store it has failed midway. */
  async drain(): Promise<BodyInfo> {
    await this.#sealed?.drain();
    await this.#reading;
    while (this.#unhashed.length > 0) await this.hashOldest(false);
    while (this.#info === undefined) {
      const piece = await this.next(() => pieceBytes.small);
      await (piece === undefined ? this.finish() : this.hashOldest(true));
    }
    return this.info;
  }

  /** The size and digest. Available only after the whole body was read. */
  get info(): BodyInfo {
    invariant(this.#info !== undefined, () => `body info read after ${this.#sizeBytes} bytes, before the end`);
    return this.#info;
  }

  /** Whether the body is UTF-8 text. Undefined before the end of the body, or if the client gave a content type. */
  get isText(): boolean | undefined {
    return this.#ended ? this.#text?.isText : undefined;
  }

  /** Stops reading. May not resolve until the body's next chunk arrives. */
  async close(): Promise<void> {
    this.#hash?.drop();
    if (this.#ended && this.#sealed === undefined) return;
    await Promise.all([this.#sealed?.close(), this.#chunks.return?.()]);
  }

  #startHash(): BodyHash {
    const { body, declaredBytes = this.#maxFileBytes } = this.#declared;
    const isUnread = this.#sizeBytes === 0 && !this.#ended;
    if (isUnread) this.#delegated = body.delegateDigests?.((section, check) => this.#hash?.hashSection(section, check));
    const algorithms = this.#delegated?.algorithms;
    if (declaredBytes < minWorkerHashBytes) return hashInline(algorithms, this.#scheme);
    return hashInWorker(algorithms, this.#scheme, declaredBytes);
  }

  async #readChunk(): Promise<void> {
    const taken = await this.#chunks.next();
    if (taken.done === true) this.#end();
    else this.#add(taken.value);
  }

  #end(): void {
    const { declaredBytes } = this.#declared;
    this.#ended = true;
    if (declaredBytes !== undefined && this.#sizeBytes < declaredBytes) throw this.#sizeMismatch(declaredBytes);
  }

  #add(chunk: Uint8Array): void {
    const { declaredBytes } = this.#declared;
    if (chunk.length === 0) return;
    this.#sizeBytes += chunk.length;
    if (this.#sizeBytes > this.#maxFileBytes) throw tooLarge(this.#maxFileBytes);
    if (this.#limit !== undefined && this.#sizeBytes > this.#limit.bytes) throw this.#limit.error();
    if (declaredBytes !== undefined && this.#sizeBytes > declaredBytes) throw this.#sizeMismatch(declaredBytes);
    this.#text?.update(chunk);
    this.#buffered.push(chunk);
    if (this.#buffered.length === maxChunks) this.#buffered = [Buffer.concat(this.#buffered)];
    this.#bufferedBytes += chunk.length;
  }

  /**
   * A piece with many chunks is cut off before they would be merged, because merging copies all its bytes each time.
   */
  #hasPiece(wantedBytes: number): boolean {
    const { length: count } = this.#buffered;
    if (count >= maxChunks - 1) return this.#bufferedBytes >= pieceBytes.small;
    return this.#bufferedBytes >= (count === 1 ? wantedBytes * minPieceShare : wantedBytes);
  }

  /** A large piece is merged into one buffer, so that each holder handles one chunk instead of many. */
  #takePiece(): readonly Uint8Array[] {
    const isLarge = this.#bufferedBytes >= pieceBytes.medium;
    const chunks = this.#takeBuffered();
    if (!isLarge || chunks.length === 1) return chunks;
    const piece = joinTransient(chunks);
    freeTransient(chunks);
    return [piece];
  }

  #takeBuffered(): readonly Uint8Array[] {
    const chunks = this.#buffered;
    this.#buffered = [];
    this.#bufferedBytes = 0;
    return chunks;
  }

  #finish(sha256: Sha256): void {
    const { declaredSha256 } = this.#declared;
    if (declaredSha256 !== undefined && declaredSha256 !== sha256) {
      throw new DepositoError("digest-mismatch", `declared sha-256 ${declaredSha256}, but the body has ${sha256}`);
    }
    const info = { sizeBytes: this.#sizeBytes, sha256 };
    this.#validate(info);
    this.#info = info;
  }

  #sizeMismatch(declaredBytes: number): DepositoError {
    return new DepositoError("size-mismatch", `declared ${declaredBytes} bytes, but ${this.#sizeBytes} were received`);
  }
}

/** The error for a body that exceeds the maximum file size. */
export function tooLarge(maxFileBytes: number): DepositoError {
  return new DepositoError("file-too-large", `a file may have at most ${maxFileBytes} bytes`);
}
