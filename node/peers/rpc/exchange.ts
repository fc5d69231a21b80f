/**
 * The state of one call between two nodes: its messages, streamed pieces, keep-alives and timeouts. Caller and callee
 * both use `Exchange`.
 */

import { Packr } from "msgpackr";
import { type Clock, repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { PeerConnection } from "../transport/connection.ts";
import type { Lane } from "../transport/frame-queue.ts";
import { type EncodedFrame, encodeFrame, type Frame, frameTypes } from "../transport/frames.ts";
import { unreachableError } from "../transport/handshake.ts";
import { errorOfRefusal, type Refusal, refusalSchema } from "../transport/refusal.ts";

/** A call's first message, or either side's last message: u32 length of `args` in msgpack │ `args` │ `bytes`. */
export interface Message {
  readonly args: unknown;
  readonly bytes: Buffer;
}

type MessageType = "call" | "answer" | "refusal";

export function encodeMessage(
  type: MessageType,
  number: number,
  args: unknown,
  bytes: EncodedFrame = [],
): EncodedFrame {
  const packed = packr.pack(args ?? null);
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32BE(packed.length);
  return encodeFrame(type, number, length, packed, ...bytes);
}

/** Returns undefined if the payload is malformed. */
export function decodeMessage(payload: Buffer): Message | undefined {
  const end = payload.length < 4 ? 0 : 4 + payload.readUInt32BE(0);
  const args = end < 4 || end > payload.length ? undefined : unpack(payload.subarray(4, end));
  return args === undefined ? undefined : { args, bytes: payload.subarray(end) };
}

/** Decodes msgpack; returns undefined if the bytes are invalid. */
export function unpack(bytes: Buffer): unknown {
  try {
    return packr.unpack(bytes);
  } catch {
    return undefined;
  }
}

export interface ExchangeOptions {
  readonly number: number;
  readonly peer: string;
  readonly connection: PeerConnection;
  readonly clock: Clock;
  readonly onAbandoned: (error: Error) => void;
  /**
   * How long the other side may go without sending a keep-alive, sending a piece or accepting one. If omitted, the user
   * of the exchange sets its own timeouts.
   */
  readonly idleMs?: number;
}

/**
 * One call, as seen from either end.
 *
 *   caller   call ─► piece … ─► answer        `answer` is a side's last message; a caller without pieces sends none
 *   callee   working … piece … ─► answer, or refusal
 *
 * `working` is a keep-alive, which distinguishes a long task from a dead node. The callee sends it about once a second,
 * and so does a caller that transfers a blob at a slow client's speed. With a one-byte payload, it means that the
 * response is ready but still queued. With call number 0, it means that the other side's bytes are arriving.
 *
 * Timeouts restart whenever bytes of the call move, so they do not depend on the link's speed. A sender waits until
 * each piece is written. A receiver that does not consume its pieces pauses the whole connection.
 */
export class Exchange {
  readonly #options: ExchangeOptions;
  readonly #finalMessage = Promise.withResolvers<Message>();
  readonly #aborter = new AbortController();
  /** The other side's last message. @throws {DepositoError} `peer-unreachable`, or the error of the peer's refusal. */
  readonly finalMessage = this.#finalMessage.promise;
  /** Aborted when the call has failed, so that work on its response can stop. */
  readonly signal: AbortSignal = this.#aborter.signal;
  #pieces: Buffer[] = [];
  #bufferedBytes = 0;
  #hasPeerFinished = false;
  #failure: Error | undefined;
  #wake: () => void = () => {};
  #onKeepAlive: () => void = () => {};
  /** Called when bytes of this call have moved. */
  #onProgress: () => void = () => {};
  #lastProgressMs = Number.NEGATIVE_INFINITY;
  #isDelivered = false;
  #hasSentFinal = false;
  #interrupt: (error: Error) => void = () => {};

  constructor(options: ExchangeOptions) {
    this.#options = options;
    this.finalMessage.catch(() => undefined); // a failure is reported to the next method that waits
  }

  /** Whether the other side has sent its last message. */
  get hasPeerFinished(): boolean {
    return this.#hasPeerFinished;
  }

  /** Whether the other side has received the call's first message. */
  get isDelivered(): boolean {
    return this.#isDelivered;
  }

  /** Restarts the running timeout because bytes of this call are moving. Acts at most once per keep-alive interval. */
  noteProgress(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#lastProgressMs < keepAliveEveryMs) return;
    this.#lastProgressMs = nowMs;
    this.#onProgress();
  }

  /** Sends one piece. Resolves once its bytes are written, so that their buffer can be reused. */
  async send(...piece: EncodedFrame): Promise<void> {
    this.#aborter.signal.throwIfAborted();
    this.#options.connection.send(encodeFrame("piece", this.#options.number, ...piece), "bulk");
    await this.#withIdleTimeout(this.#options.connection.written());
    this.#aborter.signal.throwIfAborted();
  }

  /** Sends this side's last message. */
  end(args: unknown, bytes?: EncodedFrame, lane: Lane = "urgent"): void {
    this.#hasSentFinal = true;
    this.#options.connection.send(encodeMessage("answer", this.#options.number, args, bytes), lane);
  }

  /**
   * Yields the pieces that the other side sends before its last message.
   * @throws like `finalMessage`, after yielding the pieces already received.
   */
  async *pieces(): AsyncGenerator<Buffer> {
    for (;;) {
      const piece = this.#pieces.shift();
      if (piece !== undefined) {
        this.#bufferedBytes -= piece.length;
        if (this.#bufferedBytes <= maxBufferedBytes) this.#options.connection.resume();
        yield piece;
      } else if (this.#failure !== undefined) throw this.#failure;
      else if (this.#hasPeerFinished) return;
      else await this.#withIdleTimeout(new Promise<void>((resolve) => (this.#wake = resolve)));
    }
  }

  async #withIdleTimeout(promise: Promise<void>): Promise<void> {
    const { idleMs, clock, peer } = this.#options;
    if (idleMs === undefined) return await promise;
    const onTimeout = () => this.abandon(unreachableError(peer, "stopped responding"));
    let cancel = clock.after(idleMs, onTimeout);
    this.#onProgress = this.#onKeepAlive = () => {
      cancel();
      cancel = clock.after(idleMs, onTimeout);
    };
    await promise.finally(() => {
      cancel();
      this.#onProgress = this.#onKeepAlive = () => {};
    });
  }

  /** Sends a keep-alive about once a second, until the returned function is called or the call fails. */
  startKeepAlive(): () => void {
    const { clock, connection, number } = this.#options;
    const end = repeatEvery(clock, keepAliveEveryMs, () =>
      connection.send(encodeFrame("working", number, ...(this.#hasSentFinal ? [responseReadyFlag] : [])), "urgent"),
    );
    this.signal.addEventListener("abort", end, { once: true });
    return end;
  }

  /**
   * Awaits `promise`, and rejects if the call fails first. Abandons the call after `timeoutMs` without progress; with
   * `resetOnKeepAlive`, every frame counts as progress. Only one such wait may run at a time.
   */
  async withTimeout<T>(
    timeoutMs: number,
    timeoutReason: string,
    promise: Promise<T>,
    resetOnKeepAlive = false,
  ): Promise<T> {
    let cancel: () => void = () => {};
    const resetTimer = () => {
      cancel();
      cancel = this.#options.clock.after(timeoutMs, () =>
        this.abandon(unreachableError(this.#options.peer, timeoutReason)),
      );
    };
    resetTimer();
    this.#onProgress = resetTimer;
    if (resetOnKeepAlive) this.#onKeepAlive = resetTimer;
    try {
      return await new Promise<T>((resolve, reject) => {
        this.#interrupt = reject;
        promise.then(resolve, reject);
        if (this.#failure !== undefined) reject(this.#failure);
      });
    } finally {
      cancel();
      this.#onProgress = this.#onKeepAlive = () => {};
    }
  }

  /** Handles a frame with this call's number. */
  receive({ type, payload }: Frame): void {
    this.#isDelivered = true;
    this.#onKeepAlive();
    switch (type) {
      case frameTypes.working:
        return payload.length > 0 ? this.#onProgress() : undefined;
      case frameTypes.piece:
        this.#pieces.push(payload);
        this.#bufferedBytes += payload.length;
        if (this.#bufferedBytes > maxBufferedBytes) this.#options.connection.pause();
        return this.#wake();
      case frameTypes.answer: {
        const message = decodeMessage(payload);
        if (message === undefined)
          return this.fail(new DepositoError("peer-refused", `${this.#options.peer} sent a malformed response`));
        this.#hasPeerFinished = true;
        this.#options.connection.resume(); // other calls may use the connection from here on
        this.#finalMessage.resolve(message);
        return this.#wake();
      }
      case frameTypes.refusal: {
        this.#hasPeerFinished = true;
        const refusal = refusalSchema.safeParse(decodeMessage(payload)?.args).data;
        return this.fail(errorOfRefusal(this.#options.peer, refusal ?? { code: "", detail: "" }));
      }
    }
  }

  refuse(refusal: Refusal): void {
    this.#options.connection.send(encodeMessage("refusal", this.#options.number, refusal), "urgent");
  }

  /** Ends the call on this side, because its result is not needed any more. */
  abandon(error: Error): void {
    this.#pieces = [];
    if (this.#bufferedBytes > maxBufferedBytes) this.#options.connection.resume();
    this.#bufferedBytes = 0;
    if (this.#failure !== undefined || this.#hasPeerFinished) return;
    this.fail(error);
    this.#options.onAbandoned(error);
  }

  fail(error: Error): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#aborter.abort(error);
    this.#finalMessage.reject(error);
    this.#interrupt(error);
    this.#wake();
  }
}

const packr = new Packr({ useRecords: false });
export const keepAliveEveryMs = 1_000;
const responseReadyFlag = Buffer.of(1);
/** When more bytes of pieces than this wait to be consumed, the connection is paused. */
const maxBufferedBytes = 512 * 1024;
