import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { assertCheck } from "./violation.ts";

/** A node with its disk, whether it runs or not. */
export interface CopyHolder {
  readonly id: NodeId;
  /** It was removed from the group, so its disk does not count. */
  readonly wasRemoved: boolean;
  /** Whether its disk has every byte of a blob; the file `without` counts as gone. */
  hasIntactCopy(blobId: BlobId, without?: string): boolean;
}

/** What a process is about to do to copies on its own disk. */
export interface Destruction {
  readonly node: NodeId;
  readonly blobIds: Iterable<BlobId>;
  /** What destroys them, for the message. */
  readonly cause: string;
  /** The file that goes; undefined: every copy of these blobs. */
  readonly file?: string;
}

/**
 * While one good copy of a file is on any disk of the group, no process destroys it. What faults destroy does not count.
 * Disks are asked, not records or indexes: whatever a node believes of its own copy, and of the others, may be wrong.
 */
export class LastCopyChecks {
  readonly #nodes: () => readonly CopyHolder[];
  readonly #fileOf: (blobId: BlobId) => FileRecord | undefined;
  /** When the last disk died, with all that lay on it. */
  #diskLostAt = Number.NEGATIVE_INFINITY;

  constructor(nodes: () => readonly CopyHolder[], fileOf: (blobId: BlobId) => FileRecord | undefined) {
    this.#nodes = nodes;
    this.#fileOf = fileOf;
  }

  /** The nodes that have every byte of a blob. */
  holdersOf(blobId: BlobId): readonly NodeId[] {
    const holders = this.#nodes().filter((node) => !node.wasRemoved && node.hasIntactCopy(blobId));
    return holders.map(({ id }) => id);
  }

  onDiskLost(nowMs: number): void {
    this.#diskLostAt = nowMs;
  }

  /** A deposit that was called at `calledAt` is answered: its bytes are somewhere, unless it was replaced or a disk has died since. */
  onAcknowledged({ name, blob, holders }: FileRecord, calledAt: number): void {
    if (this.#fileOf(blob.blobId) === undefined) return;
    assertCheck("LastCopy", this.#diskLostAt >= calledAt || this.holdersOf(blob.blobId).length > 0, () => {
      const named = holders.map(({ node, state }) => `${node} ${state}`).join(", ");
      return `a deposit of ${name} is acknowledged, and no disk has blob ${blob.blobId}; its record names ${named}`;
    });
  }

  /** A node says that a file is lost, so that its client does not wait, and may give up the name. */
  onReportedLost({ name, blob }: FileRecord, reporter: NodeId): void {
    const holders = this.#fileOf(blob.blobId) === undefined ? [] : this.holdersOf(blob.blobId);
    assertCheck("LostIsLost", holders.length === 0, () => {
      return `${reporter} calls ${name} lost, and a good copy of blob ${blob.blobId} is on ${holders.join(", ")}`;
    });
  }

  /** Called before it happens. */
  beforeDestroy({ node, blobIds, cause, file }: Destruction): void {
    for (const blobId of blobIds) {
      const record = this.#fileOf(blobId);
      if (record === undefined) continue;
      const local = this.#nodes().find(({ id }) => id === node);
      if (local?.hasIntactCopy(blobId) !== true || (file !== undefined && local.hasIntactCopy(blobId, file))) continue;
      assertCheck(
        "LastCopy",
        this.holdersOf(blobId).some((id) => id !== node),
        () => {
          const holders = record.holders.map((holder) => `${holder.node} ${holder.state}`).join(", ");
          return `${node} destroys the last good copy of ${record.name}, blob ${blobId}, by ${cause}; its record names ${holders || "no node"}`;
        },
      );
    }
  }
}
