/**
 * The connections on which this node calls one peer. `ConnectionPool` dials and reuses them; `CallConnection`
 * multiplexes calls over one of them.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import type { PeerConnection } from "../transport/connection.ts";
import { type EncodedFrame, frameTypes } from "../transport/frames.ts";
import { type DialTarget, unreachableError } from "../transport/handshake.ts";
import { Exchange, encodeMessage, keepAliveEveryMs, type Message } from "./exchange.ts";

/** Opens an authenticated connection. @throws {DepositoError} `peer-unreachable`, `not-a-member` */
export type Dial = (target: DialTarget) => Promise<PeerConnection>;

/** Timeouts of calls: `progressMs` for any progress by the peer, `commitMs` for making a blob durable. */
export interface PeerDeadlines {
  readonly progressMs: number;
  readonly commitMs: number;
}

/**
 * Which connection a call uses.
 *
 * - `shared`, `copies`: one connection each, for many short calls. They are separate so that client requests do not
 * wait behind replica copies.
 * - `own`: a dedicated connection, for a call that may last as long as a client takes to read or send.
 */
export type ConnectionKind = "shared" | "copies" | "own";

export interface CallConnectionOptions {
  readonly peer: string;
  readonly connection: PeerConnection;
  readonly kind: ConnectionKind;
  readonly clock: Clock;
  /** Called when the last call in flight has finished. */
  readonly onIdle?: (connection: CallConnection) => void;
  readonly onClosed?: (connection: CallConnection) => void;
}

/** The caller's end of one connection. Routes incoming frames to calls by call number. */
export class CallConnection {
  readonly #options: CallConnectionOptions;
  readonly #exchanges = new Map<number, Exchange>();
  #lastCallId = 0;
  /** The number of calls abandoned without a response since the peer's last frame. */
  #unanswered = 0;
  #closedBy: Error | undefined;

  constructor(options: CallConnectionOptions) {
    this.#options = options;
    // A call that has not reached the peer yet is queued behind other calls' bytes, so any sending counts as its
    // progress. So it does for a call with its own connection, where a slow link may need minutes for one piece.
    let lastProgressMs = options.clock.monotonicMs();
    const noteSendProgress = () => {
      if (options.clock.monotonicMs() - lastProgressMs < keepAliveEveryMs) return;
      lastProgressMs = options.clock.monotonicMs();
      for (const exchange of this.#exchanges.values())
        if (options.kind === "own" || !exchange.isDelivered) exchange.noteProgress();
    };
    options.connection.listen({
      drained: noteSendProgress,
      receiving: (number) => this.#exchanges.get(number)?.noteProgress(),
      frame: (frame) => {
        this.#unanswered = 0;
        if (frame.type === frameTypes.working && frame.number === 0) return noteSendProgress();
        // Responses to abandoned calls are ignored.
        this.#exchanges.get(frame.number)?.receive(frame);
        if (frame.type !== frameTypes.answer && frame.type !== frameTypes.refusal) return;
        if (this.#exchanges.delete(frame.number) && this.#exchanges.size === 0) this.#options.onIdle?.(this);
      },
      closed: (reason) => this.close(unreachableError(this.#options.peer, reason)),
    });
  }

  call(name: string, args: unknown, { extra, bytes }: CallAttachments = {}): Exchange {
    this.#lastCallId = (this.#lastCallId + 1) % 2 ** 32;
    const number = this.#lastCallId;
    const onAbandoned = (error: Error) => this.#onAbandoned(number, error);
    const exchange = new Exchange({ ...this.#options, number, onAbandoned });
    if (this.#closedBy !== undefined) {
      exchange.fail(this.#closedBy); // the connection closed after the pool handed it out
      return exchange;
    }
    this.#exchanges.set(number, exchange);
    this.#options.connection.send(
      encodeMessage("call", number, extra === undefined ? [name, args ?? null] : [name, args ?? null, extra], bytes),
      "urgent",
    );
    return exchange;
  }

  /** Closes the connection and fails every call on it. */
  close(error: Error): void {
    this.#closedBy ??= error;
    this.#options.connection.close();
    const exchanges = [...this.#exchanges.values()];
    this.#exchanges.clear();
    for (const exchange of exchanges) exchange.fail(error);
    this.#options.onClosed?.(this);
  }

  /**
   * Closes a dedicated connection, which cancels the call on the peer. A shared connection is closed only when the peer
   * has stopped responding on it.
   */
  #onAbandoned(number: number, error: Error): void {
    this.#exchanges.delete(number);
    this.#unanswered += 1;
    if (this.#options.kind === "own" || this.#unanswered >= maxUnanswered) this.close(error);
  }
}

export interface ConnectionPoolOptions {
  readonly peer: NodeId;
  readonly directory: PeerDirectory;
  readonly dial: Dial;
  readonly clock: Clock;
  readonly deadlines: PeerDeadlines;
}

/** Dials connections to one peer on demand, and keeps them open for later calls. */
export class ConnectionPool {
  readonly peer: NodeId;
  readonly deadlines: PeerDeadlines;
  /** The number of streamed reads in flight (`calls/read-blobs.ts`). */
  activeReadStreams = 0;
  readonly #options: ConnectionPoolOptions;
  readonly #shared = new Map<ConnectionKind, Promise<CallConnection>>();
  readonly #idle = new Map<CallConnection, () => void>();
  readonly #connections = new Set<CallConnection>();
  #dialing = new AbortController();

  constructor(options: ConnectionPoolOptions) {
    this.#options = options;
    this.peer = options.peer;
    this.deadlines = options.deadlines;
  }

  /** Makes a call without pieces and returns its response. @throws what `startCall` and `awaitResponse` throw */
  async call(kind: ConnectionKind, name: string, args: unknown, options: CallOptions = {}): Promise<Message> {
    return await awaitResponse(await this.startCall(kind, name, args, options), this.deadlines.progressMs, options);
  }

  /** Starts a call. @throws {DepositoError} `peer-unreachable`, `not-a-member` */
  async startCall(kind: ConnectionKind, name: string, args: unknown, attachments?: CallAttachments): Promise<Exchange> {
    const [idle] = kind === "own" ? this.#idle : [];
    if (idle !== undefined) {
      const [connection, cancel] = idle;
      cancel();
      this.#idle.delete(connection);
      return connection.call(name, args, attachments);
    }
    const shared = this.#shared.get(kind);
    if (shared !== undefined) return (await shared).call(name, args, attachments);
    const forget = () => {
      if (this.#shared.get(kind) === opened) this.#shared.delete(kind);
    };
    const opened = this.#open(kind, forget);
    if (kind !== "own") this.#shared.set(kind, opened);
    opened.catch(forget);
    return (await opened).call(name, args, attachments);
  }

  /** Closes every connection and fails its calls. Later calls dial again. */
  abortAll(error: DepositoError): void {
    this.#dialing.abort(error);
    this.#dialing = new AbortController();
    this.#shared.clear();
    for (const connection of this.#connections) connection.close(error);
  }

  async #open(kind: ConnectionKind, forget: () => void): Promise<CallConnection> {
    const { signal } = this.#dialing;
    const { peer, directory, dial, clock } = this.#options;
    const address = directory.peers().find(({ id }) => id === peer)?.address;
    if (address === undefined) throw new DepositoError("peer-unreachable", `no address is known for node ${peer}`);
    const dialed = await dial({ to: peer, address, purpose: "calls", signal });
    if (signal.aborted) {
      dialed.close();
      throw signal.reason;
    }
    const connection = new CallConnection({
      peer: `node ${peer}`,
      connection: dialed,
      kind,
      clock,
      onIdle: (idleConnection) => {
        if (kind === "own") this.#keepIdle(idleConnection);
      },
      onClosed: (closed) => {
        this.#connections.delete(closed);
        this.#idle.get(closed)?.();
        this.#idle.delete(closed);
        forget();
      },
    });
    this.#connections.add(connection);
    return connection;
  }

  /** What a burst has opened is closed soon. A few connections stay, because a handshake costs more than sending 1 MiB. */
  #keepIdle(connection: CallConnection): void {
    const after = (delayMs: number, act: () => void) =>
      this.#idle.set(connection, this.#options.clock.after(delayMs, act));
    const close = () => connection.close(new DepositoError("peer-unreachable", "an idle connection was closed"));
    after(surplusIdleMs, () => {
      if (this.#idle.size > keptConnections) close();
      else after(memoryBudgets().keepWarmMs - surplusIdleMs, close);
    });
  }
}

/** Data sent with a call in addition to its arguments. */
export interface CallAttachments {
  readonly bytes?: EncodedFrame;
  /** Additional arguments, which a release that does not know them ignores. */
  readonly extra?: unknown;
}

export interface CallOptions extends CallAttachments {
  readonly isLong?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Waits up to `timeoutMs` for a call's response. With `isLong`, every keep-alive of the peer restarts the timeout. */
export async function awaitResponse(
  exchange: Exchange,
  timeoutMs: number,
  { isLong = false, signal }: CallOptions = {},
): Promise<Message> {
  const abort = () => exchange.abandon(signal?.reason);
  if (signal?.aborted === true) abort();
  signal?.addEventListener("abort", abort);
  try {
    return await exchange.withTimeout(timeoutMs, "did not respond in time", exchange.finalMessage, isLong);
  } finally {
    signal?.removeEventListener("abort", abort);
  }
}

const maxUnanswered = 2;
const keptConnections = 8;
const surplusIdleMs = 30_000;
