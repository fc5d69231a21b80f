/**
 * Manages the long-lived streams that carry Raft messages, proposals and statuses between this node and all its peers.
 *
 * A node sends on the streams that it dialed, and receives on those that it accepted. Each pair of nodes thus has two
 * streams with one writer each, and never has to agree on which connection to keep.
 *
 *   n1 ═══ frames of n1 ═══► n2          the acceptor only answers pings
 *   n1 ◄══ frames of n2 ════ n2
 */

import type { Duplex } from "node:stream";
import { alignedDelay, repeatEvery } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import { SocketConnection } from "../transport/connection.ts";
import { encodeFrame, frameTypes } from "../transport/frames.ts";
import { createHandshakeContext, dial } from "../transport/handshake.ts";
import type { Caller } from "../transport/peer-authenticator.ts";
import type { PeerFrame, PeerStreams } from "../types.ts";
import type { NodeStatus } from "./node-status.ts";
import { OutgoingStream, type PeerStreamsOptions, type StreamContext, type StreamTiming } from "./outgoing-stream.ts";
import { applyStatusUpdate } from "./status-updates.ts";
import { decodeStreamFrame, encodeStreamFrame, type ReceivedFrame } from "./stream-frames.ts";

/** `PeerStreams` that also accept incoming streams from the peer port. */
export interface AcceptingPeerStreams extends PeerStreams {
  /** Takes over an authenticated connection on which a member will send its frames. */
  accept(socket: Duplex, caller: Caller): void;
}

type FrameCounts = Record<"sent" | "pings" | "dropped", number>;

interface IncomingStream {
  readonly peer: NodeId;
  readonly connection: SocketConnection;
  /** The last full status on this connection, to which status updates apply. */
  status: NodeStatus | undefined;
}

/** Dials every peer on construction, and keeps the streams connected until closed. */
export class SocketPeerStreams implements AcceptingPeerStreams {
  readonly #context: StreamContext;
  readonly #outgoing = new Map<NodeId, OutgoingStream>();
  readonly #incoming = new Map<NodeId, SocketConnection>();
  /** Plain numbers, because a counter of prom-client hashes its labels for every frame. */
  readonly #counts = new Map<NodeId, FrameCounts>();
  #cancelRefresh: () => void = () => {};
  #closed = false;

  constructor(
    options: PeerStreamsOptions,
    timing: StreamTiming = streamTiming,
    dial: StreamContext["dial"] = createDialer(options, timing),
  ) {
    const onPing = (peer: NodeId) => void (this.#countsOf(peer).pings += 1);
    this.#context = { ...options, dial, timing, onPing };
    registerStreamMetrics(options.metrics, this.#outgoing, this.#counts);
    this.#refresh();
  }

  send(to: NodeId, frame: PeerFrame): boolean {
    const sent = this.#outgoing.get(to)?.send(frame) ?? false;
    this.#countsOf(to)[sent ? "sent" : "dropped"] += 1;
    return sent;
  }

  isConnected(to: NodeId): boolean {
    return this.#outgoing.get(to)?.isConnected ?? false;
  }

  queuedBytes(to: NodeId): number {
    return this.#outgoing.get(to)?.queuedBytes ?? 0;
  }

  accept(socket: Duplex, caller: Caller): void {
    const { directory, logger, timing, clock } = this.#context;
    const { nodeId: peer, incarnation } = caller;
    const connection = new SocketConnection(socket, { maxQueuedBytes: maxReplyBytes, isFireAndForget: true });
    if (this.#closed) return connection.close();
    // A peer dials again only after it has lost its previous stream.
    this.#incoming.get(peer)?.close();
    this.#incoming.set(peer, connection);
    let lastReceivedMs = clock.monotonicMs();
    let lastKeepAliveMs = lastReceivedMs;
    const incoming: IncomingStream = { peer, connection, status: undefined };
    const forget = () => {
      stopIdleTimer();
      if (this.#incoming.get(peer) === connection) this.#incoming.delete(peer);
    };
    const end = (reason: string) => {
      logger.info({ peer }, `stream closed: ${reason}`);
      connection.close();
      forget();
    };
    // The dialer sends statuses or pings regularly, so a connection that is idle this long is dead.
    const idleTimeoutMs = 2 * timing.pingMs * (timing.maxUnansweredPings + 1);
    const stopIdleTimer = repeatEvery(clock, idleTimeoutMs, () => {
      if (clock.monotonicMs() - lastReceivedMs >= idleTimeoutMs) end("idle timeout");
    });
    connection.listen({
      // On a very slow link, a ping that is queued behind a frame could time out. Send keep-alives while one arrives.
      receiving: () => {
        lastReceivedMs = clock.monotonicMs();
        if (clock.monotonicMs() - lastKeepAliveMs < timing.pingMs) return;
        lastKeepAliveMs = clock.monotonicMs();
        connection.queue.offer(encodeFrame("working", 0), "urgent");
      },
      frame: (received) => {
        lastReceivedMs = clock.monotonicMs();
        // Frames of a removed node must not count for a later incarnation of its id.
        if (!directory.isMember(peer, incarnation)) return end("the peer is no longer a member");
        this.#outgoing.get(peer)?.notePeerActivity();
        // Updates must not revive an earlier status if this one cannot be decoded.
        if (received.type === frameTypes.status) incoming.status = undefined;
        this.#deliver(incoming, decodeStreamFrame(received));
      },
      closed: forget,
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelRefresh();
    for (const stream of this.#outgoing.values()) stream.close();
    this.#outgoing.clear();
    for (const connection of this.#incoming.values()) connection.close();
    this.#incoming.clear();
  }

  #countsOf(peer: NodeId): FrameCounts {
    const existing = this.#counts.get(peer);
    if (existing !== undefined) return existing;
    const counts = { sent: 0, pings: 0, dropped: 0 };
    this.#counts.set(peer, counts);
    return counts;
  }

  #deliver(incoming: IncomingStream, frame: ReceivedFrame): void {
    const { peer, connection, status } = incoming;
    const { events, onPing } = this.#context;
    switch (frame.type) {
      case "raft":
      case "proposals":
        return events.frame(peer, frame);
      case "status":
        if (frame.status.node !== peer) return;
        incoming.status = frame.status;
        return events.frame(peer, frame);
      case "status-update":
        if (status !== undefined)
          events.frame(peer, { type: "status", status: applyStatusUpdate(status, frame.update) });
        return;
      case "ping":
        connection.queue.offer(encodeStreamFrame({ type: "pong" }), "urgent");
        return onPing(peer);
      // This release never sends these to an acceptor, so they must come from a newer one.
      case "pong":
      case "unknown":
        return;
    }
  }

  /** Opens streams to peers that were added to the directory, and closes those to removed peers. */
  #refresh(): void {
    const { directory, clock } = this.#context;
    const wanted = new Set(directory.peers().map((peer) => peer.id));
    wanted.delete(directory.self.nodeId);
    for (const [peer, stream] of this.#outgoing) {
      if (wanted.has(peer)) continue;
      stream.close();
      this.#outgoing.delete(peer);
    }
    for (const peer of wanted) {
      if (!this.#outgoing.has(peer)) this.#outgoing.set(peer, new OutgoingStream(peer, this.#context));
    }
    this.#cancelRefresh = clock.after(alignedDelay(clock, refreshMs), () => this.#refresh());
  }
}

function createDialer(options: PeerStreamsOptions, { handshakeMs }: StreamTiming): StreamContext["dial"] {
  const handshake = createHandshakeContext(options, handshakeMs);
  return (target) => dial(handshake, target);
}

function registerStreamMetrics(
  registry: Metrics | undefined,
  outgoing: ReadonlyMap<NodeId, OutgoingStream>,
  counts: ReadonlyMap<NodeId, FrameCounts>,
): void {
  const { labeledCounter, labeledGauge } = meterOf(registry);
  const gauge = (name: string, help: string, valueOf: (stream: OutgoingStream) => number) =>
    labeledGauge(name, help, ["peer"], () => Array.from(outgoing, ([peer, stream]) => [{ peer }, valueOf(stream)]));
  const counter = (name: string, help: string, kind: keyof FrameCounts) =>
    labeledCounter(name, help, ["peer"], () =>
      [...counts].flatMap(([peer, peerCounts]) =>
        peerCounts[kind] === 0 ? [] : [[{ peer }, peerCounts[kind]] as const],
      ),
    );
  gauge("deposito_peer_connected", "1 while this node's stream to the peer is open", (to) => (to.isConnected ? 1 : 0));
  gauge(
    "deposito_peer_queue_bytes",
    "bytes queued for the peer and not yet written to its connection",
    (to) => to.queuedBytes,
  );
  counter("deposito_peer_frames_sent_total", "frames queued for the peer, excluding pings", "sent");
  counter("deposito_peer_pings_sent_total", "pings and pongs queued for the peer", "pings");
  counter(
    "deposito_peer_frames_dropped_total",
    "frames dropped because the peer's stream was disconnected or its queue was full",
    "dropped",
  );
}

const streamTiming: StreamTiming = { handshakeMs: 10_000, pingMs: 1_000, maxUnansweredPings: 2, maxBulkDelayMs: 60 };
const refreshMs = 1_000;
const maxReplyBytes = 64 * 1024;
