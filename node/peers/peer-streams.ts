import type { Duplex } from "node:stream";
import { repeatedly, untilBeat } from "../base/clock.ts";
import type { NodeId } from "../base/ids.ts";
import { type Metrics, meterOf } from "../base/metrics.ts";
import { encodeFrame } from "./frames.ts";
import { dial, handshakeOf } from "./handshake.ts";
import { SocketLine } from "./line.ts";
import type { Caller } from "./membership.ts";
import { OutgoingStream, type PeerStreamsOptions, type StreamContext, type StreamTiming } from "./outgoing-stream.ts";
import { decodeStreamFrame, encodeStreamFrame, type ReceivedFrame } from "./stream-frames.ts";
import type { PeerFrame, PeerStreams } from "./types.ts";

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

/** Starts dialing every peer at once, and goes on until closed. */
export class DialedPeerStreams implements AcceptingPeerStreams {
  readonly #context: StreamContext;
  readonly #outgoing = new Map<NodeId, OutgoingStream>();
  readonly #incoming = new Map<NodeId, SocketLine>();
  readonly #counters: ReturnType<typeof streamCounters> | undefined;
  #cancelRefresh: () => void = () => {};
  #closed = false;

  constructor(
    options: PeerStreamsOptions,
    timing: StreamTiming = streamTiming,
    dial: StreamContext["dial"] = dialing(options, timing),
  ) {
    const onPing = (peer: NodeId) => this.#counters?.pings.inc({ peer });
    this.#context = { ...options, dial, timing, onPing };
    this.#counters = options.metrics && streamCounters(options.metrics, () => this.#outgoing);
    this.#refresh();
  }

  send(to: NodeId, frame: PeerFrame): boolean {
    const sent = this.#outgoing.get(to)?.send(frame) ?? false;
    this.#counters?.[sent ? "sent" : "dropped"].inc({ peer: to });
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
    const line = new SocketLine(socket, { maxQueuedBytes: maxAnswerBytes });
    if (this.#closed) return line.close();
    // The peer dials again because it has lost its former stream.
    this.#incoming.get(peer)?.close();
    this.#incoming.set(peer, line);
    let heardMs = clock.monotonicMs();
    let answeredMs = heardMs;
    const forget = () => {
      endWatch();
      if (this.#incoming.get(peer) === line) this.#incoming.delete(peer);
    };
    const end = (why: string) => {
      logger.info({ peer }, `stream closed: ${why}`);
      line.close();
      forget();
    };
    // The dialer sends pings, so a line that is silent for so long is dead.
    const silentMs = 2 * timing.pingMs * (timing.maxUnansweredPings + 1);
    const endWatch = repeatedly(clock, silentMs, () => {
      if (clock.monotonicMs() - heardMs >= silentMs) end("it is silent");
    });
    line.listen({
      // A dialer of an older release sends frames that take longer than it waits for the answer to a ping behind them.
      arriving: () => {
        heardMs = clock.monotonicMs();
        if (clock.monotonicMs() - answeredMs < timing.pingMs) return;
        answeredMs = clock.monotonicMs();
        line.queue.offer(encodeFrame("working", 0), "urgent");
      },
      frame: (received) => {
        heardMs = clock.monotonicMs();
        // Frames of a removed node must not count for a later incarnation of its id.
        if (!directory.admits(peer, incarnation)) return end("its dialer is no member any more");
        this.#deliver(peer, decodeStreamFrame(received), line);
      },
      closed: forget,
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelRefresh();
    for (const stream of this.#outgoing.values()) stream.close();
    this.#outgoing.clear();
    for (const line of this.#incoming.values()) line.close();
    this.#incoming.clear();
  }

  #deliver(peer: NodeId, frame: ReceivedFrame, line: SocketLine): void {
    if (frame.type === "ping") {
      line.queue.offer(encodeStreamFrame({ type: "pong" }), "urgent");
      return this.#context.onPing(peer);
    }
    // No node of today sends the others here, so they can only mean something to a newer one.
    const isNewer = frame.type === "unknown" || frame.type === "pong";
    if (isNewer || (frame.type === "status" && frame.status.node !== peer)) return;
    this.#context.events.frame(peer, frame);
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
    this.#cancelRefresh = clock.after(untilBeat(clock, refreshMs), () => this.#refresh());
  }
}

function dialing(options: PeerStreamsOptions, { handshakeMs }: StreamTiming): StreamContext["dial"] {
  const handshake = handshakeOf(options, handshakeMs);
  return (dialed) => dial(handshake, dialed);
}

function streamCounters(registry: Metrics, outgoing: () => ReadonlyMap<NodeId, OutgoingStream>) {
  const { counter, showEach } = meterOf(registry);
  const show = (name: string, help: string, valueOf: (stream: OutgoingStream) => number) =>
    showEach(name, help, ["peer"], () => Array.from(outgoing(), ([peer, stream]) => [{ peer }, valueOf(stream)]));
  show("deposito_peer_connected", "1 while this node's stream to the peer is open", (to) => (to.isConnected ? 1 : 0));
  show(
    "deposito_peer_queue_bytes",
    "bytes of frames for the peer that its connection has not taken yet",
    (to) => to.queuedBytes,
  );
  return {
    sent: counter("deposito_peer_frames_sent_total", "frames queued for the peer, without pings", ["peer"]),
    pings: counter("deposito_peer_pings_sent_total", "pings queued for the peer, and answers to its own", ["peer"]),
    dropped: counter(
      "deposito_peer_frames_dropped_total",
      "frames dropped: no stream to the peer, or too much waiting for it",
      ["peer"],
    ),
  };
}

const streamTiming: StreamTiming = { handshakeMs: 10_000, pingMs: 1_000, maxUnansweredPings: 2, bulkMs: 60 };
const refreshMs = 1_000;
const maxAnswerBytes = 64 * 1024;
