import assert from "node:assert/strict";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { readiness } from "../../cli/local/cluster-api.ts";
import { type ClusterNode, localNodes, newSecrets } from "../../cli/local/cluster-file.ts";
import { apiUrl } from "../../cli/profile/api-url.ts";
import { Cluster, startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { freePorts } from "../support/free-ports.ts";
import { stagesIn } from "../support/replicas-on-disk.ts";
import { type StartupFailure, serve, startupFailureOf, temporaryFolder, writeConfig } from "../support/serve.ts";
import { until } from "../support/until.ts";

const secrets = newSecrets();
const nodeIds = ["n1", "n2", "n3"] as const;

/** Nodes on free ports, with data directories below `folder`. */
async function nodesIn(folder: string, count: number): Promise<readonly ClusterNode[]> {
  const ports = await freePorts(2 * count);
  return localNodes({
    count,
    apiPort: (index) => ports[2 * index] ?? 0,
    peerPort: (index) => ports[2 * index + 1] ?? 0,
    dataDir: (id) => join(folder, id),
  });
}

function assertStartupError({ code, stderr }: StartupFailure, ...parts: readonly (string | RegExp)[]): void {
  assert.equal(code, 1, stderr);
  assert.equal(stderr.split("\n").length, 1, `expected one line, got: ${stderr}`);
  assert.match(stderr, /^deposito: /);
  assert.doesNotMatch(stderr, /\.[jt]s:\d|\bat [\w.]+ \(/, "no stack trace");
  for (const part of parts) assert.ok(typeof part === "string" ? stderr.includes(part) : part.test(stderr), stderr);
}

function listening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.on("connect", () => resolve(true)).on("error", () => resolve(false));
    socket.on("connect", () => socket.destroy());
  });
}

/** Occupies a port for the duration of the test, as another program would. */
async function occupy(t: TestContext, port: number): Promise<void> {
  const server = createServer((socket) => socket.destroy());
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
}

function empty(dataDir: string): void {
  rmSync(dataDir, { recursive: true });
  mkdirSync(dataDir);
}

// test/config/config.test.ts and test/storage/data-directory.test.ts cover the other startup errors.
describe("Startup errors: one line with the reason, and exit code 1", () => {
  test("an invalid configuration: all problems are reported at once, each with its path", async (t) => {
    const folder = temporaryFolder(t);
    const configFile = join(folder, "wrong.json");
    const [node] = await nodesIn(folder, 1);
    const wrong = {
      cluster: "",
      secret: "short",
      defaultReplicas: 0,
      colour: "blue",
      nodes: [node, { ...node, role: "boss", api: { host: "127.0.0.1", port: 70_000 } }],
      limits: { uploadIdleMs: "soon" },
    };
    writeFileSync(configFile, JSON.stringify(wrong));
    const refusal = await startupFailureOf(t, { id: "n1", configFile, environment: {} });
    const paths = ["cluster", "secret", "adminToken", "defaultReplicas", "colour", "limits.uploadIdleMs"];
    assertStartupError(refusal, ...paths.map((path) => `${path}: `), "nodes[1].role: ", "nodes[1].api.port: ");
    assert.ok(!refusal.stderr.includes("short"), "the secret is not echoed");
  });

  test("a node id that is not in the configuration: the error lists the configured ids", async (t) => {
    const folder = temporaryFolder(t);
    const configFile = writeConfig(folder, await nodesIn(folder, 3), secrets);
    assertStartupError(await startupFailureOf(t, { id: "n4", configFile, environment: {} }), "n1, n2, n3");
  });

  test("a data directory that holds unrelated files: nothing in it is changed", async (t) => {
    const folder = temporaryFolder(t);
    const configFile = writeConfig(folder, await nodesIn(folder, 1), secrets);
    const script = join(folder, "n1", "bin", "script");
    mkdirSync(join(script, ".."), { recursive: true });
    writeFileSync(script, "");
    const paths = [join(folder, "n1"), join(script, ".."), script];
    for (const path of paths) chmodSync(path, 0o755);
    assertStartupError(
      await startupFailureOf(t, { id: "n1", configFile, environment: {} }),
      "contains bin but no hard-state file",
    );
    assert.deepEqual(
      paths.map((path) => statSync(path).mode & 0o777),
      [0o755, 0o755, 0o755],
    );
  });

  for (const kind of ["api", "peer"] as const) {
    test(`the ${kind} port is used by another program before the cluster is founded`, async (t) => {
      const folder = temporaryFolder(t);
      const nodes = await nodesIn(folder, 3);
      const port = nodes[0]?.[kind].port ?? 0;
      await occupy(t, port);
      const configFile = writeConfig(folder, nodes, secrets);
      assertStartupError(await startupFailureOf(t, { id: "n1", configFile, environment: {} }), String(port), "in use");
      // Otherwise a node started on the wrong machine would claim the directory and lock out the right one.
      if (kind === "api") assert.ok(!existsSync(join(folder, "n1", "hard-state")), "the directory must not be claimed");
    });
  }

  test("a wrong cluster secret at the first start: the exit code is not that of a removed node, which is never restarted", async (t) => {
    const seed = (await startCluster(t, { nodes: 1, config: { defaultReplicas: 1 } })).node("n1").node;
    const folder = temporaryFolder(t);
    const configFile = writeConfig(folder, [seed, ...(await nodesIn(folder, 2)).slice(1)], secrets);
    assertStartupError(
      await startupFailureOf(t, { id: "n2", configFile, environment: {} }),
      "is the cluster secret the same",
    );
  });

  test("SIGTERM while waiting for the other seeds: the node exits with 0 and can be started again", async (t) => {
    const folder = temporaryFolder(t);
    const nodes = await nodesIn(folder, 3);
    const configFile = writeConfig(folder, nodes, secrets);
    for (let round = 0; round < 2; round++) {
      const node = serve(t, { id: "n1", configFile, environment: {} });
      await until("the peer port is open", () => listening(nodes[0]?.peer.port ?? 0));
      const exit = await node.stop(hangTimeoutMs);
      assert.deepEqual(exit, { code: 0, signal: null, forced: false }, node.stderr);
    }
  });
});

test("A single node", async (t) => {
  const cluster = await startCluster(t, { nodes: 1, config: { defaultReplicas: 1 } });
  const client = await cluster.registerClient();
  const { node } = cluster.node("n1");

  await t.test("founds its cluster, keeps its files across kill -9, and refuses two replicas", async () => {
    assert.equal((await client.deposit("n1", "f", "alone")).status, 201);
    assert.equal((await client.deposit("n1", "g", "two", { replicas: 2 })).slug, "replicas-out-of-range");
    await cluster.node("n1").restart();
    await cluster.waitReady();
    assert.equal((await client.retrieve("n1", "f")).bytes.toString(), "alone");
  });

  await t.test(
    "a second process on its data directory is refused, whatever its ports or id, and the first keeps running",
    async (sub) => {
      const { pid } = cluster.node("n1");
      const environment = { ...cluster.secrets };
      const refusal = await startupFailureOf(sub, { id: "n1", configFile: cluster.configFile, environment });
      assertStartupError(refusal, "in use by another process: stop that process first");
      const folder = temporaryFolder(sub);
      const [elsewhere] = await nodesIn(folder, 1);
      assert.ok(elsewhere !== undefined);
      for (const id of ["n1", "n9"]) {
        const configFile = writeConfig(folder, [{ ...elsewhere, id, dataDir: node.dataDir }], cluster.secrets);
        assertStartupError(await startupFailureOf(sub, { id, configFile, environment }), node.dataDir);
      }
      assert.equal((await client.deposit("n1", "g", "still here")).status, 201);
      assert.equal(cluster.node("n1").pid, pid);
    },
  );

  await t.test("another node cannot use its data directory, which stays unchanged", async (sub) => {
    assert.deepEqual(await cluster.node("n1").stop(), { code: 0, signal: null, forced: false });
    const configFile = writeConfig(temporaryFolder(sub), [{ ...node, id: "n2" }], cluster.secrets);
    assertStartupError(await startupFailureOf(sub, { id: "n2", configFile, environment: {} }), node.dataDir, "n1");
    await cluster.start();
    assert.equal((await client.retrieve("n1", "g")).bytes.toString(), "still here");
  });
});

/** The same cluster with new ports for the nodes that `moved` selects. */
async function onOtherPorts(t: TestContext, cluster: Cluster, moved: (id: string) => boolean): Promise<Cluster> {
  const other = await Cluster.create({
    nodes: cluster.members.length,
    secrets: cluster.secrets,
    mapNodes: (fresh) => fresh.map((node, index) => movedNode(node, cluster.node(index), moved)),
  });
  t.after(() => other.close());
  return other;
}

function movedNode(fresh: ClusterNode, { node }: ClusterMember, moved: (id: string) => boolean): ClusterNode {
  return moved(node.id) ? { ...node, api: fresh.api, peer: fresh.peer } : node;
}

describe("A node in a cluster of three", () => {
  test("that does not match what its peers expect", async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.registerClient();

    await t.test("with a wrong cluster secret does not join until it has the right one", async (sub) => {
      const n3 = cluster.node("n3");
      await n3.kill();
      // It may have been the leader, and the others may need more than one term to replace it.
      await cluster.waitForLeader(n3);
      const { DEPOSITO_ADMIN_TOKEN } = cluster.secrets;
      const environment = { DEPOSITO_ADMIN_TOKEN, DEPOSITO_SECRET: "another secret of 16 and more" };
      const wrong = serve(sub, { id: "n3", configFile: cluster.configFile, environment });
      await until("n3 listens or has exited", async () => !wrong.isRunning || (await listening(n3.node.peer.port)));
      await cluster.waitForLeader(n3);
      const deposits = await Promise.all(
        Array.from({ length: 20 }, (_, index) =>
          client.deposit(index % 2 === 0 ? "n1" : "n2", `f${index}`, "bytes", { replicas: 3 }),
        ),
      );
      for (const { record } of deposits) {
        assert.notEqual(record.placement.find(({ node }) => node === "n3")?.state, "present");
      }
      assert.equal((await readiness(apiUrl(n3.node))).ready, false);
      wrong.signal("SIGKILL");
      await wrong.exited;
      n3.start();
      await cluster.waitReady();
      await cluster.waitFullyReplicated();
      assert.equal((await client.retrieve("n3", "f1")).bytes.toString(), "bytes");
    });

    await t.test("with an emptied data directory exits once it reaches a peer, and never votes", async () => {
      await client.deposit("n1", "kept", "kept", { replicas: 3 });
      const emptied = [cluster.node("n2"), cluster.node("n3")];
      await Promise.all(cluster.members.map((member) => member.kill()));
      for (const member of emptied) {
        empty(member.dataDir);
        member.start();
        member.expectExit();
      }
      // These two would be a majority if an emptied node could vote or found a cluster.
      await until("both peer ports are open", async () =>
        (await Promise.all(emptied.map(({ node }) => listening(node.peer.port)))).every(Boolean),
      );
      for (const { api } of emptied) assert.equal((await readiness(api)).ready, false);
      cluster.node("n1").start();
      for (const member of emptied) {
        assertStartupError({ ...(await member.exited), stderr: member.stderr }, member.id);
      }
      const reply = await client.deposit("n1", "lacking", "no majority");
      assert.equal(reply.slug, "no-quorum");
    });
  });

  test("serves on new ports once every node has read the new configuration, after a full or a rolling restart", async (t) => {
    const cluster = await startCluster(t);
    const { credentials } = await cluster.registerClient();
    await cluster.clientOf(credentials).deposit("n1", "f", "moved", { replicas: 3 });
    await Promise.all(cluster.members.map((member) => member.stop()));
    const second = await onOtherPorts(t, cluster, () => true);
    await second.start();
    const client = second.clientOf(credentials);
    for (const node of nodeIds) assert.equal((await client.retrieve(node, "f")).bytes.toString(), "moved", node);

    const third = await onOtherPorts(t, second, (id) => id === "n3");
    const [moved, ...others] = [third.node("n3"), third.node("n1"), third.node("n2")];
    await second.node("n3").stop();
    moved.start();
    for (const other of others) {
      const { record } = await client.deposit(other.id, `while ${other.id} moves`, "bytes", { replicas: 2 });
      assert.equal(record.outcome, "created");
      await second.node(other.id).stop();
      other.start();
      await third.waitReady([other]); // the moved node hears from a leader only once the leader knows its new address
    }
    await third.waitReady(third.members);
    const { record } = await third.clientOf(credentials).deposit("n3", "g", "through the moved node", { replicas: 3 });
    await third.waitFullyReplicated();
    assert.equal((await third.replicasOnDisk(record.sha256)).length, 3);
    assert.equal((await third.clientOf(credentials).retrieve("n1", "while n2 moves")).bytes.toString(), "bytes");
    assert.deepEqual([...second.crashes, ...third.crashes], []);
  });
});

describe("SIGTERM under load", () => {
  test("a node finishes in-flight requests, accepts no new ones and exits with 0; stopping all nodes loses nothing acknowledged", async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.registerClient();
    const load = new DepositLoad({ client, nodes: nodeIds, writers: 6, replicas: 2, sizeBytes: 2000 });
    t.after(() => load.stop());
    const leader = await cluster.waitForLeader();
    const follower = cluster.members.find((member) => member !== leader) ?? cluster.node(0);

    const opened = Promise.withResolvers<void>();
    const sendRest = Promise.withResolvers<void>();
    const slow = client.deposit(follower.id, "slow", slowBody(opened, sendRest.promise), { replicas: 3 });
    await opened.promise;
    await until("the node has started to stage the upload", async () =>
      cluster.members.some(({ dataDir }) => stagesIn(dataDir).some(({ sizeBytes }) => sizeBytes > 100_000)),
    );
    const ending = follower.stop();
    await until("the node accepts no new connections", async () => !(await listening(follower.node.api.port)));
    sendRest.resolve();
    const reply = await slow;
    assert.equal(reply.status, 201, reply.bytes.toString());
    assert.equal((await ending).code, 0);
    follower.start();
    await cluster.waitReady();

    await cluster.eventually("100 deposits", async () => (load.acknowledged.size >= 100 ? true : undefined));
    const exits = await Promise.all(cluster.members.map((member) => member.stop()));
    await load.stop();
    assert.deepEqual(
      exits.map(({ code }) => code),
      [0, 0, 0],
    );
    await cluster.start();
    t.diagnostic(`${load.acknowledged.size} acknowledged, ${load.failed} not`);
    for (const node of nodeIds) assert.deepEqual(await load.lostFrom(node), [], `lost from ${node}`);
    assert.equal((await client.retrieve("n1", "slow")).bytes.length, 2 * halfBytes);
  });
});

/**
 * More than a holder (256 KiB) and the coordinator (1 MiB) buffer in memory, so that a stage file shows that the bytes
 * arrived.
 */
const halfBytes = 1_600_000;

/** Yields half of the bytes, and the rest once `go` resolves. */
async function* slowBody(opened: PromiseWithResolvers<void>, go: Promise<void>): AsyncGenerator<Buffer> {
  yield Buffer.alloc(halfBytes, 1);
  opened.resolve();
  await go;
  yield Buffer.alloc(halfBytes, 2);
}

describe("Five nodes, two of them storage nodes", () => {
  test("a file can have five replicas, and only voters count towards a majority", async (t) => {
    const cluster = await startCluster(t, {
      nodes: 5,
      mapNodes: (nodes) => nodes.map((node, index) => ({ ...node, role: index < 3 ? "voter" : "storage" })),
    });
    const client = await cluster.registerClient("n5");
    const { record } = await client.deposit("n4", "f", "everywhere", { replicas: 5 });
    assert.ok(record.placement.every(({ state }) => state === "present"));
    assert.deepEqual(await cluster.replicasOnDisk(record.sha256), ["n1", "n2", "n3", "n4", "n5"]);
    assert.equal((await client.deposit("n1", "g", "six", { replicas: 6 })).slug, "replicas-out-of-range");

    await Promise.all([cluster.node("n4").kill(), cluster.node("n5").kill()]);
    assert.equal((await client.deposit("n1", "g", "voters only", { replicas: 3 })).status, 201);
    await cluster.node("n3").kill();
    assert.equal((await client.deposit("n2", "h", "two voters", { replicas: 2 })).status, 201);
    for (const id of ["n4", "n5"]) cluster.node(id).start();
    await cluster.waitReady();
    assert.equal((await client.retrieve("n5", "h")).bytes.toString(), "two voters");

    await cluster.node("n2").kill();
    const late = "three live nodes, one voter";
    assert.equal((await client.deposit("n4", "i", late)).slug, "no-quorum");
    for (const id of ["n2", "n3"]) cluster.node(id).start();
    await cluster.waitReady();
    await cluster.waitFullyReplicated();
    assert.equal((await client.retrieve("n4", "g")).bytes.toString(), "voters only");
    // The voter may have appended the deposit to its log before it noticed that it had no majority.
    const { slug, bytes } = await client.retrieve("n3", "i");
    assert.ok(slug === "file-not-found" || bytes.toString() === late, slug ?? "different bytes");
  });
});

test("Startup: the API starts serving while a request to the startup listener is still arriving", async (t) => {
  const folder = temporaryFolder(t);
  const nodes = await nodesIn(folder, 2);
  const [first] = nodes as [ClusterNode, ClusterNode];
  const configFile = writeConfig(folder, nodes, secrets);
  serve(t, { id: "n1", configFile, environment: {} });
  await until("n1 reports that it is waiting for n2", async () =>
    (await readiness(apiUrl(first))).reasons.includes("n2"),
  );
  const slow = connect(first.api.port, "127.0.0.1");
  slow.write("GET /livez HTTP/1.1\r\nHost: ");
  await once(slow, "connect");
  serve(t, { id: "n2", configFile, environment: {} });
  await until("n1 serves", async () => (await readiness(apiUrl(first))).ready);
  assert.equal(slow.closed, false);
  slow.destroy();
});
