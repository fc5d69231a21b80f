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

/**
 * The streams between this node and its peers. Each node dials every peer and sends on the stream it dialed; on the ones
 * that were dialed to it, it only receives. So a pair has two, each with one writer, and need not agree which to keep.
 *
 *   n1 ═══ frames of n1 ═══► n2          the acceptor answers pings, nothing else
 *   n1 ◄══ frames of n2 ════ n2
 */
export interface AcceptingPeerStreams extends PeerStreams {
  /** Takes over a connection on which a member wants to send its frames. */
  accept(socket: Duplex, caller: Caller): void;
}

type FrameCounts = Record<"sent" | "pings" | "dropped", number>;

interface IncomingStream {
  readonly peer: NodeId;
  readonly connection: SocketConnection;
  /** What a status update on this connection refers to. */
  status: NodeStatus | undefined;
}

/** Starts dialing every peer at once, and goes on until closed. */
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
    // The peer dials again because it has lost its former stream.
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
    // The dialer sends statuses or pings, so a line that is silent for so long is dead.
    const idleTimeoutMs = 2 * timing.pingMs * (timing.maxUnansweredPings + 1);
    const stopIdleTimer = repeatEvery(clock, idleTimeoutMs, () => {
      if (clock.monotonicMs() - lastReceivedMs >= idleTimeoutMs) end("it is silent");
    });
    connection.listen({
      // A dialer of an older release sends frames that take longer than it waits for the answer to a ping behind them.
      receiving: () => {
        lastReceivedMs = clock.monotonicMs();
        if (clock.monotonicMs() - lastKeepAliveMs < timing.pingMs) return;
        lastKeepAliveMs = clock.monotonicMs();
        connection.queue.offer(encodeFrame("working", 0), "urgent");
      },
      frame: (received) => {
        lastReceivedMs = clock.monotonicMs();
        // Frames of a removed node must not count for a later incarnation of its id.
        if (!directory.isMember(peer, incarnation)) return end("its dialer is no member any more");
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
      // No node of today sends these here, so they can only mean something to a newer one.
      case "pong":
      case "unknown":
        return;
    }
  }

  /** Follows the directory: streams to new peers begin, those to former ones end. */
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
    "bytes of frames for the peer that its connection has not taken yet",
    (to) => to.queuedBytes,
  );
  counter("deposito_peer_frames_sent_total", "frames queued for the peer, without pings", "sent");
  counter("deposito_peer_pings_sent_total", "pings queued for the peer, and answers to its own", "pings");
  counter(
    "deposito_peer_frames_dropped_total",
    "frames dropped: no stream to the peer, or too much waiting for it",
    "dropped",
  );
}

const streamTiming: StreamTiming = { handshakeMs: 10_000, pingMs: 1_000, maxUnansweredPings: 2, maxBulkDelayMs: 60 };
const refreshMs = 1_000;
const maxReplyBytes = 64 * 1024;
