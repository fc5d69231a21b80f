/**
 * Counts the files in the cluster that are under-replicated, at risk, unreadable or lost, either now or if certain
 * nodes were to go down.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { type FileState, fileStateOf, type Reachability, reachabilityOf } from "./file-state.ts";
import { type Placement, PlacementCounts, type PlacementCountsOptions } from "./placement-counts.ts";

/** Numbers of unhealthy files. The categories overlap. */
export interface FilesAtRisk {
  /** Files with fewer reachable replicas than their replica count. */
  readonly short: number;
  /** Files that should have several replicas and have exactly one reachable. */
  readonly atRisk: number;
  /** Files with no reachable replica. */
  readonly unreadable: number;
  /** Unreadable files of which no node is known to have a replica. */
  readonly lost: number;
}

export interface RiskCounterOptions extends PlacementCountsOptions {
  readonly cluster: PlacementCountsOptions["cluster"] & Pick<Replication, "members" | "totals">;
  readonly isSilent: Gossip["isSilent"];
  readonly clock: Clock;
  /** Called on a bug; the process must exit. */
  readonly onFatal: (error: unknown) => void;
}

/** How long a request waits for the initial count, which takes longer than this with millions of files. */
const firstCountTimeoutMs = 500;
export const noFilesAtRisk: FilesAtRisk = { short: 0, atRisk: 0, unreadable: 0, lost: 0 };

/**
 * While all nodes are reachable, the catalog's totals give the result. Otherwise it comes from `PlacementCounts`, which
 * is built on first use and kept up to date from then on.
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

  /**
   * The current counts. `isExact` is true if all nodes with replicas are reachable, or the initial count has finished.
   */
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

  /** The counts if `nodes` were also unreachable. Waits for the initial count. @throws {DepositoError} `no-quorum` */
  async assumingDown(nodes: ReadonlySet<NodeId>): Promise<FilesAtRisk> {
    this.#startCounting();
    await this.#inFlight;
    const placements = this.#placements.all;
    if (placements === undefined)
      throw new DepositoError(
        "no-quorum",
        "cannot count the files while this node is stopping or its catalog is unavailable; retry the request",
      );
    const unreachable = this.#unreachableNodes();
    return countAtRisk(new Map([...[...nodes].map((node) => [node, "away"] as const), ...unreachable]), placements);
  }

  /** Resolves once `read` is exact, or after `firstCountTimeoutMs`. */
  async waitUntilExact(): Promise<void> {
    if (this.read().isExact || this.#inFlight === undefined) return;
    const ended = new AbortController();
    void this.#inFlight.then(() => ended.abort());
    await sleep(this.#options.clock, firstCountTimeoutMs, ended.signal);
  }

  /** Resolves when counting has stopped. */
  async close(): Promise<void> {
    this.#closing.abort(new DepositoError("no-quorum", "this node is stopping"));
    await this.#inFlight;
  }

  /** The nodes that hold replicas and are not reachable now. */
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
        // A `DepositoError` means that the catalog is unreadable for now. The next request restarts the count.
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

/** What one file in each state contributes to the counts. */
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
