/**
 * One node's traffic with one remote: its rate limit, its counters and its last error.
 *
 * Under a limit, a request with a body starts when the earlier ones have had their time, and the store then sends the
 * body in pieces. So each request gets nearly the whole rate, and stays open no longer than it must.
 */

import type { Clock } from "../base/clock.ts";
import { DepositoError, type ErrorCode } from "../base/errors.ts";
import { unlessAborted } from "../base/flow/abort.ts";
import type { BlobId } from "../base/ids.ts";
import type { ByteSpan, DiskSpace, RateLimit, RemoteStore } from "./types.ts";

export interface RemoteError {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly code: ErrorCode;
  readonly message: string;
}

/** The files that a remote refuses although it takes others. */
export interface RefusedUploads {
  readonly count: number;
  /** The first few, and the reason for the first. */
  readonly blobIds: BlobId[];
  readonly message: string;
}

type Direction = "sent" | "received";
/** `body` is for the start of requests. The others are for pieces. */
type Budget = Direction | "body";
/** What a call proves if it succeeds. A store that is full or read-only still serves reads. */
type Ability = "read" | "write" | "own";

/** Shorter waits are carried over, because timers are too coarse for them. */
const minWaitMs = 20;
const piecesPerSecond = 8;
const minPieceBytes = 512;

export class RemoteTraffic implements RateLimit {
  /** Calls of the store. Its own retries are not counted. */
  requests = 0;
  readonly bytes: Record<Direction, number> = { sent: 0, received: 0 };
  lastError: RemoteError | undefined;
  /** Whether any call has succeeded or failed yet. */
  hasOutcome = false;
  /** When this node last found nothing to add to the newest backup, in milliseconds since 1970. */
  backupCurrentAt = 0;
  /** Whether a recovery point is overdue, and comes no closer. */
  isPointStalled = false;
  refused: RefusedUploads | undefined;
  /** See `RemoteStore`. */
  diskName: string | undefined;
  space: DiskSpace | undefined;
  readonly #clock: Clock;
  #maxBytesPerSecond: number | undefined;
  /** Each direction has the whole rate, so that uploads do not delay readers. */
  #paidUntilMs: Record<Budget, number> = { body: 0, sent: 0, received: 0 };
  /** Wakes the transfers that wait for the limit. */
  readonly #waiting = new Set<() => void>();
  readonly #failures = new Map<Ability, ErrorCode>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Why the remote does not work, until a call of the same kind succeeds. No lesser failure hides that it is unreadable. */
  get failure(): ErrorCode | undefined {
    return this.#failures.get("read") ?? this.#failures.get("own") ?? this.#failures.get("write");
  }

  /** Undefined or 0: no limit. */
  limitTo(maxBytesPerSecond: number | undefined): void {
    if (maxBytesPerSecond === this.#maxBytesPerSecond) return;
    this.#maxBytesPerSecond = maxBytesPerSecond;
    this.#paidUntilMs = { body: 0, sent: 0, received: 0 };
    // Under a limit that was far too low, they would wait for hours.
    for (const wake of this.#waiting) wake();
  }

  get pieceBytes(): number {
    const rate = this.#maxBytesPerSecond || Number.POSITIVE_INFINITY;
    return Math.max(minPieceBytes, Math.floor(rate / piecesPerSecond));
  }

  admitPiece(sizeBytes: number, signal: AbortSignal): Promise<void> {
    return this.#admit("sent", sizeBytes, signal);
  }

  noteSuccess(ability: Ability): void {
    this.hasOutcome = true;
    this.#failures.delete(ability);
    // Its advice would invite another take-over.
    if (ability === "own" && this.lastError?.code === "remote-foreign") this.lastError = undefined;
    for (const [other, code] of this.#failures) if (code === "remote-unreachable") this.#failures.delete(other);
  }

  /** A missing or damaged object is a fact about that object, and a failure of the remote only if it is `owner`. */
  noteError(ability: Ability, error: unknown): void {
    if (!(error instanceof DepositoError) || !error.code.startsWith("remote-") || error.code === "remote-not-found")
      return;
    this.lastError = { at: this.#clock.wallMs(), code: error.code, message: error.message };
    if (error.code === "remote-damaged" && ability !== "own") return;
    this.hasOutcome = true;
    this.#failures.set(ability, error.code);
  }

  /** Returns a store whose calls are limited and counted. */
  meter(store: RemoteStore): RemoteStore {
    const send = async <Result>(bytes: Uint8Array, signal: AbortSignal, call: () => Promise<Result>) => {
      await this.#admit("body", bytes.length, signal);
      // A full store may still take an empty object.
      const result = await this.#count("write", call, bytes.length === 0 ? "read" : "write");
      this.bytes.sent += bytes.length;
      return result;
    };
    return {
      put: (key, bytes, signal, options) => send(bytes, signal, () => store.put(key, bytes, signal, options)),
      putPart: (key, id, number, bytes, signal) =>
        send(bytes, signal, () => store.putPart(key, id, number, bytes, signal)),
      get: (key, range, signal) => this.#receive(store, key, range, signal),
      delete: (...args) => this.#count("read", () => store.delete(...args)),
      list: (...args) => this.#count("read", () => store.list(...args)),
      beginUpload: (...args) => this.#count("read", () => store.beginUpload(...args)),
      listParts: (...args) => this.#count("read", () => store.listParts(...args)),
      completeUpload: (...args) => this.#count("write", () => store.completeUpload(...args)),
      abortUpload: (...args) => this.#count("read", () => store.abortUpload(...args)),
      // A key without this right can do all else, so a refusal says nothing about the remote.
      listUploads: (...args) => {
        this.requests++;
        return store.listUploads(...args);
      },
      close: () => store.close(),
    };
  }

  async #count<Result>(ability: Ability, call: () => Promise<Result>, proves = ability): Promise<Result> {
    this.requests++;
    try {
      const result = await call();
      this.noteSuccess(proves);
      return result;
    } catch (error) {
      this.noteError(ability, error);
      throw error;
    }
  }

  async *#receive(store: RemoteStore, key: string, range: ByteSpan | undefined, signal: AbortSignal) {
    this.requests++;
    try {
      for await (const chunk of store.get(key, range, signal)) {
        this.noteSuccess("read");
        this.diskName = store.diskName;
        this.space = store.space;
        this.bytes.received += chunk.length;
        for (let rest = chunk; rest.length > 0;) {
          const piece = rest.length > this.pieceBytes ? rest.subarray(0, this.pieceBytes) : rest;
          rest = rest.subarray(piece.length);
          await this.#admit("received", piece.length, signal);
          // A reader may free what it gets, so a piece must not share its memory with the rest.
          yield piece === chunk ? chunk : Buffer.from(piece);
        }
      }
    } catch (error) {
      this.noteError("read", error);
      throw error;
    }
  }

  /** Waits until earlier transfers are paid for, so the rate holds on average whatever the size of one transfer. */
  async #admit(budget: Budget, sizeBytes: number, signal: AbortSignal): Promise<void> {
    if (!this.#maxBytesPerSecond) return;
    const paidUntilMs = this.#paidUntilMs;
    const nowMs = this.#clock.monotonicMs();
    const waitMs = Math.max(0, paidUntilMs[budget] - nowMs);
    const costMs = (1000 * sizeBytes) / this.#maxBytesPerSecond;
    paidUntilMs[budget] = nowMs + waitMs + costMs;
    if (waitMs < minWaitMs) return;
    const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
    const cancel = this.#clock.after(waitMs, wake);
    this.#waiting.add(wake);
    try {
      await unlessAborted(signal, woken);
    } catch (error) {
      paidUntilMs[budget] -= costMs;
      throw error;
    } finally {
      cancel();
      this.#waiting.delete(wake);
    }
    if (paidUntilMs !== this.#paidUntilMs) await this.#admit(budget, sizeBytes, signal);
  }
}
