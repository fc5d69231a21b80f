/**
 * Alerts the operator when there is no leader and waiting will not help: either the other nodes refuse this node, or
 * too many voters have lost log entries to elect a leader.
 */

import { type Clock, repeatEvery } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { votersOf } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { RaftStatus } from "../../raft/types.ts";
import type { Gossip } from "../types.ts";
import { restoreAdvice } from "./outdated-directory.ts";

export interface QuorumMonitorOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly raft: () => RaftStatus;
  readonly gossipOf: Gossip["of"];
  /** Why the other nodes refuse this node, if they do. */
  readonly refusal: () => string | undefined;
}

const pollIntervalMs = 1000;
/** How long the node may be without a leader before it raises an alert. */
const leaderlessGraceMs = 5000;
const logIntervalMs = 60_000;

/**
 * A voter that lost acknowledged entries cannot lead, and votes only for a candidate that has them. If a majority has
 * lost entries and no leader is elected, the nodes that still have them must be down or gone.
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

  /** A problem that only an operator can fix, with instructions; undefined if none is known. */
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
    if (refused !== undefined) return `no leader is known, because the other nodes refuse this node: ${refused}`;
    const damagedVoters = this.#votersBlockingQuorum();
    return (
      damagedVoters &&
      `no node can be elected: ${damagedVoters.join(", ")} lost log entries that they had acknowledged, and ` +
        `too few other voters remain to recover them. ${disasterRecoveryHint}`
    );
  }

  /** The voters that lost acknowledged entries, if the remaining voters are not a quorum. */
  #votersBlockingQuorum(): readonly NodeId[] | undefined {
    const { self, raft, gossipOf } = this.#options;
    const { configuration, lostAcks } = raft();
    const hasLostAcks = (node: NodeId) => (node === self ? lostAcks : gossipOf(node)?.status.lostPromises === true);
    if (isQuorum(configuration, (voter) => !hasLostAcks(voter))) return undefined;
    return votersOf(configuration).filter(hasLostAcks);
  }
}

/** Shared by all messages about a damaged majority, so that they point to the same section of the manual. */
export const disasterRecoveryHint = `To go on, ${restoreAdvice}`;
