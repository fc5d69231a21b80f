import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { unthrottled } from "../../../node/base/flow/background-throttle.ts";
import { Jobs } from "../../../node/base/flow/job.ts";
import { type BlobId, logIndex, type NodeId, type ReplicaCount, writeSequence } from "../../../node/base/ids.ts";
import type { Limits } from "../../../node/base/settings.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { RiskCounter } from "../../../node/maintenance/health/risk-counter.ts";
import { reassignReplica } from "../../../node/maintenance/holder/reconciler.ts";
import { PlacementScanner } from "../../../node/maintenance/leader/placement-scanner.ts";
import type { MaintenanceOptions } from "../../../node/maintenance/options.ts";
import { FakeFiles } from "../../consensus/support/fake-files.ts";
import { foundingOf } from "../../consensus/support/node-disk.ts";
import { noPreconditions } from "../../support/in-process-cluster.ts";
import { InProcessLog, InProcessReplication } from "../../support/in-process-log.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { nextPosition } from "../../support/report-positions.ts";

const all = ["n1", "n2", "n3", "n4"] as NodeId[];
const [n1, n2, n3, n4] = all as [NodeId, NodeId, NodeId, NodeId];
const membershipEpoch = logIndex(1);

/**
 * The leader n1's view of four nodes, optionally in given zones, or as `zone@machine`. No node carries out its tasks
 * unless the test says so.
 */
class PlacementHarness {
  readonly clock = new ManualClock();
  readonly replication: InProcessReplication;
  readonly fatal: unknown[] = [];
  scanner: PlacementScanner;
  readonly changeLeader: () => void;
  readonly riskCounter: RiskCounter;
  /** The used bytes that each node reports, of a capacity of 1000. */
  readonly usedBytes = new Map<NodeId, number>();
  readonly silent = new Set<NodeId>();
  readonly full = new Set<NodeId>();
  readonly #others: readonly InProcessReplication[];

  private constructor(zones: readonly string[]) {
    const { members, ...founding } = foundingOf(...all);
    const log = new InProcessLog({
      ...founding,
      members: members.map((member, at) => {
        const [zone = member.zone, host = member.peer.host] = zones[at]?.split("@") ?? [];
        return { ...member, zone, peer: { ...member.peer, host } };
      }),
    });
    this.replication = new InProcessReplication(n1, log);
    this.#others = all.slice(1).map((node) => new InProcessReplication(node, log));
    const { heard: gossipOf } = this;
    const isSilent = (node: NodeId) => !gossipOf(node).alive;
    const options = { cluster: this.replication, gossipOf, isSilent, limits: { minFreeBytes: 0 }, clock: this.clock };
    this.scanner = new PlacementScanner(options);
    this.changeLeader = () => (this.scanner = new PlacementScanner(options));
    const snapshotCatalog = async () => this.replication.catalog.snapshot();
    const onFatal = (error: unknown) => this.fatal.push(error);
    this.riskCounter = new RiskCounter({
      ...options,
      snapshotCatalog,
      remotes: () => [],
      keys: () => [],
      throttle: unthrottled,
      jobs: new Jobs({ clock: this.clock, logger: silentLogger, onFatal }),
    });
  }

  static async open(...zones: string[]): Promise<{ readonly cluster: PlacementHarness; readonly files: FakeFiles }> {
    const cluster = new PlacementHarness(zones);
    return { cluster, files: await FakeFiles.open({ id: n1, replicated: cluster.replication }) };
  }

  /** From now on, each node carries out its pulls and deletions. */
  serveAllTasks(files: FakeFiles): void {
    for (const [at, replicated] of [this.replication, ...this.#others].entries()) {
      const id = all[at] as NodeId;
      files.serveTasksOn({ id, replicated });
      replicated.onLocalTasks((rows) => {
        for (const { state, blob } of rows) if (state === "pendingDeletion") void this.#drop(id, blob.blobId);
      });
    }
  }

  async #drop(node: NodeId, blobId: BlobId): Promise<void> {
    const reports = [{ type: "dropped", blobId }] as const;
    await this.replication.propose({
      type: "report-replicas",
      node,
      membershipEpoch,
      position: nextPosition(),
      reports,
    });
  }

  /** Runs the scanner this many times, a second apart, while each node reports its disk usage. */
  async scanFor(passes: number): Promise<void> {
    for (let pass = 0; pass < passes; pass++) {
      for (const node of all) this.usedBytes.set(node, this.replication.totals().nodes.get(node)?.bytes ?? 0);
      this.clock.advance(1000);
      await this.passAll();
      for (let tick = 0; tick < 4; tick++) await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Runs all scans that are due, and returns the types of the proposed commands. */
  async passAll(): Promise<readonly string[]> {
    const before = this.replication.proposed.length;
    while (await this.scanner.step());
    return this.replication.proposed.slice(before).map(({ type }) => type);
  }

  async note(node: NodeId, away = true): Promise<void> {
    await this.replication.propose({ type: "note-away", node, membershipEpoch, away });
  }

  async drain(node: NodeId, cancel = false): Promise<void> {
    await this.replication.propose({ type: "drain-member", node, membershipEpoch, cancel });
  }

  readonly heard = (node: NodeId) => {
    const bytes = this.usedBytes.get(node) ?? 0;
    const disk = { bytes, freeBytes: 1000 - bytes, takesBytes: !this.full.has(node) };
    const status = nodeStatus(node, { match: membershipEpoch, applied: membershipEpoch, ...disk });
    return { status, lastSeenWallMs: 0, alive: !this.silent.has(node) };
  };
}

function movesOf(commands: readonly Command[]): readonly string[] {
  return commands.flatMap((command) =>
    command.type === "move-replicas" ? command.files.map(({ name, from, to }) => `${name} ${from} ${to}`) : [],
  );
}

test("Placement scan: the replicas of an away node are reassigned once, in batches", async () => {
  const { cluster, files } = await PlacementHarness.open();
  for (let file = 0; file < 300; file++) await files.deposit(`f${file}`, [n2, n3], 2);
  await cluster.note(n3);
  assert.deepEqual(
    await cluster.passAll(),
    Array.from({ length: 2 }, () => "reassign-replicas"),
  );
  assert.equal(cluster.replication.totals().missing, 300);
  for (let minute = 0; minute < 10; minute++) {
    cluster.clock.advance(60_000);
    assert.deepEqual(await cluster.passAll(), [], "the replicas are already reassigned");
  }
});

test("Placement scan: files with one replica left come first", async () => {
  const { cluster, files } = await PlacementHarness.open();
  const nearlyLost = Array.from({ length: 20 }, (_, file) => `two ${file}`);
  for (let file = 0; file < 200; file++) await files.deposit(`three ${file}`, [n1, n2, n3], 3);
  for (const name of nearlyLost) await files.deposit(name, [n2, n3], 2);
  await cluster.note(n3);
  await cluster.passAll();
  const named = cluster.replication.proposed.flatMap((command) =>
    command.type === "reassign-replicas" ? command.files.map(({ name }) => name as string) : [],
  );
  assert.equal(named.length, 220);
  assert.deepEqual(named.slice(0, 20).sort(), nearlyLost.sort());
});

test("Placement scan: a healthy cluster needs no scan", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("f", [n2, n3], 2);
  assert.equal(await cluster.scanner.step(), false);
});

test("Placement scan: handles lost nodes before away nodes before draining nodes, one page at a time", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("drained", [n2], 1);
  for (let file = 0; file < 600; file++) await files.deposit(`away ${file}`, [n3], 1);
  await cluster.drain(n2);
  await cluster.note(n3);
  assert.equal(await cluster.scanner.step(), true);
  assert.equal(files.holders("drained"), "n2", "the away node comes first");
  const before = cluster.replication.proposed.length;
  await cluster.replication.propose({ type: "remove-member", node: n3, acceptLoss: true });
  await cluster.scanner.step();
  const reassigned = cluster.replication.proposed
    .slice(before)
    .flatMap((command) => (command.type === "reassign-replicas" ? command.files : []));
  assert.equal(reassigned.length, 256, "the scan starts over, because the node is lost instead of away");
});

test("Placement scan: an unreachable assignee is replaced by a reachable one, and nodes without space come last", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("f", [n1, n2], 2);
  cluster.full.add(n3);
  await cluster.note(n2);
  await cluster.passAll();
  assert.equal(files.holders("f"), "n1 n2 n4?");
  cluster.silent.add(n4);
  cluster.full.delete(n3);
  cluster.clock.advance(60_000);
  await cluster.passAll();
  assert.equal(files.holders("f"), "n1 n2 n3?");
});

async function loseReplica(replication: InProcessReplication, node: NodeId, blobId: BlobId): Promise<void> {
  const reports = [{ type: "lost", blobId }] as const;
  await replication.propose({ type: "report-replicas", node, membershipEpoch, position: nextPosition(), reports });
}

test("Placement scan: a node that is assigned lost files still gets other replicas, ahead of nodes without space", async () => {
  const { cluster, files } = await PlacementHarness.open();
  const names = Array.from({ length: 20 }, (_, file) => `f${file}`);
  for (const name of names) await files.deposit(name, [n1, n2], 2);
  await loseReplica(cluster.replication, n3, await files.deposit("lost", [n3], 1, 2000));
  cluster.usedBytes.set(n3, 900);
  cluster.full.add(n4);
  await cluster.note(n2);
  await cluster.passAll();
  assert.deepEqual(new Set(names.map((name) => files.holders(name))), new Set(["n1 n2 n3?"]));
});

test("Reassignment: a node with free space, but more pending pulls than fit, gets a replica only if the caller allows that", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await loseReplica(cluster.replication, n2, await files.deposit("f", [n1, n2], 2));
  await loseReplica(cluster.replication, n3, await files.deposit("lost", [n3], 1, 2000));
  cluster.full.add(n4);
  const { replication, heard } = cluster;
  const gossip = { of: heard } as MaintenanceOptions["gossip"];
  const options = { self: n2, replication, gossip, limits: { minFreeBytes: 0 } as Limits };
  assert.equal(await reassignReplica(options, files.record("f"), () => false), undefined);
  assert.equal(await reassignReplica(options, files.record("f"), () => true), n3);
  assert.equal(files.holders("f"), "n1 n3?");
});

test("Placement scan: a node that returns is scanned once, and the replacements of its replicas are cancelled", async () => {
  const { cluster, files } = await PlacementHarness.open();
  for (const name of ["f", "g"]) await files.deposit(name, [n1, n2], 2);
  await cluster.note(n2);
  await cluster.passAll();
  await cluster.note(n2, false);
  assert.deepEqual(await cluster.passAll(), ["reassign-replicas"]);
  assert.equal(files.holders("f"), "n1 n2");
  cluster.clock.advance(600_000);
  assert.deepEqual(await cluster.passAll(), []);
});

test("Placement scan: unplaced replicas are assigned without delay once another node accepts replicas", async () => {
  const { cluster, files } = await PlacementHarness.open();
  const names = Array.from({ length: 300 }, (_, file) => `f${file}`);
  for (const node of [n3, n4]) await cluster.drain(node);
  for (const name of names) await files.deposit(name, [n1, n2], 2);
  await cluster.note(n2);
  assert.deepEqual(await cluster.passAll(), [], "no node accepts replicas");
  cluster.clock.advance(60_000);
  await cluster.scanner.step(); // one page of many
  await cluster.drain(n4, true);
  await cluster.passAll();
  assert.deepEqual(new Set(names.map((name) => files.holders(name))), new Set(["n1 n2 n4?"]));
});

test("Placement scan: a leader that missed a node's return still finds surplus and unplaced replicas", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("few", [n1, n2, n3, n4], 4);
  await files.deposit("many", [n1, n2], 2);
  await files.deposit("placed", [n1], 1);
  await cluster.note(n2);
  await cluster.drain(n3);
  await cluster.passAll();
  await cluster.note(n2, false);
  await cluster.drain(n3, true);
  cluster.changeLeader();
  await cluster.passAll();
  assert.equal(files.holders("few"), "n1 n2 n3 n4");
  assert.equal(cluster.replication.totals().surplus + cluster.replication.totals().unplaced, 0);
});

test("Placement scan: a replica that is unplaced because a node was away is assigned on its return, even if no scan ran in between", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await cluster.passAll();
  await cluster.note(n4);
  await files.deposit("f", [n1, n2, n3], 4);
  await cluster.note(n4, false);
  assert.equal(cluster.replication.totals().unplaced, 1);
  cluster.clock.advance(1000);
  assert.deepEqual(await cluster.passAll(), ["reassign-replicas"]);
  assert.equal(files.holders("f"), "n1 n2 n3 n4?");
  cluster.clock.advance(600_000);
  assert.deepEqual(await cluster.passAll(), []);
});

test("Placement scan: a draining node keeps its replica while the only other one is on an unreachable node", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("f", [n1, n2], 2);
  await cluster.drain(n1);
  cluster.silent.add(n2);
  const { clientId, name } = files.record("f");
  const fields = { replicas: 1 as ReplicaCount, contentType: undefined, preconditions: noPreconditions, at: 1 };
  await cluster.replication.propose({ type: "edit", clientId, name, ...fields, ranking: [n3, n4, n1] });
  assert.deepEqual(await cluster.passAll(), []);
  assert.equal(files.holders("f"), "n1 n2");
  cluster.silent.delete(n2);
  cluster.clock.advance(60_000);
  await cluster.passAll();
  assert.equal(files.holders("f"), "n2");
});

test("Placement scan: a page is retried if its proposal fails for lack of a quorum", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("f", [n1, n2], 2);
  await cluster.note(n2);
  cluster.replication.intercept = () => {
    throw new DepositoError("no-quorum", "no node answered");
  };
  await assert.rejects(cluster.scanner.step());
  cluster.replication.intercept = (_, propose) => propose();
  assert.deepEqual(await cluster.passAll(), ["reassign-replicas"]);
});

test("Rebalancing: replicas move from full nodes to emptier ones until usage is nearly even, and no file loses a replica", async () => {
  const { cluster, files } = await PlacementHarness.open();
  for (let file = 0; file < 80; file++) await files.deposit(`f${file}`, [n1, n2], 2, 10);
  cluster.serveAllTasks(files);
  await cluster.scanFor(100);
  const shares = all.map((node) => (cluster.usedBytes.get(node) ?? 0) / 1000);
  assert.ok(Math.max(...shares) - Math.min(...shares) <= 0.05, shares.join());
  const { wanted, present, missing, short } = cluster.replication.totals();
  assert.deepEqual([present, missing, short], [wanted, 0, 0]);
  const moved = movesOf(cluster.replication.proposed);
  assert.ok(moved.length <= 90, `no replica is moved back and forth: ${moved.length}`);
});

test("Rebalancing: if the fullest and the emptiest node hold the same files, replicas move to a third node", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await cluster.drain(n4);
  for (let file = 0; file < 20; file++) await files.deposit(`f${file}`, [n1, n3], 2, 10);
  for (const [node, bytes] of [
    [n1, 950],
    [n2, 300],
    [n3, 200],
  ] as const)
    cluster.usedBytes.set(node, bytes);
  await cluster.passAll();
  const moves = movesOf(cluster.replication.proposed);
  assert.equal(moves.length, 16);
  assert.ok(moves.every((move) => move.endsWith("n1 n2")));
});

test("Rebalancing: frees space on a full node for a replica that is waiting for it", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await cluster.drain(n4);
  for (let file = 0; file < 20; file++) await files.deposit(`f${file}`, [n3], 1, 10);
  await files.deposit("wide", [n1, n2], 3, 10);
  cluster.usedBytes.set(n3, 1000);
  cluster.full.add(n3);
  assert.equal(files.holders("wide"), "n1 n2 n3?");
  await cluster.passAll();
  assert.ok(movesOf(cluster.replication.proposed).length > 0);
});

test("Rebalancing: nodes whose usage differs by ten percentage points are left alone", async () => {
  const { cluster, files } = await PlacementHarness.open();
  for (let file = 0; file < 10; file++) await files.deposit(`f${file}`, [n1, n2], 2, 10);
  for (const node of [n1, n2]) cluster.usedBytes.set(node, 100);
  cluster.clock.advance(1000);
  await cluster.scanner.step();
  assert.deepEqual(movesOf(cluster.replication.proposed), []);
});

test("Rebalancing: moves few replicas at a time, none while a node is unreachable, and none to a full node", async () => {
  const { cluster, files } = await PlacementHarness.open();
  for (let file = 0; file < 80; file++) await files.deposit(`f${file}`, [n1], 1, 1);
  cluster.usedBytes.set(n1, 800);
  for (const unavailable of [cluster.silent, cluster.full]) {
    for (const node of [n2, n3, n4]) unavailable.add(node);
    cluster.clock.advance(1000);
    await cluster.scanner.step();
    assert.deepEqual(movesOf(cluster.replication.proposed), []);
    unavailable.clear();
  }
  for (let pass = 0; pass < 20; pass++) {
    cluster.clock.advance(1000);
    await cluster.scanner.step();
  }
  assert.equal(movesOf(cluster.replication.proposed).length, 32, "no more moves start until some have finished");
});

test("Rebalancing: moves to a node that becomes unreachable or full are cancelled", async () => {
  const { cluster, files } = await PlacementHarness.open();
  for (let file = 0; file < 10; file++) await files.deposit(`f${file}`, [n1], 1, 1);
  cluster.usedBytes.set(n1, 800);
  for (const unavailable of [cluster.silent, cluster.full]) {
    cluster.clock.advance(10_000);
    await cluster.scanner.step();
    assert.equal(cluster.replication.totals().missing, 10);
    for (const node of [n2, n3, n4]) unavailable.add(node);
    cluster.clock.advance(10_000);
    await cluster.scanner.step();
    assert.equal(cluster.replication.totals().missing, 0);
    assert.equal(files.holders("f1"), "n1");
    unavailable.clear();
    cluster.clock.advance(10_000);
    await cluster.scanner.step();
  }
});

test("Rebalancing: moves that a previous leader started continue, even while a file is lost", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await loseReplica(cluster.replication, n2, await files.deposit("lost", [n2], 1));
  await files.deposit("f", [n1], 1, 1);
  cluster.usedBytes.set(n1, 800);
  await cluster.passAll();
  const moving = files.holders("f");
  assert.match(moving, /^n1 n\d\?$/);
  cluster.changeLeader();
  for (let minute = 0; minute < 3; minute++) {
    cluster.clock.advance(60_000);
    assert.deepEqual(await cluster.passAll(), []);
  }
  assert.equal(files.holders("f"), moving);
  for (const node of [n2, n3, n4]) cluster.full.add(node);
  cluster.clock.advance(60_000);
  await cluster.passAll();
  assert.equal(files.holders("f"), "n1", "the move is cancelled once its target is full");
});

const zonesOf = (files: FakeFiles, name: string, zones: readonly string[]) =>
  new Set(files.record(name).holders.map(({ node }) => zones[all.indexOf(node)])).size;

test("Zones: files confined to one of two zones are spread while the cluster is idle, with one move each", async () => {
  const zones = ["a", "a", "b", "b"];
  const { cluster, files } = await PlacementHarness.open(...zones);
  const names = Array.from({ length: 300 }, (_, file) => `f${file}`);
  for (const [at, name] of names.entries()) await files.deposit(name, at % 3 === 0 ? [n1, n2] : [n1, n3], 2, 0);
  cluster.serveAllTasks(files);
  await cluster.scanFor(60);
  assert.deepEqual(
    names.filter((name) => zonesOf(files, name, zones) < 2),
    [],
  );
  assert.equal(movesOf(cluster.replication.proposed).length, 100);
});

test("Zones: after a zone outage that outlasts the repair, files are spread over both zones again", async () => {
  const zones = ["a", "a", "b", "b"];
  const { cluster, files } = await PlacementHarness.open(...zones);
  const names = Array.from({ length: 40 }, (_, file) => `f${file}`);
  for (const [at, name] of names.entries()) await files.deposit(name, [at % 2 === 0 ? n1 : n2, n3], 2);
  cluster.serveAllTasks(files);
  for (const node of [n3, n4]) {
    cluster.silent.add(node);
    await cluster.note(node);
  }
  await cluster.scanFor(5);
  assert.ok(names.every((name) => files.holders(name) === "n1 n2"));
  for (const node of [n3, n4]) {
    cluster.silent.delete(node);
    await cluster.note(node, false);
  }
  await cluster.scanFor(60);
  assert.ok(names.every((name) => zonesOf(files, name, zones) === 2));
  assert.equal(cluster.replication.totals().missing, 0);
});

test("Zones: a move over the concurrency limit waits for another to finish, and is not skipped", async () => {
  const { cluster, files } = await PlacementHarness.open("a", "a", "b", "b");
  for (let file = 0; file < 200; file++) await files.deposit(`f${file}`, [n1, n2], 2, 0);
  for (let pass = 0; pass < 10; pass++) await cluster.scanner.step();
  const moves = () => movesOf(cluster.replication.proposed);
  assert.equal(moves().length, 64);
  const [name, , to] = (moves()[0] as string).split(" ") as [string, NodeId, NodeId];
  const reports = [
    { type: "made", blobId: files.record(name).blob.blobId, writeSequence: writeSequence(1000) },
  ] as const;
  await cluster.replication.propose({
    type: "report-replicas",
    node: to,
    membershipEpoch,
    position: nextPosition(),
    reports,
  });
  await cluster.scanner.step();
  assert.equal(moves().length, 65);
  cluster.serveAllTasks(files);
  for (let tick = 0; tick < 4; tick++) await new Promise((resolve) => setImmediate(resolve));
  await cluster.scanner.step();
  assert.equal(moves().length, 81);
});

test("Zones: if the other zone has no space, replicas move neither for zone spread nor for rebalancing", async () => {
  const { cluster, files } = await PlacementHarness.open("a", "a", "b", "b");
  await files.deposit("f", [n1, n2], 2);
  await files.deposit("g", [n1, n3], 2, 100);
  for (const node of [n3, n4]) cluster.full.add(node);
  cluster.usedBytes.set(n3, 1000);
  await cluster.passAll();
  assert.deepEqual(movesOf(cluster.replication.proposed), []);
});

test("Zones: files are not scanned again until the catalog changes or a disk has space again", async (t) => {
  const { cluster, files } = await PlacementHarness.open("a", "a", "b", "b");
  await files.deposit("f", [n1, n2], 2, 0);
  for (const node of [n3, n4]) cluster.full.add(node);
  const reads = t.mock.method(cluster.replication.catalog, "range").mock;
  reads.mockImplementationOnce(() => Promise.reject(new DepositoError("storage-unreadable", "not now")));
  await assert.rejects(cluster.scanFor(1));
  await cluster.scanFor(60);
  assert.equal(reads.callCount(), 2, "the failed page and its retry");
  await files.deposit("g", [n1, n3], 2, 0);
  await cluster.scanFor(60);
  assert.equal(reads.callCount(), 3);
  cluster.full.clear();
  await cluster.scanFor(15);
  assert.equal(movesOf(cluster.replication.proposed).length, 1);
});

test("Machines: replicas that share a machine are moved apart as a repair, with many moves in flight", async () => {
  const { cluster, files } = await PlacementHarness.open("z@a", "z@a", "z@a", "z@b");
  const names = Array.from({ length: 700 }, (_, file) => `f${file}`);
  for (const name of names) await files.deposit(name, [n1, n2], 2, 0);
  await files.deposit("apart", [n1, n4], 2, 0);
  await cluster.passAll();
  const pulls = names.flatMap((name) => files.record(name).holders.filter((holder) => holder.state === "missing"));
  assert.ok(pulls.length > 256 && pulls.length <= 512, `${pulls.length} moves`);
  assert.ok(pulls.every(({ node, lane }) => node === n4 && lane === "repair"));
  cluster.changeLeader();
  assert.ok(!(await cluster.passAll()).includes("reassign-replicas"), "a new leader cancels no move");
  cluster.serveAllTasks(files);
  await cluster.scanFor(10);
  assert.equal(movesOf(cluster.replication.proposed).length, 700);
});

test("Machines: files that were stored while the other machine was briefly down or full are moved apart", async () => {
  const { cluster, files } = await PlacementHarness.open("z@a", "z@a", "z@a", "z@b");
  cluster.serveAllTasks(files);
  for (const [name, unavailable] of Object.entries({
    down: cluster.silent,
    full: cluster.full,
    unnoticed: new Set(),
  })) {
    await cluster.scanFor(2);
    unavailable.add(n4);
    await files.deposit(name, [n1, n2], 2, 0);
    await cluster.scanFor(2);
    unavailable.clear();
    await cluster.scanFor(name === "unnoticed" ? 15 : 2);
    assert.match(files.holders(name), /^n[12] n4$/, name);
  }
});

test("Machines: replicas are moved apart without a pause when an operator declares that two nodes share a machine", async () => {
  const { cluster, files } = await PlacementHarness.open("z@a", "z@b", "z@c", "z@c");
  await files.deposit("f", [n1, n2], 2, 0);
  assert.deepEqual(await cluster.passAll(), []);
  await cluster.replication.propose({ type: "set-member", node: n2, membershipEpoch, machine: "a" });
  assert.deepEqual(await cluster.passAll(), ["move-replicas"]);
  assert.match(files.holders("f"), /^n1 n2 n[34]\?$/);
});

test("Machines: repair and draining choose a machine without a replica", async () => {
  for (const takeOut of ["note", "drain"] as const) {
    const { cluster, files } = await PlacementHarness.open("z@a", "z@a", "z@b", "z@b");
    const names = Array.from({ length: 20 }, (_, file) => `f${file}`);
    for (const name of names) await files.deposit(name, [n1, n3], 2);
    await cluster[takeOut](n3);
    await cluster.passAll();
    assert.deepEqual(new Set(names.map((name) => files.holders(name))), new Set(["n1 n3 n4?"]));
  }
});

test("Machines: rebalancing never puts two replicas on one machine", async () => {
  const { cluster, files } = await PlacementHarness.open("z@a", "z@a", "z@a", "z@b");
  const names = Array.from({ length: 60 }, (_, file) => `f${file}`);
  for (const name of names) await files.deposit(name, [n1, n4], 2, 10);
  cluster.serveAllTasks(files);
  await cluster.scanFor(60);
  assert.notDeepEqual(movesOf(cluster.replication.proposed), []);
  assert.ok(names.every((name) => files.holders(name).includes(n4)));
});

test("Risk: the totals suffice while all nodes are up, and the files of away nodes are counted once", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("two", [n1, n2], 2);
  await files.deposit("both away", [n2, n3], 2);
  await files.deposit("only", [n2], 1);
  await files.deposit("one of two", [n3], 2);
  await files.deposit("three", [n1, n2, n4], 3);
  assert.deepEqual(cluster.riskCounter.read(), {
    short: 1,
    colocated: 0,
    atRisk: 1,
    unreadable: 0,
    lost: 0,
    isExact: true,
  });
  for (const node of [n2, n3]) await cluster.note(node);
  assert.equal(cluster.riskCounter.read().isExact, false);
  for (let tick = 0; tick < 20; tick++) await new Promise((resolve) => setImmediate(resolve));
  // "two" is only on n1. "both away", "only" and "one of two" are unreachable, and the last was already at risk.
  assert.deepEqual(cluster.riskCounter.read(), {
    short: 5,
    colocated: 0,
    atRisk: 1,
    unreadable: 3,
    lost: 0,
    isExact: true,
  });
  await cluster.note(n2, false);
  await cluster.note(n3, false);
  assert.deepEqual(cluster.riskCounter.read(), {
    short: 1,
    colocated: 0,
    atRisk: 1,
    unreadable: 0,
    lost: 0,
    isExact: true,
  });
  await cluster.riskCounter.close();
  assert.deepEqual(cluster.fatal, []);
});

test("Risk: if the catalog is unavailable, the next read retries the count; any other error is fatal", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("only", [n2], 1);
  await cluster.note(n2);
  const { replication, clock } = cluster;
  const failures = [new DepositoError("no-catalog", "a catalog is being installed"), new TypeError("a bug")];
  const fatal: unknown[] = [];
  const riskCounter = new RiskCounter({
    cluster: replication,
    snapshotCatalog: async () => {
      const failure = failures.shift();
      if (failure !== undefined) throw failure;
      return replication.catalog.snapshot();
    },
    isSilent: () => false,
    remotes: () => [],
    keys: () => [],
    clock,
    throttle: unthrottled,
    jobs: new Jobs({ clock: cluster.clock, logger: silentLogger, onFatal: (error) => fatal.push(error) }),
  });
  const read = async () => {
    const { isExact } = riskCounter.read();
    for (let tick = 0; tick < 20; tick++) await new Promise((resolve) => setImmediate(resolve));
    return isExact;
  };
  assert.deepEqual([await read(), fatal.length], [false, 0]);
  assert.deepEqual([await read(), fatal.length], [false, 1]);
  assert.ok(fatal[0] instanceof TypeError);
  await read();
  assert.equal(await read(), true);
  await riskCounter.close();
});

test("Placement scan: a file keeps its last holder until another node can be assigned, so that surviving copies are not deleted", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("f", [n4], 1);
  for (const node of [n2, n3]) await cluster.note(node);
  await cluster.drain(n1);
  await cluster.replication.propose({ type: "remove-member", node: n4, acceptLoss: true });
  assert.deepEqual(await cluster.passAll(), []);
  assert.equal(files.holders("f"), n4);
  await cluster.note(n2, false);
  cluster.clock.advance(60_000);
  await cluster.passAll();
  assert.equal(files.holders("f"), `${n2}?`);
});

test("Placement scan: a raised count does not become a repair, which could cause an eviction", async () => {
  const { cluster, files } = await PlacementHarness.open();
  await files.deposit("f", [n1], 1);
  const { clientId, name } = files.record("f");
  const fields = { replicas: 2 as ReplicaCount, contentType: undefined, preconditions: noPreconditions, at: 1 };
  await cluster.replication.propose({ type: "edit", clientId, name, ...fields, ranking: [n2] });
  assert.deepEqual(await cluster.passAll(), []);
});

test("Rebalancing: no replica moves to a disk that it would leave nearly full", async () => {
  const { cluster, files } = await PlacementHarness.open("a", "a", "a", "b");
  await files.deposit("f", [n1, n2], 2, 100);
  cluster.usedBytes.set(n4, 860);
  assert.deepEqual(await cluster.passAll(), []);
  cluster.usedBytes.set(n4, 800);
  cluster.clock.advance(60_000);
  assert.deepEqual(await cluster.passAll(), ["move-replicas"]);
});
