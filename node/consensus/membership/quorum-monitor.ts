/**
 * Alerts the operator when there is no leader and waiting will not help: the other nodes refuse this node, or too
 * many voters have lost their disks or log entries to elect a leader.
 */

import { type Clock, repeatEvery } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";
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
  /** The members in whose place something runs with an empty disk. */
  readonly blankNodes: () => readonly NodeId[];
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
  #alerts: readonly NodeAlert[] = [];

  constructor(options: QuorumMonitorOptions) {
    this.#options = options;
  }

  get alerts(): readonly NodeAlert[] {
    return this.#alerts;
  }

  start(): void {
    this.#stop = repeatEvery(this.#options.clock, pollIntervalMs, () => this.#check());
  }

  stop(): void {
    this.#stop?.();
  }

  #check(): void {
    const alerts = this.#diagnose();
    const nowMs = this.#options.clock.monotonicMs();
    if (alerts.length === 0) {
      this.#stuckSinceMs = undefined;
      this.#alerts = [];
      return;
    }
    this.#stuckSinceMs ??= nowMs;
    if (nowMs - this.#stuckSinceMs < leaderlessGraceMs) return;
    this.#alerts = alerts;
    if (this.#lastLoggedMs !== undefined && nowMs - this.#lastLoggedMs < logIntervalMs) return;
    this.#lastLoggedMs = nowMs;
    for (const { message } of alerts) this.#options.logger.error(message);
  }

  #diagnose(): readonly NodeAlert[] {
    if (this.#options.raft().leader !== undefined) return [];
    // A blank machine lacks the cluster's secret, so its refusal is no fault of this node.
    return [this.#blankVoters() ?? this.#refusal(), this.#damagedVoters()].filter((alert) => alert !== undefined);
  }

  #refusal(): NodeAlert | undefined {
    const reason = this.#options.refusal();
    if (reason === undefined) return undefined;
    const message = `no leader is known, because the other nodes refuse this node: ${reason}`;
    return { code: "node-refused", reason, message };
  }

  #blankVoters(): NodeAlert | undefined {
    const { raft, blankNodes, gossipOf } = this.#options;
    const { configuration } = raft();
    const nodes = votersOf(configuration).filter((id) => blankNodes().includes(id) && gossipOf(id)?.alive !== true);
    if (nodes.length === 0) return undefined;
    const isMajorityGone = !isQuorum(configuration, (voter) => !nodes.includes(voter));
    const message =
      `no leader is known: ${nodes.join(", ")} came back empty, so the voters lack a majority. Mount the previous ` +
      `disks. If those are gone, ${isMajorityGone ? restoreAdvice : "start the other voters"}`;
    return { code: "voters-blank", nodes, isMajorityGone, message };
  }

  /** Names the voters that lost acknowledged entries, if the remaining voters are not a quorum. */
  #damagedVoters(): NodeAlert | undefined {
    const { self, raft, gossipOf } = this.#options;
    const { configuration, lostAcks } = raft();
    const hasLostAcks = (node: NodeId) => (node === self ? lostAcks : gossipOf(node)?.status.lostPromises === true);
    if (isQuorum(configuration, (voter) => !hasLostAcks(voter))) return undefined;
    const nodes = votersOf(configuration).filter(hasLostAcks);
    const message =
      `no node can be elected: ${nodes.join(", ")} lost log entries that they had acknowledged, and ` +
      `too few other voters remain to recover them. ${disasterRecoveryHint}`;
    return { code: "voters-damaged", nodes, message };
  }
}

/** Shared by all messages about a damaged majority, so that they point to the same section of the manual. */
export const disasterRecoveryHint = `To go on, ${restoreAdvice}`;
