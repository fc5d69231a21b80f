import { type Clock, repeatEvery } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import type { TrafficReport } from "../../peers/streams/node-status.ts";
import { emptyHistogram, latencyAt } from "./request-latencies.ts";

export const sampleEveryMs = 2000;
/** A quarter of an hour. */
const maxSamples = 450;

/** The rate and delay of answers over all doors; the delays are undefined without requests. */
export interface RequestRate {
  readonly perSecond: number;
  readonly medianMs: number | undefined;
  readonly p99Ms: number | undefined;
}

export interface TrafficSample {
  readonly at: WallMs;
  readonly deposits: RequestRate;
  readonly retrievals: RequestRate;
}

interface TrafficHistoryOptions {
  readonly replication: Pick<Replication, "members">;
  readonly gossip: Gossip;
  readonly clock: Clock;
}

/**
 * The group's recent traffic, from the status of every node. Nodes count since their start, by their own clocks: a rate
 * is the difference between two reports of a node, divided by the time between them on its clock.
 */
export class TrafficHistory {
  readonly #options: TrafficHistoryOptions;
  readonly #samples: TrafficSample[] = [];
  #previous: ReadonlyMap<NodeId, TrafficReport> = new Map();

  constructor(options: TrafficHistoryOptions) {
    this.#options = options;
  }

  /** Takes a sample at intervals; the result ends that. */
  start(): () => void {
    return repeatEvery(this.#options.clock, sampleEveryMs, () => this.#sample());
  }

  /** The samples made after `at`, all there are if left out; the oldest first. */
  after(at: WallMs | undefined): readonly TrafficSample[] {
    return at === undefined ? [...this.#samples] : this.#samples.filter((sample) => sample.at > at);
  }

  #sample(): void {
    const { clock } = this.#options;
    const now = this.#reports();
    const deposits = new RateSum();
    const retrievals = new RateSum();
    for (const [node, report] of now) {
      const before = this.#previous.get(node);
      // The first report of the node since its start: there is nothing to compare it with.
      if (before === undefined || !isLater(report, before)) continue;
      const seconds = (report.atMs - before.atMs) / 1000;
      deposits.add(before.deposits, report.deposits, seconds);
      retrievals.add(before.retrievals, report.retrievals, seconds);
    }
    this.#previous = now;
    this.#samples.push({ at: clock.wallMs(), deposits: deposits.rate(), retrievals: retrievals.rate() });
    if (this.#samples.length > maxSamples) this.#samples.shift();
  }

  #reports(): ReadonlyMap<NodeId, TrafficReport> {
    const { replication, gossip } = this.#options;
    const reports = new Map<NodeId, TrafficReport>();
    for (const { id } of replication.members()) {
      const door = gossip.of(id)?.status.door;
      if (door !== undefined) reports.set(id, door);
    }
    return reports;
  }
}

/** Whether both are of one start of the node. It may have run for longer by now than it had before its last start. */
function isLater(report: TrafficReport, before: TrafficReport): boolean {
  const hasAll = (now: readonly number[], then: readonly number[]) =>
    then.every((count, at) => (now[at] ?? 0) >= count);
  const isSame = hasAll(report.deposits, before.deposits) && hasAll(report.retrievals, before.retrievals);
  return isSame && report.atMs > before.atMs;
}

/** Adds up one kind of answers over the nodes. */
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
      perSecond: this.#perSecond,
      medianMs: latencyAt(this.#histogram, 0.5),
      p99Ms: latencyAt(this.#histogram, 0.99),
    };
  }
}
