/** Reads a stream of chunks in pieces of a chosen size, and copies only the pieces that span chunks. */

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export class ByteReader implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Uint8Array> | Iterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);
  #scratch = Buffer.alloc(0);

  constructor(chunks: Chunks) {
    this.#chunks = Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]();
  }

  /** Returns the next `length` bytes, or fewer at the end. They are valid until the next `take`. */
  async take(length: number): Promise<Uint8Array> {
    if (length > 0 && this.#rest.length === 0) await this.isAtEnd();
    if (this.#rest.length >= length) return this.#advance(length);
    if (this.#scratch.length < length) this.#scratch = Buffer.allocUnsafe(length);
    let filled = 0;
    while (filled < length && !(await this.isAtEnd())) {
      const piece = this.#advance(length - filled);
      this.#scratch.set(piece, filled);
      filled += piece.length;
    }
    return this.#scratch.subarray(0, filled);
  }

  async skip(length: number): Promise<void> {
    for (let left = length; left > 0 && !(await this.isAtEnd());) left -= this.#advance(left).length;
  }

  async isAtEnd(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const next = await this.#chunks.next();
      if (next.done) return true;
      this.#rest = next.value;
    }
    return false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }

  #advance(length: number): Uint8Array {
    const piece = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(piece.length);
    return piece;
  }
}
