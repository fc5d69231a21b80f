/** Simulates the links between hosts: latency, bandwidth and partitions. Each direction can be cut separately. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { Timeline } from "../runtime/timeline.ts";

/** Data in transit, or an event of size zero. */
interface Packet {
  readonly sizeBytes: number;
  /** The arrival time of the previous packet on the same connection. */
  readonly notBeforeMs: number;
  readonly task: () => void;
  /** Called instead of `task` if a partition drops the packet permanently. */
  readonly lost: () => void;
}

/** The network's behaviour in one run, apart from injected faults. */
export interface NetworkProfile {
  /** The median one-way delay. A few messages take up to a hundred times as long. */
  readonly typicalDelayMs: number;
  /** The bandwidth in each direction between two hosts, shared by all their connections. */
  readonly bytesPerMs: number;
  /** A fixed latency in addition to `typicalDelayMs`. */
  readonly roundTripMs: number;
  /**
   * The probabilities that a stream frame is lost, duplicated or reordered. Real streams do none of this, but consensus
   * must tolerate it.
   */
  readonly frameLoss: number;
  readonly frameDuplication: number;
  readonly frameReordering: number;
  /** The probability that a call's connection breaks, per frame. */
  readonly callBreakRate: number;
  /** Whether packets blocked by a partition arrive once it heals, as with TCP, or are dropped. */
  readonly buffersDuringCuts: boolean;
}

export class Links {
  readonly #timeline: Timeline;
  readonly #random: SeededRandom;
  readonly #profile: NetworkProfile;
  readonly #cuts = new Map<string, number>();
  readonly #extraLatencyMs = new Map<NodeId, number>();
  readonly #bytesPerMs = new Map<string, number>();
  /** When each direction finishes transmitting its queued bytes. */
  readonly #busyUntilMs = new Map<string, number>();
  #stalled: { readonly from: string; readonly to: string; readonly task: () => void }[] = [];

  constructor(timeline: Timeline, random: SeededRandom, profile: NetworkProfile) {
    this.#timeline = timeline;
    this.#random = random;
    this.#profile = profile;
  }

  isOpen(from: string, to: string): boolean {
    return this.#cuts.size === 0 || !this.#cuts.has(`${from} ${to}`);
  }

  /** Cuts one direction. Cuts are counted, so each needs its own `heal`. */
  cut(from: NodeId, to: NodeId): void {
    const key = `${from} ${to}`;
    this.#cuts.set(key, (this.#cuts.get(key) ?? 0) + 1);
  }

  heal(from: NodeId, to: NodeId): void {
    const key = `${from} ${to}`;
    const remaining = (this.#cuts.get(key) ?? 0) - 1;
    if (remaining > 0) this.#cuts.set(key, remaining);
    else this.#cuts.delete(key);
    this.#releaseStalled();
  }

  /** Adds latency to all traffic from and to the node. */
  addLatency(node: NodeId, byMs: number): void {
    this.#extraLatencyMs.set(node, byMs);
  }

  clearLatency(node: NodeId): void {
    this.#extraLatencyMs.delete(node);
  }

  /** Limits the bandwidth from and to the node. Undefined lifts the limit. */
  throttle(node: NodeId, bytesPerMs: number | undefined): void {
    if (bytesPerMs === undefined) this.#bytesPerMs.delete(node);
    else this.#bytesPerMs.set(node, bytesPerMs);
  }

  healAll(): void {
    this.#bytesPerMs.clear();
    this.#cuts.clear();
    this.#extraLatencyMs.clear();
    this.#releaseStalled();
  }

  delayMs(from: string, to: string): number {
    const extraMs = (this.#extraLatencyMs.get(from as NodeId) ?? 0) + (this.#extraLatencyMs.get(to as NodeId) ?? 0);
    return extraMs + this.#profile.roundTripMs / 2 + this.#random.skewed(this.#profile.typicalDelayMs);
  }

  /** Runs `task` after the link's delay. A partition delays it further, or drops it. */
  deliver(from: string, to: string, task: () => void): void {
    this.send(from, to, { sizeBytes: 0, notBeforeMs: 0, task, lost: () => {} });
  }

  /** Like `deliver`, for a packet with a size. Returns when it finishes sending, and its earliest arrival time. */
  send(from: string, to: string, packet: Packet): { readonly sentMs: number; readonly arrivesMs: number } {
    const { sizeBytes, notBeforeMs, task, lost } = packet;
    const direction = `${from} ${to}`;
    const freeMs = Math.max(this.#timeline.nowMs, sizeBytes === 0 ? 0 : (this.#busyUntilMs.get(direction) ?? 0));
    const limitOf = (node: string) => this.#bytesPerMs.get(node) ?? this.#profile.bytesPerMs;
    const sentMs = freeMs + sizeBytes / Math.min(limitOf(from), limitOf(to), this.#profile.bytesPerMs);
    if (sentMs > this.#timeline.nowMs) this.#busyUntilMs.set(direction, sentMs);
    const arrivesMs = Math.max(sentMs + this.delayMs(from, to), notBeforeMs);
    this.#timeline.at(arrivesMs, () => {
      if (this.isOpen(from, to)) task();
      else if (this.#profile.buffersDuringCuts) this.#stalled.push({ from, to, task });
      else lost();
    });
    return { sentMs, arrivesMs };
  }

  #releaseStalled(): void {
    const stalled = this.#stalled;
    this.#stalled = [];
    for (const stalledPacket of stalled) {
      if (this.isOpen(stalledPacket.from, stalledPacket.to)) this.#timeline.after(0, stalledPacket.task);
      else this.#stalled.push(stalledPacket);
    }
  }
}
