import { DepositoError } from "../base/errors.ts";
import type { LogIndex, NodeId } from "../base/ids.ts";
import { readLastReport } from "../catalog/tables.ts";
import type { HeardReport } from "../peers/status.ts";
import type { Replication } from "./types.ts";

/** Positions of one start: far more than there can be. */
const positionsPerStart = 2 ** 30;

/**
 * The number of this start among all of the data directory; starts without any report, or refused by peers, do not
 * count. Its reports have higher positions than those of earlier starts. An older copy of the directory, such as a
 * restored snapshot, is recognised by a number that the group knows already; it lacks votes and replicas that others
 * rely on.
 */
export class OwnStart {
  readonly #number: number;
  readonly #count: () => Promise<void>;
  #counted: Promise<void> | undefined;
  #reports = 0;

  /** `count` makes the next start's higher number durable. */
  constructor(number: number, count: () => Promise<void>) {
    this.#number = number;
    this.#count = count;
  }

  /** The position of this node's next report. @throws {DepositoError} `storage-failed` */
  async nextPosition(): Promise<number> {
    this.#counted ??= this.#count();
    await this.#counted;
    return this.#number * positionsPerStart + this.#reports++;
  }

  /**
   * Whether the group's last report of this membership came from a later start, or from another start with the same
   * number.
   */
  isOlderThan(last: HeardReport | undefined, life: LogIndex): boolean {
    if (last?.life !== life) return false;
    const heard = Math.floor(last.position / positionsPerStart);
    return heard > this.#number || (heard === this.#number && this.#reports === 0);
  }
}

/** The last accepted report of each node, as far as this node has applied. */
export class LastReports {
  readonly #group: Pick<Replication, "catalog" | "applied">;
  /** Kept for the time without a catalog: without the last report an older copy of a data directory could vote. */
  readonly #known = new Map<NodeId, { readonly applied: LogIndex; readonly report: HeardReport | undefined }>();

  constructor(group: Pick<Replication, "catalog" | "applied">) {
    this.#group = group;
  }

  of(node: NodeId): HeardReport | undefined {
    try {
      const { catalog, applied } = this.#group;
      if (this.#known.get(node)?.applied !== applied) {
        const last = readLastReport(catalog, node);
        this.#known.set(node, { applied, report: last && { life: last.life, position: last.position, applied } });
      }
    } catch (error) {
      // It was found damaged, or is closed already.
      if (!(error instanceof DepositoError)) throw error;
    }
    return this.#known.get(node)?.report;
  }
}

/** Whether a peer that has applied as much does not know the last report that the group accepted from this node. */
export function isForgotten(heard: HeardReport | undefined, last: HeardReport | undefined): boolean {
  if (heard?.applied === undefined || last?.applied === undefined || heard.life !== last.life) return false;
  return heard.applied >= last.applied && heard.position < last.position;
}

export function olderCopyError(node: NodeId): DepositoError {
  return new DepositoError(
    "data-directory-foreign",
    `the data directory of node ${node} is an older copy: the group has heard of more than it knows of. Put the newest directory back; ` +
      `where that is gone, remove the node with DELETE /v1/cluster/nodes/${node}, start it with an empty directory, and add it again`,
  );
}

/** The group has lost changes that a majority had acknowledged, and this directory may be the only one that has them. */
export function lostChangesError(node: NodeId): DepositoError {
  return new DepositoError(
    "data-directory-foreign",
    `the group has lost changes that the data directory of node ${node} holds: most of its voters run on older copies of theirs. Nothing is ` +
      "changed here. To keep those changes, begin again from this directory, as after the damage of a majority; to give them up, " +
      `remove the node with DELETE /v1/cluster/nodes/${node}, start it with an empty directory, and add it again`,
  );
}
