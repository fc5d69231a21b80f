import assert from "node:assert/strict";
import { test } from "node:test";
import { nameMatcher } from "../../../client/base/name-search.ts";
import type { NodeId, ReplicaCount } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { LifecycleScanner } from "../../../node/maintenance/leader/lifecycle-scanner.ts";
import { VersionExpiry } from "../../../node/maintenance/leader/version-expiry.ts";
import { deposit, n1, remove } from "../../catalog/support/fixture.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";
import { examples } from "../../support/long-form.ts";
import { nodeStatus } from "../../support/node-status.ts";

const folder = "photos/";
const replaced = `${folder}replaced`;
const bucket = "versioned/";
const versioned = `${bucket}a`;
const longMs = 1e12;
const later = { afterMs: longMs, replicas: 1 as ReplicaCount };

type Costs = Readonly<Record<string, string>>;

/** One node with a few files, and a folder with any number of noncurrent versions and deleted files. */
class HistoryFixture {
  readonly cluster: InProcessCluster;
  #blobs = 1000;

  private constructor(cluster: InProcessCluster) {
    this.cluster = cluster;
  }

  static async start(): Promise<HistoryFixture> {
    const cluster = await InProcessCluster.start({ nodes: 1 });
    await cluster.node(0).service.rules.set(cluster.grant, "", { restorableMs: longMs, later });
    await cluster.node(0).service.rules.set(cluster.grant, bucket, { s3Versions: "enabled" });
    for (const name of [replaced, `${folder}2`, `${folder}z/3`, versioned])
      await cluster.deposit(0, name, Buffer.from(name));
    return new HistoryFixture(cluster);
  }

  async grow({ versions, deleted }: { readonly versions: number; readonly deleted: number }): Promise<void> {
    for (let at = 0; at < versions; at++) for (const name of [replaced, versioned]) await this.#put(name);
    for (let at = 0; at < deleted; at++) {
      const name = `${folder}deleted ${this.#blobs}`;
      await this.#put(name);
      await this.#propose(remove({ ...this.#now, name }));
    }
  }

  /** Measures the catalog rows and `get` calls of each request and background pass. */
  async costs(): Promise<{ readonly ofFiles: Costs; readonly ofPast: Costs }> {
    const { service, replication } = this.cluster.node(0);
    const { grant, clock } = this.cluster;
    const { catalog } = replication;
    const page = { grant, prefix: "", delimiter: undefined, after: undefined, limit: 10 };
    const gossipOf = (node: NodeId) => ({
      status: nodeStatus(node, { freeBytes: 1e9 }),
      lastSeenWallMs: 0,
      alive: true,
    });
    const leader = { cluster: replication, gossipOf, limits: { minFreeBytes: 0 }, clock };
    const runPass = async (walk: LifecycleScanner | VersionExpiry) => {
      while (await walk.step());
    };
    const name = parseFileName(`${folder}new`);
    const measured = async (operations: Readonly<Record<string, () => Promise<unknown>>>) => {
      const costs: Record<string, string> = {};
      for (const [what, operation] of Object.entries(operations)) {
        const [rows, gets] = [catalog.rowsRead, catalog.gets];
        await operation();
        costs[what] = `${catalog.rowsRead - rows} rows, ${catalog.gets - gets} gets`;
      }
      return costs;
    };
    return {
      ofFiles: await measured({
        "a list": () => service.list(page),
        "a list of folders": () => service.list({ ...page, delimiter: "/" }),
        "a list of a bucket": () => service.list({ ...page, prefix: folder, delimiter: "/", after: folder }),
        "a search": () => service.list({ ...page, search: nameMatcher(["2"]) } as typeof page),
        "the sizes of folders": () => service.usage({ ...page, delimiter: "/" }),
        "an account": () => service.account(grant),
        "a deposit": () => this.cluster.deposit(0, name, Buffer.from(`new ${this.#blobs}`)),
        "a removal": () => service.remove(name, { grant, ...noPreconditions }),
        "a lifecycle pass": () => runPass(new LifecycleScanner(leader)),
      }),
      ofPast: await measured({
        "a page of the history of a name": () =>
          service.versions.list({ ...page, of: { name: parseFileName(replaced) }, onlyRemoved: false }),
        "a page of noncurrent versions": () =>
          service.versions.list({ ...page, of: { prefix: folder }, onlyRemoved: false }),
        "a page of deleted files": () => service.versions.list({ ...page, of: { prefix: folder }, onlyRemoved: true }),
        "a new version of a file": () => this.#put(replaced),
        "a page of S3 versions": () => service.versions.s3.list({ ...page, prefix: bucket }),
        "S3 versions by folders": () => service.versions.s3.list({ ...page, delimiter: "/" }),
        "an S3 delete marker": () => service.versions.s3.marker(grant, parseFileName(versioned)),
        "a new S3 version": () => this.#put(versioned),
        "an expiry pass that removes nothing": () =>
          runPass(new VersionExpiry({ ...leader, jobs: this.cluster.node(0).jobs })),
      }),
    };
  }

  get #now() {
    return { clientId: this.cluster.client, at: this.cluster.clock.wallMs() };
  }

  async #put(name: string): Promise<void> {
    const blob = ++this.#blobs;
    await this.#propose(deposit(`${blob}`, blob, [n1], { ...this.#now, name }));
  }

  async #propose(command: Command): Promise<void> {
    const outcome = await this.cluster.node(0).replication.propose(command);
    assert.notEqual(outcome.type, "refused", JSON.stringify(outcome));
  }
}

test("History costs: lists, deposits and background passes read the same amount, however many versions and deleted files exist", async () => {
  const history = await HistoryFixture.start();
  const without = await history.costs();
  await history.grow({ versions: 300, deleted: 300 });
  const some = await history.costs();
  assert.deepEqual(some.ofFiles, without.ofFiles);
  await history.grow({ versions: examples(100, 10_000), deleted: examples(200, 100_000) });
  assert.deepEqual(await history.costs(), some);
});
