/**
 * Counts the disk space that this node's jobs hold for a second copy, and give back when they delete the first.
 * Eviction takes that space as free: a job checks for room only at its start, and clients go on writing.
 */

import type { Clock } from "../clock.ts";
import type { NodeId } from "../ids.ts";

/** Within this time a node has measured its disk and gossiped the result. */
const reportLagMs = 7000;

interface Replicas {
  readonly nodes: readonly NodeId[];
  readonly sizeBytes: number;
}

export class TemporaryCopies {
  /** The replaced blobs that this node keeps for a recovery point. They count as free space, for deposits too. */
  keptBytes = 0;
  keptBlobs = 0;
  readonly #clock: Pick<Clock, "monotonicMs">;
  #metadataBytes = 0;
  readonly #replicaBytes = new Map<NodeId, number>();
  /** Oldest first. */
  readonly #ended: (Replicas & { readonly reportedMs: number })[] = [];

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** What is held in this node's data directory. The node reports it as reclaimable. */
  metadataBytes(): number {
    return this.#metadataBytes;
  }

  async whileCopyingMetadata<Result>(sizeBytes: number, work: () => Promise<Result>): Promise<Result> {
    this.#metadataBytes += sizeBytes;
    try {
      return await work();
    } finally {
      this.#metadataBytes -= sizeBytes;
    }
  }

  /**
   * What the leader holds on `node`, or may have held at that node's last report. The node cannot report this itself,
   * because such a copy looks like a deposit there.
   */
  replicaBytes(node: NodeId): number {
    const nowMs = this.#clock.monotonicMs();
    for (let first = this.#ended[0]; first !== undefined && first.reportedMs <= nowMs; first = this.#ended[0]) {
      this.#add(first.nodes, -first.sizeBytes);
      this.#ended.shift();
    }
    return this.#replicaBytes.get(node) ?? 0;
  }

  async whileCopyingReplicas<Result>(replicas: Replicas, work: () => Promise<Result>): Promise<Result> {
    this.#add(replicas.nodes, replicas.sizeBytes);
    try {
      return await work();
    } finally {
      this.#ended.push({ ...replicas, reportedMs: this.#clock.monotonicMs() + reportLagMs });
    }
  }

  #add(nodes: readonly NodeId[], sizeBytes: number): void {
    for (const node of nodes) this.#replicaBytes.set(node, (this.#replicaBytes.get(node) ?? 0) + sizeBytes);
  }
}
