/** A unit fixture: Raft cores without nodes around them, in which a test controls time, message delivery and disk syncs. */

import assert from "node:assert/strict";
import type { NodeId } from "../../../node/base/ids.ts";
import { membersOf } from "../../../node/raft/configuration.ts";
import type {
  Configuration,
  Effects,
  Entry,
  Envelope,
  Input,
  RaftMessage,
  RaftOptions,
} from "../../../node/raft/types.ts";
import { bytes, configurationOf, node, seeded } from "./fixtures.ts";
import { IdealDiskWrites } from "./ideal-disk.ts";
import { blankDisk, type Disk, type DiskWrites, type PendingWrite, SimNode } from "./sim-node.ts";

export interface InFlightMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: RaftMessage;
}

export interface GroupSetup {
  readonly voters?: number;
  readonly configuration?: Configuration;
  /** Nodes that are running but are not in any configuration yet. */
  readonly nonMembers?: readonly NodeId[];
  readonly seed?: number;
  readonly settings?: Partial<RaftOptions>;
  /** How each node's writes reach its disk. By default each write is atomic. */
  readonly writesOf?: (node: NodeId, disk: Disk) => DiskWrites;
  /** The logs the nodes start with, n1 first. */
  readonly logs?: readonly (readonly Entry[])[];
  readonly stepped?: (node: SimNode, input: Input, effects: Effects) => void;
  readonly synced?: (node: SimNode, write: PendingWrite) => void;
  readonly onSent?: (envelope: InFlightMessage) => void;
}

/**
 * Several cores on one virtual clock. Messages arrive instantly unless a cut or the filter drops them. Disks sync
 * whenever the group settles, unless they are stalled.
 */
export class RaftGroup {
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly inFlight: InFlightMessage[] = [];
  /** Every message ever sent, including dropped ones. */
  readonly sent: InFlightMessage[] = [];
  nowMs = 0;
  /** Messages for which this returns false are dropped. */
  filter: (envelope: InFlightMessage) => boolean = () => true;
  /** Disks of these nodes do not sync. */
  readonly stalledDisks = new Set<NodeId>();
  readonly #cuts = new Set<string>();
  readonly #onSent: (envelope: InFlightMessage) => void;
  #position = 0;

  constructor(setup: GroupSetup = {}) {
    this.#onSent = setup.onSent ?? (() => undefined);
    const count = setup.voters ?? 3;
    const voters = Array.from({ length: count }, (_, index) => node(index + 1));
    const configuration = setup.configuration ?? configurationOf({ voters });
    const members = [...new Set([...membersOf(configuration), ...(setup.nonMembers ?? [])])].sort();
    const random = seeded(setup.seed ?? 1);
    const hooks = {
      send: (from: NodeId, { to, message }: Envelope) => this.send({ from, to, message }),
      stepped: (stepped: SimNode, input: Input, effects: Effects) => setup.stepped?.(stepped, input, effects),
      synced: (synced: SimNode, write: PendingWrite) => setup.synced?.(synced, write),
    };
    this.nodes = new Map(
      members.map((id, index) => {
        const disk = blankDisk(configuration, setup.logs?.[index]);
        const writes = setup.writesOf?.(id, disk) ?? new IdealDiskWrites(disk);
        return [id, new SimNode({ id, disk, hooks, random, writes, settings: setup.settings ?? {} })];
      }),
    );
    for (const each of this.nodes.values()) each.start(this.nowMs);
  }

  send(envelope: InFlightMessage): void {
    this.sent.push(envelope);
    this.#onSent(envelope);
    if (this.#cuts.has(`${envelope.from} ${envelope.to}`) || !this.filter(envelope)) return;
    this.inFlight.push(envelope);
  }

  at(id: NodeId): SimNode {
    const found = this.nodes.get(id);
    assert.ok(found !== undefined, `no node ${id}`);
    return found;
  }

  get running(): SimNode[] {
    return [...this.nodes.values()].filter(({ core }) => core !== undefined);
  }

  step(id: NodeId, input: Input): Effects {
    return this.at(id).step(this.nowMs, input);
  }

  deliver(envelope: InFlightMessage): void {
    const target = this.nodes.get(envelope.to);
    if (target?.core === undefined) return;
    target.step(this.nowMs, { type: "message", from: envelope.from, message: envelope.message });
  }

  /** Delivers messages and syncs disks until nothing is pending, without advancing time. */
  settle(): void {
    for (let round = 0; ; round += 1) {
      assert.ok(round < 10_000, "the group never settles");
      const next = this.inFlight.shift();
      if (next !== undefined) {
        this.deliver(next);
        continue;
      }
      const synced = this.running.filter((each) => !this.stalledDisks.has(each.id) && each.sync());
      if (synced.length === 0) return;
    }
  }

  /** Advances time by `ms`, running every tick that falls due and settling after each. */
  run(ms: number): void {
    const endMs = this.nowMs + ms;
    this.settle();
    for (;;) {
      const [next] = this.running.sort((a, b) => a.alive.deadlineMs - b.alive.deadlineMs);
      const dueMs = next?.alive.deadlineMs ?? Number.POSITIVE_INFINITY;
      if (next === undefined || dueMs > endMs) break;
      this.nowMs = Math.max(this.nowMs, dueMs);
      this.step(next.id, { type: "tick" });
      this.settle();
    }
    this.nowMs = endMs;
  }

  /** Runs until `isDone`, and returns the elapsed time. */
  runUntil(isDone: () => boolean, limitMs: number): number {
    const startMs = this.nowMs;
    while (!isDone()) {
      assert.ok(this.nowMs - startMs < limitMs, `not done after ${limitMs} ms`);
      this.run(1);
    }
    return this.nowMs - startMs;
  }

  /** Makes `id` the leader by firing only its election timer. */
  elect(id: NodeId): SimNode {
    const winner = this.at(id);
    this.nowMs = Math.max(this.nowMs, winner.alive.deadlineMs);
    this.step(id, { type: "tick" });
    if (winner.alive.status().role === "follower") {
      this.nowMs = Math.max(this.nowMs, winner.alive.deadlineMs);
      this.step(id, { type: "tick" });
    }
    this.settle();
    assert.equal(winner.alive.status().role, "leader", `${id} was not elected`);
    return winner;
  }

  get leader(): SimNode | undefined {
    const leaders = this.running.filter(({ alive }) => alive.status().role === "leader");
    return leaders.sort((a, b) => b.alive.status().term - a.alive.status().term)[0];
  }

  configurationAt(id: NodeId): Configuration {
    return this.at(id).alive.status().configuration;
  }

  propose(id: NodeId, ...texts: string[]): Effects {
    return this.step(id, { type: "propose", commands: texts.map(bytes) });
  }

  /** Makes the leader `id` append a command on behalf of `proposer`. */
  proposeFor(proposer: NodeId, id: NodeId, text: string): Effects {
    return this.step(id, { type: "propose", commands: [bytes(text)], proposers: [proposer] });
  }

  /** Starts a read on `id`, and returns the read's position. */
  read(id: NodeId): number {
    this.#position += 1;
    this.step(id, { type: "read", position: this.#position });
    return this.#position;
  }

  /** Requests a membership change on `id`, and returns the reason if it is refused. */
  change(id: NodeId, voters: readonly NodeId[], learners: readonly NodeId[] = []): Effects["refusedMembership"] {
    return this.step(id, { type: "change-membership", voters, learners }).refusedMembership;
  }

  /** Cuts both directions between `id` and `others` (all nodes by default). */
  cut(id: NodeId, ...others: NodeId[]): void {
    for (const other of others.length > 0 ? others : this.nodes.keys()) {
      this.#cuts.add(`${id} ${other}`);
      this.#cuts.add(`${other} ${id}`);
    }
  }

  cutOneWay(from: NodeId, to: NodeId): void {
    this.#cuts.add(`${from} ${to}`);
  }

  heal(): void {
    this.#cuts.clear();
    this.filter = () => true;
  }

  crash(id: NodeId): void {
    this.at(id).crash();
  }

  restart(id: NodeId): void {
    this.at(id).start(this.nowMs);
  }

  /** The untrimmed log of `id`, with each entry as `index@term:text`. */
  logOf(id: NodeId): string[] {
    return this.at(id).memory.map(({ index, term, data }) => `${index}@${term}:${new TextDecoder().decode(data)}`);
  }
}
