import { DigestMismatch } from "./errors.ts";
import { givenSha256, hexOf, newSha256, sha256Of } from "./sha256.ts";
import { openSource, type Source } from "./source.ts";
import { SteadyPieces } from "./steady-pieces.ts";
import type { StreamedBody } from "./transport/request.ts";

/** The progress of a transfer. */
export interface Progress {
  /** The bytes sent so far; 0 again when a deposit begins anew. */
  readonly bytes: number;
  /** Undefined where the size is not known. */
  readonly total: number | undefined;
}

/** Called when bytes have moved; the next ones may take `graceMs` longer than usual. */
export type Moved = (graceMs?: number) => void;

/** Sources in memory up to this size are sent in one piece. */
const smallBytes = 256 * 1024;

/** Sends a source over any number of attempts, and counts and hashes its bytes. */
export class SentSource {
  /** Undefined where it is not known before the end. */
  readonly sizeBytes: number | undefined;
  readonly #name: string;
  readonly #source: ReturnType<typeof openSource>;
  readonly #onProgress: ((progress: Progress) => void) | undefined;
  readonly #failure = new AbortController();
  #declaredSha256: string | undefined;
  #sha256: string | undefined;
  /** What was read of it when a node got its beginning. Only the rest of the same bytes may follow. */
  #begun: Beginning | undefined;
  #reading: Reading | undefined;
  #isTouched = false;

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
    this.#declaredSha256 = givenSha256(options.sha256) ?? (bytes && sha256Of(bytes));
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
    for await (const piece of this.#source.open()) {
      signal?.throwIfAborted();
      hash.update(piece);
    }
    this.#declaredSha256 = hexOf(hash.digest());
    return this.#declaredSha256;
  }

  /** Whether it can be sent from its beginning. */
  get isWhole(): boolean {
    return this.#source.isRepeatable || !this.#isTouched;
  }

  /** Whether it can be opened more than once. */
  get isRepeatable(): boolean {
    return this.#source.isRepeatable;
  }

  /** Ends its reading, and answers what was read until now. */
  stop(): Beginning | undefined {
    return this.#reading?.isSame === true ? this.#reading.beginning : this.#begun;
  }

  /** Whether it begins with these bytes, of which a node has some: only the rest of them needs to be sent then. */
  async goesOn(begun: Beginning, signal: AbortSignal): Promise<boolean> {
    const hash = newSha256();
    let left = begun.count;
    for await (const piece of this.#source.open()) {
      signal.throwIfAborted();
      hash.update(piece.subarray(0, left));
      left -= Math.min(left, piece.byteLength);
      if (left === 0) break;
    }
    const isSame = left === 0 && hexOf(hash.digest()) === begun.sha256;
    if (isSame) this.#begun = begun;
    return isSame;
  }

  /** Also aborts when the source itself fails, which must not count as a node's failure. */
  signalWith(signal: AbortSignal | undefined): AbortSignal {
    return signal === undefined ? this.#failure.signal : AbortSignal.any([signal, this.#failure.signal]);
  }

  /**
   * The bytes from `start` on, for one attempt. Resolves when they can be sent, so that no node waits for a source that
   * is slow to begin, or must be read again up to there. `onMoved` is called with every piece; after the last one the
   * answer may take `workMs` longer.
   */
  async body(start: number, onMoved: Moved, workMs = 0): Promise<Uint8Array<ArrayBuffer> | StreamedBody> {
    const { bytes, blob, isRepeatable } = this.#source;
    const total = this.sizeBytes;
    const onSent = (sent: number) => {
      onMoved(start + sent === total ? workMs : 0);
      this.#onProgress?.({ bytes: start + sent, total });
    };
    if (bytes !== undefined && bytes.byteLength <= smallBytes) return bytes.subarray(start);
    const pieces = new SteadyPieces(this.#pieces(start), onMoved);
    const close = () => pieces.close();
    // A stream is not read before a node wants it, so that the caller can still use it after a refusal.
    if (isRepeatable) await pieces.gather();
    return { pieces, blob: start === 0 ? blob : blob?.slice(start), onSent, close };
  }

  /** All of it has arrived as these bytes. @throws {DigestMismatch} when they are others. */
  confirm(sha256: string): void {
    const expected = this.sha256 ?? sha256;
    if (sha256 !== expected)
      throw new DigestMismatch(`${this.#name} was damaged on its way to the node; deposit it again`, {
        expected,
        actual: sha256,
      });
  }

  /** The bytes from `start` on; the earlier ones are read too, for the digest. */
  async *#pieces(start: number): AsyncGenerator<Uint8Array> {
    // A source in memory does not change, and was hashed before.
    const reading = this.#source.bytes ? undefined : new Reading(start === 0 ? undefined : this.#begun);
    this.#reading = reading;
    let count = 0;
    this.#isTouched = true;
    try {
      for await (const piece of this.#source.open()) {
        reading?.update(piece);
        count += piece.byteLength;
        if (count > (this.sizeBytes ?? count)) throw otherSize(this.sizeBytes, "more");
        if (count <= start || piece.byteLength === 0) continue;
        const rest = piece.subarray(Math.max(0, piece.byteLength - (count - start)));
        // A copy, because many sources reuse their buffer while these bytes still wait for the network.
        yield reading === undefined ? rest : new Uint8Array(rest);
      }
      if (count < (this.sizeBytes ?? count)) throw otherSize(this.sizeBytes, `only ${count}`);
      if (reading?.isSame === false)
        throw new Error(`${this.#name}: its source had other bytes when it was read again`);
    } catch (error) {
      this.#failure.abort(error);
      throw error;
    } finally {
      if (reading?.isSame === true) this.#begun = reading.beginning;
    }
    this.#sha256 ??= reading?.sha256;
  }
}

function otherSize(announced: number | undefined, found: string): RangeError {
  return new RangeError(`size: ${announced} bytes were announced, and the source has ${found}`);
}

/** The first bytes of a source: how many, and their digest in hex. */
export interface Beginning {
  readonly count: number;
  readonly sha256: string;
}

/** One reading of a source from its beginning, which may break off anywhere. */
class Reading {
  readonly #hash = newSha256();
  /** This one must begin with the same bytes. */
  readonly #before: Beginning | undefined;
  readonly #again = newSha256();
  #count = 0;
  #sha256: string | undefined;
  #isSame: boolean | undefined;

  /** `before`: what a node has some of. */
  constructor(before: Beginning | undefined) {
    this.#before = before;
  }

  update(piece: Uint8Array): void {
    if (this.#sha256 !== undefined || this.#isSame !== undefined) return; // it was given up in the middle
    this.#hash.update(piece);
    const left = (this.#before?.count ?? 0) - this.#count;
    if (left > 0) this.#again.update(piece.subarray(0, left));
    this.#count += piece.byteLength;
  }

  /** The digest of all bytes in hex; call it only at the end. */
  get sha256(): string {
    this.#sha256 ??= hexOf(this.#hash.digest());
    return this.#sha256;
  }

  get beginning(): Beginning {
    return { count: this.#count, sha256: this.sha256 };
  }

  /** Whether it began with the bytes of the former reading; call it only at the end. */
  get isSame(): boolean {
    this.#isSame ??= this.#before === undefined || hexOf(this.#again.digest()) === this.#before.sha256;
    return this.#isSame;
  }
}
