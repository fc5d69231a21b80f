import assert from "node:assert/strict";
import { test } from "node:test";
import type { ReplicaCount } from "../../../node/base/ids.ts";
import { noncurrentPrefixOf, parseFileName } from "../../../node/catalog/model/names.ts";
import { fileRange } from "../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../node/catalog/tables/read-rows.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { LifecycleScanner } from "../../../node/maintenance/leader/lifecycle-scanner.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";

const dayMs = 86_400_000;
const three = 3 as ReplicaCount;
const one = 1 as ReplicaCount;

/** Three nodes; the first is the leader and applies a client's lifecycle rules. */
class LifecycleHarness {
  readonly scanner: LifecycleScanner;
  readonly cluster: InProcessCluster;

  private constructor(cluster: InProcessCluster) {
    this.cluster = cluster;
    const gossipOf = (node: string) => ({
      status: nodeStatus(node as never, { freeBytes: 1e9, takesBytes: true }),
      lastSeenWallMs: 0,
      alive: !cluster.isDown(node as never),
    });
    const { replication } = cluster.node(0);
    this.scanner = new LifecycleScanner({
      cluster: replication,
      gossipOf,
      limits: { minFreeBytes: 0 },
      clock: cluster.clock,
    });
  }

  static async start(): Promise<LifecycleHarness> {
    const cluster = await InProcessCluster.start({ nodes: 3 });
    return new LifecycleHarness(cluster);
  }

  rule(folder: string, change: RulesChange) {
    return this.cluster.node(0).service.rules.set(this.cluster.grant, folder, change);
  }

  /** Runs the scanner until it is idle, and returns what it proposed, such as `edit a/1`. */
  async pass(): Promise<readonly string[]> {
    const { proposed } = this.cluster.node(0).replication;
    const before = proposed.length;
    while (await this.scanner.step());
    const commands = proposed.slice(before).flatMap((each) => (each.type === "batch" ? each.commands : []));
    return commands.map(({ type, name }) => `${type} ${name}`);
  }

  replicasOf(...names: readonly string[]): Promise<readonly number[]> {
    return Promise.all(names.map(async (name) => (await this.cluster.record(0, name)).replicas));
  }
}

test("Rules: a file's replica count is changed, and the file is deleted, once each at the configured ages", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  const names = ["logs/1", "logs/2", "logs/3", "other"];
  for (const name of names) {
    await cluster.deposit(1, name, Buffer.from(name));
    cluster.clock.advance(10 * dayMs);
  }
  cluster.clock.advance(dayMs / 8); // past midnight
  const change = { later: { afterMs: 15 * dayMs, replicas: one }, removeAfterMs: 40 * dayMs };
  const plan = await cluster.node(0).service.rules.plan(cluster.grant, "logs/", change);
  assert.deepEqual(
    [plan.files, plan.removed, plan.recounted],
    [3, { files: 1, bytes: 6 }, { files: 2, bytesToCopy: 0, bytesToFree: 12 }],
  );
  await harness.rule("logs/", change);
  assert.deepEqual(await harness.pass(), ["remove logs/1", "edit logs/2", "edit logs/3"]);
  assert.deepEqual(await harness.replicasOf("logs/2", "logs/3", "other"), [1, 1, 2]);
  cluster.clock.advance(dayMs);
  assert.deepEqual(await harness.pass(), []);
  cluster.clock.advance(10 * dayMs);
  assert.deepEqual(await harness.pass(), ["remove logs/2"]);
});

test("Rules: a folder's default replica count applies to its files, except those with an explicit count", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  await cluster.deposit(0, "a/usual", Buffer.from("1"));
  await cluster.deposit(0, "a/asked", Buffer.from("1"), { replicas: 1 });
  await harness.rule("a/", { replicas: three });
  assert.deepEqual(await harness.pass(), ["edit a/usual"]);
  assert.deepEqual(await harness.replicasOf("a/usual", "a/asked"), [3, 1]);
});

test("Rules: earlier versions follow a lowered count as the dry run says, but not a raised one or one by age", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  const { service, replication } = cluster.node(0);
  await harness.rule("a/", { restorableMs: 30 * dayMs });
  for (const text of ["1", "2"]) {
    await cluster.deposit(0, "a/usual", Buffer.from(text));
    await cluster.deposit(0, "a/asked", Buffer.from(text), { replicas: 2 });
  }
  const versions = async () => {
    const range = fileRange(cluster.client, noncurrentPrefixOf("a/"), undefined);
    return (await replication.catalog.range({ ...range, limit: 10 })).map(fileOfRow);
  };
  const before = await versions();
  cluster.clock.advance(3 * dayMs);
  await harness.rule("a/", { replicas: three, later: { afterMs: dayMs, replicas: one } });
  await harness.pass();
  assert.deepEqual(await versions(), before);

  const plan = await service.rules.plan(cluster.grant, "a/", { replicas: one });
  assert.deepEqual(plan.recounted, { files: 1, bytesToCopy: 0, bytesToFree: 1 });
  await harness.rule("a/", { replicas: one });
  cluster.clock.advance(60_000);
  await harness.pass();
  const [asked, usual] = await versions();
  assert.deepEqual(asked, before[0]);
  assert.deepEqual([usual?.replicas, usual?.holders.length], [1, 1]);
  assert.deepEqual({ ...usual, replicas: 2, holders: before[1]?.holders }, before[1]);
});

test("Rules: earlier versions keep their replicas when their folder's count is removed, although the outer one is lower", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  const { service, replication } = cluster.node(0);
  await harness.rule("a/", { replicas: three, restorableMs: 30 * dayMs });
  for (const text of ["1", "2"]) await cluster.deposit(0, "a/file", Buffer.from(text));
  const countsAfterPass = async () => {
    cluster.clock.advance(dayMs);
    await harness.pass();
    const range = fileRange(cluster.client, noncurrentPrefixOf("a/"), undefined);
    return (await replication.catalog.range({ ...range, limit: 10 })).map((row) => fileOfRow(row).replicas);
  };
  await harness.rule("", { replicas: one });
  assert.deepEqual(await countsAfterPass(), [3]);

  const plan = await service.rules.plan(cluster.grant, "a/", { replicas: null });
  assert.equal(plan.recounted.files, 1, "only the current file");
  await harness.rule("a/", { replicas: null });
  assert.deepEqual(await countsAfterPass(), [3]);
  await harness.rule("", { replicas: one });
  assert.deepEqual(await countsAfterPass(), [3], "a script that repeats the outer rule lowers nothing");
  await harness.rule("a/", { replicas: 2 as ReplicaCount });
  assert.deepEqual(await countsAfterPass(), [3], "this raises the count in force");
});

test("Rules: earlier versions keep the replicas that a rule by age gave them when that rule is removed", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  await harness.rule("a/", { later: { afterMs: dayMs, replicas: three }, restorableMs: 30 * dayMs });
  await harness.rule("", { replicas: one });
  await cluster.deposit(0, "a/file", Buffer.from("1"));
  cluster.clock.advance(2 * dayMs);
  await harness.pass();
  await cluster.deposit(0, "a/file", Buffer.from("2"));
  await harness.rule("a/", { later: null });
  cluster.clock.advance(dayMs);
  await harness.pass();
  const range = fileRange(cluster.client, noncurrentPrefixOf("a/"), undefined);
  const versions = await cluster.node(0).replication.catalog.range({ ...range, limit: 10 });
  assert.deepEqual(
    versions.map((row) => fileOfRow(row).replicas),
    [3],
  );
});

for (const { down, drained } of [{ down: 1 }, { down: 2 }, { down: 2, drained: 1 }, { down: 1, drained: 0 }]) {
  const besides = drained === undefined ? "" : `, while node ${drained} is drained,`;
  test(`Rules: lowering the replica count just after node ${down} went down${besides} leaves a readable replica`, async () => {
    const harness = await LifecycleHarness.start();
    const { cluster } = harness;
    const [byRule, byRequest] = ["ruled", "asked"].map((folder) => [1, 2, 3, 4, 5, 6].map((at) => `${folder}/${at}`));
    assert.ok(byRule && byRequest);
    const names = [...byRule, ...byRequest];
    for (const name of names) await cluster.deposit(down, name, Buffer.from(name));
    if (drained !== undefined) {
      const { id: node, replication } = cluster.node(drained);
      await replication.propose({ type: "drain-member", node, membershipEpoch: replication.epoch, cancel: false });
    }
    cluster.takeDown(down);
    await harness.rule("ruled/", { replicas: one });
    assert.equal((await harness.pass()).length, byRule.length);
    for (const name of byRequest) await cluster.setReplicas(name, 1);
    for (const name of names) {
      const { holders } = await cluster.record(0, name);
      const up = holders.filter(({ node, state }) => state === "present" && !cluster.isDown(node));
      assert.equal(up.length, 1, name);
    }
  });
}

test("Rules: a file that changes while a rule is being applied keeps that change", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  for (const name of ["edited", "replaced"]) await cluster.deposit(0, name, Buffer.from("old"));
  cluster.clock.advance(2 * dayMs);
  const { replication } = cluster.node(0);
  let isFirst = true;
  replication.intercept = async (command, propose) => {
    if (command.type === "batch" && isFirst) {
      isFirst = false;
      await cluster.setReplicas("edited", 3);
      await cluster.deposit(1, "replaced", Buffer.from("new"));
    }
    return propose();
  };
  await harness.rule("", { removeAfterMs: null, later: { afterMs: dayMs, replicas: one } });
  await harness.pass();
  assert.deepEqual(await harness.replicasOf("edited", "replaced"), [3, 2]);
});

test("Rules: a rule that is withdrawn while it is being applied has no further effect", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  const names = Array.from({ length: 100 }, (_, at) => `f/${at}`);
  for (const name of names) await cluster.deposit(0, name, Buffer.from("1"));
  cluster.clock.advance(2 * dayMs);
  const { replication } = cluster.node(0);
  replication.intercept = async (command, propose) => {
    if (command.type === "batch") await harness.rule("f/", { removeAfterMs: null });
    return propose();
  };
  await harness.rule("f/", { removeAfterMs: dayMs });
  await harness.pass();
  assert.equal((await harness.replicasOf(...names)).length, 100);
});

test("Rules: hundreds of files are processed page by page, and a pass without rules proposes nothing", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  for (let at = 0; at < 300; at++) await cluster.deposit(0, `f/${at}`, Buffer.from("1"));
  assert.deepEqual(await harness.pass(), []);
  await harness.rule("f/", { later: { afterMs: 1, replicas: one } });
  cluster.clock.advance(20_000);
  assert.equal((await harness.pass()).length, 300);
  assert.equal((await cluster.record(0, parseFileName("f/299"))).replicas, 1);
});

test("Rules: no replica count change is proposed for a locked file until its lock expires", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  const attributes = { retention: { mode: "compliance", until: cluster.clock.wallMs() + dayMs } } as const;
  await cluster.deposit(0, "a/locked", Buffer.from("1"), { attributes });
  await harness.rule("a/", { replicas: one });
  assert.deepEqual(await harness.pass(), []);
  cluster.clock.advance(2 * dayMs);
  assert.deepEqual(await harness.pass(), ["edit a/locked"]);
});

test("Rules: hundreds of folders cost a few reads each, and almost none while no rule changes", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  const { catalog } = cluster.node(0).replication;
  const count = 200;
  for (let at = 0; at < count; at++) await harness.rule(`${at}/`, { replicas: three });
  for (let at = 0; at < 20; at++) await cluster.deposit(0, `${at}/a`, Buffer.from("1"));
  const reads = async () => {
    const before = catalog.gets + catalog.rowsRead;
    cluster.clock.advance(20_000);
    await harness.pass();
    return catalog.gets + catalog.rowsRead - before;
  };
  assert.ok((await reads()) < 4 * count);
  assert.ok((await reads()) < 10);
});

test("Rules: a changed rule makes the leader read only the files of its folder", async () => {
  const harness = await LifecycleHarness.start();
  const { cluster } = harness;
  const { catalog } = cluster.node(0).replication;
  for (let at = 0; at < 50; at++) {
    await harness.rule(`${at}/`, { removeAfterMs: 9 * dayMs });
    await cluster.deposit(0, `${at}/file`, Buffer.from("1"));
  }
  await harness.rule("own/", { removeAfterMs: dayMs });
  await harness.rule("own/in/", { removeAfterMs: 0 });
  await cluster.deposit(0, "own/in/file", Buffer.from("1"));
  cluster.clock.advance(2 * dayMs);
  assert.deepEqual(await harness.pass(), []);
  const { rules } = cluster.node(0).service;
  await rules.set(cluster.grant, "own/in/", { removeAfterMs: null }, { acceptsEarlierExpiry: true });
  cluster.clock.advance(20_000);
  const before = catalog.rowsRead;
  assert.deepEqual(await harness.pass(), ["remove own/in/file"]);
  assert.ok(catalog.rowsRead - before < 10, `${catalog.rowsRead - before} rows`);
});
