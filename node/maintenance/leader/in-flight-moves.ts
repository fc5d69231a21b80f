/**
 * Tracks the replica moves in flight, for `PlacementScanner`. It limits their number, and sums the bytes moving to
 * and from each node so that planning sees how full each disk will be.
 */

import type { BlobId, NodeId } from "../../base/ids.ts";
import type { Reassignment, ReplicaMove } from "../../catalog/commands/command-types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import { readFile, readTask } from "../../catalog/tables/read-rows.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { type MovePurpose, moveInFlight } from "./placement-planner.ts";

/** A move starts only while fewer moves than this are in flight. Repairs must keep the nodes busy between two polls. */
const maxConcurrentMoves: Readonly<Record<MovePurpose, number>> = { repair: 512, spread: 64, balance: 32 };
/** Includes completed transfers whose source replica is still pending deletion. */
const maxTrackedMoves = 1024;

interface Move extends ReplicaMove {
  readonly sizeBytes: number;
}

interface InFlightMovesOptions {
  readonly cluster: Pick<Replication, "catalog" | "members">;
  readonly gossipOf: Gossip["of"];
}

export class InFlightMoves {
  readonly #options: InFlightMovesOptions;
  readonly #moves = new Map<BlobId, Move>();
  readonly #netBytesTo = new Map<NodeId, number>();

  constructor(options: InFlightMovesOptions) {
    this.#options = options;
  }

  /** Idempotent: adding a known move replaces it. */
  add({ clientId, name, blobId, from, to }: ReplicaMove, sizeBytes: number): void {
    this.#forget(blobId);
    const move = { clientId, name, blobId, from, to, sizeBytes };
    this.#moves.set(blobId, move);
    this.#adjustBytes(move, 1);
  }

  /** How many more moves may start, for each purpose. */
  freeSlots(): Readonly<Record<MovePurpose, number>> {
    const moving = [...this.#moves.values()].filter((move) => this.#isMoving(move)).length;
    const slotsBelow = (limit: number) => (this.#moves.size >= maxTrackedMoves ? 0 : Math.max(0, limit - moving));
    const { repair, spread, balance } = maxConcurrentMoves;
    return { repair: slotsBelow(repair), spread: slotsBelow(spread), balance: slotsBelow(balance) };
  }

  /** The node's incoming minus outgoing bytes. */
  netBytesTo(node: NodeId): number {
    return this.#netBytesTo.get(node) ?? 0;
  }

  /** Forgets finished moves. Returns reassignments that cancel the moves whose target is down or accepts no writes. */
  prune(): readonly Reassignment[] {
    const eligible = placementMembers(this.#options.cluster.members()).map(({ id }) => id);
    const stuck: Reassignment[] = [];
    for (const [blobId, move] of this.#moves) {
      const { clientId, name, from, to } = move;
      if (!this.#isMoving(move)) {
        // The source's disk does not get emptier until it has deleted its replica.
        const isDeleted = readTask(this.#options.cluster.catalog, from, blobId) === undefined;
        if (isDeleted || !eligible.includes(from)) this.#forget(blobId);
        continue;
      }
      const target = this.#options.gossipOf(to);
      if (target?.alive !== true || !target.status.takesBytes) stuck.push({ clientId, name, blobId, ranking: [] });
    }
    return stuck;
  }

  #forget(blobId: BlobId): void {
    const move = this.#moves.get(blobId);
    if (move !== undefined) this.#adjustBytes(move, -1);
    this.#moves.delete(blobId);
  }

  #adjustBytes({ from, to, sizeBytes }: Move, sign: 1 | -1): void {
    this.#netBytesTo.set(to, this.netBytesTo(to) + sign * sizeBytes);
    this.#netBytesTo.set(from, this.netBytesTo(from) - sign * sizeBytes);
  }

  #isMoving({ clientId, name, blobId }: Move): boolean {
    const record = readFile(this.#options.cluster.catalog, clientId, name);
    return record?.blob.blobId === blobId && moveInFlight(record) !== undefined;
  }
}
