import { repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import { QuorumMonitor, type QuorumMonitorOptions } from "./quorum-monitor.ts";

export interface ReadinessOptions extends QuorumMonitorOptions {
  readonly barrier: () => Promise<void>;
  /** Whether this node is connected to so many voters that they are a majority with it. Other members may be away. */
  readonly hasMajority: () => boolean;
  readonly isInstalling: () => boolean;
  readonly signal: AbortSignal;
}

const retryMs = 1000;
const pollIntervalMs = 1000;
/** So long a leader may be unknown or out of reach, as during an election, before clients are better served elsewhere. */
const leaderlessGraceMs = 5000;

/**
 * Whether the node should get requests: once it has applied what the leader had committed when it joined, and as long as it is not cut off
 * from the majority.
 */
export class Readiness {
  readonly #options: ReadinessOptions;
  readonly #quorumMonitor: QuorumMonitor;
  readonly #caughtUp = Promise.withResolvers<void>();
  #hasCaughtUp = false;
  /** When a leader was last known and within reach. */
  #leaderSeenMs: number;

  constructor(options: ReadinessOptions) {
    this.#options = options;
    this.#quorumMonitor = new QuorumMonitor(options);
    this.#leaderSeenMs = options.clock.monotonicMs();
  }

  /** What only an operator can mend in this group, and how; undefined where no such thing is known. */
  get operatorAlert(): string | undefined {
    return this.#quorumMonitor.operatorAlert;
  }

  /** Resolves once the node should get requests; never if it is stopped before. */
  get caughtUp(): Promise<void> {
    return this.#caughtUp.promise;
  }

  /** Resolves when the node has caught up, or is stopped; the group's health is watched until it is stopped. */
  async start(): Promise<void> {
    const { clock, barrier, hasMajority, signal } = this.#options;
    this.#quorumMonitor.start();
    const stopPolling = repeatEvery(clock, pollIntervalMs, () => this.#checkLeader());
    const stop = () => {
      this.#quorumMonitor.stop();
      stopPolling();
    };
    signal.addEventListener("abort", stop, { once: true });
    while (!signal.aborted && !this.#hasCaughtUp) {
      try {
        await barrier();
        this.#hasCaughtUp = hasMajority();
      } catch (error) {
        if (!(error instanceof DepositoError)) throw error;
      }
      if (!this.#hasCaughtUp) await sleep(clock, retryMs, signal);
    }
    if (this.#hasCaughtUp) this.#caughtUp.resolve();
  }

  /** Why the node should not get requests; empty when it should. */
  get reasons(): readonly string[] {
    if (this.operatorAlert !== undefined) return [this.operatorAlert];
    const reasons: string[] = [];
    const { self, gossipOf, isInstalling } = this.#options;
    if (isInstalling()) reasons.push("the catalog is being installed from a peer");
    if (!this.#hasCaughtUp || this.#isPartitioned) reasons.push(this.#notReadyReason());
    else if (gossipOf(self)?.status.isCompared === false)
      reasons.push("the disk is being compared with the restored catalog");
    return reasons;
  }

  #checkLeader(): void {
    if (this.#isLeaderReachable) this.#leaderSeenMs = this.#options.clock.monotonicMs();
  }

  /** Heartbeats come on the leader's connection, and requests leave on this node's own, which alone may be refused. */
  get #isLeaderReachable(): boolean {
    const { raft, gossipOf } = this.#options;
    const { leader } = raft();
    return leader !== undefined && gossipOf(leader)?.alive === true;
  }

  get #isPartitioned(): boolean {
    return !this.#isLeaderReachable && this.#options.clock.monotonicMs() - this.#leaderSeenMs >= leaderlessGraceMs;
  }

  #notReadyReason(): string {
    const { raft, hasMajority } = this.#options;
    const { leader } = raft();
    if (leader === undefined) return "no leader is known";
    if (!hasMajority()) return "too few other nodes are connected";
    return this.#isLeaderReachable ? `catching up with ${leader}` : `the leader ${leader} cannot be reached`;
  }
}
