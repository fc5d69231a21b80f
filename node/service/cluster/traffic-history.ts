/**
 * Keeps the last 15 minutes of cluster-wide request rates and latencies in memory, sampled from the status that every
 * node reports.
 */

import { type Clock, repeatEvery } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import type { TrafficReport } from "../../peers/streams/node-status.ts";
import { emptyHistogram, latencyAt } from "./request-latencies.ts";

export const sampleEveryMs = 2000;
/** 15 minutes of samples. */
const maxSamples = 450;

/** Request rate and latency across all nodes. The latencies are undefined if there were no requests. */
export interface RequestRate {
  readonly count: number;
  readonly perSecond: number;
  readonly medianMs: number | undefined;
  readonly p99Ms: number | undefined;
}

export interface TrafficSample {
  readonly at: WallMs;
  readonly deposits: RequestRate;
  readonly retrievals: RequestRate;
}

/** The nodes' reports at one time. `starting`: the node is up, but has not served a request yet. */
type Reports = ReadonlyMap<NodeId, TrafficReport | "starting">;

interface TrafficHistoryOptions {
  readonly replication: Pick<Replication, "members">;
  readonly gossip: Gossip;
  readonly clock: Clock;
}

/**
 * Each node reports cumulative counts since its start, timed by its own clock. A rate is therefore the difference
 * between two reports of one node, divided by the time between them on that node's clock.
 */
export class TrafficHistory {
  readonly #options: TrafficHistoryOptions;
  readonly #samples: TrafficSample[] = [];
  #previous: Reports = new Map();

  constructor(options: TrafficHistoryOptions) {
    this.#options = options;
  }

  /** Starts periodic sampling and returns a function that stops it. */
  start(): () => void {
    this.#previous = this.#reports();
    return repeatEvery(this.#options.clock, sampleEveryMs, () => this.#sample());
  }

  /** Returns the samples taken after `at`, or all samples if it is undefined, oldest first. */
  after(at: WallMs | undefined): readonly TrafficSample[] {
    return at === undefined ? [...this.#samples] : this.#samples.filter((sample) => sample.at > at);
  }

  #sample(): void {
    const { clock } = this.#options;
    const now = this.#reports();
    const deposits = new RateSum();
    const retrievals = new RateSum();
    for (const [node, report] of now) {
      if (report === "starting") continue;
      const previous = this.#previous.get(node);
      const before =
        previous === "starting" ? { atMs: report.atMs - sampleEveryMs, deposits: [], retrievals: [] } : previous;
      // Without a baseline, it is unknown when the node's requests happened.
      if (before === undefined || !isLater(report, before)) continue;
      const seconds = (report.atMs - before.atMs) / 1000;
      deposits.add(before.deposits, report.deposits, seconds);
      retrievals.add(before.retrievals, report.retrievals, seconds);
    }
    this.#previous = now;
    this.#samples.push({ at: clock.wallMs(), deposits: deposits.rate(), retrievals: retrievals.rate() });
    if (this.#samples.length > maxSamples) this.#samples.shift();
  }

  #reports(): Reports {
    const { replication, gossip } = this.#options;
    const reports = new Map<NodeId, TrafficReport | "starting">();
    for (const { id } of replication.members()) {
      const heard = gossip.of(id);
      if (heard?.status.door !== undefined) reports.set(id, heard.status.door);
      else if (heard?.alive === true) reports.set(id, "starting");
    }
    return reports;
  }
}

/**
 * Whether `report` follows `before` without a restart in between. The time alone cannot show that, because a restarted
 * node may already have been up longer than in its previous run.
 */
function isLater(report: TrafficReport, before: TrafficReport): boolean {
  const hasAll = (now: readonly number[], then: readonly number[]) =>
    then.every((count, at) => (now[at] ?? 0) >= count);
  const isSame = hasAll(report.deposits, before.deposits) && hasAll(report.retrievals, before.retrievals);
  return isSame && report.atMs > before.atMs;
}

/** Sums the requests of one kind over all nodes. */
class RateSum {
  readonly #histogram = emptyHistogram();
  #perSecond = 0;

  add(before: readonly number[], after: readonly number[], seconds: number): void {
    for (const bucket of this.#histogram.keys()) {
      const count = (after[bucket] ?? 0) - (before[bucket] ?? 0);
      this.#histogram[bucket] = (this.#histogram[bucket] ?? 0) + count;
      this.#perSecond += count / seconds;
    }
  }

  rate(): RequestRate {
    return {
      count: this.#histogram.reduce((sum, count) => sum + count, 0),
      perSecond: this.#perSecond,
      medianMs: latencyAt(this.#histogram, 0.5),
      p99Ms: latencyAt(this.#histogram, 0.99),
    };
  }
}
