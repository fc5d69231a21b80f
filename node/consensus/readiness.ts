import { pause } from "../base/aborting.ts";
import { repeatedly } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import { GroupHealth, type GroupHealthOptions } from "./group-health.ts";

export interface ReadinessOptions extends GroupHealthOptions {
  readonly barrier: () => Promise<void>;
  /** Whether this node is connected to so many voters that they are a majority with it. Other members may be away. */
  readonly hasMajority: () => boolean;
  readonly isInstalling: () => boolean;
  readonly signal: AbortSignal;
}

const retryMs = 1000;
const lookEveryMs = 1000;
/** So long a leader may be unknown or out of reach, as during an election, before clients are better served elsewhere. */
const patienceMs = 5000;

/**
 * Whether the node should get requests: once it has applied what the leader had committed when it joined, and as long as it is not cut off
 * from the majority.
 */
export class Readiness {
  readonly #options: ReadinessOptions;
  readonly #health: GroupHealth;
  readonly #caughtUp = Promise.withResolvers<void>();
  #hasCaughtUp = false;
  /** When a leader was last known and within reach. */
  #ledMs: number;

  constructor(options: ReadinessOptions) {
    this.#options = options;
    this.#health = new GroupHealth(options);
    this.#ledMs = options.clock.monotonicMs();
  }

  /** What only an operator can mend in this group, and how; undefined where no such thing is known. */
  get trouble(): string | undefined {
    return this.#health.trouble;
  }

  /** Resolves once the node should get requests; never if it is stopped before. */
  get caughtUp(): Promise<void> {
    return this.#caughtUp.promise;
  }

  /** Resolves when the node has caught up, or is stopped; the group's health is watched until it is stopped. */
  async reach(): Promise<void> {
    const { clock, barrier, hasMajority, signal } = this.#options;
    this.#health.start();
    const stopLooking = repeatedly(clock, lookEveryMs, () => this.#look());
    const stop = () => {
      this.#health.stop();
      stopLooking();
    };
    signal.addEventListener("abort", stop, { once: true });
    while (!signal.aborted && !this.#hasCaughtUp) {
      try {
        await barrier();
        this.#hasCaughtUp = hasMajority();
      } catch (error) {
        if (!(error instanceof DepositoError)) throw error;
      }
      if (!this.#hasCaughtUp) await pause(clock, retryMs, signal);
    }
    if (this.#hasCaughtUp) this.#caughtUp.resolve();
  }

  /** Why the node should not get requests; empty when it should. */
  get reasons(): readonly string[] {
    if (this.trouble !== undefined) return [this.trouble];
    const reasons: string[] = [];
    const { self, heard, isInstalling } = this.#options;
    if (isInstalling()) reasons.push("the catalog is being installed from a peer");
    if (!this.#hasCaughtUp || this.#isCutOff) reasons.push(this.#whyBehind());
    else if (heard(self)?.status.isCompared === false)
      reasons.push("the disk is being compared with the restored catalog");
    return reasons;
  }

  #look(): void {
    if (this.#reachesLeader) this.#ledMs = this.#options.clock.monotonicMs();
  }

  /** Heartbeats come on the leader's connection, and requests leave on this node's own, which alone may be refused. */
  get #reachesLeader(): boolean {
    const { raft, heard } = this.#options;
    const { leader } = raft();
    return leader !== undefined && heard(leader)?.alive === true;
  }

  get #isCutOff(): boolean {
    return !this.#reachesLeader && this.#options.clock.monotonicMs() - this.#ledMs >= patienceMs;
  }

  #whyBehind(): string {
    const { raft, hasMajority } = this.#options;
    const { leader } = raft();
    if (leader === undefined) return "no leader is known";
    if (!hasMajority()) return "too few other nodes are connected";
    return this.#reachesLeader ? `catching up with ${leader}` : `the leader ${leader} cannot be reached`;
  }
}
