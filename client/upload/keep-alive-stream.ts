/**
 * Keeps an upload alive while its source stalls, as a pipe from `sort` does. It holds back the most recent bytes and
 * sends them one at a time during a stall, so that the node does not time out.
 */

/** How many bytes are held back: enough for a stall of several days. */
const reserveBytes = 64 * 1024;
/** Much shorter than a node's idle timeout. */
const keepAliveMs = 5000;

/** Yields the chunks of a source. The last byte is sent only after the source has ended without an error. */
export class KeepAliveStream implements AsyncIterable<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #onActivity: OnActivity;
  readonly #buffer: Uint8Array[] = [];
  #bufferedBytes = 0;
  #next: Promise<IteratorResult<Uint8Array>> | undefined;

  constructor(source: AsyncIterable<Uint8Array>, onActivity: OnActivity = () => undefined) {
    this.#source = source[Symbol.asyncIterator]();
    this.#onActivity = onActivity;
  }

  /** Resolves when the reserve is full or the source has ended. */
  async prefill(): Promise<void> {
    while (this.#bufferedBytes < reserveBytes) {
      const { done, value } = await this.#read();
      if (done === true) return;
      this.#push(value);
    }
  }

  /** Closes the source without reading the rest. */
  close(): void {
    this.#source.return?.()?.catch(() => undefined); // an error is irrelevant at this point
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for (;;) {
      this.#onActivity(Number.POSITIVE_INFINITY); // suspend the idle timeout while waiting for the source
      while (await this.#isStalled()) if (this.#bufferedBytes > 1) yield this.#take(1);
      const { done, value } = await this.#read();
      this.#onActivity();
      if (done === true) break;
      this.#push(value);
      while (this.#bufferedBytes - (this.#buffer[0]?.byteLength ?? 0) >= reserveBytes) yield this.#take();
    }
    while (this.#buffer.length > 0) yield this.#take();
  }

  /** Returns the next chunk. After the end of the source, keeps returning `done`. */
  async #read(): Promise<IteratorResult<Uint8Array>> {
    this.#next ??= this.#source.next();
    const result = await this.#next;
    if (result.done !== true) this.#next = undefined;
    return result;
  }

  async #isStalled(): Promise<boolean> {
    this.#next ??= this.#source.next();
    const next = this.#next;
    return await new Promise((resolve) => {
      const timer = setTimeout(() => resolve(true), keepAliveMs);
      const onSettled = () => {
        clearTimeout(timer);
        resolve(false);
      };
      next.then(onSettled, onSettled);
    });
  }

  #push(chunk: Uint8Array): void {
    if (chunk.byteLength === 0) return;
    this.#buffer.push(chunk);
    this.#bufferedBytes += chunk.byteLength;
  }

  #take(bytes = Number.POSITIVE_INFINITY): Uint8Array {
    const first = this.#buffer.shift() ?? new Uint8Array();
    const taken = first.subarray(0, bytes);
    if (taken.byteLength < first.byteLength) this.#buffer.unshift(first.subarray(bytes));
    this.#bufferedBytes -= taken.byteLength;
    return taken;
  }
}

/** Reports that bytes were sent or received. The next bytes may take `graceMs` longer than the idle timeout. */
export type OnActivity = (graceMs?: number) => void;
