/**
 * Chooses the node from which the reconciler pulls each replica. It spreads the load over the holders, and moves on to
 * other nodes after failures.
 */

import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { MaintenanceOptions } from "../options.ts";
import { bestRankedSources, otherSources, presentSources, sourcesOf } from "../read-sources.ts";

export class PullSources {
  readonly #options: Pick<MaintenanceOptions, "self" | "gossip" | "delays" | "replication">;
  /** The number of pulls in flight from each node. */
  readonly #inFlight = new Map<NodeId, number>();
  constructor(options: Pick<MaintenanceOptions, "self" | "gossip" | "delays" | "replication">) {
    this.#options = options;
  }

  /**
   * Pulls from the best-ranked holder with the fewest pulls in flight. Each failure selects the next holder. After each
   * cycle through the holders it tries one other member, which may have the bytes although the record does not say so.
   * @throws {DepositoError} `not-enough-nodes` if there is no other node.
   */
  async pull<Result>(
    record: FileRecord,
    failures: number,
    pullFrom: (source: NodeId) => Promise<Result>,
  ): Promise<Result> {
    const isPeer = (node: NodeId) => node !== this.#options.self;
    const holders = presentSources(this.#options, record).filter(isPeer);
    const others = otherSources(this.#options, record).filter(isPeer);
    const best = bestRankedSources(this.#options, holders).toSorted(
      (one, other) => this.#load(one) - this.#load(other),
    );
    const ordered = [...best, ...holders.slice(best.length)];
    const round = Math.floor(failures / (ordered.length + 1));
    const source = ordered[failures % (ordered.length + 1)] ?? others[round % others.length] ?? ordered[0];
    if (source === undefined) throw new DepositoError("not-enough-nodes", "no other node has this replica");
    return await this.#pullFrom(source, pullFrom);
  }

  /**
   * Tries every reachable node, for a file with no known reachable replica. Starts with this node: it may have an
   * intact copy that does not count, because the copy was once marked for deletion or was temporarily unreadable.
   * Returns undefined if no node has the bytes.
   * @throws {DepositoError} if the result for some node was inconclusive
   */
  async search<Result>(record: FileRecord, pullFrom: (source: NodeId) => Promise<Result>): Promise<Result | undefined> {
    const { self, gossip } = this.#options;
    const reachable = sourcesOf(this.#options, record).filter((node) => node !== self && !gossip.isSilent(node));
    let inconclusiveError: DepositoError | undefined;
    for (const source of [self, ...reachable]) {
      try {
        return await this.#pullFrom(source, pullFrom);
      } catch (error) {
        if (!(error instanceof DepositoError) || error.code === "not-enough-space") throw error;
        if (error.code !== "blob-not-found" && error.code !== "blob-damaged") inconclusiveError = error;
      }
    }
    if (inconclusiveError !== undefined) throw inconclusiveError;
    return undefined;
  }

  #load(node: NodeId): number {
    return this.#inFlight.get(node) ?? 0;
  }

  async #pullFrom<Result>(source: NodeId, pullFrom: (source: NodeId) => Promise<Result>): Promise<Result> {
    this.#inFlight.set(source, this.#load(source) + 1);
    try {
      return await pullFrom(source);
    } finally {
      this.#inFlight.set(source, this.#load(source) - 1);
    }
  }
}
