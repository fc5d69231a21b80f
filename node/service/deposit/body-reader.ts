import { hash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { type BodyHash, hashInline, hashInWorker } from "../../base/hash/hash-thread.ts";
import type { Sha256 } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { TextDetector } from "../../base/media-type.ts";
import { freeTransient, markTransient } from "../../base/transient-buffers.ts";
import type { DelegatedDigests, DepositRequest } from "../request/file-requests.ts";

/** A body up to this size is held in memory and sent to each node in one piece. */
export const smallBytes = 64 * 1024;
/**
 * The sizes of the pieces that are passed on, by how much memory a body may take. Each piece costs every holder a message and a
 * write.
 */
export const pieceBytes = { small: 32 * 1024, medium: 256 * 1024, large: 1024 * 1024 } as const;
/** A body that may have this size is hashed beside the event loop; for less, the way there costs more than it saves. */
const largeBytes = 1024 * 1024;
/** So many chunks are joined to one, since a slow client may send one byte in each. */
const maxChunks = 64;

/** What a client has declared about its body. */
type DeclaredBody = Pick<DepositRequest, "body" | "declaredBytes" | "declaredSha256" | "metadata">;

/** Facts of a body that was read to its end. */
export interface BodyInfo {
  readonly sizeBytes: number;
  readonly sha256: Sha256;
}

/**
 * Reads the body of a deposit once: counts and hashes it, joins tiny chunks, and compares it with what was declared.
 * After any error nothing may be kept: `file-too-large`, `size-mismatch`, `digest-mismatch`, or an error of the body
 * itself.
 */
export class BodyReader {
  readonly #declared: DeclaredBody;
  readonly #maxFileBytes: number;
  readonly #chunks: AsyncIterator<Uint8Array>;
  /** Only where no type was given. */
  readonly #text: TextDetector | undefined;
  /** The hash of a body that is passed on in pieces; a body that is taken whole is hashed at once. */
  #hash: BodyHash | undefined;
  #delegated: DelegatedDigests | undefined;
  /** Chunks that were read and not passed on yet. */
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #sizeBytes = 0;
  #ended = false;
  #info: BodyInfo | undefined;
  #whole: Uint8Array | undefined;
  #validate: (info: BodyInfo) => void = () => undefined;
  #limit: { readonly bytes: number; readonly error: () => DepositoError } | undefined;

  constructor(declared: DeclaredBody, maxFileBytes: number) {
    this.#declared = declared;
    this.#maxFileBytes = maxFileBytes;
    this.#chunks = declared.body[Symbol.asyncIterator]();
    this.#text = declared.metadata.contentType === undefined ? new TextDetector() : undefined;
  }

  /** A body that grows beyond `bytes` ends with that error. */
  limitTo(bytes: number, error: () => DepositoError): void {
    this.#limit = { bytes, error };
  }

  /** What `validate` throws once the facts are known ends the body with that error, as a wrong digest does. */
  validateWith(validate: (info: BodyInfo) => void): void {
    this.#validate = validate;
    if (this.#info !== undefined) validate(this.#info);
  }

  /** Whether its declared size is at most `smallBytes`. */
  get isSmall(): boolean {
    const { declaredBytes } = this.#declared;
    return declaredBytes !== undefined && declaredBytes <= smallBytes;
  }

  /** As `readAll`, for a small body that needs no waiting; else undefined. */
  readIfBuffered(): Uint8Array | undefined {
    if (this.#whole !== undefined || this.#sizeBytes > 0 || !this.isSmall) return this.#whole;
    const bytes = this.#declared.body.takeBuffered?.();
    if (bytes === undefined) return undefined;
    this.#add(bytes);
    this.#end();
    return this.#joinAll();
  }

  /**
   * The whole body if it ends within `maxBytes`, each time it is asked for; else undefined, and `next` begins at its start all
   * the same.
   */
  async readAll(maxBytes: number): Promise<Uint8Array | undefined> {
    if (this.#whole !== undefined) return this.#whole;
    while (!this.#ended && this.#sizeBytes <= maxBytes) await this.#readChunk();
    return this.#ended && this.#sizeBytes <= maxBytes ? this.#joinAll() : undefined;
  }

  #joinAll(): Uint8Array {
    const chunks = this.#takeBuffered();
    const [only] = chunks;
    const bytes = chunks.length === 1 && only !== undefined ? only : Buffer.concat(chunks);
    if (bytes !== only) freeTransient(chunks);
    this.#finish(hash("sha256", bytes) as Sha256);
    this.#whole = bytes;
    return bytes;
  }

  /**
   * The next piece, of `wantedBytes` or more unless it is the last or the chunks are tiny. Undefined after the last, when `info`
   * is known.
   */
  async next(wantedBytes: () => number): Promise<readonly Uint8Array[] | undefined> {
    this.#hash ??= this.#startHash();
    while (!this.#ended && !this.#hasPiece(wantedBytes())) await this.#readChunk();
    const chunks = this.#takePiece();
    await this.#hash.add(chunks);
    if (chunks.length > 0) return chunks;
    const digests = await this.#hash.digests();
    this.#delegated?.verify(digests);
    this.#finish(digests.sha256);
    return undefined;
  }

  /** Reads what is left without keeping it. */
  async drain(): Promise<BodyInfo> {
    while (this.#info === undefined) freeTransient((await this.next(() => pieceBytes.small)) ?? []);
    return this.info;
  }

  /** Size and digest, once the body was read to its end. */
  get info(): BodyInfo {
    invariant(this.#info !== undefined, () => `facts of a body after ${this.#sizeBytes} bytes, before its end`);
    return this.#info;
  }

  /** Whether it is text in UTF-8; undefined before its end, and where its type was given. */
  get isText(): boolean | undefined {
    return this.#ended ? this.#text?.isText : undefined;
  }

  /** Stops reading; resolves when the body has ended, which may take until its next chunk. */
  async close(): Promise<void> {
    this.#hash?.drop();
    await this.#chunks.return?.();
  }

  #startHash(): BodyHash {
    const { body, declaredBytes = this.#maxFileBytes } = this.#declared;
    const isUnread = this.#sizeBytes === 0 && !this.#ended;
    if (isUnread) this.#delegated = body.delegateDigests?.();
    return (declaredBytes < largeBytes ? hashInline : hashInWorker)(this.#delegated?.algorithms);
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

  /** A piece of many chunks ends before they are joined, which would copy all of it again and again. */
  #hasPiece(wantedBytes: number): boolean {
    return this.#bufferedBytes >= (this.#buffered.length < maxChunks - 1 ? wantedBytes : pieceBytes.small);
  }

  /** A large piece is one buffer, which the own disk takes without another copy. */
  #takePiece(): readonly Uint8Array[] {
    const isLarge = this.#bufferedBytes >= pieceBytes.medium;
    const chunks = this.#takeBuffered();
    if (!isLarge || chunks.length === 1) return chunks;
    const piece = markTransient(Buffer.concat(chunks));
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

/** The error for a body above the limit. */
export function tooLarge(maxFileBytes: number): DepositoError {
  return new DepositoError("file-too-large", `a file may have at most ${maxFileBytes} bytes`);
}
