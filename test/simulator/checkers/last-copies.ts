/** Checks that no process destroys the last intact copy of a file. Damage by injected faults does not count. */

import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { assertCheck } from "./violation.ts";

/** A node and its disk, whether or not the node is running. */
export interface CopyHolder {
  readonly id: NodeId;
  /** The node was removed from the cluster, so its disk does not count. */
  readonly wasRemoved: boolean;
  /** Whether its disk has an intact copy of the blob, ignoring the file `without`. */
  hasIntactCopy(blobId: BlobId, without?: string): boolean;
}

/** Copies that a process is about to destroy on its own disk. */
export interface Destruction {
  readonly node: NodeId;
  readonly blobIds: Iterable<BlobId>;
  /** The destructive operation, for the violation message. */
  readonly cause: string;
  /** The file being deleted. If undefined, all of the node's copies of these blobs are destroyed. */
  readonly file?: string;
}

/** Inspects the disks directly, because records and indexes may be wrong about any copy. */
export class LastCopyChecks {
  readonly #nodes: () => readonly CopyHolder[];
  readonly #fileOf: (blobId: BlobId) => FileRecord | undefined;
  readonly #isOnRemote: (blobId: BlobId) => boolean;
  /** When a disk was last lost with all its content. */
  #diskLostAt = Number.NEGATIVE_INFINITY;

  constructor(
    nodes: () => readonly CopyHolder[],
    fileOf: (blobId: BlobId) => FileRecord | undefined,
    isOnRemote: (blobId: BlobId) => boolean,
  ) {
    this.#isOnRemote = isOnRemote;
    this.#nodes = nodes;
    this.#fileOf = fileOf;
  }

  /** The nodes that have an intact copy of the blob. */
  holdersOf(blobId: BlobId): readonly NodeId[] {
    const holders = this.#nodes().filter((node) => !node.wasRemoved && node.hasIntactCopy(blobId));
    return holders.map(({ id }) => id);
  }

  /** Whether a node or a remote has an intact copy of the blob. */
  exists(blobId: BlobId): boolean {
    return this.#isOnRemote(blobId) || this.holdersOf(blobId).length > 0;
  }

  onDiskLost(nowMs: number): void {
    this.#diskLostAt = nowMs;
  }

  /**
   * The content of an acknowledged deposit must be on a disk, unless the file was replaced or a disk was lost since
   * `calledAt`.
   */
  onAcknowledged({ name, blob, holders }: FileRecord, calledAt: number): void {
    if (this.#fileOf(blob.blobId) === undefined) return;
    assertCheck("LastCopy", this.#diskLostAt >= calledAt || this.exists(blob.blobId), () => {
      const named = holders.map(({ node, state }) => `${node} ${state}`).join(", ");
      return `a deposit of ${name} is acknowledged, but no disk has blob ${blob.blobId}; its record lists ${named}`;
    });
  }

  /** A file reported as lost must have no intact copy, because its client stops waiting and may give up the name. */
  onReportedLost({ name, blob }: FileRecord, reporter: string): void {
    const holders = this.#fileOf(blob.blobId) === undefined ? [] : this.holdersOf(blob.blobId);
    assertCheck("LostIsLost", holders.length === 0, () => {
      return `${reporter} reports ${name} as lost, but an intact copy of blob ${blob.blobId} is on ${holders.join(", ")}`;
    });
  }

  beforeDestroy({ node, blobIds, cause, file }: Destruction): void {
    for (const blobId of blobIds) {
      const record = this.#fileOf(blobId);
      if (record === undefined) continue;
      const local = this.#nodes().find(({ id }) => id === node);
      if (local?.hasIntactCopy(blobId) !== true || (file !== undefined && local.hasIntactCopy(blobId, file))) continue;
      assertCheck("LastCopy", this.#isOnRemote(blobId) || this.holdersOf(blobId).some((id) => id !== node), () => {
        const holders = record.holders.map((holder) => `${holder.node} ${holder.state}`).join(", ");
        return `${node} destroys the last intact copy of ${record.name}, blob ${blobId}, by ${cause}; its record lists ${holders || "no node"}`;
      });
    }
  }
}
