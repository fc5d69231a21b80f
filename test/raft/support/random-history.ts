/** The group, faults, actions and final checks that the randomized Raft tests share. */

import assert from "node:assert/strict";
import { logIndex, type NodeId } from "../../../node/base/ids.ts";
import { isJoint, membersOf } from "../../../node/raft/configuration.ts";
import type { Configuration, DesiredMembers } from "../../../node/raft/types.ts";
import { configurationOf, n1, node, seeded } from "./fixtures.ts";
import { LogStoreDiskWrites } from "./log-store-disk.ts";
import { RaftGroup } from "./raft-group.ts";
import { SafetyChecker } from "./safety-checker.ts";
import type { Disk, SimNode } from "./sim-node.ts";

/** The fault rates of one seed. Each seed draws its own, so some omit a kind of fault entirely (swarm testing). */
interface Faults {
  readonly drop: number;
  readonly duplicate: number;
  readonly crash: number;
  /** The rate of rare events: cuts, pauses, trims, transfers and refused connections. */
  readonly rare: number;
  /** The rate of membership change requests. */
  readonly change: number;
  /** This node may lose the end of its synced log when it crashes. */
  readonly lossyNode: NodeId | undefined;
}

export interface HistorySetup {
  readonly seed: number;
  readonly voters: number;
  /** Extra nodes that may become members. With none, the membership never changes. */
  readonly spares: number;
  /**
   * Makes disks write in the steps of the real stores. Any disk may then lose synced log writes, a hard-state slot, and
   * the latest catalog writes. With `one`, only one disk at a time loses data, and the group must recover. With `many`,
   * several may, and the group must only stay safe.
   */
  readonly diskLoss?: "one" | "many";
}

/** One random history: a group, its faults, and the possible actions. The seed determines everything. */
export class RandomHistory {
  readonly checker = new SafetyChecker();
  readonly group: RaftGroup;
  readonly faults: Faults;
  readonly random: () => number;
  losses = 0;
  readonly #isChanging: boolean;
  readonly #diskLoss: HistorySetup["diskLoss"];
  readonly #logStoreDisks = new Map<NodeId, LogStoreDiskWrites>();
  #proposed = 0;

  constructor({ seed, voters, spares, diskLoss }: HistorySetup) {
    const random = seeded(seed * 7919 + voters);
    const draw = (limit: number) => (random() < 0.5 ? 0 : random() * limit);
    this.random = random;
    this.faults = {
      drop: draw(0.3),
      duplicate: draw(0.2),
      crash: draw(0.04),
      rare: 0.01 + draw(0.09),
      change: 0.01 + draw(0.04),
      lossyNode: random() < 0.4 ? n1 : undefined,
    };
    const isLazy = random() < 0.6;
    const nodes = Array.from({ length: voters + spares }, (_, index) => node(index + 1));
    const others = nodes.slice(voters);
    const areLearners = random() < 0.5;
    this.group = new RaftGroup({
      configuration: configurationOf({ voters: nodes.slice(0, voters), learners: areLearners ? others : [] }),
      nonMembers: areLearners ? [] : others,
      seed,
      settings: { maxAppendBytes: random() < 0.5 ? 1 : 256 },
      ...(diskLoss === undefined ? {} : { writesOf: (node, disk) => this.#createDisk(node, disk) }),
      onSent: (envelope) => this.checker.sent(envelope),
      stepped: (each, input, effects) => this.checker.stepped(each, input, effects),
    });
    this.checker.nodes = this.group.nodes;
    this.#isChanging = spares > 0;
    this.#diskLoss = diskLoss;
    for (const each of this.group.nodes.values()) each.appliesImmediately = !isLazy;
    // A node that was never a member may start with an empty configuration.
    if (!areLearners && random() < 0.5)
      for (const other of others) {
        this.group.at(other).disk.configuration = configurationOf({});
        this.group.restart(other);
      }
  }

  happens(probability: number): boolean {
    return this.random() < probability;
  }

  /** A random integer in [0, `limit`). */
  randomInt(limit: number): number {
    return Math.floor(this.random() * limit);
  }

  pick<T>(from: readonly T[]): T | undefined {
    return from[this.randomInt(from.length)];
  }

  get ids(): NodeId[] {
    return [...this.group.nodes.keys()];
  }

  get dead(): SimNode[] {
    return [...this.group.nodes.values()].filter(({ core }) => core === undefined);
  }

  /** All nodes that consider themselves leader, including deposed ones. */
  get leaders(): SimNode[] {
    return this.group.running.filter(({ alive }) => alive.status().role === "leader");
  }

  propose(target: SimNode): void {
    const texts = Array.from({ length: 1 + this.randomInt(4) }, () => `p${this.#proposed++}`);
    this.group.propose(target.id, ...texts);
  }

  #createDisk(node: NodeId, disk: Disk): LogStoreDiskWrites {
    const writes = new LogStoreDiskWrites(disk);
    this.#logStoreDisks.set(node, writes);
    return writes;
  }

  /** Crashes a node whose disk writes as the real stores do, possibly losing synced data. */
  #crashWithLoss(victim: SimNode, writes: LogStoreDiskWrites): void {
    const areOthersIntact = [...this.group.nodes.values()].every(
      (each) => each === victim || (each.hasAcknowledgedLog && !each.disk.isAckRecordLost),
    );
    const mayLose = this.#diskLoss === "many" || areOthersIntact;
    const logWrites = mayLose && this.happens(0.4) ? 1 + this.randomInt(4) : 0;
    const slot = mayLose && this.happens(0.15);
    victim.crashAnd(() => writes.lose({ logWrites, slot, catalogWrites: this.randomInt(5) }));
    if (logWrites > 0 || slot) this.losses += 1;
  }

  /** Randomly turns each catalog's backpressure on or off. */
  toggleBackpressure(): void {
    for (const writes of this.#logStoreDisks.values()) writes.hasCapacity = this.happens(0.7);
  }

  crash(victim: SimNode): void {
    const stored = this.#logStoreDisks.get(victim.id);
    if (stored !== undefined) return this.#crashWithLoss(victim, stored);
    const losesLog = victim.id === this.faults.lossyNode && victim.hasAcknowledgedLog && this.happens(0.5);
    if (!losesLog) victim.crash();
    else if (this.happens(0.5) || !victim.crashAndRevert()) victim.crashAndLose(this.randomInt(1 + this.randomInt(8)));
  }

  trim(target: SimNode): void {
    target.trim(logIndex(Math.max(0, target.disk.applied.index - this.randomInt(5))));
  }

  /** Installs each needed snapshot from any node that has applied enough. The leader only says that one is needed. */
  installSnapshots(): void {
    for (const each of this.group.running) {
      const { snapshotNeeded } = each;
      if (snapshotNeeded === undefined) continue;
      const isReady = ({ disk }: SimNode) => disk.applied.index >= snapshotNeeded.position.index;
      const source = this.pick(this.group.running.filter(isReady));
      if (source !== undefined) each.installSnapshotOf(source);
    }
  }

  /** Requests a random membership change: adds or removes a node, changes a role, or picks an arbitrary set. */
  change(target: SimNode): void {
    if (!this.#isChanging) return;
    for (let attempt = 0; attempt < 4; attempt += 1) {
      const { configuration, last } = target.alive.status();
      const { voters, learners } = this.#drawMembers(configuration);
      // With a lossy disk, a group of fewer than three voters may never elect a leader again.
      if (voters.length < (this.faults.lossyNode === undefined ? 1 : 3)) continue;
      this.group.change(target.id, voters, learners);
      if (target.alive.status().last.index > last.index) return;
    }
  }

  #drawMembers({ voters, learners }: Configuration): DesiredMembers {
    const chosen = this.pick(this.ids) ?? n1;
    const without = (from: readonly NodeId[]) => from.filter((each) => each !== chosen);
    const kind = this.random();
    if (kind < 0.35) return { voters: [...new Set([...voters, ...learners])], learners: [] };
    if (kind < 0.55) return { voters: without(voters), learners: [...without(learners), chosen] };
    if (kind < 0.65) return { voters: without(voters), learners: without(learners) };
    if (kind < 0.75) return { voters: [...without(voters), ...learners.slice(0, 1)], learners: learners.slice(1) };
    if (kind < 0.8) return { voters: [...without(voters), chosen], learners: without(learners) };
    if (kind < 0.9 && learners.length > 0) return { voters: learners, learners: voters };
    const rest = this.ids.filter(() => this.happens(0.7));
    return {
      voters: rest.filter((id) => voters.includes(id) || learners.includes(id)),
      learners: rest.filter((id) => !voters.includes(id) && !learners.includes(id)),
    };
  }

  /** Clears all faults. */
  #heal(): void {
    const { group } = this;
    group.heal();
    for (const writes of this.#logStoreDisks.values()) writes.hasCapacity = true;
    for (const each of this.dead) group.restart(each.id);
    for (const each of group.running) {
      each.appliesImmediately = true;
      each.apply(Number.POSITIVE_INFINITY);
    }
  }

  /** Clears all faults, and asserts that without proposals a leader emerges and every node recovers its lost acks. */
  assertRecoversIdle(): void {
    const { group } = this;
    this.#heal();
    const isRecovered = ({ alive }: SimNode) => {
      const { lostAcks, leader } = alive.status();
      return !lostAcks && leader !== undefined && leader === group.leader?.id;
    };
    for (let iteration = 0; !group.running.every(isRecovered); iteration += 1) {
      assert.ok(iteration < 1000, `the idle group does not recover: ${this.#describeNodes()}`);
      // A real node retries a read until it succeeds before it reports itself ready.
      for (const { id, alive } of group.running) if (alive.status().lostAcks) group.read(id);
      group.run(20);
      this.installSnapshots();
    }
    this.checker.checkLogs(group.running);
  }

  /** Clears all faults, and asserts only safety, because the disks may have lost every copy of an entry. */
  assertStaysSafe(): void {
    this.#heal();
    for (let iteration = 0; iteration < 100; iteration += 1) {
      for (const each of this.leaders) this.propose(each);
      for (const { id } of this.group.running) this.group.read(id);
      this.group.run(50);
      this.installSnapshots();
    }
    this.checker.checkLogs(this.group.running);
  }

  #describeNodes(): string {
    return this.group.running
      .map(({ id, alive, disk }) => {
        const { role, term, last, lostAcks } = alive.status();
        const lost = lostAcks ? `, acknowledged ${disk.acknowledged.index}@${disk.acknowledged.term}` : "";
        return `${id} ${role} in ${term}, log to ${last.index}@${last.term}${lost}`;
      })
      .join("; ");
  }

  /**
   * Clears all faults, and asserts that the group elects a leader, completes any membership change, commits, and serves
   * a read on every member.
   */
  assertRecovers(): void {
    const { group } = this;
    this.#heal();
    for (let iteration = 0; !this.#isHealthy(); iteration += 1) {
      assert.ok(iteration < 1000, "the group does not recover");
      group.run(20);
      if (group.leader !== undefined) group.propose(group.leader.id, goal);
      this.installSnapshots();
    }
    group.run(200);
    this.checker.checkLogs(group.running);
    for (const each of this.#members()) {
      const position = group.read(each.id);
      group.run(100);
      const isRead = each.confirmedReads.some((read) => read.position === position);
      assert.ok(isRead, `${each.id} cannot read`);
      assert.equal(each.alive.status().lostAcks, false, `${each.id} has not recovered its lost entries`);
    }
  }

  #isHealthy(): boolean {
    const { leader } = this.group;
    if (leader === undefined || isJoint(leader.alive.status().configuration)) return false;
    return this.#members().every(
      (each) =>
        each.memory.some(({ data }) => Buffer.from(data).toString() === goal) &&
        each.alive.status().applied >= this.checker.highestCommitted,
    );
  }

  #members(): SimNode[] {
    const { leader } = this.group;
    assert.ok(leader !== undefined, "no node leads");
    return membersOf(leader.alive.status().configuration).map((id) => this.group.at(id));
  }
}

const goal = "end of history";
