/**
 * One HTTP request and its response, with a deadline that grows with progress. The store has a credit of time: waiting
 * for it uses the credit up, and each byte earns some back. So a store that stalls or trickles is cut off, while a
 * transfer of any size can finish, and time spent by a slow reader or on the rate limit does not count.
 */

import type { ClientRequest, IncomingMessage } from "node:http";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import { noRateLimit, type RateLimit } from "../types.ts";
import { WrongSetting } from "../wrong-setting.ts";
import { notS3, quote, TransientFailure } from "./failures.ts";

const minBytesPerMs = 4;
const writeBytes = 256 * 1024;
/** Some proxies never answer `Expect: 100-continue` (RFC 9110 §10.1.1). */
const continueWaitMs = 1000;

export class Exchange implements Disposable {
  readonly #request: ClientRequest;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #route: string;
  readonly #maxCreditMs: number;
  #creditMs: number;
  #isFinished = false;
  readonly #response: Promise<IncomingMessage>;
  readonly #stalled = new AbortController();
  readonly #abort = () => this.#stalled.abort();

  /** `stallMs` is the longest wait without progress. `route` is empty, or names the proxy for messages. */
  constructor(request: ClientRequest, clock: Clock, stallMs: number, route: string, signal: AbortSignal) {
    this.#route = route;
    this.#request = request;
    this.#clock = clock;
    this.#signal = signal;
    this.#maxCreditMs = stallMs;
    this.#creditMs = stallMs;
    this.#response = new Promise((resolve, reject) => {
      request.on("response", resolve).on("error", reject);
      request.on("close", () => reject(new Error("the connection was closed")));
    });
    this.#response.catch(() => undefined);
    signal.addEventListener("abort", this.#abort, { once: true });
  }

  /** Sends the body and returns the head of the response. A store that answers early gets no more of the body. */
  async send(body: Uint8Array = new Uint8Array(0), limit: RateLimit = noRateLimit): Promise<IncomingMessage> {
    const request = this.#request;
    const unlessAnswered = (start: (done: () => void) => void) =>
      this.#wait(Promise.race([this.#response, new Promise<void>((resolve) => start(() => resolve()))]));
    if (request.hasHeader("expect")) {
      let cancel = () => {};
      const early = await unlessAnswered((done) => {
        request.once("continue", done);
        cancel = this.#clock.after(continueWaitMs, done);
      }).finally(() => cancel());
      if (early) return early;
    }
    for (let offset = 0; offset < body.length;) {
      const piece = body.subarray(offset, offset + Math.min(writeBytes, limit.pieceBytes));
      await limit.admitPiece(piece.length, this.#signal);
      const early = await unlessAnswered((done) => request.write(piece, done));
      if (early) return early;
      this.#addCredit(piece.length);
      offset += piece.length;
    }
    request.end();
    return await this.#wait(this.#response);
  }

  /** Yields the response's body. */
  async *chunks(): AsyncGenerator<Buffer> {
    const response = await this.#response;
    const chunks: AsyncIterator<Buffer> = response[Symbol.asyncIterator]();
    const next = async () => {
      const { done, value } = await this.#wait(chunks.next());
      this.#isFinished = done === true;
      return done ? undefined : value;
    };
    let leftBytes = Number(response.headers["content-length"]);
    while (!this.#isFinished) {
      const chunk = await next();
      if (chunk === undefined) return;
      this.#addCredit(chunk.length);
      leftBytes -= chunk.length;
      // A reader stops after the last byte that it needs, and the connection is reused only if the end was read.
      if (leftBytes === 0) await next();
      yield chunk;
    }
  }

  async text(maxBytes: number): Promise<string> {
    // Decoded as it arrives, because a list of tiny chunks would take many times their size.
    const decoder = new TextDecoder();
    let text = "";
    let sizeBytes = 0;
    for await (const chunk of this.chunks()) {
      sizeBytes += chunk.length;
      if (sizeBytes > maxBytes) throw notS3(`a response of more than ${maxBytes} bytes`);
      text += decoder.decode(chunk, { stream: true });
    }
    return text;
  }

  [Symbol.dispose](): void {
    this.#signal.removeEventListener("abort", this.#abort);
    if (!this.#isFinished || !this.#request.writableEnded) this.#request.destroy();
  }

  #addCredit(sizeBytes: number): void {
    this.#creditMs = Math.min(this.#maxCreditMs, this.#creditMs + sizeBytes / minBytesPerMs);
  }

  async #wait<Result>(event: Promise<Result>): Promise<Result> {
    const startMs = this.#clock.monotonicMs();
    const cancel = this.#clock.after(Math.max(0, this.#creditMs), this.#abort);
    try {
      return await unlessAborted(this.#stalled.signal, event);
    } catch (error) {
      this.#signal.throwIfAborted();
      if (this.#stalled.signal.aborted)
        throw new TransientFailure(`the remote is too slow, or does not respond${this.#route}`);
      const isFirstInPlain = this.#request.protocol === "http:" && !this.#request.reusedSocket;
      throw connectionFailure(error as NodeJS.ErrnoException, this.#route, isFirstInPlain);
    } finally {
      cancel();
      this.#creditMs -= this.#clock.monotonicMs() - startMs;
    }
  }
}

function connectionFailure(
  { code = "", message }: NodeJS.ErrnoException,
  route: string,
  isFirstInPlain: boolean,
): DepositoError {
  const why = quote(message || code);
  if (/wrong version number|packet length too long/.test(message))
    return new WrongSetting(
      "remote-unreachable",
      `the store does not speak HTTPS on this port${route}: correct the port, or begin the address with http://`,
    );
  // Some TLS servers answer plain HTTP only by hanging up, but so does a store that is stopping.
  if (isFirstInPlain && message === "socket hang up")
    return new TransientFailure(
      `the remote closed the connection${route} without an answer: if it expects HTTPS, begin the address with https://`,
    );
  if (!/CERT|UNABLE_TO_VERIFY|UNABLE_TO_GET_ISSUER/.test(code))
    return new TransientFailure(`the connection to the remote${route} failed: ${why}`);
  const advice = /NOT_YET_VALID|EXPIRED/.test(code)
    ? "check this node's clock, and the certificate's dates"
    : code === "ERR_TLS_CERT_ALTNAME_INVALID"
      ? "use an address that the certificate names"
      : "give its authority's certificate with --store-ca";
  return new DepositoError("remote-refused", `the remote's certificate${route} is not trusted: ${why}; ${advice}`);
}
