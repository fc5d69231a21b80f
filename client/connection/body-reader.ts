/** Reads a response body chunk by chunk, with an idle timeout. Downloads and the event stream use it. */

import type { IncomingResponse } from "../transport/request.ts";
import type { IdleTimer } from "./idle-timer.ts";

export class BodyReader {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array<ArrayBuffer>> | undefined;
  readonly #startIdleTimer: () => IdleTimer;
  readonly #signal: AbortSignal | undefined;
  readonly #abort = () => this.cancel();

  constructor(response: IncomingResponse, startIdleTimer: () => IdleTimer, signal: AbortSignal | undefined) {
    this.#reader = response.body?.getReader();
    this.#startIdleTimer = startIdleTimer;
    this.#signal = signal;
    if (signal?.aborted === true) this.cancel();
    else signal?.addEventListener("abort", this.#abort);
  }

  /**
   * Returns the next chunk, or undefined at the end. Time between two calls does not count towards the idle timeout.
   * @throws if the connection breaks or times out; the signal's reason.
   */
  async next(): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const idleTimer = this.#startIdleTimer();
    idleTimer.signal.addEventListener("abort", () => this.cancel()); // unblocks the read below
    try {
      const chunk = await this.#reader?.read();
      this.#signal?.throwIfAborted();
      idleTimer.signal.throwIfAborted();
      return chunk?.value;
    } finally {
      idleTimer.stop();
    }
  }

  /** Releases the connection and ends any pending read. */
  cancel(): void {
    this.#signal?.removeEventListener("abort", this.#abort);
    this.#reader?.cancel().catch(() => undefined); // a broken stream needs no cancelling
  }
}
