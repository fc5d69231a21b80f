import type { IdleTimer } from "./idle-timer.ts";

/** Reads the body of an answer in pieces, and gives up when nothing arrives for too long. */
export class BodyReader {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array<ArrayBuffer>> | undefined;
  readonly #startIdleTimer: () => IdleTimer;
  readonly #signal: AbortSignal | undefined;
  readonly #abort = () => this.cancel();

  constructor(response: Response, startIdleTimer: () => IdleTimer, signal: AbortSignal | undefined) {
    this.#reader = response.body?.getReader();
    this.#startIdleTimer = startIdleTimer;
    this.#signal = signal;
    if (signal?.aborted === true) this.cancel();
    else signal?.addEventListener("abort", this.#abort);
  }

  /**
   * Undefined at the end of the body. Time that the caller takes between two calls does not count.
   * @throws when the connection breaks or falls silent; the signal's reason.
   */
  async next(): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const idleTimer = this.#startIdleTimer();
    idleTimer.signal.addEventListener("abort", () => this.cancel()); // ends the read below
    try {
      const chunk = await this.#reader?.read();
      this.#signal?.throwIfAborted();
      idleTimer.signal.throwIfAborted();
      return chunk?.value;
    } finally {
      idleTimer.stop();
    }
  }

  /** Releases the connection; a read under way ends. */
  cancel(): void {
    this.#signal?.removeEventListener("abort", this.#abort);
    this.#reader?.cancel().catch(() => undefined); // broken already: as good as cancelled
  }
}
