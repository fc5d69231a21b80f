import { type Clock, type Random, repeatedly } from "../base/clock.ts";
import { hasCode } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import type { Logger } from "../base/logger.ts";
import type { Metrics } from "../base/metrics.ts";
import type { Address } from "../catalog/types.ts";
import type { GroupSecrets } from "./encryption.ts";
import { frameTypes } from "./frames.ts";
import { type Connection, type Dialed, socketErrorCode, takesParts, takesStatusUpdates } from "./handshake.ts";
import { SocketLine } from "./line.ts";
import { LinkWindow } from "./link-window.ts";
import { PingSchedule } from "./ping-schedule.ts";
import type { NodeStatus } from "./status.ts";
import { fingerprintOf, updateOf } from "./status-updates.ts";
import { encodeStreamFrame, laneOf, type StreamFrame } from "./stream-frames.ts";
import type { PeerDirectory, PeerFrame, PeerStreamEvents } from "./types.ts";

export interface PeerStreamsOptions extends GroupSecrets {
  readonly directory: PeerDirectory;
  readonly events: PeerStreamEvents;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics | undefined;
  /** Beyond this many waiting bytes, frames for that peer are dropped. */
  readonly maxQueuedBytes: number;
}

/** What all streams of one node share. */
export interface StreamContext extends PeerStreamsOptions {
  readonly dial: (dialed: Dialed) => Promise<Connection>;
  readonly timing: StreamTiming;
  /** A ping, or the answer to one, was queued for the peer. */
  readonly onPing: (peer: NodeId) => void;
}

export interface StreamTiming {
  readonly handshakeMs: number;
  readonly pingMs: number;
  /** After so many pings without an answer the stream is dialed anew. */
  readonly maxUnansweredPings: number;
  /** Bulk may delay what is urgent for so long: a fraction of the usual election timeout. */
  readonly bulkMs: number;
}

interface OpenConnection {
  readonly line: SocketLine;
  readonly sinceMs: number;
  readonly version: number;
  /** Of the last whole status that was queued on it. */
  statusFingerprint: string | undefined;
}

/**
 * This node's own stream to one peer: dialed again whenever it is gone.
 *
 *   dialing ──proved──► connected ──closed──► dialing, at once
 *      └──failed──► waiting 20 ms … 500 ms ──► dialing
 */
export class OutgoingStream {
  readonly #peer: NodeId;
  readonly #context: StreamContext;
  readonly #closing = new AbortController();
  #connection: OpenConnection | undefined;
  #waitMs = firstWaitMs;
  #cancelTimer: () => void = () => {};
  /** Where the peer was last found. */
  #foundAt: Address | undefined;
  #pings: PingSchedule;
  /** Refusals in a row, by the peer or by this node. */
  #refusals = 0;
  /** Since when no stream could be opened, and whether the log says so. */
  #away: { readonly sinceMs: number; isLogged: boolean } | undefined;

  constructor(peer: NodeId, context: StreamContext) {
    this.#peer = peer;
    this.#context = context;
    this.#pings = new PingSchedule(context.timing.maxUnansweredPings);
    this.#dial();
  }

  get isConnected(): boolean {
    return this.#connection !== undefined;
  }

  /** Bytes of frames that the kernel has not taken yet. */
  get queuedBytes(): number {
    return this.#connection?.line.queue.queuedBytes ?? 0;
  }

  send(frame: PeerFrame): boolean {
    const connection = this.#connection;
    if (connection === undefined) return false;
    if (!isRoutine(frame)) this.#pings.used();
    const mayUpdate = frame.type === "status" && takesStatusUpdates(connection.version);
    return mayUpdate ? offerStatus(connection, frame.status) : offer(connection, frame);
  }

  /** A frame has arrived on the peer's own stream. */
  peerHeard(): void {
    this.#pings.peerHeard();
  }

  /** Ends the stream for good, without an event. */
  close(): void {
    this.#closing.abort(new Error("closed"));
    this.#cancelTimer();
    this.#connection?.line.close();
    this.#connection = undefined;
  }

  #dial(): void {
    const { directory, dial } = this.#context;
    const address = directory.peers().find((peer) => peer.id === this.#peer)?.address;
    if (address === undefined || directory.self.clusterId === undefined) return this.#dialAfter(lastWaitMs);
    dial({ to: this.#peer, address, purpose: "stream", signal: this.#closing.signal }).then(
      (connection) => this.#connected(connection, address),
      (error: unknown) => this.#failed(error, address),
    );
  }

  #connected({ socket, version }: Connection, address: Address): void {
    const { events, clock, logger, timing, maxQueuedBytes } = this.#context;
    if (this.#closing.signal.aborted) return void socket.destroy();
    const window = new LinkWindow(clock, timing.bulkMs);
    const line = new SocketLine(socket, {
      maxQueuedBytes,
      window,
      takesParts: takesParts(version),
      isFireAndForget: true,
    });
    this.#connection = { line, sinceMs: clock.monotonicMs(), version, statusFingerprint: undefined };
    this.#foundAt = address;
    this.#pings = new PingSchedule(timing.maxUnansweredPings);
    this.#refusals = 0;
    line.listen({
      // Whatever it says shows that the peer answers.
      frame: ({ type }) => {
        this.#pings.answered();
        if (type === frameTypes.pong) line.queue.ponged();
      },
      closed: () => this.#lost(),
    });
    line.queue.ping(); // with nothing else on the way it shows how long that is
    this.#ping();
    if (this.#away?.isLogged === true) logger.info({ peer: this.#peer }, "peer reached again");
    else logger.debug({ peer: this.#peer }, "stream connected");
    this.#away = undefined;
    events.connected(this.#peer);
  }

  /** Finds out whether the peer still answers. */
  #ping(): void {
    const { clock, timing, logger, events, onPing } = this.#context;
    this.#cancelTimer = repeatedly(clock, timing.pingMs, () => {
      if (this.#connection === undefined) return;
      const action = this.#pings.tick();
      if (action === "skip") return;
      if (action === "give-up") {
        logger.warn({ peer: this.#peer }, "stream is silent: dialing anew");
        this.#connection.line.close();
        events.silent(this.#peer);
        this.#lost();
        return;
      }
      this.#connection.line.queue.ping();
      onPing(this.#peer);
    });
  }

  #lost(): void {
    if (this.#closing.signal.aborted || this.#connection === undefined) return;
    const { events, clock, logger } = this.#context;
    const livedMs = clock.monotonicMs() - this.#connection.sinceMs;
    this.#connection = undefined;
    this.#cancelTimer();
    logger.debug({ peer: this.#peer }, "stream lost");
    events.disconnected(this.#peer);
    // Dial at once, to notice within milliseconds that the peer's process has ended; but not if the peer closes new
    // connections.
    if (livedMs < settledMs) return this.#dialLater();
    this.#waitMs = firstWaitMs;
    this.#dial();
  }

  #failed(error: unknown, { host, port }: Address): void {
    if (this.#closing.signal.aborted) return;
    const { events, logger, clock } = this.#context;
    // It may be from the configuration or from the roster.
    const facts = { peer: this.#peer, address: { host, port }, err: error };
    const nowMs = clock.monotonicMs();
    this.#away ??= { sinceMs: nowMs, isLogged: false };
    this.#refusals = hasCode(error, "not-a-member") ? this.#refusals + 1 : 0;
    // Each is logged once, since it lasts until an operator does something. Short ones while a group begins, or a node is
    // started again, are not logged.
    const isRefused = this.#refusals === lastingRefusals;
    if (isRefused || (!this.#away.isLogged && nowMs - this.#away.sinceMs >= lastingMs)) {
      this.#away.isLogged = true;
      logger.warn(facts, isRefused ? "stream refused" : "peer cannot be reached");
    } else logger.debug(facts, "stream not opened");
    this.#dialLater();
    // Elsewhere a refusal says nothing of the peer.
    const wasThere = this.#foundAt?.host === host && this.#foundAt.port === port;
    if (wasThere && socketErrorCode(error) === "ECONNREFUSED") events.refused(this.#peer);
  }

  #dialLater(): void {
    this.#dialAfter(this.#waitMs * (0.5 + this.#context.random() / 2));
    this.#waitMs = Math.min(this.#waitMs * 2, lastWaitMs);
  }

  #dialAfter(delayMs: number): void {
    this.#cancelTimer = this.#context.clock.after(delayMs, () => this.#dial());
  }
}

/** Whether an idle cluster sends such frames. */
function isRoutine(frame: PeerFrame): boolean {
  if (frame.type !== "raft") return frame.type === "status";
  return frame.message.type === "heartbeat-request" || frame.message.type === "heartbeat-response";
}

function offer({ line }: OpenConnection, frame: StreamFrame): boolean {
  return line.queue.offer(encodeStreamFrame(frame), laneOf(frame));
}

function offerStatus(connection: OpenConnection, status: NodeStatus): boolean {
  const fingerprint = fingerprintOf(status);
  if (fingerprint === connection.statusFingerprint)
    return offer(connection, { type: "status-update", update: updateOf(status) });
  const isQueued = offer(connection, { type: "status", status });
  if (isQueued) connection.statusFingerprint = fingerprint;
  return isQueued;
}

const firstWaitMs = 20;
const lastWaitMs = 500;
const lastingRefusals = 10;
const lastingMs = 10_000;
/** A stream that lived this long ended for a reason of its own. */
const settledMs = 100;
