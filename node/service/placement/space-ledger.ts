import { approximateBytes } from "../../base/approximate-bytes.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { TaskRow } from "../../catalog/model/types.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { readBlob, taskOfRow } from "../../catalog/tables/read-rows.ts";
import { usableBytesOf } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { reserveFor, reserveRefusal } from "./undo-reserve.ts";

const taskSampleSize = 1024;

/** Copies that nodes are to make for a change of count that is not decided yet. */
export interface PlannedCopies {
  readonly nodes: readonly NodeId[];
  /** The bytes of one copy. */
  readonly sizeBytes: number;
  /** Who asks for them, if that is a client. */
  readonly grant?: Grant;
}

/**
 * The room for the replicas of a raised count: the free bytes by each node's last status, less replicas that it is still to
 * make. Changes that this door is making count too, because they are not in the catalog yet.
 */
export class SpaceLedger {
  readonly #options: Pick<ServiceOptions, "self" | "replication" | "gossip" | "limits" | "freeBytes">;
  readonly #pendingBytes = new Map<NodeId, number>();
  /** Of what nodes are to make, the share of lost files, while that is left out. */
  #lostShares: ReadonlyMap<NodeId, number> = new Map();

  constructor(options: Pick<ServiceOptions, "self" | "replication" | "gossip" | "limits" | "freeBytes">) {
    this.#options = options;
  }

  /**
   * What comes of `plan`, which asks for room. Where there is too little, it is asked again without what nodes are to make of lost
   * files: no node can give them that.
   * @throws {DepositoError} what `plan` throws
   */
  async runPlan<Plan>(plan: () => Plan): Promise<Plan> {
    try {
      return plan();
    } catch (error) {
      if (!hasCode(error, "not-enough-space") || this.#options.replication.totals().none === 0) throw error;
    }
    const lostShares = await this.#sharesOfLostFiles();
    this.#lostShares = lostShares;
    try {
      return plan();
    } finally {
      this.#lostShares = new Map();
    }
  }

  /** The bytes that a node is still to take. */
  reservedBytes(node: NodeId): number {
    const assignedBytes = this.#options.replication.totals().nodes.get(node)?.missingBytes ?? 0;
    const expectedBytes = Math.ceil(assignedBytes * (1 - (this.#lostShares.get(node) ?? 0)));
    return expectedBytes + (this.#pendingBytes.get(node) ?? 0);
  }

  /** The room that is left on a node above `minFreeBytes`; undefined before its first status. */
  availableBytes(node: NodeId): number | undefined {
    const { self, gossip, limits, freeBytes } = this.#options;
    const free = node === self ? freeBytes() : gossip.of(node)?.status.freeBytes;
    return free === undefined ? undefined : Math.max(0, usableBytesOf(free, limits) - this.reservedBytes(node));
  }

  /** @throws {DepositoError} `not-enough-space`, with what is wanted and roughly what there is. */
  require({ nodes, sizeBytes, grant }: PlannedCopies): void {
    const spaces = nodes.map((node) => ({ node, availableBytes: this.availableBytes(node) ?? sizeBytes }));
    const full = spaces.filter(({ availableBytes }) => availableBytes < sizeBytes);
    if (full.length === 0) {
      const reserveOf = grant && reserveFor(this.#options, grant);
      if (reserveOf && spaces.some(({ node, availableBytes }) => availableBytes - reserveOf(node) < sizeBytes))
        throw reserveRefusal();
      return;
    }
    const details = full.map(
      ({ node, availableBytes }) =>
        `${node} has room for ${approximateBytes(availableBytes)}${this.#reservedSuffix(node)}`,
    );
    throw new DepositoError(
      "not-enough-space",
      `${nodes.length} more replicas of ${sizeBytes} bytes are wanted; of the best nodes for them, ${details.join(", ")}`,
    );
  }

  /** Counts the copies as promised until the result is called. @throws {DepositoError} `not-enough-space` */
  reserve(copies: PlannedCopies): () => void {
    this.require(copies);
    this.#add(copies, 1);
    return () => this.#add(copies, -1);
  }

  /** By the first tasks of each node: they are in the order of blob ids, which are random. */
  async #sharesOfLostFiles(): Promise<ReadonlyMap<NodeId, number>> {
    const { replication } = this.#options;
    const { catalog } = replication;
    const shares = new Map<NodeId, number>();
    for (const [node, { missingBytes }] of replication.totals().nodes) {
      if (missingBytes === 0) continue;
      const rows = await catalog.range({ ...taskRange(node, undefined), limit: taskSampleSize });
      const missing = rows.map(taskOfRow).filter(({ state }) => state === "missing");
      const lost = missing.filter(({ blob }) => readBlob(catalog, blob.blobId)?.present.length === 0);
      shares.set(node, bytesOf(lost) / Math.max(1, bytesOf(missing)));
    }
    return shares;
  }

  #reservedSuffix(node: NodeId): string {
    return this.reservedBytes(node) === 0 ? "" : " besides what it is still to make";
  }

  #add({ nodes, sizeBytes }: PlannedCopies, sign: 1 | -1): void {
    for (const node of nodes) {
      const pendingBytes = (this.#pendingBytes.get(node) ?? 0) + sign * sizeBytes;
      if (pendingBytes === 0) this.#pendingBytes.delete(node);
      else this.#pendingBytes.set(node, pendingBytes);
    }
  }
}

function bytesOf(tasks: readonly TaskRow[]): number {
  return tasks.reduce((sum, { blob }) => sum + blob.sizeBytes, 0);
}
