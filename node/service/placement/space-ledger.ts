/**
 * Tracks how much space each node has for additional replicas, so that a higher replica count can be refused if it does
 * not fit. Available space is the node's last reported free space, minus the replicas it must still create, minus this
 * coordinator's reservations for changes that are not in the catalog yet.
 */

import { approximateBytes } from "../../base/approximate-bytes.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { TaskRow } from "../../catalog/model/types.ts";
import { hasReplica } from "../../catalog/placement/remote-replica.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { readFileByBlob, taskOfRow } from "../../catalog/tables/read-rows.ts";
import { reserveNote, reserveRefusal, usableBytesOf } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { reserveFor } from "./undo-reserve.ts";

const taskSampleSize = 1024;

/** The copies that nodes must create for a replica count change that the log has not decided yet. */
export interface PlannedCopies {
  readonly nodes: readonly NodeId[];
  /** The bytes of one copy. */
  readonly sizeBytes: number;
  /** Set if a client requested the change. */
  readonly grant?: Grant;
}

export class SpaceLedger {
  readonly #options: Pick<ServiceOptions, "self" | "replication" | "gossip" | "limits" | "freeBytes">;
  readonly #pendingBytes = new Map<NodeId, number>();
  /** Per node, the fraction of its missing bytes that belongs to lost files. Set only during the retry in `runPlan`. */
  #lostShares: ReadonlyMap<NodeId, number> = new Map();

  constructor(options: Pick<ServiceOptions, "self" | "replication" | "gossip" | "limits" | "freeBytes">) {
    this.#options = options;
  }

  /**
   * Runs `plan`, which checks or reserves space. If space is short, runs it again without counting the missing replicas
   * of lost files, because those can never be created.
   * @throws {DepositoError} errors of `plan`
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

  /** The bytes that the node must still store. */
  reservedBytes(node: NodeId): number {
    const assignedBytes = this.#options.replication.totals().nodes.get(node)?.missingBytes ?? 0;
    const expectedBytes = Math.ceil(assignedBytes * (1 - (this.#lostShares.get(node) ?? 0)));
    return expectedBytes + (this.#pendingBytes.get(node) ?? 0);
  }

  /** The node's unreserved space above `minFreeBytes`; undefined until its first status arrives. */
  availableBytes(node: NodeId): number | undefined {
    const { self, gossip, limits, freeBytes } = this.#options;
    const free = node === self ? freeBytes() : gossip.of(node)?.status.freeBytes;
    return free === undefined ? undefined : Math.max(0, usableBytesOf(free, limits) - this.reservedBytes(node));
  }

  /** @throws {DepositoError} `not-enough-space`, stating the space needed and roughly the space available. */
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
        `${node} has space for ${approximateBytes(availableBytes)}${this.#reservedSuffix(node)}`,
    );
    throw new DepositoError(
      "not-enough-space",
      `${nodes.length} more replicas of ${sizeBytes} bytes do not fit on the chosen nodes: ${details.join(", ")}; ${reserveNote(this.#options.limits)}`,
    );
  }

  /**
   * Reserves space for the copies, and returns a function that releases it.
   * @throws {DepositoError} `not-enough-space`
   */
  reserve(copies: PlannedCopies): () => void {
    this.require(copies);
    this.#add(copies, 1);
    return () => this.#add(copies, -1);
  }

  /** Estimated from each node's first tasks. They are a fair sample, because tasks are sorted by random blob id. */
  async #sharesOfLostFiles(): Promise<ReadonlyMap<NodeId, number>> {
    const { replication } = this.#options;
    const { catalog } = replication;
    const shares = new Map<NodeId, number>();
    for (const [node, { missingBytes }] of replication.totals().nodes) {
      if (missingBytes === 0) continue;
      const rows = await catalog.range({ ...taskRange(node, undefined), limit: taskSampleSize });
      const missing = rows.map(taskOfRow).filter(({ state }) => state === "missing");
      const lost = missing.filter(({ blob }) => {
        const file = readFileByBlob(catalog, blob.blobId);
        return file !== undefined && !hasReplica(file);
      });
      shares.set(node, bytesOf(lost) / Math.max(1, bytesOf(missing)));
    }
    return shares;
  }

  #reservedSuffix(node: NodeId): string {
    return this.reservedBytes(node) === 0 ? "" : " after its pending replicas";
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
