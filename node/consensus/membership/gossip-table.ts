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
  status: NodeStatus | undefined;
  seenMs: number;
  seenWallMs: number;
}

export interface GossipTableOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly isConnected: (node: NodeId) => boolean;
  /** Builds this node's current status. */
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

  /** Records that a frame arrived from the peer. Any frame proves that the peer is running. */
  markSeen(node: NodeId, status?: NodeStatus): void {
    const { clock } = this.#options;
    let entry = this.#peers.get(node);
    if (entry === undefined) {
      entry = { status: undefined, seenMs: 0, seenWallMs: 0 };
      this.#peers.set(node, entry);
    }
    entry.seenMs = clock.monotonicMs();
    entry.seenWallMs = clock.wallMs();
    if (status === undefined) return;
    // A restarted node omits its ack counter until it has received the remembered one (`AckWatermark`), so keep the old
    // value.
    entry.status = status.promises === undefined ? { ...status, promises: entry.status?.promises } : status;
  }

  /** Whether a status of this peer has arrived since this node started. */
  hasStatusOf(peer: NodeId): boolean {
    return this.#peers.get(peer)?.status !== undefined;
  }

  of(node: NodeId): ReturnType<Gossip["of"]> {
    const { self, clock } = this.#options;
    if (node === self) return { status: this.localStatus, lastSeenWallMs: clock.wallMs(), alive: true };
    const entry = this.#peers.get(node);
    if (entry?.status === undefined) return undefined;
    return { status: entry.status, lastSeenWallMs: entry.seenWallMs, alive: !this.isSilent(node) };
  }

  isSilent(node: NodeId): boolean {
    const { self, clock, isConnected } = this.#options;
    if (node === self) return false;
    const entry = this.#peers.get(node);
    if (entry !== undefined && !isConnected(node)) return true;
    return clock.monotonicMs() - (entry?.seenMs ?? this.#startedMs) >= livenessTimeoutMs;
  }

  /** This node's status, at most `localStatusCacheMs` old. */
  get localStatus(): NodeStatus {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#cachedStatus === undefined || nowMs - this.#cachedStatus.atMs >= localStatusCacheMs)
      this.#cachedStatus = { status: this.#options.buildLocalStatus(), atMs: nowMs };
    return this.#cachedStatus.status;
  }
}
