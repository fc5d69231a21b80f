/** Cuts one read of a source into consecutive pieces, so that the source is not opened again for each request. */

import { KeepAliveStream, type OnActivity } from "./keep-alive-stream.ts";

export class PieceReader {
  readonly #stream: KeepAliveStream;
  readonly #chunks: AsyncIterator<Uint8Array>;
  #offset: number;
  /** The part of the last chunk that belongs to the next piece. */
  #rest: Uint8Array | undefined;
  #onActivity: OnActivity | undefined;
  #isInPiece = false;
  #isClosed = false;

  /** `source` yields the bytes from `offset` on. */
  constructor(source: AsyncIterable<Uint8Array>, offset: number) {
    this.#stream = new KeepAliveStream(source, (graceMs) => this.#onActivity?.(graceMs));
    this.#chunks = this.#stream[Symbol.asyncIterator]();
    this.#offset = offset;
  }

  /** Whether the next piece would start at `offset`. */
  isAt(offset: number): boolean {
    return !this.#isClosed && this.#offset === offset;
  }

  prefill(): Promise<void> {
    return this.#stream.prefill();
  }

  /**
   * Returns the bytes up to `end`, or all the rest. Closing a piece that was read only in part closes the source too.
   */
  piece(end: number | undefined, onActivity: OnActivity): { chunks: AsyncIterable<Uint8Array>; close: () => void } {
    const piece = { end: end ?? Number.POSITIVE_INFINITY, isClosed: false };
    this.#onActivity = onActivity;
    const close = () => {
      piece.isClosed = true;
      if (this.#isInPiece || end === undefined) this.close();
    };
    return { chunks: this.#read(piece), close };
  }

  close(): void {
    this.#isClosed = true;
    this.#stream.close();
  }

  async *#read(piece: { readonly end: number; readonly isClosed: boolean }): AsyncGenerator<Uint8Array> {
    // A transport may go on reading after its request has ended, and must not take the next piece's bytes.
    while (!piece.isClosed && this.#offset < piece.end) {
      this.#isInPiece = true;
      const chunk: Uint8Array | undefined = this.#rest ?? (await this.#chunks.next()).value;
      if (chunk === undefined) return;
      const count = Math.min(chunk.byteLength, piece.end - this.#offset);
      this.#rest = count < chunk.byteLength ? chunk.subarray(count) : undefined;
      this.#offset += count;
      this.#isInPiece = this.#offset < piece.end;
      yield chunk.subarray(0, count);
    }
  }
}
