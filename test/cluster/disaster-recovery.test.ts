import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { ApiClient } from "../support/api-client.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { preloading } from "../support/preloads.ts";
import { deleteReplica, replicasIn } from "../support/replicas-on-disk.ts";
import { type CommandResult, runDeposito } from "../support/run-deposito.ts";

/** A recovery drill: a cluster, the files deposited in it, and the operator's backup and restore commands. */
class Drill {
  readonly cluster: Cluster;
  readonly client: ApiClient;
  readonly files = new Map<string, { readonly bytes: Buffer; readonly version: number }>();
  readonly file: string;

  constructor(cluster: Cluster, client: ApiClient) {
    this.cluster = cluster;
    this.client = client;
    this.file = join(cluster.folder, "metadata.backup");
  }

  async deposit(count: number, replicas: number, coordinator = "n1"): Promise<void> {
    const names = Array.from({ length: count }, (_, at) => `f${this.files.size + at}`);
    await Promise.all(
      names.map(async (name, at) => {
        const bytes = randomBytes(at % 4 === 0 ? 300_000 : 2000 + at);
        const { record } = await this.client.deposit(coordinator, name, bytes, { replicas });
        this.files.set(name, { bytes, version: record.version });
      }),
    );
  }

  command(name: "backup" | "restore", node: string, ...options: string[]): Promise<CommandResult> {
    const { configFile, secrets } = this.cluster;
    return runDeposito([name, "--config", configFile, "--node", node, ...options], { ...secrets });
  }

  /** @throws if the command fails. */
  async succeed(name: "backup" | "restore", node: string, ...options: string[]): Promise<CommandResult> {
    const ran = await this.command(name, node, ...options);
    assert.equal(ran.code, 0, ran.stderr);
    return ran;
  }

  async killAll(): Promise<void> {
    await Promise.all(this.cluster.members.map((member) => member.kill()));
  }

  /** Deletes the hard state, the log and the catalog, and keeps the blobs. */
  destroyMetadata(id: string): void {
    const { dataDir } = this.cluster.node(id);
    for (const name of readdirSync(dataDir).filter((each) => /^(hard-state|log-|catalog-)/.test(each)))
      rmSync(join(dataDir, name), { recursive: true });
  }

  /** The id of the cluster that the node last founded, according to its log. */
  clusterIdOf(id: string): string {
    const founded = this.cluster
      .node(id)
      .logLines(2000)
      .map((line) => JSON.parse(line) as { readonly msg: string; readonly cluster?: string })
      .filter(({ msg }) => msg === "cluster founded");
    return founded.at(-1)?.cluster ?? assert.fail(`${id} never founded a cluster`);
  }

  /** Asserts that every node serves every file with its original bytes and version. */
  async assertAll(): Promise<void> {
    for (const { id } of this.cluster.members)
      for (const [name, { bytes, version }] of this.files) {
        const reply = await this.client.retrieve(id, name);
        assert.equal(reply.status, 200, `${name} from ${id}: ${reply.slug}`);
        assert.ok(reply.bytes.equals(bytes), `${name} from ${id} has different bytes`);
        assert.equal(reply.header("deposito-version"), String(version));
      }
  }
}

async function drill(t: Parameters<typeof startCluster>[0]): Promise<Drill> {
  const cluster = await startCluster(t, { environment: preloading("no-late-calls") });
  return new Drill(cluster, await cluster.registerClient());
}

test("A cluster that lost the metadata on a majority of its nodes is restored from a backup with every file", async (t) => {
  const d = await drill(t);
  const { cluster, client, file } = d;
  await d.deposit(8, 2);
  await d.deposit(4, 3);
  assert.match((await d.succeed("backup", "n2", "--out", file)).stdout, /cluster test .* 12 files/);
  const previous = d.clusterIdOf("n1");
  // One node also loses a small and a large replica of files that are in the backup.
  const onN3 = (await replicasIn(cluster.node("n3").dataDir)).toSorted((a, b) => a.sizeBytes - b.sizeBytes);
  const lost = [onN3.at(0), onN3.at(-1)].filter((replica) => replica !== undefined);
  assert.ok(lost[0] !== lost[1]);
  const late = (await client.deposit("n1", "late", randomBytes(100), { replicas: 3 })).record;
  await d.killAll();
  for (const id of ["n1", "n2"]) d.destroyMetadata(id);
  for (const { location } of lost) await deleteReplica(location);

  await t.test("restore overwrites existing metadata only with --replace", async () => {
    const refused = await d.command("restore", "n3", "--from", file);
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /holds the metadata of cluster .*--replace/);
    for (const { id } of cluster.members) await d.succeed("restore", id, "--from", file, "--replace");
  });

  await t.test("the new cluster has every file of the backup, with its original version", async () => {
    await cluster.start();
    assert.notEqual(d.clusterIdOf("n1"), previous);
    assert.equal(d.clusterIdOf("n3"), d.clusterIdOf("n1"));
    await d.assertAll();
  });

  await t.test("missing replicas are repaired, and files deposited after the backup do not exist", async () => {
    await cluster.eventually("the lost replicas are repaired", async () => {
      for (const { sha256 } of lost) if (!(await cluster.replicasOnDisk(sha256)).includes("n3")) return undefined;
      return true;
    });
    await cluster.waitFullyReplicated();
    assert.equal((await client.record("n2", "late")).slug, "file-not-found");
    const again = (await client.deposit("n2", "late", randomBytes(100), { replicas: 3 })).record;
    assert.ok(again.version > late.version, "versions are not reused");
  });

  await t.test("their replicas are set aside until an operator prunes them", async () => {
    const blobsSetAside = async () => (await cluster.status())?.nodes.map(({ setAside }) => setAside?.blobs).join();
    await cluster.eventually("each node has counted", async () => (await blobsSetAside()) === "1,1,1" || undefined);
    const operator = { ...cluster.secrets, DEPOSITO_ENDPOINTS: cluster.node("n1").api };
    const pruned = await runDeposito(["node", "prune", "n1", "n2", "--force"], operator);
    assert.equal(pruned.code, 0, pruned.stderr);
    const isOnlyOnThird = async () => (await cluster.replicasOnDisk(late.sha256)).join() === "n3" || undefined;
    await cluster.eventually("the pruned nodes have deleted theirs", isOnlyOnThird);
  });

  await t.test("the restored cluster survives a node being killed and restarted", async () => {
    const leader = await cluster.waitForLeader();
    await leader.kill();
    const next = await cluster.waitForLeader(leader);
    await d.deposit(3, 2, next.id);
    leader.start();
    await cluster.waitReady();
    await d.assertAll();
  });
});

test("An offline backup of the one surviving node is enough, and includes log entries that its catalog had not applied", async (t) => {
  const d = await drill(t);
  await d.deposit(8, 3);
  await d.assertAll(); // two nodes are enough to commit a deposit, so make sure that the third has it too
  await d.killAll();
  for (const id of ["n1", "n2"]) d.destroyMetadata(id);
  const online = await d.command("backup", "n3", "--out", d.file);
  assert.match(online.stderr, /n3 .* is not running.*--offline/);
  await d.succeed("backup", "n3", "--out", d.file, "--offline");
  assert.equal(statSync(d.file).mode & 0o077, 0, "only its owner may read it");
  for (const { id } of d.cluster.members) await d.succeed("restore", id, "--from", d.file, "--replace");
  await d.cluster.start();
  await d.assertAll();
});

test("A restored cluster never mixes with the old one", async (t) => {
  const d = await drill(t);
  const { cluster, file } = d;
  await d.deposit(5, 3);
  await d.succeed("backup", "n1", "--out", file);
  const previous = cluster.node("n3");
  for (const id of ["n1", "n2"]) {
    await cluster.node(id).kill();
    d.destroyMetadata(id);
    await d.succeed("restore", id, "--from", file, "--replace");
  }

  await t.test("a restored node refuses to start if it reaches a running node of the old cluster", async () => {
    const member = cluster.node("n1");
    member.start();
    member.expectExit();
    assert.equal((await member.exited).code, 1);
    assert.match(
      member.stderr,
      /the cluster .* is running and knows it by another data directory.*abandon the running cluster, stop all/,
    );
  });

  const aside = join(cluster.folder, "set-aside");
  await t.test("the cluster is not founded until every node has been restored", async () => {
    await previous.kill();
    renameSync(previous.dataDir, aside);
    for (const member of cluster.members) member.start();
    await cluster.eventually("a restored node logs which node was not restored", async () => {
      const logLine = cluster
        .node("n1")
        .logLines(100)
        .find((line) => line.includes("were not restored from the same backup"));
      return logLine?.includes('"n3"') === true ? true : undefined;
    });
    await previous.kill();
    await d.succeed("restore", "n3", "--from", file);
    previous.start();
    await cluster.waitReady();
    await d.deposit(3, 2);
    await d.assertAll();
  });

  await t.test("a node that starts with a data directory of the old cluster stops", async () => {
    await previous.kill();
    rmSync(previous.dataDir, { recursive: true });
    renameSync(aside, previous.dataDir);
    assert.match(await previous.startAndAwaitExit(), /belongs to a store that has been replaced/);
    await d.deposit(3, 2);
    const last = [...d.files.keys()].at(-1) ?? "";
    assert.equal((await d.client.record("n2", last)).status, 200);
  });
});

test("A backup can be restored to fewer nodes: the missing nodes are removed, and their replicas are re-created elsewhere", async (t) => {
  const d = await drill(t);
  const { cluster, file } = d;
  await d.deposit(8, 2);
  await d.deposit(5, 1);
  await d.succeed("backup", "n3", "--out", file);
  await d.killAll();
  const nodes = cluster.members.slice(0, 2).map(({ node }) => node);
  const gone = new Set((await replicasIn(cluster.node("n3").dataDir)).map(({ sha256 }) => sha256));
  const { nodes: _, ...rest } = JSON.parse(readFileSync(cluster.configFile, "utf8"));
  writeFileSync(cluster.configFile, JSON.stringify({ ...rest, nodes }));
  for (const { id } of nodes) await d.succeed("restore", id, "--from", file, "--replace");
  const members = cluster.members.slice(0, 2);
  for (const member of members) member.start();
  await cluster.waitReady(members);
  await cluster.eventually("n3 is removed from the status", async () =>
    (await cluster.status())?.nodes.every(({ id }) => id !== "n3") ? true : undefined,
  );
  for (const [name, { bytes }] of d.files) {
    const { record } = await d.client.record("n1", name);
    if (record.placement.every(({ state }) => state === "missing")) {
      assert.ok(record.replicas === 1 && gone.has(record.sha256), `${name} was stored only on n3`);
      continue;
    }
    const reply = await d.client.retrieve("n2", name);
    assert.ok(reply.bytes.equals(bytes), `${name}: ${reply.slug}`);
    assert.ok(record.placement.every(({ node }) => node !== "n3"));
  }
  await cluster.eventually("every file with two replicas has both", async () => {
    const replies = await Promise.all([...d.files.keys()].map((name) => d.client.record("n1", name)));
    const isFullyReplicated = ({ record: { replicas, placement } }: (typeof replies)[number]) =>
      replicas === 1 || placement.filter(({ state }) => state === "present").length === replicas;
    return replies.every(isFullyReplicated) ? true : undefined;
  });
});
