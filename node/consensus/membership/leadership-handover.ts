/**
 * Transfers Raft leadership before this node shuts down. Skips the wait if too many voters are down to elect a
 * successor, as when the whole cluster stops at once.
 */

import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Leadership, RaftStatus } from "../../raft/types.ts";

export interface LeadershipHandoverOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly raft: () => RaftStatus;
  /** Asks the core to transfer leadership to the most up-to-date voter. */
  readonly transfer: () => void;
  /** Fails every request that is waiting for a majority, and refuses new ones. */
  readonly rejectPending: () => void;
}

export class LeadershipHandover {
  readonly #options: LeadershipHandoverOptions;
  /** Peers whose process is known to be down. */
  readonly #downPeers = new Set<NodeId>();
  #isStopping = false;
  #onHandedOver: (() => void) | undefined;

  constructor(options: LeadershipHandoverOptions) {
    this.#options = options;
  }

  /** Resolves when another node leads, when too many voters are down for an election, or after `timeoutMs`. */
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

  /** Records that the peer's host refused a connection, which means that its process is down. */
  peerRefused(peer: NodeId): void {
    this.#downPeers.add(peer);
    this.#abortIfNoQuorum();
  }

  leadershipChanged({ role, leader }: Leadership): void {
    // Wait until the successor leads, because it may still need this node's vote.
    if (role !== "leader" && leader !== undefined) this.#onHandedOver?.();
  }

  /** Whether the voters that are not known to be down form a quorum. */
  get #hasMajority(): boolean {
    return isQuorum(this.#options.raft().configuration, (voter) => !this.#downPeers.has(voter));
  }

  #abortIfNoQuorum(): void {
    if (!this.#isStopping || this.#hasMajority) return;
    this.#options.rejectPending();
    this.#onHandedOver?.();
  }
}
