import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId, ReplicaCount } from "../../../node/base/ids.ts";
import { readKeptPeriods } from "../../../node/catalog/folders/kept-periods.ts";
import { originalName } from "../../../node/catalog/model/names.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { VersionExpiry } from "../../../node/maintenance/leader/version-expiry.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";

const dayMs = 86_400_000;

/** Three nodes; the first is the leader and expires a client's noncurrent versions. */
class ExpiryHarness {
  readonly expiry: VersionExpiry;
  readonly cluster: InProcessCluster;
  /** Free bytes per node. Each disk also holds 1000 bytes of replicas. */
  readonly freeBytes = new Map<NodeId, number>();

  private constructor(cluster: InProcessCluster) {
    this.cluster = cluster;
    const gossipOf = (node: NodeId) => {
      const disk = { bytes: 1000, freeBytes: this.freeBytes.get(node) ?? 1000 };
      return { status: nodeStatus(node, disk), lastSeenWallMs: 0, alive: true };
    };
    const { replication } = cluster.node(0);
    this.expiry = new VersionExpiry({
      jobs: cluster.node(0).jobs,
      cluster: replication,
      gossipOf,
      limits: { minFreeBytes: 0 },
      clock: cluster.clock,
    });
  }

  static async start(rules: RulesChange, reconciling = true): Promise<ExpiryHarness> {
    const cluster = await InProcessCluster.start({ nodes: 3, reconciling });
    await cluster.node(0).service.rules.set(cluster.grant, "", rules);
    return new ExpiryHarness(cluster);
  }

  /** Deposits new bytes under each name, one day apart. */
  async replace(...names: readonly string[]): Promise<void> {
    for (const name of names) {
      this.cluster.clock.advance(dayMs);
      await this.cluster.deposit(0, name, Buffer.from(`${name} ${this.cluster.clock.wallMs()}`));
    }
  }

  /** Runs one pass, and returns the names whose versions it removes, in order. */
  async round(): Promise<readonly string[]> {
    const { proposed } = this.cluster.node(0).replication;
    const before = proposed.length;
    this.cluster.clock.advance(10_000);
    while (await this.expiry.step());
    const commands = proposed.slice(before).flatMap((each) => (each.type === "batch" ? each.commands : []));
    return commands.flatMap(({ name }) => originalName(name) ?? []);
  }
}

test("Noncurrent versions: each expires under its folder's rule, even a rule that was set later", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 5 * dayMs });
  await harness.replace("a/1", "b/1", "a/1", "b/1");
  assert.deepEqual(await harness.round(), []);
  harness.cluster.clock.advance(4 * dayMs);
  assert.deepEqual(await harness.round(), ["a/1"]);
  await harness.replace("a/2", "a/2");
  await harness.cluster.node(0).service.rules.set(harness.cluster.grant, "a/", { restorableMs: dayMs / 2 });
  assert.deepEqual(await harness.round(), ["b/1"]);
  harness.cluster.clock.advance(dayMs);
  assert.deepEqual(await harness.round(), ["a/2"]);
});

test("Noncurrent versions: they outlive a removed rule for its period, which is then forgotten", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 5 * dayMs });
  const { cluster } = harness;
  const { service, replication } = cluster.node(0);
  await harness.replace("a", "a");
  const plan = await service.rules.plan(cluster.grant, "", { restorableMs: null });
  assert.deepEqual(plan.versions, { deleted: 0, bytes: 0, shortened: 0 });
  await service.rules.set(cluster.grant, "", { restorableMs: null });
  const state = async () => [await harness.round(), readKeptPeriods(replication.catalog, cluster.client).length];
  assert.deepEqual(await state(), [[], 1]);
  cluster.clock.advance(5 * dayMs);
  assert.deepEqual(await state(), [["a"], 0]);
});

test("Noncurrent versions: those from before S3 versioning expire under the enclosing folder's rule, and S3 versions stay", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 5 * dayMs });
  const { cluster } = harness;
  await harness.replace("photos/a", "photos/a");
  await cluster.node(0).service.rules.set(cluster.grant, "photos/", { s3Versions: "enabled" });
  await harness.replace("photos/a", "photos/a");
  cluster.clock.advance(99 * dayMs);
  assert.deepEqual(await harness.round(), ["photos/a"]);
  assert.equal((await cluster.node(0).service.account(cluster.grant)).noncurrent?.files, 2);
});

test("Noncurrent versions: those that no rule keeps expire at once, even if their timestamp is in the future", async () => {
  const { cluster } = await ExpiryHarness.start({ restorableMs: 99 * dayMs });
  const { replication, service } = cluster.node(0);
  await cluster.deposit(0, "a", Buffer.from("earlier"));
  await cluster.deposit(0, "a", Buffer.from("later"));
  await service.rules.set(cluster.grant, "", { restorableMs: 0 });
  const clock = {
    monotonicMs: () => cluster.clock.monotonicMs() + dayMs,
    wallMs: () => cluster.clock.wallMs() - dayMs,
  };
  const expiry = new VersionExpiry({
    jobs: cluster.node(0).jobs,
    cluster: replication,
    gossipOf: () => undefined,
    limits: { minFreeBytes: 0 },
    clock,
  });
  while (await expiry.step());
  assert.equal((await service.account(cluster.grant)).noncurrent, undefined);
});

test("Noncurrent versions: a rule that is set during a pass keeps the remaining ones", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 99 * dayMs });
  const { cluster } = harness;
  await harness.replace(...Array.from({ length: 80 }, () => "a"));
  const { service, replication } = cluster.node(0);
  replication.intercept = async (command, propose) => {
    if (command.type === "batch") await service.rules.set(cluster.grant, "", { restorableMs: 999 * dayMs });
    return propose();
  };
  await service.rules.set(cluster.grant, "", { restorableMs: 0 });
  assert.equal((await harness.round()).length, 64, "only the batch that was in flight");
});

test("Noncurrent versions: over a client's quota the oldest are evicted, and they cause no deposit to be refused", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 99 * dayMs });
  const { cluster } = harness;
  const bytes = `a ${cluster.clock.wallMs()}`.length;
  await cluster.node(0).service.editClient(cluster.client, { quotaBytes: 4 * bytes });
  await harness.replace("a", "b", "a", "b", "a", "b");
  assert.deepEqual(await harness.round(), ["a", "b"]);
  assert.deepEqual(await harness.round(), []);
});

test("Noncurrent versions: on a nearly full disk the oldest are evicted until there is enough space", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 99 * dayMs, replicas: 3 as ReplicaCount }, false);
  const { cluster } = harness;
  await harness.replace(...Array.from({ length: 33 }, () => "a"));
  assert.deepEqual(await harness.round(), [], "the first pass only finds the age of the oldest version");
  for (const node of cluster.ids) harness.freeBytes.set(node, 20);
  const { versions } = cluster.node(0).service;
  const count = async () => {
    const request = { grant: cluster.grant, of: { prefix: "" }, onlyRemoved: false, after: undefined, limit: 100 };
    return (await versions.list(request)).versions.length;
  };
  const before = await count();
  assert.ok((await harness.round()).length > 0);
  const after = await count();
  assert.ok(after >= before - 3 && after < before, `${before - after} are enough for 31 bytes`);
  assert.deepEqual(await harness.round(), [], "their replicas are still being deleted");
});

test("Noncurrent versions: hundreds of them add no row reads to listings or deposits, and a pass reads one page", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 99 * dayMs }, false);
  const { cluster } = harness;
  const { service, replication } = cluster.node(0);
  const rowsOf = async (work: () => Promise<unknown>) => {
    const before = replication.catalog.rowsRead;
    await work();
    return replication.catalog.rowsRead - before;
  };
  const request = { grant: cluster.grant, prefix: "", delimiter: undefined, after: undefined, limit: 1000 };
  const costs = async () => [await rowsOf(() => service.list(request)), await rowsOf(() => harness.replace("a"))];
  await harness.replace("a", "a");
  const few = await costs();
  for (let at = 0; at < 300; at++) await cluster.deposit(0, "a", Buffer.from(`${at}`));
  assert.deepEqual(await costs(), few);
  assert.ok((await rowsOf(() => harness.round())) < 100);
});

for (const what of ["a disk", "the quota"])
  test(`Noncurrent versions: locked ones do not block the eviction of others when ${what} is full`, async () => {
    const harness = await ExpiryHarness.start({ restorableMs: 99 * dayMs, replicas: 3 as ReplicaCount }, false);
    const { cluster } = harness;
    const { service } = cluster.node(0);
    const attributes = { retention: { mode: "compliance", until: cluster.clock.wallMs() + 999 * dayMs } } as const;
    await cluster.deposit(0, "locked", Buffer.from("a"), { attributes });
    await harness.replace("locked");
    cluster.clock.advance(50 * dayMs);
    await harness.replace("a", "a");
    assert.deepEqual(await harness.round(), []);
    if (what === "a disk") for (const node of cluster.ids) harness.freeBytes.set(node, 20);
    else await service.editClient(cluster.client, { quotaBytes: 1 });
    assert.deepEqual(await harness.round(), ["a"]);
  });

test("Noncurrent versions: locked ones over a client's quota are not scanned again in every pass", async () => {
  const harness = await ExpiryHarness.start({ restorableMs: 99 * dayMs }, false);
  const { cluster } = harness;
  for (let at = 0; at < 200; at++)
    await cluster.deposit(0, "a", Buffer.from(`${at}`), { attributes: { isHeld: true } });
  await cluster.node(0).service.editClient(cluster.client, { quotaBytes: 1 });
  assert.deepEqual(await harness.round(), []);
  const { catalog } = cluster.node(0).replication;
  const before = catalog.rowsRead;
  assert.deepEqual(await harness.round(), []);
  assert.ok(catalog.rowsRead - before < 10);
});

test("Noncurrent versions: a shorter period makes the leader read only the history of its folder", async () => {
  const harness = await ExpiryHarness.start({});
  const { cluster } = harness;
  const { service, replication } = cluster.node(0);
  for (const folder of ["other/", "own/"]) await service.rules.set(cluster.grant, folder, { restorableMs: 99 * dayMs });
  await harness.replace(...Array.from({ length: 40 }, () => "other/file"), "own/file", "own/file", "other/file");
  assert.deepEqual(await harness.round(), []);
  await service.rules.set(cluster.grant, "own/", { restorableMs: 1000 });
  const before = replication.catalog.rowsRead;
  assert.deepEqual(await harness.round(), ["own/file"]);
  assert.ok(replication.catalog.rowsRead - before < 10, `${replication.catalog.rowsRead - before} rows`);
});
