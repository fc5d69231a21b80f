/** Finds the nodes that have room for the encrypted copies, so that the job never causes an eviction. */

import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { hasRoomForOptionalWork } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import { diskOf } from "../placement/undo-reserve.ts";

/** Within this time a node has measured its disk and gossiped the result. */
const reportLagMs = 7000;

/** The copies would fit, but only at the cost of the trash. */
export class NoRoomError extends DepositoError {
  constructor(nodes: readonly NodeId[]) {
    super(
      "not-enough-space",
      `the job waits, because a second copy would nearly fill the disk of ${nodes.join(", ")}: free up space or add a node`,
    );
  }
}

export class JobSpace {
  readonly #options: ServiceOptions;
  /** What the job is writing or has just written. It counts on every node, because a copy may go to any candidate. */
  #unreportedBytes = 0;
  readonly #written: { readonly reportedMs: number; readonly sizeBytes: number }[] = [];

  constructor(options: ServiceOptions) {
    this.#options = options;
  }

  /** Judges by the node's last report, the replicas that it has gained since it measured, and its pending pulls. */
  hasRoom(node: NodeId, sizeBytes: number): boolean {
    const { replication, gossip, limits } = this.#options;
    const { bytes = 0, missingBytes = 0 } = replication.totals().nodes.get(node) ?? {};
    const disk = diskOf(this.#options, node);
    // The catalog can know of a finished pull before the next report does.
    const replicaBytes = Math.max(bytes, disk.usedBytes);
    const gainedBytes = Math.max(0, replicaBytes - (gossip.of(node)?.status.measuredReplicaBytes ?? replicaBytes));
    return hasRoomForOptionalWork(disk, gainedBytes + missingBytes + sizeBytes, limits);
  }

  unreportedBytes(): number {
    const nowMs = this.#options.clock.monotonicMs();
    while (this.#written[0] !== undefined && this.#written[0].reportedMs <= nowMs)
      this.#unreportedBytes -= this.#written.shift()?.sizeBytes ?? 0;
    return this.#unreportedBytes;
  }

  async whileWriting<Result>(sizeBytes: number, write: () => Promise<Result>): Promise<Result> {
    this.#unreportedBytes += sizeBytes;
    try {
      return await write();
    } finally {
      this.#written.push({ reportedMs: this.#options.clock.monotonicMs() + reportLagMs, sizeBytes });
    }
  }
}
