/**
 * Reads the body of a download. If the connection fails, it resumes at the same offset on another node with a `Range`
 * request. `Retrieval` is built on it.
 */

import { BodyReader } from "../connection/body-reader.ts";
import { networkError } from "../connection/classify-error.ts";
import type { Connection } from "../connection/connection.ts";
import { type OpenResponse, requireFile } from "../connection/response-checks.ts";
import type { RetryPolicy } from "../connection/retry-policy.ts";
import { unexpectedResponse } from "../errors.ts";

export interface ResumableReaderOptions {
  readonly connection: Connection;
  readonly path: string;
  /** Sent as `If-Match` when resuming, so that bytes of another version are never mixed in. */
  readonly etag: string;
  /** The initial response, which covers the bytes from `start` to `end` (exclusive). */
  readonly first: OpenResponse;
  readonly start: number;
  readonly end: number;
  readonly signal: AbortSignal | undefined;
}

/** Reads one version of a file across any number of connections. */
export class ResumableReader {
  readonly #options: ResumableReaderOptions;
  /** Aborted by `cancel`. Also aborts a pending request to resume. */
  readonly #cancellation = new AbortController();
  /** Aborts on `cancel` or with the caller's signal. */
  readonly #signal: AbortSignal;
  #endpoint = "";
  #body: BodyReader | undefined;
  /** Reset whenever bytes arrive. */
  #retryPolicy: RetryPolicy;
  #offset: number;

  constructor(options: ResumableReaderOptions) {
    this.#options = options;
    this.#retryPolicy = options.connection.retryPolicy();
    this.#offset = options.start;
    const { signal } = this.#cancellation;
    this.#signal = options.signal === undefined ? signal : AbortSignal.any([options.signal, signal]);
    this.#attach(options.first);
  }

  /**
   * Returns the next chunk, or undefined after the last byte.
   * @throws {DepositoProblem} {NodesUnreachable}, the signal's reason.
   */
  async next(): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const { connection, end } = this.#options;
    const signal = this.#signal;
    while (this.#offset < end) {
      const readStartMs = performance.now();
      try {
        const chunk = await this.#body?.next();
        if (chunk === undefined) throw new Error(`the response ended before byte ${end}`);
        this.#offset += chunk.byteLength;
        this.#retryPolicy = connection.retryPolicy();
        return chunk;
      } catch (thrown) {
        signal?.throwIfAborted();
        const failure = { endpoint: this.#endpoint, error: networkError(thrown) };
        await connection.failOver({ ...failure, idleMs: performance.now() - readStartMs }, this.#retryPolicy, {
          signal,
        });
        await this.#resume();
      }
    }
    this.cancel();
    return undefined;
  }

  /** Stops the download and discards the remaining bytes. */
  cancel(): void {
    this.#cancellation.abort();
  }

  #attach({ response, endpoint }: OpenResponse): void {
    this.#body?.cancel();
    const { connection } = this.#options;
    this.#endpoint = endpoint;
    this.#body = new BodyReader(response, () => connection.startIdleTimer(endpoint), this.#signal);
  }

  /** Continues at the same offset, on another node if there is one. */
  async #resume(): Promise<void> {
    const { connection, path, etag, end } = this.#options;
    const headers = { range: `bytes=${this.#offset}-${end - 1}`, "if-match": etag };
    const check = (open: OpenResponse) => {
      requireFile(open);
      if (open.response.headers.get("content-range")?.startsWith(`bytes ${this.#offset}-`) === true) return;
      throw unexpectedResponse(open.response, open.endpoint, `without the range that starts at byte ${this.#offset}`);
    };
    this.#attach(await connection.open({ method: "GET", path, headers, signal: this.#signal }, check));
  }
}
