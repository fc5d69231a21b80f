/**
 * Produces the stream of cluster events: changes of leader, node state, membership and repair progress, as this node
 * sees them. Events are found by comparing each cluster status with the previous one.
 */

import { type Clock, repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { Listeners } from "../../base/listeners.ts";
import type { Replication } from "../../consensus/types.ts";
import type { FilesAtRisk } from "../../maintenance/health/risk-counter.ts";
import type { Membership, NodeCondition, NodeReplicas, NodeState, ReplicaTotals } from "../health/facts.ts";
import type { ClusterStatus } from "../health/types.ts";

/** A change in the cluster, as this node sees it. */
export type ClusterEvent =
  /** How many of the wanted replicas the cluster lacks. */
  | ({ readonly type: "repair" } & Omit<ReplicaTotals, "wanted" | "present"> & Omit<FilesAtRisk, "colocated">)
  /** The progress of moving replicas off a node that is being drained or is away. */
  | {
      readonly type: "emptying";
      readonly node: NodeId;
      readonly condition: NodeCondition;
      readonly replicas: NodeReplicas;
    }
  | { readonly type: "leader"; readonly leader: NodeId | undefined; readonly term: number }
  | { readonly type: "node"; readonly node: NodeId; readonly state: NodeState }
  | { readonly type: "member"; readonly node: NodeId; readonly membership: Membership | "removed" };

export interface ClusterEventsOptions {
  readonly replication: Pick<Replication, "onClusterChange">;
  readonly clock: Clock;
  /** @throws {DepositoError} while this node has no open catalog. */
  readonly status: () => ClusterStatus;
}

/** Nothing signals that a node has stopped responding, so the status is polled. */
const pollIntervalMs = 500;

export class ClusterEvents {
  readonly #options: ClusterEventsOptions;
  readonly #listeners = new Listeners<ClusterEvent>();
  #listenerCount = 0;
  #seen: ReadonlyMap<string, ClusterEvent> = new Map();
  #unsubscribers: readonly (() => void)[] = [];

  constructor(options: ClusterEventsOptions) {
    this.#options = options;
  }

  /** Calls `listener` with the current state and then with each change. Returns an idempotent unsubscribe function. */
  listen(listener: (event: ClusterEvent) => void): () => void {
    if (this.#listenerCount === 0) this.#start();
    this.#poll();
    this.#listenerCount += 1;
    for (const event of this.#seen.values()) listener(event);
    const remove = this.#listeners.add(listener);
    let ended = false;
    return () => {
      if (ended) return;
      ended = true;
      remove();
      this.#listenerCount -= 1;
      if (this.#listenerCount === 0) this.#stop();
    };
  }

  #start(): void {
    const { replication, clock } = this.#options;
    const poll = () => this.#poll();
    this.#unsubscribers = [replication.onClusterChange(poll), repeatEvery(clock, pollIntervalMs, poll)];
  }

  #stop(): void {
    for (const unsubscribe of this.#unsubscribers) unsubscribe();
    this.#seen = new Map();
  }

  #poll(): void {
    const now = this.#readState();
    if (now === undefined) return;
    const before = this.#seen;
    this.#seen = now;
    for (const [key, event] of now) if (!isSame(before.get(key), event)) this.#listeners.emit(event);
    for (const [key, event] of before)
      if (!now.has(key) && event.type === "member") this.#listeners.emit({ ...event, membership: "removed" });
  }

  #readState(): ReadonlyMap<string, ClusterEvent> | undefined {
    try {
      return eventsOf(this.#options.status());
    } catch (error) {
      if (error instanceof DepositoError) return undefined; // the catalog is already closed
      throw error;
    }
  }
}

function eventsOf({ leader, term, nodes, replicas: all, risk }: ClusterStatus): ReadonlyMap<string, ClusterEvent> {
  const { missing, damaged, away, unplaced } = all;
  const { short, atRisk, unreadable, lost } = risk;
  const events = new Map<string, ClusterEvent>([
    ["leader", { type: "leader", leader, term }],
    ["repair", { type: "repair", missing, damaged, away, unplaced, short, atRisk, unreadable, lost }],
  ]);
  for (const { member, state, membership, condition, replicas } of nodes) {
    const isEmptied = member.state !== "member" || member.away;
    if (isEmptied) events.set(`emptying ${member.id}`, { type: "emptying", node: member.id, condition, replicas });
    events.set(`node ${member.id}`, { type: "node", node: member.id, state });
    events.set(`member ${member.id}`, { type: "member", node: member.id, membership });
  }
  return events;
}

function isSame(one: ClusterEvent | undefined, other: ClusterEvent): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
