/**
 * Keeps the latest status that each peer has sent, and when the peer was last seen. This is how a node decides which
 * peers are alive.
 */

import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { Gossip } from "../types.ts";

/** A node is alive while it is connected and has sent something within this time. */
const livenessTimeoutMs = 2500;
/** How long the local status is cached, because every deposit reads it several times. */
const localStatusCacheMs = 20;

interface PeerEntry {
  readonly status: NodeStatus;
  isChecked: boolean;
  seenMs: number;
  seenWallMs: number;
}

export interface GossipTableOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly isConnected: (node: NodeId) => boolean;
  readonly buildLocalStatus: () => NodeStatus;
}

export class GossipTable implements Gossip {
  readonly #options: GossipTableOptions;
  readonly #peers = new Map<NodeId, PeerEntry>();
  readonly #startedMs: number;
  #cachedStatus: { readonly status: NodeStatus; readonly atMs: number } | undefined;

  constructor(options: GossipTableOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
  }

  /**
   * Records that a frame arrived from the peer. A peer that has just started counts only once it has checked its
   * directory against what this node remembers. Otherwise an older copy would be up for a moment at each start.
   */
  markSeen(node: NodeId, status?: NodeStatus): void {
    const { clock } = this.#options;
    const entry = this.#peers.get(node);
    // It sends its ack counter after that check (`AckWatermark`). Older releases may take a second to do so.
    const isChecked = status && (status.promises !== undefined || status.startedAtMs === undefined);
    if (entry !== undefined) entry.isChecked = isChecked ?? entry.isChecked;
    if (!(isChecked ?? entry?.isChecked)) return;
    const [seenMs, seenWallMs] = [clock.monotonicMs(), clock.wallMs()];
    if (status !== undefined) {
      const whole = status.promises === undefined ? { ...status, promises: entry?.status.promises } : status;
      this.#peers.set(node, { status: whole, isChecked: true, seenMs, seenWallMs });
    } else if (entry !== undefined) [entry.seenMs, entry.seenWallMs] = [seenMs, seenWallMs];
  }

  /** Whether the peer's latest status came after its check. */
  isChecked(peer: NodeId): boolean {
    return this.#peers.get(peer)?.isChecked === true;
  }

  of(node: NodeId): ReturnType<Gossip["of"]> {
    const { self, clock } = this.#options;
    if (node === self) return { status: this.localStatus, lastSeenWallMs: clock.wallMs(), alive: true };
    const entry = this.#peers.get(node);
    if (entry === undefined) return undefined;
    return { status: entry.status, lastSeenWallMs: entry.seenWallMs, alive: !this.isSilent(node) };
  }

  isSilent(node: NodeId): boolean {
    const { self, clock, isConnected } = this.#options;
    if (node === self) return false;
    const entry = this.#peers.get(node);
    if (entry !== undefined && !(entry.isChecked && isConnected(node))) return true;
    return clock.monotonicMs() - (entry?.seenMs ?? this.#startedMs) >= livenessTimeoutMs;
  }

  refreshLocal(): void {
    this.#cachedStatus = undefined;
  }

  /** This node's status, at most `localStatusCacheMs` old. */
  get localStatus(): NodeStatus {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#cachedStatus === undefined || nowMs - this.#cachedStatus.atMs >= localStatusCacheMs)
      this.#cachedStatus = { status: this.#options.buildLocalStatus(), atMs: nowMs };
    return this.#cachedStatus.status;
  }
}
