import { Packr } from "msgpackr";
import { type Clock, repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { PeerConnection } from "../transport/connection.ts";
import type { Lane } from "../transport/frame-queue.ts";
import { type EncodedFrame, encodeFrame, type Frame, frameTypes } from "../transport/frames.ts";
import { unreachableError } from "../transport/handshake.ts";
import { errorOfRefusal, type Refusal, refusalSchema } from "../transport/refusal.ts";

/** The first message of a call, and the last one of either side: u32 length of `args` in msgpack │ `args` │ `bytes`. */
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

/** Undefined when it is none. */
export function decodeMessage(payload: Buffer): Message | undefined {
  const end = payload.length < 4 ? 0 : 4 + payload.readUInt32BE(0);
  const args = end < 4 || end > payload.length ? undefined : unpack(payload.subarray(4, end));
  return args === undefined ? undefined : { args, bytes: payload.subarray(end) };
}

/** What stands in msgpack; undefined for bytes that are something else. */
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
  /** How long the other side may give no sign and neither send nor take pieces; left out: the caller has its own limit. */
  readonly idleMs?: number;
}

/**
 * One call, as either end has it.
 *
 *   caller   call ─► piece … ─► answer        the last message of each side; a call without pieces has none of the caller's
 *   callee   working … piece … ─► answer, or refusal
 *
 * The callee sends `working` about once a second, which distinguishes a long task from a dead node; so does a caller that takes
 * or sends a blob as slowly as its client. With a byte behind it, the answer is ready and waits for the link; with no number, bytes
 * of the other side arrive. While anything of a call moves, its time limits begin anew, so none depends on the link. A side that sends pieces waits until each has left; one that does not take them stops
 * the whole line.
 */
export class Exchange {
  readonly #options: ExchangeOptions;
  readonly #finalMessage = Promise.withResolvers<Message>();
  readonly #aborter = new AbortController();
  /** The other side's last message. @throws {DepositoError} `peer-unreachable`, or what the peer refused with. */
  readonly finalMessage = this.#finalMessage.promise;
  /** Aborted when the call has failed, and its answer is not needed any more. */
  readonly signal: AbortSignal = this.#aborter.signal;
  #pieces: Buffer[] = [];
  #bufferedBytes = 0;
  #hasPeerFinished = false;
  #failure: Error | undefined;
  #wake: () => void = () => {};
  #onKeepAlive: () => void = () => {};
  /** Bytes of this call moved. */
  #onProgress: () => void = () => {};
  #lastProgressMs = Number.NEGATIVE_INFINITY;
  #isDelivered = false;
  #hasSentFinal = false;
  #interrupt: (error: Error) => void = () => {};

  constructor(options: ExchangeOptions) {
    this.#options = options;
    this.finalMessage.catch(() => undefined); // a failure is told to the next call that waits
  }

  /** Whether the other side has sent its last message. */
  get hasPeerFinished(): boolean {
    return this.#hasPeerFinished;
  }

  /** Whether the other side has the whole call. */
  get isDelivered(): boolean {
    return this.#isDelivered;
  }

  /** Bytes of this call are moving: the other side is not silent. */
  noteProgress(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#lastProgressMs < keepAliveEveryMs) return;
    this.#lastProgressMs = nowMs;
    this.#onProgress();
  }

  /** Sends one piece; resolves once its bytes have left, and may be used again. */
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
   * The pieces that the other side sends before its last message. @throws like `finalMessage`, after the pieces that have
   * arrived.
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
    const onTimeout = () => this.abandon(unreachableError(peer, "is silent"));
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

  /** Shows the other side about once a second that this one is there; the result, or a failed call, ends that. */
  startKeepAlive(): () => void {
    const { clock, connection, number } = this.#options;
    const end = repeatEvery(clock, keepAliveEveryMs, () =>
      connection.send(encodeFrame("working", number, ...(this.#hasSentFinal ? [responseReadyFlag] : [])), "urgent"),
    );
    this.signal.addEventListener("abort", end, { once: true });
    return end;
  }

  /**
   * The result of `promise`, unless the call fails first. It is abandoned after `timeoutMs`, which begin anew while bytes of the call
   * move, and with each frame if `resetOnKeepAlive`. One at a time.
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
          return this.fail(new DepositoError("peer-refused", `${this.#options.peer} sent no answer`));
        this.#hasPeerFinished = true;
        this.#options.connection.resume(); // others may use it from now on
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

  /** Refuses the call. */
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
/** The most bytes of pieces that wait to be taken. */
const maxBufferedBytes = 512 * 1024;
