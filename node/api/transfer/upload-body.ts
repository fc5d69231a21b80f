/**
 * Exposes an HTTP request body as an async iterable of chunks. It handles backpressure, `100 Continue`, the idle
 * timeout, size limits and digests, and rechecks the credentials before the last chunk.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { markTransient } from "../../base/transient-buffers.ts";
import type { Body } from "../../service/request/file-requests.ts";
import type { EventLoopThrottle } from "../admission/event-loop-throttle.ts";
import type { CredentialGuard } from "../exchange.ts";
import { type DeclaredDigest, verifyDigests } from "../headers/repr-digest.ts";
import { ChunkGatherer } from "./chunk-gatherer.ts";

export interface UploadBodyOptions {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The maximum size, and the error for exceeding it. Omitted if the consumer enforces its own limit. */
  readonly limit?: { readonly maxBytes: number; readonly tooLarge: () => DepositoError };
  /** How long to wait for the client's next bytes. */
  readonly idleMs: number;
  readonly clock: Clock;
  /** Interleaves the reading of concurrent bodies. Omitted for small bodies. */
  readonly throttle?: Pick<EventLoopThrottle, "next"> | undefined;
  /** Declared digests that the consumer does not verify itself. */
  readonly digests?: readonly DeclaredDigest[] | undefined;
  /** Confirmed before the last bytes are passed on. Omitted if the request needs no credentials. */
  readonly access?: CredentialGuard | undefined;
}

/**
 * A request body that can be read once. Chunks are read on demand, so a waiting body holds only one chunk in memory.
 * Reading fails with `upload-aborted` if the client disconnects, `upload-timeout` if it pauses too long, or the error
 * from `tooLarge`. Time spent by the consumer does not count towards the timeout.
 */
export class UploadBody implements Body {
  readonly #options: UploadBodyOptions;
  #receivedBytes = 0;
  #clientWaitMs = 0;
  #continued = false;
  #ended = false;
  #failure: DepositoError | undefined;
  #wake: (() => void) | undefined;
  #wantedBytes = (): number => 1;
  readonly #gathered = new ChunkGatherer();
  #lastArrivalMs = 0;

  constructor(options: UploadBodyOptions) {
    this.#options = options;
  }

  /** Whether the client waits for `100 Continue` before it sends the body. */
  get awaitsContinue(): boolean {
    return !this.#continued && expectsContinue(this.#options.request);
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /** How long this node has waited for the client's bytes. */
  get clientWaitMs(): number {
    return this.#clientWaitMs;
  }

  /** Sends `100 Continue` if the client is waiting for it. Idempotent. */
  sendContinue(): void {
    if (this.awaitsContinue) this.#options.response.writeContinue();
    this.#continued = true;
  }

  takeBuffered(): Uint8Array | undefined {
    const { request, digests = [], access } = this.#options;
    const isComplete = this.#receivedBytes === 0 && !request.destroyed && !this.awaitsContinue && this.#isFullyBuffered;
    if (!isComplete || digests.length > 0 || access?.isFresh() === false) return undefined;
    const chunks = [...this.#bufferedChunks()];
    return chunks.length === 1 ? chunks[0] : Buffer.concat(chunks);
  }

  gather(wantedBytes: () => number): void {
    this.#wantedBytes = wantedBytes;
  }

  [Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    const { digests = [] } = this.#options;
    return digests.length === 0 ? this.#bytes() : verifyDigests(this.#bytes(), digests);
  }

  async *#bytes(): AsyncGenerator<Uint8Array, void, undefined> {
    this.sendContinue();
    const { request } = this.#options;
    if (request.readableEnded) return; // an empty body emits no end
    // A destroyed request never emits `end`, even if its whole body has arrived.
    if (request.destroyed) throw aborted();
    if (this.#isFullyBuffered) {
      await this.#options.access?.confirm(); // the credentials may have been replaced in the meantime
      return yield* this.#bufferedChunks();
    }
    const onEnd = (): void => this.#end();
    const onClose = (): void => this.#fail(aborted);
    request.pause().on("data", this.#onData).on("end", onEnd).on("error", onClose).on("close", onClose);
    const { access } = this.#options;
    const stopWatch = access?.watch();
    let isConfirmed = access === undefined;
    try {
      for (;;) {
        const chunk = await this.#next();
        if (!isConfirmed && (chunk === undefined || this.#isFullyRead)) {
          await access?.confirm();
          isConfirmed = true;
        }
        if (chunk === undefined) return;
        yield chunk;
      }
    } finally {
      stopWatch?.();
      request.off("data", this.#onData).off("end", onEnd).off("error", onClose).off("close", onClose);
      // Otherwise the stream would stay paused for whoever reads or discards the rest.
      if (request.listenerCount("data") > 0 || this.#options.response.headersSent) request.resume();
    }
  }

  /**
   * Yields the chunks that are already buffered; a small body usually arrives with the headers. A single `read` may not
   * return all of them.
   */
  *#bufferedChunks(): Generator<Uint8Array, void, undefined> {
    const { request } = this.#options;
    for (let bytes: Uint8Array | null = request.read(); bytes !== null; bytes = request.read())
      yield this.#countChunk(bytes);
    if (!request.complete) request.resume(); // the end of the stream must still be consumed
  }

  /**
   * Whether the whole body has arrived. `node:http` sets `complete` only after it has passed on the last bytes of a
   * packet.
   */
  get #isFullyBuffered(): boolean {
    const { complete, readableLength, headers } = this.#options.request;
    return complete || (readableLength > 0 && readableLength === Number(headers["content-length"]));
  }

  /** Whether the last chunk that was read ends the body. */
  get #isFullyRead(): boolean {
    const { complete, readableLength, headers } = this.#options.request;
    return readableLength === 0 && (complete || this.#receivedBytes === Number(headers["content-length"]));
  }

  readonly #onData = (chunk: Uint8Array): void => {
    const { request, clock } = this.#options;
    const wantedBytes = this.#wantedBytes();
    const rest = this.#gathered.add(chunk, wantedBytes);
    this.#lastArrivalMs = clock.monotonicMs();
    if (!this.#gathered.has(wantedBytes)) return;
    request.pause();
    if (rest !== undefined) request.unshift(rest);
    this.#wake?.();
  };

  async #next(): Promise<Uint8Array | undefined> {
    const { request, throttle } = this.#options;
    // Bytes that have arrived wait in the stream, because it would read more once they are taken.
    const hasArrived = request.readableLength > 0;
    if (hasArrived) await throttle?.next();
    if (!this.#ended && this.#failure === undefined) {
      request.resume();
      await this.#wait();
    }
    if (!this.#gathered.isEmpty) {
      if (!hasArrived) await throttle?.next();
      return this.#countChunk(this.#gathered.take());
    }
    if (this.#failure === undefined) return undefined;
    // Read even after a failure, because a resumable upload keeps every byte that arrived.
    const chunk = request.read() as Uint8Array | null;
    if (chunk === null) throw this.#failure;
    return this.#countChunk(chunk);
  }

  #countChunk(chunk: Uint8Array): Uint8Array {
    const { limit } = this.#options;
    this.#receivedBytes += chunk.byteLength;
    if (limit !== undefined && this.#receivedBytes > limit.maxBytes) throw limit.tooLarge();
    return markTransient(chunk);
  }

  /** Resolves when enough has been gathered, or the body has ended or failed. */
  #wait(): Promise<void> {
    const { clock, idleMs } = this.#options;
    const startMs = clock.monotonicMs();
    return new Promise<void>((resolve) => {
      const check = (): void => {
        const remainingMs = this.#lastArrivalMs + idleMs - clock.monotonicMs();
        if (this.#lastArrivalMs > startMs && remainingMs > 0) cancel = clock.after(remainingMs, check);
        else this.#fail(() => timedOut(idleMs));
      };
      let cancel = clock.after(idleMs, check);
      this.#wake = () => {
        cancel();
        this.#clientWaitMs += clock.monotonicMs() - startMs;
        this.#wake = undefined;
        resolve();
      };
    });
  }

  #end(): void {
    this.#ended = true;
    this.#wake?.();
  }

  #fail(failure: () => DepositoError): void {
    if (this.#ended || this.#failure !== undefined) return;
    this.#failure = failure();
    this.#options.request.pause().off("data", this.#onData);
    this.#wake?.();
  }
}

/** Any other `Expect` value is handled before a route sees the request. HTTP/1.0 has no `Expect`. */
export function expectsContinue(request: IncomingMessage): boolean {
  return request.headers.expect !== undefined && request.httpVersion === "1.1";
}

function aborted(): DepositoError {
  return new DepositoError("upload-aborted", "the client disconnected before sending the whole body");
}

function timedOut(idleMs: number): DepositoError {
  return new DepositoError("upload-timeout", `no bytes of the body arrived for ${idleMs} ms`);
}
