/**
 * The long-lived connection on which this node sends Raft messages, proposals and statuses to one peer. It detects a
 * dead peer with pings, and reconnects with backoff.
 */

import { type Clock, type Random, repeatEvery } from "../../base/clock.ts";
import { hasCode } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { Metrics } from "../../base/telemetry/metrics.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PeerDelays } from "../peer-delays.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import { SocketConnection } from "../transport/connection.ts";
import type { ClusterSecrets } from "../transport/encryption.ts";
import { frameTypes } from "../transport/frames.ts";
import { type AuthenticatedSocket, type DialTarget, socketErrorCode } from "../transport/handshake.ts";
import { SendWindow } from "../transport/send-window.ts";
import type { PeerFrame, PeerStreamEvents } from "../types.ts";
import type { NodeStatus } from "./node-status.ts";
import { fingerprintOf, toStatusUpdate } from "./status-updates.ts";
import { encodeStreamFrame, laneOf, type StreamFrame } from "./stream-frames.ts";

export interface PeerStreamsOptions extends ClusterSecrets {
  readonly directory: PeerDirectory;
  readonly events: PeerStreamEvents;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics | undefined;
  /** Gets the time that each ping takes. */
  readonly delays: Pick<PeerDelays, "time" | "isSuspect">;
  /** Frames for a peer are dropped while more bytes than this are queued for it. */
  readonly maxQueuedBytes: number;
}

/** What all streams of one node share. */
export interface StreamContext extends PeerStreamsOptions {
  readonly dial: (target: DialTarget) => Promise<AuthenticatedSocket>;
  readonly timing: StreamTiming;
  /** Called when a ping or pong was queued for the peer. */
  readonly onPing: (peer: NodeId) => void;
}

export interface StreamTiming {
  readonly handshakeMs: number;
  readonly pingMs: number;
  /** The stream reconnects after this many unanswered pings. */
  readonly maxUnansweredPings: number;
  /** How long bulk frames may delay urgent ones: a fraction of the usual election timeout. */
  readonly maxBulkDelayMs: number;
}

interface StreamSession {
  readonly connection: SocketConnection;
  readonly sinceMs: number;
  /** The fingerprint of the last full status queued on this connection. */
  statusFingerprint: string | undefined;
  /** Set while a ping is being timed. */
  pong?: PromiseWithResolvers<void> | undefined;
  cancelExtraPing?: () => void;
}

/**
 * This node's stream to one peer. Reconnects whenever the connection is lost.
 *
 *   dialing ──authenticated──► connected ──closed──► dialing, at once
 *      └──failed──► waiting 20 ms … 500 ms ──► dialing
 */
export class OutgoingStream {
  readonly #peer: NodeId;
  readonly #context: StreamContext;
  readonly #closing = new AbortController();
  #session: StreamSession | undefined;
  #backoffMs = minBackoffMs;
  #cancelTimer: () => void = () => {};
  /** The address of the last successful connection. */
  #lastAddress: Address | undefined;
  #pings: PingSchedule;
  /** Consecutive handshakes that either side refused. */
  #refusals = 0;
  /** When dialing started to fail, and whether that has been logged. */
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

  /** Queued bytes not yet handed to the kernel. */
  get queuedBytes(): number {
    return this.#session?.connection.queue.queuedBytes ?? 0;
  }

  send(frame: PeerFrame): boolean {
    const session = this.#session;
    if (session === undefined) return false;
    if (!isIdleTraffic(frame)) this.#pings.noteTraffic();
    return frame.type === "status" ? offerStatus(session, frame.status) : offer(session, frame);
  }

  /** Records that a frame arrived on the peer's stream to this node. */
  notePeerActivity(): void {
    this.#pings.notePeerActivity();
  }

  /** Closes the stream permanently, without emitting an event. */
  close(): void {
    this.#closing.abort(new Error("closed"));
    this.#cancelTimer();
    this.#session?.pong?.reject(this.#closing.signal.reason);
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

  #onConnected({ socket }: AuthenticatedSocket, address: Address): void {
    const { events, clock, logger, timing, maxQueuedBytes } = this.#context;
    if (this.#closing.signal.aborted) return void socket.destroy();
    const window = new SendWindow(clock, timing.maxBulkDelayMs);
    const connection = new SocketConnection(socket, {
      maxQueuedBytes,
      window,
      splitsBulk: true,
      isFireAndForget: true,
    });
    const session: StreamSession = {
      connection,
      sinceMs: clock.monotonicMs(),
      statusFingerprint: undefined,
    };
    this.#session = session;
    this.#lastAddress = address;
    this.#pings = new PingSchedule(timing.maxUnansweredPings);
    this.#refusals = 0;
    connection.listen({
      // Any frame shows that the peer is responding.
      frame: ({ type }) => {
        this.#pings.noteResponse();
        if (type !== frameTypes.pong) return;
        connection.queue.onPong();
        session.pong?.resolve();
        session.pong = undefined;
      },
      closed: () => this.#onDisconnected(),
    });
    connection.queue.ping(); // measures the round-trip time while nothing else is in flight
    this.#startPinging();
    if (this.#outage?.isLogged === true) logger.info({ peer: this.#peer }, "peer reached again");
    else logger.debug({ peer: this.#peer }, "stream connected");
    this.#outage = undefined;
    events.connected(this.#peer);
  }

  /** Pings the peer periodically, and reconnects if it stops responding. */
  #startPinging(): void {
    const { clock, timing, logger, events } = this.#context;
    this.#cancelTimer = repeatEvery(clock, timing.pingMs, () => {
      if (this.#session === undefined) return;
      const action = this.#pings.tick();
      if (action === "skip") return;
      if (action === "give-up") {
        logger.warn({ peer: this.#peer }, "peer stopped responding on the stream; reconnecting");
        this.#session.connection.close();
        events.silent(this.#peer);
        this.#onDisconnected();
        return;
      }
      this.#ping(this.#session);
    });
  }

  #ping(session: StreamSession): void {
    const { clock, delays, onPing } = this.#context;
    session.connection.queue.ping();
    onPing(this.#peer);
    if (session.pong !== undefined) return;
    session.pong = Promise.withResolvers();
    session.cancelExtraPing?.();
    const pingAgainIfSuspect = (): void => {
      if (!delays.isSuspect(this.#peer, "ping")) return;
      session.cancelExtraPing = clock.after(suspectPingMs, () => this.#session === session && this.#ping(session));
    };
    // The pong fails when the connection ends, which has its own event.
    delays.time(this.#peer, "ping", session.pong.promise).then(pingAgainIfSuspect, () => undefined);
  }

  #onDisconnected(): void {
    if (this.#closing.signal.aborted || this.#session === undefined) return;
    const { events, clock, logger } = this.#context;
    const uptimeMs = clock.monotonicMs() - this.#session.sinceMs;
    this.#session.pong?.reject(new Error("disconnected"));
    this.#session = undefined;
    this.#cancelTimer();
    logger.debug({ peer: this.#peer }, "stream lost");
    events.disconnected(this.#peer);
    // Redial at once, to notice within milliseconds that the peer's process has exited. Back off instead if the peer
    // closes connections right after accepting them.
    if (uptimeMs < minStableMs) return this.#dialWithBackoff();
    this.#backoffMs = minBackoffMs;
    this.#dial();
  }

  #onDialFailed(error: unknown, { host, port }: Address): void {
    if (this.#closing.signal.aborted) return;
    const { events, logger, clock } = this.#context;
    // Log the address, because it may come from either the configuration or the roster.
    const logFields = { peer: this.#peer, address: { host, port }, err: error };
    const nowMs = clock.monotonicMs();
    this.#outage ??= { sinceMs: nowMs, isLogged: false };
    this.#refusals = hasCode(error, "not-a-member") ? this.#refusals + 1 : 0;
    if (this.#refusals > 0) events.stranger?.(this.#peer, { host, port });
    // Warn only once, because such a failure lasts until an operator acts. Brief failures, as during bootstrap or a
    // restart, get no warning.
    const isRefused = this.#refusals === warnAfterRefusals;
    if (isRefused || (!this.#outage.isLogged && nowMs - this.#outage.sinceMs >= warnAfterMs)) {
      this.#outage.isLogged = true;
      const hint = this.#lastAddress === undefined && !isRefused && { hint: movedHint };
      logger.warn({ ...logFields, ...hint }, isRefused ? "stream refused" : "peer cannot be reached");
    } else logger.debug(logFields, "stream not opened");
    this.#dialWithBackoff();
    // A refused connection shows that the peer is down only at the address where it was last reached.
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

/** Whether the frame is a heartbeat or a status, which even an idle cluster sends. */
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

const movedHint = "start it; if every machine has a new address, run deposito invite DIR --moved on one of them";
/** Frequent pings show sooner whether a late peer is slow, or has recovered. */
const suspectPingMs = 150;
const minBackoffMs = 20;
const maxBackoffMs = 500;
const warnAfterRefusals = 10;
const warnAfterMs = 10_000;
/** A stream that lasted at least this long is redialed without backoff. */
const minStableMs = 100;

// Decides when an outgoing stream pings its peer, and when it treats the connection as dead.

/**
 * An idle stream is pinged at least once in this many ticks, because it may be broken even though the peer's stream
 * works.
 */
const idlePingTicks = 5;

/**
 * A busy stream is pinged on every tick. On an idle stream, the frames that the peer sends anyway replace most pongs,
 * so an unresponsive peer is detected just as fast. The schedule counts ticks instead of time, so that a pause of this
 * process does not count against the peer.
 */
export class PingSchedule {
  readonly #maxUnanswered: number;
  #unansweredPings = 0;
  /** Ticks since anything came from the peer, on either stream. */
  #silentTicks = 0;
  #skippedTicks = 0;
  #hasTraffic = true;

  constructor(maxUnanswered: number) {
    this.#maxUnanswered = maxUnanswered;
  }

  /** The stream carries more than heartbeats and statuses. */
  noteTraffic(): void {
    this.#hasTraffic = true;
  }

  /** A frame arrived on this stream. */
  noteResponse(): void {
    this.#unansweredPings = 0;
    this.#silentTicks = 0;
  }

  /** A frame arrived on the peer's stream to this node. */
  notePeerActivity(): void {
    this.#silentTicks = 0;
  }

  tick(): "ping" | "skip" | "give-up" {
    const missed = Math.max(this.#unansweredPings, this.#silentTicks);
    if (this.#unansweredPings > 0 && missed >= this.#maxUnanswered) return "give-up";
    this.#silentTicks += 1;
    this.#skippedTicks += 1;
    if (missed === 0 && !this.#hasTraffic && this.#skippedTicks < idlePingTicks) return "skip";
    this.#skippedTicks = 0;
    this.#hasTraffic = false;
    this.#unansweredPings += 1;
    return "ping";
  }
}
