import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { Jobs } from "../../../node/base/flow/job.ts";
import {
  type BlobId,
  logIndex,
  type NodeId,
  newBlobId,
  newClientId,
  type ReplicaCount,
  type Sha256,
  term,
  writeSequence,
} from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { foundingWrites, restoredWrites } from "../../../node/catalog/apply/apply.ts";
import type { ReplicaReport } from "../../../node/catalog/commands/command-types.ts";
import { currentLevel, oldestServedLevel } from "../../../node/catalog/model/level.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Founding } from "../../../node/catalog/model/types.ts";
import { stayingMembers } from "../../../node/catalog/placement/members.ts";
import { maxDefaultCount } from "../../../node/catalog/placement/replica-count.ts";
import { metaWrite, readMeta } from "../../../node/catalog/tables/meta.ts";
import { readLevel } from "../../../node/catalog/tables/read-rows.ts";
import type { Gossip } from "../../../node/consensus/types.ts";
import { Supervisor } from "../../../node/maintenance/leader/supervisor.ts";
import type { NodeStatus } from "../../../node/peers/streams/node-status.ts";
import { encodeConfiguration } from "../../../node/raft/configuration.ts";
import type { DesiredMembers } from "../../../node/raft/types.ts";
import { foundingOf, member, registerClient } from "../../consensus/support/node-disk.ts";
import { InProcessLog, InProcessReplication } from "../../support/in-process-log.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { MapCatalog } from "../../support/map-catalog.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { nextPosition } from "../../support/report-positions.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as NodeId[] as [NodeId, NodeId, NodeId];

/** The first catalog of a cluster that was restored from a backup. The in-process log continues from entry 1. */
function restoredFounding(founding: Founding): ReturnType<typeof foundingWrites> {
  const { writes, meta } = foundingWrites(founding);
  const backup = new MapCatalog();
  backup.write([...writes, metaWrite({ ...meta, applied: { index: logIndex(7), term: term(1) } })]);
  const changed = restoredWrites(backup, founding);
  backup.write(changed);
  const restored = { ...readMeta(backup), applied: meta.applied };
  return { writes: [...writes, ...changed, metaWrite(restored)], meta: restored };
}

/** n1 and its supervisor, in a cluster that applies every proposal and membership change at once. */
class SupervisorHarness {
  readonly clock = new ManualClock();
  readonly fatal: unknown[] = [];
  readonly jobs = new Jobs({ clock: this.clock, logger: silentLogger, onFatal: (error) => this.fatal.push(error) });
  readonly logged: unknown[] = [];
  readonly wanted: DesiredMembers[] = [];
  readonly #log: InProcessLog;
  readonly replication: InProcessReplication;
  readonly #clientId = newClientId();
  gossipOf: Gossip["of"] = (node) => ({ status: nodeStatus(node), lastSeenWallMs: 0, alive: true });
  hasLevelBackup = true;
  readonly supervisor: Supervisor;

  constructor(found = foundingWrites, graceMs = 3_600_000) {
    this.#log = new InProcessLog(foundingOf("n1", "n2", "n3"), found);
    this.replication = new InProcessReplication(n1, this.#log);
    this.supervisor = new Supervisor({
      snapshotCatalog: () => assert.fail("no upload has left parts"),
      signal: new AbortController().signal,
      self: n1,
      saveLevelBackup: () => this.hasLevelBackup,
      cluster: Object.assign(this.replication, {
        changeMembership: (wanted: DesiredMembers) => {
          this.wanted.push(wanted);
          this.#log.append(encodeConfiguration({ ...wanted, outgoing: [], learnersNext: [] }), "configuration");
          return undefined;
        },
      }),
      gossipOf: (node) => this.gossipOf(node),
      // n4 runs at the address of n3.
      peerAddressOf: ({ id }) => ({ host: id === "n4" ? n3 : id, port: 1 }),
      graceMs,
      limits: { minFreeBytes: 0 },
      clock: this.clock,
      logger: Object.assign(Object.create(silentLogger), { info: (fields: unknown) => this.logged.push(fields) }),
      jobs: this.jobs,
    });
    // The in-process log tracks no follower progress, so no node would count as active.
    const raft = this.replication.raft.bind(this.replication);
    const isActive = { matchIndex: logIndex(1), state: "replicate", isActive: true, isCaughtUp: true } as const;
    this.replication.raft = () => ({
      ...raft(),
      progress: new Map([n2, n3, "n4" as NodeId].map((node) => [node, isActive])),
    });
  }

  async deposit(on: NodeId, name = "f"): Promise<BlobId> {
    const blobId = newBlobId();
    await this.replication.propose(registerClient(this.#clientId));
    const outcome = await this.replication.propose({
      type: "deposit",
      clientId: this.#clientId,
      name: parseFileName(name),
      blobId,
      sizeBytes: 1,
      sha256: "ab".repeat(32) as Sha256,
      contentType: undefined,
      replicas: 1 as ReplicaCount,
      defaultReplicas: 1 as ReplicaCount,
      copies: [{ node: on, membershipEpoch: this.replication.epoch, writeSequence: writeSequence(1) }],
      ranking: [],
      preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
      at: 1,
    });
    assert.equal(outcome.type, "deposited");
    return blobId;
  }

  async deleteOldFiles(): Promise<void> {
    await this.replication.propose({ type: "set-rules", clientId: this.#clientId, folder: "", removeAfterMs: 1 });
  }

  async setReplicas(name: string, replicas: number): Promise<void> {
    const outcome = await this.replication.propose({
      type: "edit",
      clientId: this.#clientId,
      name: parseFileName(name),
      replicas: replicas as ReplicaCount,
      contentType: undefined,
      ranking: [],
      preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
      at: 2,
    });
    assert.equal(outcome.type, "edited");
  }

  /** Advances the clock, with four supervisor ticks per second. */
  async pass(seconds: number): Promise<void> {
    for (let quarters = 0; quarters < 4 * seconds; quarters++) {
      this.clock.advance(250);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
  get proposed(): readonly string[] {
    return this.replication.proposed.map(({ type }) => type);
  }
  async report(node: NodeId, report: ReplicaReport): Promise<void> {
    const position = nextPosition();
    await this.replication.propose({
      type: "report-replicas",
      node,
      membershipEpoch: this.replication.epoch,
      position,
      reports: [report],
    });
  }
  async leave(node: NodeId): Promise<void> {
    assert.deepEqual(await this.replication.propose({ type: "remove-member", node, acceptLoss: false }), {
      type: "done",
    });
  }
}

describe("membership supervisor", () => {
  test("a leaving node is forgotten only once other nodes have its replicas", async () => {
    const cluster = new SupervisorHarness();
    const blobId = await cluster.deposit(n3);
    cluster.supervisor.start();
    await cluster.leave(n3);
    await cluster.pass(60);
    assert.deepEqual(cluster.wanted, [{ voters: [n1, n2], learners: [n3] }]);
    assert.ok(cluster.replication.members().some(({ id }) => id === n3));
    assert.equal(cluster.proposed.filter((type) => type === "reassign-replicas").length, 1, "reassigned once");
    assert.ok(!cluster.proposed.includes("forget-member"));
    const waits = cluster.logged.filter((fields) => JSON.stringify(fields) === '{"leaving":"n3","replicas":1}');
    assert.ok(waits.length >= 5 && waits.length <= 7, "logged every ten seconds");

    for (const node of [n1, n2]) await cluster.report(node, { type: "made", blobId, writeSequence: writeSequence(5) });
    await cluster.pass(5);
    assert.ok(
      !cluster.proposed.includes("forget-member"),
      "the node deletes its replica itself, once the other holders have verified theirs",
    );
    await cluster.report(n3, { type: "dropped", blobId });
    await cluster.pass(5);
    assert.equal(cluster.proposed.at(-1), "forget-member");
    assert.ok(!cluster.proposed.includes("forget-replicas"));
    assert.deepEqual(cluster.wanted.at(-1), { voters: [n1, n2], learners: [] });
    await cluster.supervisor.stop();
    assert.deepEqual(cluster.fatal, []);
  });

  test("a removal that waits for space completes when another node is added", async () => {
    const cluster = new SupervisorHarness();
    const blobId = await cluster.deposit(n3);
    cluster.gossipOf = (node) => {
      const hasSpace = !["n1", "n2"].includes(node);
      return { status: nodeStatus(node, { takesBytes: hasSpace }), lastSeenWallMs: 0, alive: true };
    };
    cluster.supervisor.start();
    await cluster.leave(n3);
    await cluster.pass(5);
    const n4 = "n4" as NodeId;
    assert.deepEqual(await cluster.replication.propose({ type: "add-member", member: member(n4) }), { type: "done" });
    const { membershipEpoch } = cluster.replication.members().find(({ id }) => id === n4) ?? {};
    assert.ok(membershipEpoch);
    await cluster.pass(5);
    assert.deepEqual(cluster.wanted.at(-1), { voters: [n1, n2, n4], learners: [n3] });
    const reports = [{ type: "made", blobId, writeSequence: writeSequence(5) }] as const;
    const made = { type: "report-replicas", node: n4, membershipEpoch, position: nextPosition(), reports } as const;
    await cluster.replication.propose(made);
    await cluster.report(n3, { type: "dropped", blobId });
    await cluster.pass(5);
    assert.deepEqual(cluster.wanted.at(-1), { voters: [n1, n2, n4], learners: [] });
    await cluster.supervisor.stop();
    assert.deepEqual(cluster.fatal, []);
  });

  test("the pending deletions of an unreachable leaving node are forgotten, with the node, only once its loss is accepted", async () => {
    const cluster = new SupervisorHarness();
    const blobId = await cluster.deposit(n3);
    cluster.supervisor.start();
    await cluster.leave(n3);
    await cluster.pass(1);
    for (const node of [n1, n2]) await cluster.report(node, { type: "made", blobId, writeSequence: writeSequence(5) });
    await cluster.replication.propose({ type: "note-away", node: n3, membershipEpoch: logIndex(1), away: true });
    await cluster.pass(60);
    assert.ok(!cluster.proposed.includes("forget-replicas"), "the other replicas have not been verified");
    await cluster.replication.propose({ type: "remove-member", node: n3, acceptLoss: true });
    await cluster.pass(5);
    assert.deepEqual(cluster.proposed.slice(-2), ["forget-replicas", "forget-member"]);
    await cluster.supervisor.stop();
  });

  test("a leaving node without replica rows is not forgotten until its disk is known to be empty", async () => {
    const cluster = new SupervisorHarness();
    const reportDisk = (disk: Partial<NodeStatus>, alive = true) => {
      cluster.gossipOf = (node) => ({ status: nodeStatus(node, disk), lastSeenWallMs: 0, alive });
    };
    reportDisk({ files: 1, isCounted: true });
    cluster.supervisor.start();
    await cluster.leave(n3);
    const isWaitedFor = async () => {
      await cluster.pass(30);
      return !cluster.proposed.includes("forget-member");
    };
    assert.ok(await isWaitedFor(), "it has a file");
    reportDisk({ files: 0, isCounted: false });
    assert.ok(await isWaitedFor(), "it has not counted its disk yet");
    reportDisk({ files: 0, isCounted: true }, false);
    assert.ok(await isWaitedFor(), "it is restarting");
    cluster.gossipOf = () => undefined;
    assert.ok(await isWaitedFor(), "a new leader has no status for it");
    reportDisk({ files: 0, isCounted: true });
    await cluster.pass(5);
    assert.equal(cluster.proposed.at(-1), "forget-member");
    await cluster.supervisor.stop();
  });

  test("a leaving node that is away and has no replica rows is forgotten without a report on its disk", async () => {
    const cluster = new SupervisorHarness();
    cluster.gossipOf = (node) => ({ status: nodeStatus(node, { files: 1 }), lastSeenWallMs: 0, alive: false });
    await cluster.leave(n2);
    await cluster.replication.propose({ type: "note-away", node: n2, membershipEpoch: logIndex(1), away: true });
    cluster.supervisor.start();
    await cluster.pass(5);
    assert.equal(cluster.proposed.at(-1), "forget-member");
    await cluster.supervisor.stop();
  });

  test("while a restored cluster has lost files, an unreachable leaving node is not forgotten, because it may have them", async () => {
    const cluster = new SupervisorHarness(restoredFounding);
    cluster.gossipOf = (node) => ({ status: nodeStatus(node, { files: 1 }), lastSeenWallMs: 0, alive: node !== n3 });
    const blobId = await cluster.deposit(n1);
    await cluster.report(n1, { type: "lost", blobId });
    await cluster.leave(n3);
    await cluster.replication.propose({
      type: "note-away",
      node: n3,
      membershipEpoch: cluster.replication.epoch,
      away: true,
    });
    cluster.supervisor.start();
    await cluster.pass(30);
    assert.ok(!cluster.proposed.includes("forget-member"));
    assert.ok(cluster.logged.some((fields) => JSON.stringify(fields) === '{"leaving":"n3","lost":1}'));
    await cluster.report(n1, { type: "made", blobId, writeSequence: writeSequence(5) });
    await cluster.pass(5);
    assert.equal(cluster.proposed.at(-1), "forget-member");
    await cluster.supervisor.stop();
  });

  test("the leader raises a cluster of the last release to the level of its build, once, after all nodes have been up for a while", async () => {
    const cluster = new SupervisorHarness(
      (founding) => foundingWrites({ ...founding, level: oldestServedLevel }),
      1_000,
    );
    cluster.supervisor.start();
    await cluster.pass(2);
    assert.deepEqual(cluster.proposed, [], "no node has reported its level");
    const build = { version: "1.0.0", level: currentLevel };
    cluster.gossipOf = (node) => ({ status: nodeStatus(node, { build }), lastSeenWallMs: 0, alive: true });
    await cluster.pass(2);
    assert.deepEqual(cluster.proposed, [], "the nodes have not been up long enough");
    cluster.hasLevelBackup = false;
    await cluster.pass(10);
    assert.deepEqual(cluster.proposed, [], "the metadata is not saved yet");
    cluster.hasLevelBackup = true;
    await cluster.pass(10);
    assert.deepEqual(cluster.proposed, ["raise-level"]);
    assert.equal(readLevel(cluster.replication.catalog), currentLevel);
    await cluster.supervisor.stop();
  });

  test("the wait for a higher level continues across leader changes", async () => {
    const cluster = new SupervisorHarness(
      (founding) => foundingWrites({ ...founding, level: oldestServedLevel }),
      1_000,
    );
    const build = { version: "1.0.0", level: currentLevel };
    cluster.gossipOf = (node) => ({ status: nodeStatus(node, { build }), lastSeenWallMs: 0, alive: true });
    cluster.supervisor.start();
    for (const leader of [n1, n2, undefined, n1]) {
      assert.deepEqual(cluster.proposed, []);
      cluster.replication.setLeader(leader);
      await cluster.pass(3);
    }
    assert.deepEqual(cluster.proposed, ["raise-level"]);
    await cluster.supervisor.stop();
  });

  test("a lost file, which cannot be repaired, does not block rebalancing", async () => {
    const cluster = new SupervisorHarness();
    cluster.gossipOf = (node) => {
      const bytes = node === n1 ? 800 : 0;
      const disk = { bytes, freeBytes: 1000 - bytes, takesBytes: true };
      const status = nodeStatus(node, { match: logIndex(1), applied: logIndex(1), ...disk });
      return { status, lastSeenWallMs: 0, alive: true };
    };
    await cluster.deposit(n1, "f");
    const blobId = await cluster.deposit(n2, "lost");
    await cluster.replication.propose({
      type: "report-replicas",
      node: n2,
      membershipEpoch: logIndex(1),
      position: nextPosition(),
      reports: [{ type: "lost", blobId }],
    });
    cluster.supervisor.start();
    await cluster.pass(5);
    assert.ok(cluster.proposed.includes("move-replicas"));
    await cluster.supervisor.stop();
  });

  /** n1 holds nearly all of the data. */
  const unequal: Gossip["of"] = (node) => {
    const bytes = node === n1 ? 800 : 0;
    return { status: nodeStatus(node, { bytes, freeBytes: 1000 - bytes }), lastSeenWallMs: 0, alive: true };
  };

  test("a node that was drained and then stopped does not block rebalancing", async () => {
    const cluster = new SupervisorHarness();
    await cluster.deposit(n1);
    const membershipEpoch = logIndex(1);
    await cluster.replication.propose({ type: "drain-member", node: n3, membershipEpoch, cancel: false });
    await cluster.replication.propose({ type: "note-away", node: n3, membershipEpoch, away: true });
    cluster.gossipOf = (node) => (node === n3 ? undefined : unequal(node));
    cluster.supervisor.start();
    await cluster.pass(5);
    assert.ok(cluster.proposed.includes("move-replicas"));
    await cluster.supervisor.stop();
  });

  test("a file whose replica count exceeds the number of nodes does not block rebalancing", async () => {
    const cluster = new SupervisorHarness();
    cluster.gossipOf = unequal;
    await cluster.deposit(n1, "f");
    const blobId = await cluster.deposit(n1, "wide");
    await cluster.setReplicas("wide", 3);
    for (const node of [n2, n3]) await cluster.report(node, { type: "made", blobId, writeSequence: writeSequence(5) });
    cluster.supervisor.start();
    await cluster.leave(n3);
    await cluster.pass(1);
    await cluster.report(n3, { type: "dropped", blobId });
    await cluster.pass(10);
    assert.deepEqual(
      cluster.replication.members().map(({ id }) => id),
      [n1, n2],
    );
    assert.equal(cluster.replication.totals().unplaced, 1);
    assert.ok(cluster.proposed.includes("move-replicas"));
    await cluster.supervisor.stop();
  });

  test("does nothing on a follower", async () => {
    const cluster = new SupervisorHarness();
    cluster.replication.setLeader(n2);
    cluster.supervisor.start();
    await cluster.leave(n3);
    await cluster.pass(5);
    assert.deepEqual(cluster.wanted, []);
    assert.deepEqual(cluster.proposed, ["remove-member"]);
    await cluster.supervisor.stop();
  });

  test("retries a proposal that fails for lack of a quorum", async () => {
    const cluster = new SupervisorHarness();
    let failures = 3;
    cluster.replication.intercept = (command, propose) => {
      if (command.type === "forget-member" && failures-- > 0) throw new DepositoError("no-quorum", "no node answered");
      return propose();
    };
    cluster.supervisor.start();
    await cluster.leave(n3);
    await cluster.pass(5);
    assert.ok(!cluster.replication.members().some(({ id }) => id === n3));
    assert.deepEqual(cluster.fatal, []);
    await cluster.supervisor.stop();
  });

  test("an unexpected error is fatal", async () => {
    const cluster = new SupervisorHarness();
    cluster.replication.intercept = (command, propose) => {
      if (command.type === "forget-member") throw new TypeError("a bug");
      return propose();
    };
    cluster.supervisor.start();
    await cluster.leave(n3);
    await cluster.pass(2);
    assert.ok(cluster.fatal[0] instanceof TypeError);
    await cluster.supervisor.stop();
  });

  test("spends at most half of the time reassigning replicas, and stops without waiting for a pause to end", async () => {
    const cluster = new SupervisorHarness();
    for (let file = 0; file < 1100; file++) await cluster.deposit(n3, `f${file}`);
    const commandMs = 30;
    let commands = 0;
    cluster.replication.intercept = (command, propose) => {
      if (command.type === "reassign-replicas") {
        cluster.clock.advance(commandMs);
        commands += 1;
      }
      return propose();
    };
    await cluster.leave(n3);
    cluster.supervisor.start();
    const startMs = cluster.clock.monotonicMs();
    const untilProposed = async (count: number) => {
      while (commands < count) {
        cluster.clock.advance(1);
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    await untilProposed(5);
    const tookMs = cluster.clock.monotonicMs() - startMs;
    assert.ok(tookMs >= 9 * commandMs, `five commands and four pauses: ${tookMs} ms`);
    await cluster.supervisor.stop();
  });

  test("proposes nothing after it is stopped", async () => {
    const cluster = new SupervisorHarness();
    cluster.supervisor.start();
    await cluster.supervisor.stop();
    await cluster.leave(n3);
    await cluster.pass(2);
    assert.deepEqual(cluster.wanted, []);
    assert.deepEqual(cluster.proposed, ["remove-member"]);
  });
});

describe("a node that another has replaced at its address", () => {
  const n4 = "n4" as NodeId;
  const memberOf = (cluster: SupervisorHarness, node: NodeId) =>
    cluster.replication.members().find(({ id }) => id === node);
  const runWithout = (cluster: SupervisorHarness, down: NodeId, status: Partial<NodeStatus>) => {
    cluster.gossipOf = (node) => ({ status: nodeStatus(node, status), lastSeenWallMs: 0, alive: node !== down });
  };

  /** n3 has a file's only replica and is down. n4 has joined at its address. */
  async function replaced(status: Partial<NodeStatus>) {
    const cluster = new SupervisorHarness();
    const blobId = await cluster.deposit(n3);
    const successor = { ...member(n4), isStarting: true } as const;
    await cluster.replication.propose({ type: "add-member", member: successor });
    runWithout(cluster, n3, status);
    cluster.supervisor.start();
    await cluster.pass(2);
    return { cluster, blobId };
  }

  async function rebuild(cluster: SupervisorHarness, blobId: BlobId): Promise<void> {
    const reports = [{ type: "made", blobId, writeSequence: writeSequence(5) }] as const;
    for (const { id: node, membershipEpoch } of cluster.replication.members().filter(({ id }) => id !== n3))
      await cluster.replication.propose({
        type: "report-replicas",
        node,
        membershipEpoch,
        position: nextPosition(),
        reports,
      });
  }

  const listed = { listedHosts: [n1, n2, n3] };

  test("is away at once, and is removed only when no file depends on it", async () => {
    const { cluster, blobId } = await replaced(listed);
    assert.equal(memberOf(cluster, n3)?.away, true);
    await cluster.pass(60);
    assert.equal(memberOf(cluster, n3)?.state, "member");
    assert.equal(maxDefaultCount(cluster.replication.members()), 3, "the two nodes count as one");
    await rebuild(cluster, blobId);
    await cluster.pass(5);
    const removals = cluster.replication.proposed.filter(({ type }) => type === "remove-member");
    assert.deepEqual(removals, [{ type: "remove-member", node: n3, acceptLoss: false }]);
    assert.equal(maxDefaultCount(cluster.replication.members()), 3);
    await cluster.supervisor.stop();
  });

  test("is a member as before if it returns, and its successor is removed instead", async () => {
    const { cluster } = await replaced(listed);
    runWithout(cluster, n4, listed);
    await cluster.pass(10);
    // If the file was ranked onto n4, the removal waits for a holder's proof, and no holder runs here.
    const members = stayingMembers(cluster.replication.members()).map(({ id, away }) => `${id} ${away}`);
    assert.deepEqual(members, ["n1 false", "n2 false", "n3 false"]);
    const removals = cluster.replication.proposed.filter(({ type }) => type === "remove-member");
    assert.deepEqual(removals, [{ type: "remove-member", node: n4, acceptLoss: false }]);
    await cluster.supervisor.stop();
  });

  test("is left to the operator in a cluster without a list", async () => {
    const { cluster, blobId } = await replaced({});
    assert.deepEqual([memberOf(cluster, n3)?.away, memberOf(cluster, n4)?.isStarting], [false, undefined]);
    await cluster.replication.propose({ type: "note-away", node: n3, membershipEpoch: logIndex(1), away: true });
    await cluster.pass(5);
    await rebuild(cluster, blobId);
    await cluster.pass(5);
    assert.equal(cluster.replication.totals().nodes.get(n3)?.present, 0);
    assert.ok(!cluster.proposed.includes("remove-member"));
    await cluster.supervisor.stop();
  });
});
