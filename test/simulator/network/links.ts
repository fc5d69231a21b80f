import type { NodeId } from "../../../node/base/ids.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { Timeline } from "../runtime/timeline.ts";

/** Bytes on their way, or something that has no size. */
interface Packet {
  readonly sizeBytes: number;
  /** When what was sent before on the same connection arrives. */
  readonly notBeforeMs: number;
  readonly task: () => void;
  /** Called in place of `task` where a cut takes it for good. */
  readonly lost: () => void;
}

/** How the network of one world behaves besides its faults. */
export interface NetworkProfile {
  /** One way; most messages take about this long, few a hundred times that. */
  readonly typicalDelayMs: number;
  /** What each way between two hosts carries: bytes take their time, one after the other, whichever connection they are of. */
  readonly bytesPerMs: number;
  /** Besides `typicalDelayMs`. */
  readonly roundTripMs: number;
  /** How many frames of streams get lost, come twice, or are overtaken. Streams do none of it; consensus bears all. */
  readonly frameLoss: number;
  readonly frameDuplication: number;
  readonly frameReordering: number;
  /** Share of the pieces of calls at which their connection breaks. */
  readonly callBreakRate: number;
  /** Whether what meets a cut arrives when it is mended, as TCP has it, or never. */
  readonly buffersDuringCuts: boolean;
}

/** Which ways between hosts are open, and how long they take. Each way of a pair is cut by itself. */
export class Links {
  readonly #timeline: Timeline;
  readonly #random: SeededRandom;
  readonly #profile: NetworkProfile;
  readonly #cuts = new Map<string, number>();
  readonly #extraLatencyMs = new Map<NodeId, number>();
  /** Until when what was sent takes to leave, for each way. */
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

  /** Cuts one way; several cuts of one way are mended one by one. */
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

  /** Everything from and to the node takes so much longer. */
  addLatency(node: NodeId, byMs: number): void {
    this.#extraLatencyMs.set(node, byMs);
  }

  clearLatency(node: NodeId): void {
    this.#extraLatencyMs.delete(node);
  }

  healAll(): void {
    this.#cuts.clear();
    this.#extraLatencyMs.clear();
    this.#releaseStalled();
  }

  delayMs(from: string, to: string): number {
    const extraMs = (this.#extraLatencyMs.get(from as NodeId) ?? 0) + (this.#extraLatencyMs.get(to as NodeId) ?? 0);
    return extraMs + this.#profile.roundTripMs / 2 + this.#random.skewed(this.#profile.typicalDelayMs);
  }

  /** Brings `task` to the other side; through a cut it comes late, or never. */
  deliver(from: string, to: string, task: () => void): void {
    this.send(from, to, { sizeBytes: 0, notBeforeMs: 0, task, lost: () => {} });
  }

  /** The same for bytes: when they have left, and when they arrive at the earliest. */
  send(from: string, to: string, packet: Packet): { readonly sentMs: number; readonly arrivesMs: number } {
    const { sizeBytes, notBeforeMs, task, lost } = packet;
    const direction = `${from} ${to}`;
    const freeMs = Math.max(this.#timeline.nowMs, sizeBytes === 0 ? 0 : (this.#busyUntilMs.get(direction) ?? 0));
    const sentMs = freeMs + sizeBytes / this.#profile.bytesPerMs;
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
