import type { Clock } from "../base/clock.ts";
import type { NodeId } from "../base/ids.ts";
import type { NodeStatus } from "../peers/status.ts";
import type { Gossip } from "./types.ts";

/** A node is alive while it is connected and has sent something within this time. */
const aliveMs = 2500;
/** How long this node's own status is reused, because every deposit reads it several times. */
const ownStatusMs = 20;

interface Heard {
  status: NodeStatus | undefined;
  seenMs: number;
  seenWallMs: number;
}

export interface GossipTableOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly isConnected: (node: NodeId) => boolean;
  /** This node's present status. */
  readonly ownStatus: () => NodeStatus;
}

/** The last status of every node, and when the node last sent anything. */
export class GossipTable implements Gossip {
  readonly #options: GossipTableOptions;
  readonly #heard = new Map<NodeId, Heard>();
  readonly #beganMs: number;
  #latest: { readonly status: NodeStatus; readonly atMs: number } | undefined;

  constructor(options: GossipTableOptions) {
    this.#options = options;
    this.#beganMs = options.clock.monotonicMs();
  }

  /** Any frame from a peer shows that it runs. */
  heardFrom(node: NodeId, status?: NodeStatus): void {
    const { clock } = this.#options;
    let heard = this.#heard.get(node);
    if (heard === undefined) {
      heard = { status: undefined, seenMs: 0, seenWallMs: 0 };
      this.#heard.set(node, heard);
    }
    heard.seenMs = clock.monotonicMs();
    heard.seenWallMs = clock.wallMs();
    if (status === undefined) return;
    // After a start a node does not report its promises before its peers have told it the former ones.
    heard.status = status.promises === undefined ? { ...status, promises: heard.status?.promises } : status;
  }

  /** Whether a status of this peer has arrived since this node started. */
  hasStatusOf(peer: NodeId): boolean {
    return this.#heard.get(peer)?.status !== undefined;
  }

  of(node: NodeId): ReturnType<Gossip["of"]> {
    const { self, clock } = this.#options;
    if (node === self) return { status: this.own, lastSeenWallMs: clock.wallMs(), alive: true };
    const heard = this.#heard.get(node);
    if (heard?.status === undefined) return undefined;
    return { status: heard.status, lastSeenWallMs: heard.seenWallMs, alive: !this.isSilent(node) };
  }

  isSilent(node: NodeId): boolean {
    const { self, clock, isConnected } = this.#options;
    if (node === self) return false;
    const heard = this.#heard.get(node);
    if (heard !== undefined && !isConnected(node)) return true;
    return clock.monotonicMs() - (heard?.seenMs ?? this.#beganMs) >= aliveMs;
  }

  /** This node's status, at most `ownStatusMs` old. */
  get own(): NodeStatus {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#latest === undefined || nowMs - this.#latest.atMs >= ownStatusMs)
      this.#latest = { status: this.#options.ownStatus(), atMs: nowMs };
    return this.#latest.status;
  }
}
