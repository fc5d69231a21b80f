import { DepositoError, hasCode } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import { roughly } from "../base/roughly.ts";
import { taskRange } from "../catalog/keys.ts";
import { readBlob, taskOfRow } from "../catalog/tables.ts";
import type { TaskRow } from "../catalog/types.ts";
import { roomOf } from "../upkeep/disk/room.ts";
import type { Grant } from "./grant.ts";
import type { DepotOptions } from "./options.ts";
import { reserveFor, reserveRefusal } from "./undo-reserve.ts";

const tasksLookedAt = 1024;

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
export class RoomLedger {
  readonly #options: Pick<DepotOptions, "self" | "replication" | "gossip" | "limits" | "freeBytes">;
  readonly #heldBytes = new Map<NodeId, number>();
  /** Of what nodes are to make, the share of lost files, while that is left out. */
  #lostShares: ReadonlyMap<NodeId, number> = new Map();

  constructor(options: Pick<DepotOptions, "self" | "replication" | "gossip" | "limits" | "freeBytes">) {
    this.#options = options;
  }

  /**
   * What comes of `plan`, which asks for room. Where there is too little, it is asked again without what nodes are to make of lost
   * files: no node can give them that.
   * @throws {DepositoError} what `plan` throws
   */
  async planned<Plan>(plan: () => Plan): Promise<Plan> {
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
  promisedBytes(node: NodeId): number {
    const named = this.#options.replication.totals().nodes.get(node)?.missingBytes ?? 0;
    const mayCome = Math.ceil(named * (1 - (this.#lostShares.get(node) ?? 0)));
    return mayCome + (this.#heldBytes.get(node) ?? 0);
  }

  /** The room that is left on a node above `minFreeBytes`; undefined before its first status. */
  roomBytes(node: NodeId): number | undefined {
    const { self, gossip, limits, freeBytes } = this.#options;
    const free = node === self ? freeBytes() : gossip.of(node)?.status.freeBytes;
    return free === undefined ? undefined : Math.max(0, roomOf(free, limits) - this.promisedBytes(node));
  }

  /** @throws {DepositoError} `not-enough-space`, with what is wanted and roughly what there is. */
  require({ nodes, sizeBytes, grant }: PlannedCopies): void {
    const rooms = nodes.map((node) => ({ node, roomBytes: this.roomBytes(node) ?? sizeBytes }));
    const full = rooms.filter(({ roomBytes }) => roomBytes < sizeBytes);
    if (full.length === 0) {
      const reserveOf = grant && reserveFor(this.#options, grant);
      if (reserveOf && rooms.some(({ node, roomBytes }) => roomBytes - reserveOf(node) < sizeBytes))
        throw reserveRefusal();
      return;
    }
    const each = full.map(({ node, roomBytes }) => `${node} has room for ${roughly(roomBytes)}${this.#besides(node)}`);
    throw new DepositoError(
      "not-enough-space",
      `${nodes.length} more replicas of ${sizeBytes} bytes are wanted; of the best nodes for them, ${each.join(", ")}`,
    );
  }

  /** Counts the copies as promised until the result is called. @throws {DepositoError} `not-enough-space` */
  hold(copies: PlannedCopies): () => void {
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
      const rows = await catalog.range({ ...taskRange(node, undefined), limit: tasksLookedAt });
      const missing = rows.map(taskOfRow).filter(({ state }) => state === "missing");
      const lost = missing.filter(({ blob }) => readBlob(catalog, blob.blobId)?.present.length === 0);
      shares.set(node, bytesOf(lost) / Math.max(1, bytesOf(missing)));
    }
    return shares;
  }

  #besides(node: NodeId): string {
    return this.promisedBytes(node) === 0 ? "" : " besides what it is still to make";
  }

  #add({ nodes, sizeBytes }: PlannedCopies, sign: 1 | -1): void {
    for (const node of nodes) {
      const heldBytes = (this.#heldBytes.get(node) ?? 0) + sign * sizeBytes;
      if (heldBytes === 0) this.#heldBytes.delete(node);
      else this.#heldBytes.set(node, heldBytes);
    }
  }
}

function bytesOf(tasks: readonly TaskRow[]): number {
  return tasks.reduce((sum, { blob }) => sum + blob.sizeBytes, 0);
}
