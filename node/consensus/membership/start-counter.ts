/**
 * Detects that a node runs on an older copy of its data directory, such as a restored disk snapshot, which lacks votes
 * and replicas that other nodes rely on. Each start has a number that is encoded in the node's reports. An older copy
 * reuses a number that the cluster has already seen.
 */

import { DepositoError } from "../../base/errors.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { readLastReport } from "../../catalog/tables/read-rows.ts";
import type { AcceptedReport } from "../../peers/streams/node-status.ts";

/** The report positions reserved for each start; far more than one start can use. */
const positionsPerStart = 2 ** 30;

/**
 * Numbers the starts of a data directory, so that each start's reports have higher positions than earlier ones. A start
 * does not count if it makes no report.
 */
export class StartCounter {
  readonly #startNumber: number;
  readonly #persistIncrement: () => Promise<void>;
  #persisted: Promise<void> | undefined;
  #reportCount = 0;

  /** `persistIncrement` durably stores a higher number for the next start. */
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
   * Whether the last report that the cluster accepted in this membership epoch came from a later start, or from a
   * different start with the same number.
   */
  isOlderThan(last: AcceptedReport | undefined, membershipEpoch: LogIndex): boolean {
    if (last?.life !== membershipEpoch) return false;
    const reportedStart = Math.floor(last.position / positionsPerStart);
    return reportedStart > this.#startNumber || (reportedStart === this.#startNumber && this.#reportCount === 0);
  }
}

/** This node's catalog, and the log index up to which it is applied. */
interface AppliedCatalog {
  readonly catalog: CatalogReader;
  readonly applied: LogIndex;
}

/** Looks up the last accepted report of each node in the local catalog. */
export class LastReports {
  readonly #replication: AppliedCatalog;
  /**
   * Also serves while the catalog is unavailable. Without the last report, an older copy of a data directory could
   * vote.
   */
  readonly #cache = new Map<NodeId, { readonly applied: LogIndex; readonly report: AcceptedReport | undefined }>();

  constructor(replication: AppliedCatalog) {
    this.#replication = replication;
  }

  of(node: NodeId): AcceptedReport | undefined {
    try {
      const { catalog, applied } = this.#replication;
      if (this.#cache.get(node)?.applied !== applied) {
        const last = acceptedReportOf(catalog, node);
        this.#cache.set(node, { applied, report: last && { ...last, applied } });
      }
    } catch (error) {
      // The catalog is damaged or already closed; use the cached report.
      if (!(error instanceof DepositoError)) throw error;
    }
    return this.#cache.get(node)?.report;
  }
}

/** The node's last report in the catalog, under the names that a status uses. */
export function acceptedReportOf(catalog: CatalogReader, node: NodeId): AcceptedReport | undefined {
  const last = readLastReport(catalog, node);
  return last && { life: last.membershipEpoch, position: last.position };
}

/** Whether a peer lacks this node's last accepted report, although it has applied at least as much of the log. */
export function peerLostReport(peerReport: AcceptedReport | undefined, last: AcceptedReport | undefined): boolean {
  if (peerReport?.applied === undefined || last?.applied === undefined || peerReport.life !== last.life) return false;
  return peerReport.applied >= last.applied && peerReport.position < last.position;
}
