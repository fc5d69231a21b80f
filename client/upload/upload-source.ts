/**
 * Reads the source of an upload across any number of attempts. It counts and hashes the bytes, reports progress, and
 * detects a source that changes between attempts.
 */

import { hexOf, newSha256, parseSha256, sha256Of } from "../base/sha256.ts";
import { openSource, type Source } from "../base/source.ts";
import { DigestMismatch } from "../errors.ts";
import type { StreamedBody } from "../transport/request.ts";
import type { OnActivity } from "./keep-alive-stream.ts";
import { PieceReader } from "./piece-reader.ts";

/** The progress of a transfer. */
export interface Progress {
  /** The bytes transferred so far. Goes back to 0 when a deposit restarts. */
  readonly bytes: number;
  /** Undefined if the size is unknown. */
  readonly total: number | undefined;
}

/** In-memory sources up to this size are sent as one buffer instead of a stream. */
const smallBytes = 256 * 1024;

/** The source of one `put` call. */
export class UploadSource {
  /** Undefined if the size is unknown until the source ends. */
  readonly sizeBytes: number | undefined;
  readonly #name: string;
  readonly #source: ReturnType<typeof openSource>;
  readonly #onProgress: ((progress: Progress) => void) | undefined;
  readonly #failure = new AbortController();
  #declaredSha256: string | undefined;
  #sha256: string | undefined;
  /** The prefix that earlier attempts read, part of which a node has. A resumed attempt must read the same prefix. */
  #sentPrefix: HashedPrefix | undefined;
  #pass: ReadPass | undefined;
  #reader: PieceReader | undefined;
  #wasOpened = false;

  constructor(
    name: string,
    source: Source,
    options: {
      readonly sha256?: string | undefined;
      readonly size?: number | undefined;
      readonly onProgress?: ((progress: Progress) => void) | undefined;
    },
  ) {
    this.#name = name;
    this.#source = openSource(source, options.size);
    this.sizeBytes = this.#source.sizeBytes;
    this.#onProgress = options.onProgress;
    const { bytes } = this.#source;
    this.#declaredSha256 = parseSha256(options.sha256) ?? (bytes && sha256Of(bytes));
  }

  /** The hex digest. Unless it was declared, it is undefined until every byte has been read. */
  get sha256(): string | undefined {
    return this.#declaredSha256 ?? this.#sha256;
  }

  /**
   * Returns the digest to send ahead of the content, so that the node can refuse corrupted bytes. This reads a Blob one
   * extra time. Returns undefined for a stream or a function without a given digest, because a function may be
   * expensive or return different bytes each time.
   */
  async declareSha256(signal: AbortSignal | undefined): Promise<string | undefined> {
    if (this.#declaredSha256 !== undefined || this.#source.blob === undefined) return this.#declaredSha256;
    const hash = newSha256();
    for await (const chunk of this.#source.open()) {
      signal?.throwIfAborted();
      hash.update(chunk);
    }
    this.#declaredSha256 = hexOf(hash.digest());
    return this.#declaredSha256;
  }

  /** Whether the source can still be sent from its first byte. */
  get canRestart(): boolean {
    return this.#source.isRepeatable || !this.#wasOpened;
  }

  /** Whether the source can be opened more than once. */
  get isRepeatable(): boolean {
    return this.#source.isRepeatable;
  }

  /** Stops hashing and returns the prefix that has been read so far. */
  stop(): HashedPrefix | undefined {
    if (this.#declaredSha256 !== undefined) return { count: this.sizeBytes ?? 0, sha256: this.#declaredSha256 };
    return this.#pass?.isSame === true ? this.#pass.prefix : this.#sentPrefix;
  }

  /** Checks whether the source starts with `sentPrefix`. If so, the upload can resume at the node's offset. */
  async resumeAfter(sentPrefix: HashedPrefix, signal: AbortSignal): Promise<boolean> {
    if (sentPrefix.sha256 === this.#declaredSha256) return true;
    const hash = newSha256();
    let remaining = sentPrefix.count;
    for await (const chunk of this.#source.open()) {
      signal.throwIfAborted();
      hash.update(chunk.subarray(0, remaining));
      remaining -= Math.min(remaining, chunk.byteLength);
      if (remaining === 0) break;
    }
    const isSame = remaining === 0 && hexOf(hash.digest()) === sentPrefix.sha256;
    if (isSame) this.#sentPrefix = sentPrefix;
    return isSame;
  }

  /**
   * Returns a signal that also aborts when the source fails, so that a source error is not mistaken for a node failure.
   */
  signalWith(signal: AbortSignal | undefined): AbortSignal {
    return signal === undefined ? this.#failure.signal : AbortSignal.any([signal, this.#failure.signal]);
  }

  /**
   * Returns the body for one attempt, from offset `start` up to `end`. Resolves only when the bytes are ready, so that
   * no node waits while the source starts up or is reread up to `start`. `onActivity` is called for every chunk. After
   * the source's last chunk, the response may take `workMs` longer. A caller that passes `end` must call `close`.
   */
  async body(
    { start, end }: { readonly start: number; readonly end?: number },
    onActivity: OnActivity,
    workMs = 0,
  ): Promise<Uint8Array<ArrayBuffer> | StreamedBody> {
    const { bytes, blob, isRepeatable } = this.#source;
    const total = this.sizeBytes;
    const onSent = (sent: number) => {
      onActivity(start + sent === total ? workMs : 0);
      this.#onProgress?.({ bytes: start + sent, total });
    };
    if (bytes !== undefined && bytes.byteLength <= smallBytes) return bytes.subarray(start, end);
    let reader = this.#reader;
    if (reader?.isAt(start) !== true) {
      this.close();
      reader = new PieceReader(this.#chunks(start), start);
      this.#reader = reader;
      // Do not read a single-use stream until a node accepts the request, so that the caller can still use it after a
      // refusal.
      if (isRepeatable) await reader.prefill();
    }
    return {
      ...reader.piece(end, onActivity),
      onSent,
      // A getter, so that the Blob is sliced only for a browser's transport. The others do not use it.
      get blob() {
        return end === undefined ? blob : blob?.slice(start, end);
      },
    };
  }

  /** Releases the source, which stays open between pieces. */
  close(): void {
    this.#reader?.close();
  }

  /** Compares the digest that the node computed with the source's digest. @throws {DigestMismatch} if they differ. */
  verifyDigest(sha256: string): void {
    const expected = this.sha256 ?? sha256;
    if (sha256 !== expected)
      throw new DigestMismatch(`${this.#name} was corrupted on its way to the node; deposit it again`, {
        expected,
        actual: sha256,
      });
  }

  /** Yields the bytes from `start` on. Earlier bytes are read too, because a source can only be read from its start. */
  async *#chunks(start: number): AsyncGenerator<Uint8Array> {
    // The node checks a declared digest, so the bytes need not be hashed again.
    const needsHash = this.#declaredSha256 === undefined;
    if (needsHash) this.#sentPrefix = this.stop();
    const pass = needsHash ? new ReadPass(start === 0 ? undefined : this.#sentPrefix) : undefined;
    const ownsChunks = this.#source.bytes !== undefined || this.#source.blob !== undefined;
    this.#pass = pass;
    let count = 0;
    this.#wasOpened = true;
    try {
      for await (const chunk of this.#source.open()) {
        pass?.update(chunk);
        count += chunk.byteLength;
        if (count > (this.sizeBytes ?? count)) throw sizeMismatchError(this.sizeBytes, "more");
        if (count <= start || chunk.byteLength === 0) continue;
        const rest = chunk.subarray(Math.max(0, chunk.byteLength - (count - start)));
        // Copy the chunk, because many sources reuse their buffer while these bytes are still waiting to be sent.
        yield ownsChunks ? rest : new Uint8Array(rest);
      }
      if (count < (this.sizeBytes ?? count)) throw sizeMismatchError(this.sizeBytes, `only ${count}`);
      if (pass?.isSame === false)
        throw new Error(`${this.#name}: the source returned different bytes when it was read again`);
    } catch (error) {
      this.#failure.abort(error);
      throw error;
    }
    this.#sha256 ??= pass?.sha256;
  }
}

function sizeMismatchError(announced: number | undefined, found: string): RangeError {
  return new RangeError(`size: expected ${announced} bytes, but the source has ${found}`);
}

/** The length and hex digest of the first bytes of a source. */
export interface HashedPrefix {
  readonly count: number;
  readonly sha256: string;
}

/** Hashes one read of a source from its first byte. The read may stop at any point. */
class ReadPass {
  readonly #hash = newSha256();
  /** The prefix that this pass must reproduce. */
  readonly #expectedPrefix: HashedPrefix | undefined;
  readonly #prefixHash = newSha256();
  #count = 0;
  #sha256: string | undefined;
  #isSame: boolean | undefined;

  /** `expectedPrefix` is what an earlier pass read and partly uploaded. */
  constructor(expectedPrefix: HashedPrefix | undefined) {
    this.#expectedPrefix = expectedPrefix;
  }

  update(chunk: Uint8Array): void {
    if (this.#sha256 !== undefined || this.#isSame !== undefined) return; // this pass was abandoned partway
    this.#hash.update(chunk);
    const remaining = (this.#expectedPrefix?.count ?? 0) - this.#count;
    if (remaining > 0) this.#prefixHash.update(chunk.subarray(0, remaining));
    this.#count += chunk.byteLength;
  }

  /** The hex digest of all bytes read. Call it only at the end of the pass. */
  get sha256(): string {
    this.#sha256 ??= hexOf(this.#hash.digest());
    return this.#sha256;
  }

  get prefix(): HashedPrefix {
    return { count: this.#count, sha256: this.sha256 };
  }

  /** Whether this pass started with the same bytes as the previous pass. Call it only at the end of the pass. */
  get isSame(): boolean {
    this.#isSame ??=
      this.#expectedPrefix === undefined || hexOf(this.#prefixHash.digest()) === this.#expectedPrefix.sha256;
    return this.#isSame;
  }
}
