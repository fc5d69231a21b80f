import { BodyReader } from "../connection/body-reader.ts";
import { networkError } from "../connection/classify-error.ts";
import type { Connection } from "../connection/connection.ts";
import { type OpenResponse, requireFile } from "../connection/response-checks.ts";
import type { RetryPolicy } from "../connection/retry-policy.ts";
import { unexpectedResponse } from "../errors.ts";

export interface ResumableReaderOptions {
  readonly connection: Connection;
  readonly path: string;
  /** The entity tag, so that bytes of another version are never mixed in. */
  readonly etag: string;
  /** The first answer and its range; `end` is exclusive. */
  readonly first: OpenResponse;
  readonly start: number;
  readonly end: number;
  readonly signal: AbortSignal | undefined;
}

/** Reads the bytes of one version of a file, from another node after each failure. */
export class ResumableReader {
  readonly #options: ResumableReaderOptions;
  /** Also ends requests to another node. */
  readonly #cancellation = new AbortController();
  /** The caller's, too. */
  readonly #signal: AbortSignal;
  #endpoint = "";
  #body: BodyReader | undefined;
  /** Renewed whenever bytes arrive. */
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

  /** Undefined after the last byte. @throws {DepositoProblem} {NodesUnreachable}, the signal's reason. */
  async next(): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const { connection, end } = this.#options;
    const signal = this.#signal;
    while (this.#offset < end) {
      const readStartMs = performance.now();
      try {
        const chunk = await this.#body?.next();
        if (chunk === undefined) throw new Error(`the answer ended before byte ${end}`);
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

  /** Drops the rest. */
  cancel(): void {
    this.#cancellation.abort();
  }

  #attach({ response, endpoint }: OpenResponse): void {
    this.#body?.cancel();
    const { connection } = this.#options;
    this.#endpoint = endpoint;
    this.#body = new BodyReader(response, () => connection.startIdleTimer(endpoint), this.#signal);
  }

  /** Continues at the same offset, at another node if there is one. */
  async #resume(): Promise<void> {
    const { connection, path, etag, end } = this.#options;
    const headers = { range: `bytes=${this.#offset}-${end - 1}`, "if-match": etag };
    const check = (open: OpenResponse) => {
      requireFile(open);
      if (open.response.headers.get("content-range")?.startsWith(`bytes ${this.#offset}-`) === true) return;
      throw unexpectedResponse(open.response, open.endpoint, `not the bytes from ${this.#offset} on`);
    };
    this.#attach(await connection.open({ method: "GET", path, headers, signal: this.#signal }, check));
  }
}
