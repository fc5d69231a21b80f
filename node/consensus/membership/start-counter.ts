import { DepositoError } from "../../base/errors.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { readLastReport } from "../../catalog/tables/read-rows.ts";
import type { AcceptedReport } from "../../peers/streams/node-status.ts";

/** Positions of one start: far more than there can be. */
const positionsPerStart = 2 ** 30;

/**
 * The number of this start among all of the data directory; starts without any report, or refused by peers, do not
 * count. Its reports have higher positions than those of earlier starts. An older copy of the directory, such as a
 * restored snapshot, is recognised by a number that the group knows already; it lacks votes and replicas that others
 * rely on.
 */
export class StartCounter {
  readonly #startNumber: number;
  readonly #persistIncrement: () => Promise<void>;
  #persisted: Promise<void> | undefined;
  #reportCount = 0;

  /** `persistIncrement` makes the next start's higher number durable. */
  constructor(startNumber: number, persistIncrement: () => Promise<void>) {
    this.#startNumber = startNumber;
    this.#persistIncrement = persistIncrement;
  }

  /** The position of this node's next report. @throws {DepositoError} `storage-failed` */
  async nextPosition(): Promise<number> {
    this.#persisted ??= this.#persistIncrement();
    await this.#persisted;
    return this.#startNumber * positionsPerStart + this.#reportCount++;
  }

  /**
   * Whether the group's last report of this membership came from a later start, or from another start with the same
   * number.
   */
  isOlderThan(last: AcceptedReport | undefined, life: LogIndex): boolean {
    if (last?.life !== life) return false;
    const reportedStart = Math.floor(last.position / positionsPerStart);
    return reportedStart > this.#startNumber || (reportedStart === this.#startNumber && this.#reportCount === 0);
  }
}

/** This node's catalog, and the log index up to which it is applied. */
interface AppliedCatalog {
  readonly catalog: CatalogReader;
  readonly applied: LogIndex;
}

/** The last accepted report of each node, as far as this node has applied. */
export class LastReports {
  readonly #replication: AppliedCatalog;
  /** Kept for the time without a catalog: without the last report an older copy of a data directory could vote. */
  readonly #cache = new Map<NodeId, { readonly applied: LogIndex; readonly report: AcceptedReport | undefined }>();

  constructor(replication: AppliedCatalog) {
    this.#replication = replication;
  }

  of(node: NodeId): AcceptedReport | undefined {
    try {
      const { catalog, applied } = this.#replication;
      if (this.#cache.get(node)?.applied !== applied) {
        const last = readLastReport(catalog, node);
        this.#cache.set(node, { applied, report: last && { life: last.life, position: last.position, applied } });
      }
    } catch (error) {
      // It was found damaged, or is closed already.
      if (!(error instanceof DepositoError)) throw error;
    }
    return this.#cache.get(node)?.report;
  }
}

/** Whether a peer that has applied as much does not know the last report that the group accepted from this node. */
export function peerLostReport(peerReport: AcceptedReport | undefined, last: AcceptedReport | undefined): boolean {
  if (peerReport?.applied === undefined || last?.applied === undefined || peerReport.life !== last.life) return false;
  return peerReport.applied >= last.applied && peerReport.position < last.position;
}

export function staleDirectoryError(node: NodeId): DepositoError {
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
