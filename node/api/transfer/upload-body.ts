import type { IncomingMessage, ServerResponse } from "node:http";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { markTransient } from "../../base/transient-buffers.ts";
import type { Body } from "../../service/request/file-requests.ts";
import type { EventLoopThrottle } from "../admission/event-loop-throttle.ts";
import type { CredentialGuard } from "../exchange.ts";
import { type DeclaredDigest, verifyDigests } from "../headers/repr-digest.ts";

export interface UploadBodyOptions {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The most bytes, and the error for more; left out where the reader has a limit of its own. */
  readonly limit?: { readonly maxBytes: number; readonly tooLarge: () => DepositoError };
  /** The longest pause of the client while bytes are awaited. */
  readonly idleMs: number;
  readonly clock: Clock;
  /** Lets many bodies be read in turns; left out for small ones. */
  readonly throttle?: Pick<EventLoopThrottle, "next"> | undefined;
  /** What the request states of these bytes, where their reader does not check it. */
  readonly digests?: readonly DeclaredDigest[] | undefined;
  /** Confirmed before the last bytes are passed on; left out if the request needs no credentials. */
  readonly access?: CredentialGuard | undefined;
}

/**
 * The body of a request, to be read once. Reading begins with the request for the first chunk, and pauses while a chunk
 * waits here, so a waiting body takes one chunk of memory. Ends with `upload-aborted` when the client leaves,
 * `upload-timeout` when it pauses too long, or the error of `tooLarge`. The time that the reader takes does not count
 * against the client.
 */
export class UploadBody implements Body {
  readonly #options: UploadBodyOptions;
  #receivedBytes = 0;
  #clientWaitMs = 0;
  #continued = false;
  #ended = false;
  #failure: DepositoError | undefined;
  #wake: (() => void) | undefined;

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

  /** Tells a waiting client to send the body; may be called twice. */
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

  [Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    const { digests = [] } = this.#options;
    return digests.length === 0 ? this.#bytes() : verifyDigests(this.#bytes(), digests);
  }

  async *#bytes(): AsyncGenerator<Uint8Array, void, undefined> {
    this.sendContinue();
    const { request } = this.#options;
    if (request.readableEnded) return; // an empty body emits no end
    // Even if all of it has arrived: its end would never be emitted.
    if (request.destroyed) throw aborted();
    if (this.#isFullyBuffered) {
      await this.#options.access?.confirm(); // the credentials may have been replaced meanwhile
      return yield* this.#bufferedChunks();
    }
    const onReadable = (): void => this.#wake?.();
    const onEnd = (): void => this.#end();
    const onClose = (): void => this.#fail(aborted);
    request.on("readable", onReadable).on("end", onEnd).on("error", onClose).on("close", onClose);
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
      request.off("readable", onReadable).off("end", onEnd).off("error", onClose).off("close", onClose);
    }
  }

  /**
   * The chunks that are here already: a small body usually arrives with the header fields. One `read` may not return
   * all of it.
   */
  *#bufferedChunks(): Generator<Uint8Array, void, undefined> {
    const { request } = this.#options;
    for (let bytes: Uint8Array | null = request.read(); bytes !== null; bytes = request.read())
      yield this.#countChunk(bytes);
    if (!request.complete) request.resume(); // its end is still to be read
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

  async #next(): Promise<Uint8Array | undefined> {
    const { request, throttle } = this.#options;
    for (;;) {
      if (request.readableLength > 0) await throttle?.next();
      // Read even after a failure, because an upload in parts keeps all bytes that have arrived.
      const chunk = request.read() as Uint8Array | null;
      if (chunk !== null) return this.#countChunk(chunk);
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#ended) return undefined;
      await this.#wait();
    }
  }

  #countChunk(chunk: Uint8Array): Uint8Array {
    const { limit } = this.#options;
    this.#receivedBytes += chunk.byteLength;
    if (limit !== undefined && this.#receivedBytes > limit.maxBytes) throw limit.tooLarge();
    return markTransient(chunk);
  }

  #wait(): Promise<void> {
    const { clock, idleMs } = this.#options;
    const startMs = clock.monotonicMs();
    return new Promise<void>((resolve) => {
      const cancel = clock.after(idleMs, () => this.#fail(() => timedOut(idleMs)));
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
    if (!this.#ended) this.#failure ??= failure();
    this.#wake?.();
  }
}

/** `node:http` refuses every other expectation before a route sees the request; HTTP/1.0 has none. */
export function expectsContinue(request: IncomingMessage): boolean {
  return request.headers.expect !== undefined && request.httpVersion === "1.1";
}

function aborted(): DepositoError {
  return new DepositoError("upload-aborted", "the client went away before its last byte");
}

function timedOut(idleMs: number): DepositoError {
  return new DepositoError("upload-timeout", `no byte of the body came for ${idleMs} ms`);
}
