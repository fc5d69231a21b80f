import type { BlobId, NodeId } from "../../base/ids.ts";
import type { Reassignment, ReplicaMove } from "../../catalog/commands/command-types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import { readFile, readTask } from "../../catalog/tables/read-rows.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { moveInFlight } from "./placement-planner.ts";

/** Replicas that move at once; only the half of them where all files lie in as many zones as they can. */
const maxConcurrentMoves = 64;
/** Those too whose former replica is still to be deleted. */
const maxTrackedMoves = 1024;

interface Move extends ReplicaMove {
  readonly sizeBytes: number;
}

/** The replicas of whole files that are on their way between two nodes, so that neither is taken for fuller or emptier than it will be. */
export class InFlightMoves {
  readonly #cluster: Pick<Replication, "catalog" | "members">;
  readonly #gossipOf: Gossip["of"];
  readonly #moves = new Map<BlobId, Move>();
  readonly #netBytesTo = new Map<NodeId, number>();

  constructor({
    cluster,
    gossipOf,
  }: { readonly cluster: Pick<Replication, "catalog" | "members">; readonly gossipOf: Gossip["of"] }) {
    this.#cluster = cluster;
    this.#gossipOf = gossipOf;
  }

  clear(): void {
    this.#moves.clear();
    this.#netBytesTo.clear();
  }

  /** One that is known already counts once. */
  add({ clientId, name, blobId, from, to }: ReplicaMove, sizeBytes: number): void {
    this.#forget(blobId);
    const move = { clientId, name, blobId, from, to, sizeBytes };
    this.#moves.set(blobId, move);
    this.#adjustBytes(move, 1);
  }

  /** How many more may begin: for more zones, and for emptier disks. */
  freeSlots(): { readonly zones: number; readonly balance: number } {
    const moving = [...this.#moves.values()].filter((move) => this.#isMoving(move)).length;
    const slotsBelow = (limit: number) => (this.#moves.size >= maxTrackedMoves ? 0 : Math.max(0, limit - moving));
    return { zones: slotsBelow(maxConcurrentMoves), balance: slotsBelow(maxConcurrentMoves / 2) };
  }

  /** The bytes that are to come to a node, less those that are to go. */
  netBytesTo(node: NodeId): number {
    return this.#netBytesTo.get(node) ?? 0;
  }

  /** Forgets what has ended, and answers what is on its way to a node that does not take it now: it stays where it is. */
  prune(): readonly Reassignment[] {
    const eligible = placementMembers(this.#cluster.members()).map(({ id }) => id);
    const stuck: Reassignment[] = [];
    for (const [blobId, move] of this.#moves) {
      const { clientId, name, from, to } = move;
      if (!this.#isMoving(move)) {
        // Until it has deleted its own, the node is as full as before.
        const isDeleted = readTask(this.#cluster.catalog, from, blobId) === undefined;
        if (isDeleted || !eligible.includes(from)) this.#forget(blobId);
        continue;
      }
      const target = this.#gossipOf(to);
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
    const record = readFile(this.#cluster.catalog, clientId, name);
    return record?.blob.blobId === blobId && moveInFlight(record) !== undefined;
  }
}
