import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Leadership, RaftStatus } from "../../raft/types.ts";

export interface LeadershipHandoverOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly raft: () => RaftStatus;
  /** Asks the core to hand leadership to the voter with the longest log. */
  readonly transfer: () => void;
  /** Answers every request that waits for a majority, and refuses new ones. */
  readonly rejectPending: () => void;
}

/** Hands leadership over before the node stops, without waiting where the whole group stops at once. */
export class LeadershipHandover {
  readonly #options: LeadershipHandoverOptions;
  /** Peers whose process is known to be gone. */
  readonly #downPeers = new Set<NodeId>();
  #isStopping = false;
  #onHandedOver: (() => void) | undefined;

  constructor(options: LeadershipHandoverOptions) {
    this.#options = options;
  }

  /** Resolves when another node leads, when too many voters are gone for that, or after `timeoutMs`. */
  async run(timeoutMs: number): Promise<void> {
    const { self, clock, raft, transfer } = this.#options;
    this.#isStopping = true;
    this.#abortIfNoQuorum();
    const { role, configuration } = raft();
    const isAlone = [...configuration.voters, ...configuration.outgoing].every((voter) => voter === self);
    if (role !== "leader" || isAlone || !this.#hasMajority) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = clock.after(timeoutMs, resolve);
    this.#onHandedOver = resolve;
    transfer();
    await promise;
    cancel();
  }

  peerConnected(peer: NodeId): void {
    this.#downPeers.delete(peer);
  }

  /** The host of `peer` refused a connection: its process is gone. */
  peerRefused(peer: NodeId): void {
    this.#downPeers.add(peer);
    this.#abortIfNoQuorum();
  }

  leadershipChanged({ role, leader }: Leadership): void {
    // Not before the new one leads: it may still need this node's vote.
    if (role !== "leader" && leader !== undefined) this.#onHandedOver?.();
  }

  /** Whether so many voters are not known to be gone that they could decide anything. */
  get #hasMajority(): boolean {
    return isQuorum(this.#options.raft().configuration, (voter) => !this.#downPeers.has(voter));
  }

  #abortIfNoQuorum(): void {
    if (!this.#isStopping || this.#hasMajority) return;
    this.#options.rejectPending();
    this.#onHandedOver?.();
  }
}
