/** How much is held back: enough for days of silence, one byte at a time. */
const reserveBytes = 64 * 1024;
/** Much shorter than a node waits for the next byte. */
const keepAliveMs = 5000;

/**
 * The pieces of a source that may pause, such as a pipe from `sort`. The last bytes are held back, and sent one by one
 * while the source pauses, so that the node does not time out. The last byte is sent only after the source has ended
 * without an error.
 */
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

  /** Resolves when there are bytes to begin with, or the source has ended. */
  async prefill(): Promise<void> {
    while (this.#bufferedBytes < reserveBytes) {
      const { done, value } = await this.#read();
      if (done === true) return;
      this.#push(value);
    }
  }

  /** Ends the source without reading the rest. */
  close(): void {
    this.#source.return?.()?.catch(() => undefined); // its failure matters no more
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for (;;) {
      this.#onActivity(Number.POSITIVE_INFINITY); // the node is not waited for meanwhile
      while (await this.#isStalled()) if (this.#bufferedBytes > 1) yield this.#take(1);
      const { done, value } = await this.#read();
      this.#onActivity();
      if (done === true) break;
      this.#push(value);
      while (this.#bufferedBytes - (this.#buffer[0]?.byteLength ?? 0) >= reserveBytes) yield this.#take();
    }
    while (this.#buffer.length > 0) yield this.#take();
  }

  /** The next piece; after the end it returns the end again. */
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

/** Called when bytes have moved; the next ones may take `graceMs` longer than usual. */
export type OnActivity = (graceMs?: number) => void;
