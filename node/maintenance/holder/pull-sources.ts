import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { MaintenanceOptions } from "../options.ts";
import { bestRankedSources, otherSources, presentSources, sourcesOf } from "../read-sources.ts";

/** Chooses from whom each replica is pulled, so that no holder has to serve them all. */
export class PullSources {
  readonly #options: Pick<MaintenanceOptions, "self" | "gossip" | "replication">;
  /** Pulls under way, by whom they come from. */
  readonly #inFlight = new Map<NodeId, number>();
  constructor(options: Pick<MaintenanceOptions, "self" | "gossip" | "replication">) {
    this.#options = options;
  }

  /**
   * Pulls from that one of the best holders that this node asks for least now; after failures from each other one in turn, and
   * after each round of them from one member that no record names, which may have the bytes all the same.
   * @throws {DepositoError} `not-enough-nodes` when there is no other node.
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
   * Asks every node that answers, where none of them is said to have the bytes. This one is the first: the last whole replica may be
   * here, though it does not count, as it was given up and wanted again, or could not be read for a while. Undefined: none has them.
   * @throws {DepositoError} where one could not tell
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
