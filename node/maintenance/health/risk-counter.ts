import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { type FileState, fileStateOf, type Reachability, reachabilityOf } from "./file-state.ts";
import { type Placement, PlacementCounts, type PlacementCountsOptions } from "./placement-counts.ts";

/** Files that have less than they want, that one more loss would end, or that cannot be read now. */
export interface FilesAtRisk {
  /** Fewer replicas than they want are on nodes that are there. */
  readonly short: number;
  /** They want several replicas, and one of them is on a node that is there. */
  readonly atRisk: number;
  /** None of their replicas is on a node that is there. */
  readonly unreadable: number;
  /** Of the unreadable ones, those of which no node is known to have a replica. */
  readonly lost: number;
}

export interface RiskCounterOptions extends PlacementCountsOptions {
  readonly cluster: PlacementCountsOptions["cluster"] & Pick<Replication, "members" | "totals">;
  readonly isSilent: Gossip["isSilent"];
  readonly clock: Clock;
  /** A bug came to light: the process must end. */
  readonly onFatal: (error: unknown) => void;
}

/** How long a request waits for the first count; of millions of files it takes longer. */
const firstCountTimeoutMs = 500;
export const noFilesAtRisk: FilesAtRisk = { short: 0, atRisk: 0, unreadable: 0, lost: 0 };

/**
 * Counts the files at risk. The totals of the catalog know them while all nodes are there, and the counts for each set of nodes
 * while some are away. These are begun when the first question comes, and kept from then on.
 */
export class RiskCounter {
  readonly #options: RiskCounterOptions;
  readonly #placements: PlacementCounts;
  #inFlight: Promise<void> | undefined;
  readonly #closing = new AbortController();

  constructor(options: RiskCounterOptions) {
    this.#options = options;
    this.#placements = new PlacementCounts(options);
  }

  /** `isExact`: no node that has anything is away, or all files are counted. */
  read(): FilesAtRisk & { readonly isExact: boolean } {
    this.#startCounting();
    const unreachable = this.#unreachableNodes();
    const placements = this.#placements.all;
    if (unreachable.size === 0 || placements === undefined) {
      const { short, single, none: without } = this.#options.cluster.totals();
      return { short, atRisk: single, unreadable: without, lost: without, isExact: unreachable.size === 0 };
    }
    return { ...countAtRisk(unreachable, placements), isExact: true };
  }

  /** The same if these nodes were out of reach, too, once all files are counted. @throws {DepositoError} `no-quorum` */
  async assumingDown(nodes: ReadonlySet<NodeId>): Promise<FilesAtRisk> {
    this.#startCounting();
    await this.#inFlight;
    const placements = this.#placements.all;
    if (placements === undefined) throw new DepositoError("no-quorum", "the files cannot be counted now: ask again");
    const unreachable = this.#unreachableNodes();
    return countAtRisk(new Map([...[...nodes].map((node) => [node, "away"] as const), ...unreachable]), placements);
  }

  /** Resolves once `read` is exact, or soon. */
  async waitUntilExact(): Promise<void> {
    if (this.read().isExact || this.#inFlight === undefined) return;
    const ended = new AbortController();
    void this.#inFlight.then(() => ended.abort());
    await sleep(this.#options.clock, firstCountTimeoutMs, ended.signal);
  }

  /** Resolves when nothing is counted any more. */
  async close(): Promise<void> {
    this.#closing.abort(new DepositoError("no-quorum", "this node is stopping"));
    await this.#inFlight;
  }

  /** The nodes whose replicas cannot be read now, of those that have any. */
  #unreachableNodes(): ReadonlyMap<NodeId, Reachability> {
    const { cluster, isSilent } = this.#options;
    const { nodes } = cluster.totals();
    const members = cluster.members();
    const storing = members.filter(({ id }) => (nodes.get(id)?.present ?? 0) > 0);
    const reachabilities = storing.map(({ id }) => [id, reachabilityOf({ members, isSilent }, id)] as const);
    return new Map(reachabilities.filter(([, reachability]) => reachability !== "here"));
  }

  #startCounting(): void {
    const { signal } = this.#closing;
    if (signal.aborted || this.#inFlight !== undefined || this.#placements.all !== undefined) return;
    this.#inFlight = this.#placements
      .start(signal)
      .catch((error: unknown) => {
        // The catalog cannot be read now: the next request has the files counted.
        if (!(error instanceof DepositoError)) this.#options.onFatal(error);
      })
      .finally(() => {
        this.#inFlight = undefined;
      });
  }
}

function countAtRisk(unreachable: ReadonlyMap<NodeId, Reachability>, placements: Iterable<Placement>): FilesAtRisk {
  let total = noFilesAtRisk;
  for (const placement of placements)
    total = addRisk(
      total,
      riskByState[fileStateOf(placement, (node) => unreachable.get(node) ?? "here")],
      placement.files,
    );
  return total;
}

/** What one file of each state adds. */
export const riskByState: Readonly<Record<FileState, FilesAtRisk>> = {
  safe: noFilesAtRisk,
  short: { ...noFilesAtRisk, short: 1 },
  "at-risk": { ...noFilesAtRisk, short: 1, atRisk: 1 },
  unreachable: { ...noFilesAtRisk, short: 1, unreadable: 1 },
  lost: { short: 1, atRisk: 0, unreadable: 1, lost: 1 },
};

export function addRisk(one: FilesAtRisk, other: FilesAtRisk, times: number): FilesAtRisk {
  return {
    short: one.short + times * other.short,
    atRisk: one.atRisk + times * other.atRisk,
    unreadable: one.unreadable + times * other.unreadable,
    lost: one.lost + times * other.lost,
  };
}
