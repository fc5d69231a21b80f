import { type Clock, type Random, repeatEvery } from "../../base/clock.ts";
import { hasCode } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { Metrics } from "../../base/telemetry/metrics.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import { SocketConnection } from "../transport/connection.ts";
import type { ClusterSecrets } from "../transport/encryption.ts";
import { frameTypes } from "../transport/frames.ts";
import {
  type AuthenticatedSocket,
  type DialTarget,
  socketErrorCode,
  supportsParts,
  supportsStatusUpdates,
} from "../transport/handshake.ts";
import { SendWindow } from "../transport/send-window.ts";
import type { PeerFrame, PeerStreamEvents } from "../types.ts";
import type { NodeStatus } from "./node-status.ts";
import { PingSchedule } from "./ping-schedule.ts";
import { fingerprintOf, toStatusUpdate } from "./status-updates.ts";
import { encodeStreamFrame, laneOf, type StreamFrame } from "./stream-frames.ts";

export interface PeerStreamsOptions extends ClusterSecrets {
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
  readonly dial: (target: DialTarget) => Promise<AuthenticatedSocket>;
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
  readonly maxBulkDelayMs: number;
}

interface StreamSession {
  readonly connection: SocketConnection;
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
  #session: StreamSession | undefined;
  #backoffMs = minBackoffMs;
  #cancelTimer: () => void = () => {};
  /** Where the peer was last found. */
  #lastAddress: Address | undefined;
  #pings: PingSchedule;
  /** Refusals in a row, by the peer or by this node. */
  #refusals = 0;
  /** Since when no stream could be opened, and whether the log says so. */
  #outage: { readonly sinceMs: number; isLogged: boolean } | undefined;

  constructor(peer: NodeId, context: StreamContext) {
    this.#peer = peer;
    this.#context = context;
    this.#pings = new PingSchedule(context.timing.maxUnansweredPings);
    this.#dial();
  }

  get isConnected(): boolean {
    return this.#session !== undefined;
  }

  /** Bytes of frames that the kernel has not taken yet. */
  get queuedBytes(): number {
    return this.#session?.connection.queue.queuedBytes ?? 0;
  }

  send(frame: PeerFrame): boolean {
    const session = this.#session;
    if (session === undefined) return false;
    if (!isIdleTraffic(frame)) this.#pings.noteTraffic();
    const mayUpdate = frame.type === "status" && supportsStatusUpdates(session.version);
    return mayUpdate ? offerStatus(session, frame.status) : offer(session, frame);
  }

  /** A frame has arrived on the peer's own stream. */
  notePeerActivity(): void {
    this.#pings.notePeerActivity();
  }

  /** Ends the stream for good, without an event. */
  close(): void {
    this.#closing.abort(new Error("closed"));
    this.#cancelTimer();
    this.#session?.connection.close();
    this.#session = undefined;
  }

  #dial(): void {
    const { directory, dial } = this.#context;
    const address = directory.peers().find((peer) => peer.id === this.#peer)?.address;
    if (address === undefined || directory.self.clusterId === undefined) return this.#dialAfter(maxBackoffMs);
    dial({ to: this.#peer, address, purpose: "stream", signal: this.#closing.signal }).then(
      (authenticated) => this.#onConnected(authenticated, address),
      (error: unknown) => this.#onDialFailed(error, address),
    );
  }

  #onConnected({ socket, version }: AuthenticatedSocket, address: Address): void {
    const { events, clock, logger, timing, maxQueuedBytes } = this.#context;
    if (this.#closing.signal.aborted) return void socket.destroy();
    const window = new SendWindow(clock, timing.maxBulkDelayMs);
    const connection = new SocketConnection(socket, {
      maxQueuedBytes,
      window,
      supportsParts: supportsParts(version),
      isFireAndForget: true,
    });
    this.#session = { connection, sinceMs: clock.monotonicMs(), version, statusFingerprint: undefined };
    this.#lastAddress = address;
    this.#pings = new PingSchedule(timing.maxUnansweredPings);
    this.#refusals = 0;
    connection.listen({
      // Whatever it says shows that the peer answers.
      frame: ({ type }) => {
        this.#pings.noteResponse();
        if (type === frameTypes.pong) connection.queue.onPong();
      },
      closed: () => this.#onDisconnected(),
    });
    connection.queue.ping(); // with nothing else on the way it shows how long that is
    this.#startPinging();
    if (this.#outage?.isLogged === true) logger.info({ peer: this.#peer }, "peer reached again");
    else logger.debug({ peer: this.#peer }, "stream connected");
    this.#outage = undefined;
    events.connected(this.#peer);
  }

  /** Finds out whether the peer still answers. */
  #startPinging(): void {
    const { clock, timing, logger, events, onPing } = this.#context;
    this.#cancelTimer = repeatEvery(clock, timing.pingMs, () => {
      if (this.#session === undefined) return;
      const action = this.#pings.tick();
      if (action === "skip") return;
      if (action === "give-up") {
        logger.warn({ peer: this.#peer }, "stream is silent: dialing anew");
        this.#session.connection.close();
        events.silent(this.#peer);
        this.#onDisconnected();
        return;
      }
      this.#session.connection.queue.ping();
      onPing(this.#peer);
    });
  }

  #onDisconnected(): void {
    if (this.#closing.signal.aborted || this.#session === undefined) return;
    const { events, clock, logger } = this.#context;
    const uptimeMs = clock.monotonicMs() - this.#session.sinceMs;
    this.#session = undefined;
    this.#cancelTimer();
    logger.debug({ peer: this.#peer }, "stream lost");
    events.disconnected(this.#peer);
    // Dial at once, to notice within milliseconds that the peer's process has ended; but not if the peer closes new
    // connections.
    if (uptimeMs < minStableMs) return this.#dialWithBackoff();
    this.#backoffMs = minBackoffMs;
    this.#dial();
  }

  #onDialFailed(error: unknown, { host, port }: Address): void {
    if (this.#closing.signal.aborted) return;
    const { events, logger, clock } = this.#context;
    // It may be from the configuration or from the roster.
    const logFields = { peer: this.#peer, address: { host, port }, err: error };
    const nowMs = clock.monotonicMs();
    this.#outage ??= { sinceMs: nowMs, isLogged: false };
    this.#refusals = hasCode(error, "not-a-member") ? this.#refusals + 1 : 0;
    // Each is logged once, since it lasts until an operator does something. Short ones while a group begins, or a node is
    // started again, are not logged.
    const isRefused = this.#refusals === warnAfterRefusals;
    if (isRefused || (!this.#outage.isLogged && nowMs - this.#outage.sinceMs >= warnAfterMs)) {
      this.#outage.isLogged = true;
      logger.warn(logFields, isRefused ? "stream refused" : "peer cannot be reached");
    } else logger.debug(logFields, "stream not opened");
    this.#dialWithBackoff();
    // Elsewhere a refusal says nothing of the peer.
    const isLastAddress = this.#lastAddress?.host === host && this.#lastAddress.port === port;
    if (isLastAddress && socketErrorCode(error) === "ECONNREFUSED") events.refused(this.#peer);
  }

  #dialWithBackoff(): void {
    this.#dialAfter(this.#backoffMs * (0.5 + this.#context.random() / 2));
    this.#backoffMs = Math.min(this.#backoffMs * 2, maxBackoffMs);
  }

  #dialAfter(delayMs: number): void {
    this.#cancelTimer = this.#context.clock.after(delayMs, () => this.#dial());
  }
}

/** Whether an idle cluster sends such frames. */
function isIdleTraffic(frame: PeerFrame): boolean {
  if (frame.type !== "raft") return frame.type === "status";
  return frame.message.type === "heartbeat-request" || frame.message.type === "heartbeat-response";
}

function offer({ connection }: StreamSession, frame: StreamFrame): boolean {
  return connection.queue.offer(encodeStreamFrame(frame), laneOf(frame));
}

function offerStatus(session: StreamSession, status: NodeStatus): boolean {
  const fingerprint = fingerprintOf(status);
  if (fingerprint === session.statusFingerprint)
    return offer(session, { type: "status-update", update: toStatusUpdate(status) });
  const isQueued = offer(session, { type: "status", status });
  if (isQueued) session.statusFingerprint = fingerprint;
  return isQueued;
}

const minBackoffMs = 20;
const maxBackoffMs = 500;
const warnAfterRefusals = 10;
const warnAfterMs = 10_000;
/** A stream that lived this long ended for a reason of its own. */
const minStableMs = 100;
