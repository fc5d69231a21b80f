import { type Clock, repeatEvery } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { votersOf } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { RaftStatus } from "../../raft/types.ts";
import type { Gossip } from "../types.ts";

export interface QuorumMonitorOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly raft: () => RaftStatus;
  readonly gossipOf: Gossip["of"];
  /** Why the other nodes refuse this one, where they do. */
  readonly refusal: () => string | undefined;
}

const pollIntervalMs = 1000;
/** So long a leader may be unknown without meaning trouble. */
const leaderlessGraceMs = 5000;
const logIntervalMs = 60_000;

/**
 * Detects why there is no leader, where waiting does not help: the other nodes refuse this one, or the quorum is lost for good. A voter whose log lost promised entries cannot lead, and votes only for one that has
 * them. When a majority lost some and no leader is elected, the nodes that have them are down or gone: an operator must act.
 */
export class QuorumMonitor {
  readonly #options: QuorumMonitorOptions;
  #stop: (() => void) | undefined;
  #stuckSinceMs: number | undefined;
  #lastLoggedMs: number | undefined;
  #operatorAlert: string | undefined;

  constructor(options: QuorumMonitorOptions) {
    this.#options = options;
  }

  /** What is wrong with the group that only an operator can mend, and what to do; undefined: nothing known. */
  get operatorAlert(): string | undefined {
    return this.#operatorAlert;
  }

  start(): void {
    this.#stop = repeatEvery(this.#options.clock, pollIntervalMs, () => this.#check());
  }

  stop(): void {
    this.#stop?.();
  }

  #check(): void {
    const problem = this.#diagnose();
    const nowMs = this.#options.clock.monotonicMs();
    if (problem === undefined) {
      this.#stuckSinceMs = undefined;
      this.#operatorAlert = undefined;
      return;
    }
    this.#stuckSinceMs ??= nowMs;
    if (nowMs - this.#stuckSinceMs < leaderlessGraceMs) return;
    this.#operatorAlert = problem;
    if (this.#lastLoggedMs !== undefined && nowMs - this.#lastLoggedMs < logIntervalMs) return;
    this.#lastLoggedMs = nowMs;
    this.#options.logger.error(this.#operatorAlert);
  }

  #diagnose(): string | undefined {
    const { raft, refusal } = this.#options;
    if (raft().leader !== undefined) return undefined;
    const refused = refusal();
    if (refused !== undefined) return `no leader is known, since the other nodes refuse this one: ${refused}`;
    const damagedVoters = this.#votersBlockingQuorum();
    return (
      damagedVoters &&
      `no node can be elected: ${damagedVoters.join(", ")} lost entries of their logs that they had promised to keep, and ` +
        `too few other voters are left to say what stood there. ${disasterRecoveryHint}`
    );
  }

  /** The voters that lost promised entries, if the others are no majority. */
  #votersBlockingQuorum(): readonly NodeId[] | undefined {
    const { self, raft, gossipOf } = this.#options;
    const { configuration, lostAcks } = raft();
    const hasLostAcks = (node: NodeId) => (node === self ? lostAcks : gossipOf(node)?.status.lostPromises === true);
    if (isQuorum(configuration, (voter) => !hasLostAcks(voter))) return undefined;
    return votersOf(configuration).filter(hasLostAcks);
  }
}

/** The same words wherever a majority is damaged, so that they are found in the manual. */
export const disasterRecoveryHint =
  'Restore the group from a backup, or from the directory of the node that has most: see "When a majority is damaged" in docs/operations.md';
