import { hexOf, newSha256, parseSha256, sha256Of } from "../base/sha256.ts";
import { openSource, type Source } from "../base/source.ts";
import { DigestMismatch } from "../errors.ts";
import type { StreamedBody } from "../transport/request.ts";
import { KeepAliveStream, type OnActivity } from "./keep-alive-stream.ts";

/** The progress of a transfer. */
export interface Progress {
  /** The bytes sent so far; 0 again when a deposit begins anew. */
  readonly bytes: number;
  /** Undefined where the size is not known. */
  readonly total: number | undefined;
}

/** Sources in memory up to this size are sent in one piece. */
const smallBytes = 256 * 1024;

/** Sends a source over any number of attempts, and counts and hashes its bytes. */
export class UploadSource {
  /** Undefined where it is not known before the end. */
  readonly sizeBytes: number | undefined;
  readonly #name: string;
  readonly #source: ReturnType<typeof openSource>;
  readonly #onProgress: ((progress: Progress) => void) | undefined;
  readonly #failure = new AbortController();
  #declaredSha256: string | undefined;
  #sha256: string | undefined;
  /** What was read of it when a node got its beginning. Only the rest of the same bytes may follow. */
  #sentPrefix: HashedPrefix | undefined;
  #pass: ReadPass | undefined;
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

  /** In hex; undefined until every byte was read, unless it was declared. */
  get sha256(): string | undefined {
    return this.#declaredSha256 ?? this.#sha256;
  }

  /**
   * The digest to send before the bytes, so that the node refuses damaged ones. A Blob is read once more for it. Undefined
   * for a stream or a function without a given digest: a function may be costly, or have other bytes each time.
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

  /** Whether it can be sent from its beginning. */
  get canRestart(): boolean {
    return this.#source.isRepeatable || !this.#wasOpened;
  }

  /** Whether it can be opened more than once. */
  get isRepeatable(): boolean {
    return this.#source.isRepeatable;
  }

  /** Ends its reading, and answers what was read until now. */
  stop(): HashedPrefix | undefined {
    return this.#pass?.isSame === true ? this.#pass.prefix : this.#sentPrefix;
  }

  /** Whether it begins with these bytes, of which a node has some: only the rest of them needs to be sent then. */
  async resumeAfter(sentPrefix: HashedPrefix, signal: AbortSignal): Promise<boolean> {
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

  /** Also aborts when the source itself fails, which must not count as a node's failure. */
  signalWith(signal: AbortSignal | undefined): AbortSignal {
    return signal === undefined ? this.#failure.signal : AbortSignal.any([signal, this.#failure.signal]);
  }

  /**
   * The bytes from `start` on, for one attempt. Resolves when they can be sent, so that no node waits for a source that
   * is slow to begin, or must be read again up to there. `onActivity` is called with every piece; after the last one the
   * answer may take `workMs` longer.
   */
  async body(start: number, onActivity: OnActivity, workMs = 0): Promise<Uint8Array<ArrayBuffer> | StreamedBody> {
    const { bytes, blob, isRepeatable } = this.#source;
    const total = this.sizeBytes;
    const onSent = (sent: number) => {
      onActivity(start + sent === total ? workMs : 0);
      this.#onProgress?.({ bytes: start + sent, total });
    };
    if (bytes !== undefined && bytes.byteLength <= smallBytes) return bytes.subarray(start);
    const chunks = new KeepAliveStream(this.#chunks(start), onActivity);
    const close = () => chunks.close();
    // A stream is not read before a node wants it, so that the caller can still use it after a refusal.
    if (isRepeatable) await chunks.prefill();
    return { chunks, blob: start === 0 ? blob : blob?.slice(start), onSent, close };
  }

  /** All of it has arrived as these bytes. @throws {DigestMismatch} when they are others. */
  verifyDigest(sha256: string): void {
    const expected = this.sha256 ?? sha256;
    if (sha256 !== expected)
      throw new DigestMismatch(`${this.#name} was damaged on its way to the node; deposit it again`, {
        expected,
        actual: sha256,
      });
  }

  /** The bytes from `start` on; the earlier ones are read too, for the digest. */
  async *#chunks(start: number): AsyncGenerator<Uint8Array> {
    // A source in memory does not change, and was hashed before.
    const pass = this.#source.bytes ? undefined : new ReadPass(start === 0 ? undefined : this.#sentPrefix);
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
        // A copy, because many sources reuse their buffer while these bytes still wait for the network.
        yield pass === undefined ? rest : new Uint8Array(rest);
      }
      if (count < (this.sizeBytes ?? count)) throw sizeMismatchError(this.sizeBytes, `only ${count}`);
      if (pass?.isSame === false) throw new Error(`${this.#name}: its source had other bytes when it was read again`);
    } catch (error) {
      this.#failure.abort(error);
      throw error;
    } finally {
      if (pass?.isSame === true) this.#sentPrefix = pass.prefix;
    }
    this.#sha256 ??= pass?.sha256;
  }
}

function sizeMismatchError(announced: number | undefined, found: string): RangeError {
  return new RangeError(`size: ${announced} bytes were announced, and the source has ${found}`);
}

/** The first bytes of a source: how many, and their digest in hex. */
export interface HashedPrefix {
  readonly count: number;
  readonly sha256: string;
}

/** One reading of a source from its beginning, which may break off anywhere. */
class ReadPass {
  readonly #hash = newSha256();
  /** This one must begin with the same bytes. */
  readonly #expectedPrefix: HashedPrefix | undefined;
  readonly #prefixHash = newSha256();
  #count = 0;
  #sha256: string | undefined;
  #isSame: boolean | undefined;

  /** `expectedPrefix`: what a node has some of. */
  constructor(expectedPrefix: HashedPrefix | undefined) {
    this.#expectedPrefix = expectedPrefix;
  }

  update(chunk: Uint8Array): void {
    if (this.#sha256 !== undefined || this.#isSame !== undefined) return; // it was given up in the middle
    this.#hash.update(chunk);
    const remaining = (this.#expectedPrefix?.count ?? 0) - this.#count;
    if (remaining > 0) this.#prefixHash.update(chunk.subarray(0, remaining));
    this.#count += chunk.byteLength;
  }

  /** The digest of all bytes in hex; call it only at the end. */
  get sha256(): string {
    this.#sha256 ??= hexOf(this.#hash.digest());
    return this.#sha256;
  }

  get prefix(): HashedPrefix {
    return { count: this.#count, sha256: this.sha256 };
  }

  /** Whether it began with the bytes of the former reading; call it only at the end. */
  get isSame(): boolean {
    this.#isSame ??=
      this.#expectedPrefix === undefined || hexOf(this.#prefixHash.digest()) === this.#expectedPrefix.sha256;
    return this.#isSame;
  }
}
