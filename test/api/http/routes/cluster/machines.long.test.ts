import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { describeCluster } from "../../../../../cli/output/cluster-status.ts";
import { Output } from "../../../../../cli/output/output.ts";
import { english } from "../../../../../cli/texts/english.ts";
import { portuguese } from "../../../../../cli/texts/portuguese.ts";
import { whatIf } from "../../../../../client/wire/what-if.ts";
import { clusterStatus, unsafeFilePage } from "../../../../../client/wire.ts";
import { logIndex } from "../../../../../node/base/ids.ts";
import { InProcessCluster, someBytes } from "../../../../support/in-process-cluster.ts";
import { metricValue } from "../../../../support/metric-value.ts";
import { HttpClient, operatorToken } from "../../../s3/support/http-client.ts";

const [a, b, c] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];

/** Starts one voter for each of `hosts`, all in one zone. */
async function start(t: TestContext, ...hosts: string[]) {
  const cluster = await InProcessCluster.start({ nodes: hosts.length, zones: hosts.map(() => "default"), hosts }, t);
  const api = await HttpClient.open(cluster, 0);
  const get = async (path: string, as: "operator" | "client" = "operator"): Promise<unknown> => {
    const headers = as === "operator" ? { authorization: `Bearer ${operatorToken}` } : {};
    return JSON.parse((await api.request("GET", `/v1/cluster${path}`, { headers })).text);
  };
  const status = async (as?: "client") => clusterStatus.parse(await get("", as));
  /** The lines of `deposito status` on the quorum, the files and the cost of a failure. */
  const lines = async (texts = english) =>
    (await describeCluster(await status(), new Output({ texts, isJson: false, isQuiet: false }))).slice(1, 4);
  return { cluster, get, status, lines };
}

/** Deposits a file while the nodes at these indexes are down. */
async function depositWithout(cluster: InProcessCluster, down: readonly number[], name: string, sizeBytes: number) {
  for (const at of down) cluster.takeDown(at);
  await cluster.deposit(0, name, someBytes(sizeBytes));
  for (const at of down) cluster.bringUp(at);
}

test("Machines: with four of six voters on one machine, status does not promise that two more may fail", async (t) => {
  const { cluster, get, status, lines } = await start(t, a, a, a, a, b, c);
  for (const name of ["apart/1", "apart/2"]) await cluster.deposit(0, name, someBytes(100));
  for (const name of ["shared/1", "shared/2"]) await depositWithout(cluster, [4, 5], name, 1024);
  assert.deepEqual(await lines(), [
    "6 of 6 voters up, on 3 machines; the quorum has no machine to spare",
    "4 files, 8 of 8 replicas present",
    "Losing the machine 10.0.0.1 would lose 2 files (2.0 KiB) and stop the cluster; losing any one disk costs nothing.",
  ]);
  const { files, failureCost, nodes } = await status();
  assert.deepEqual([files.short, files.colocated, files.atRisk], [2, 2, 0]);
  assert.deepEqual(failureCost, {
    costsNothing: false,
    isExact: true,
    spareMachines: 0,
    machines: [{ name: a, files: 2, bytes: 2048, stopsCluster: true, stopsWrites: true }],
    disks: [],
  });
  assert.deepEqual(
    nodes.map(({ machine }) => machine),
    [a, a, a, a, b, c],
  );
  const unsafe = unsafeFilePage.parse(await get("/unsafe-files?state=short", "client")).files;
  assert.deepEqual(
    unsafe.map(({ name, state, colocated, remedy }) => [name, state, colocated, remedy]),
    ["shared/1", "shared/2"].map((name) => [name, "short", true, "wait"]),
  );
  const metrics = await cluster.node(0).metrics.metrics();
  const names = ['cluster_files{state="colocated"}', 'failure_cost_files{domain="machine"}', "cluster_spare_machines"];
  assert.deepEqual(
    names.map((name) => metricValue(metrics, `deposito_${name}`)),
    [2, 2, 0],
  );
});

test("Machines: on one machine with three disks files are safe, and status says what the machine's loss costs", async (t) => {
  const { cluster, lines } = await start(t, "127.0.0.1", "127.0.0.2", "localhost");
  const { record } = await cluster.deposit(0, "file", someBytes(100));
  assert.equal(cluster.node(0).service.health(record).state, "safe");
  assert.deepEqual(await lines(), [
    "3 of 3 voters up, on 1 machine; the quorum has no machine to spare",
    "1 file, 2 of 2 replicas present",
    "Losing the machine localhost would lose 1 file (100 B) and stop the cluster; losing any one disk costs nothing.",
  ]);
  await cluster.deposit(0, "single", someBytes(50), { replicas: 1 });
  assert.match(
    (await lines())[2] ?? "",
    /2 files \(150 B\) and stop the cluster; losing the disk of n1 would lose 1 file/,
  );
});

test("Machines: a single node's loss costs everything", async (t) => {
  const { cluster, lines } = await start(t, a);
  assert.equal((await lines())[2], "Losing the machine 10.0.0.1 would stop the server.");
  await cluster.deposit(0, "file", someBytes(100));
  assert.equal((await lines())[2], "Losing the machine 10.0.0.1 would lose 1 file (100 B).");
  assert.equal((await lines(portuguese))[2], "A perda da máquina 10.0.0.1 custaria 1 arquivo (100 B).");
});

test("Status: a client's view of a new server has no term, no false zero, and no versions counted as files", async (t) => {
  const { cluster, status } = await start(t, a);
  const { id, service } = cluster.node(0);
  await service.rules.set(cluster.grant, "", { restorableMs: 86_400_000 });
  for (const sizeBytes of [100, 30, 5]) await cluster.deposit(0, "file", someBytes(sizeBytes));
  cluster.freeBytes.set(id, 987_654_321_012);
  cluster.statusOverrides.set(id, { bytes: 135 });
  const output = new Output({ texts: english, isJson: false, isQuiet: false });
  const lines = await describeCluster(await status("client"), output);
  assert.match(lines[0] ?? "", /: one server, at [\d.:]+$/);
  assert.equal(lines[1], "1 file and 2 earlier versions (< 1 MiB), 3 of 3 replicas present");
  assert.match(lines[3] ?? "", / would lose 3 file versions\.$/);
  assert.match(lines[2] ?? "", /< 1 MiB.* ~910 GiB/);
  assert.match((await describeCluster(await status(), output))[2] ?? "", /135 B.* 920 GiB/);
});

test("Machines: a failure costs nothing only while every file has a readable replica elsewhere and the voters survive", async (t) => {
  const { cluster, status, lines } = await start(t, a, b, c);
  await cluster.deposit(0, "file", someBytes(100), { replicas: 3 });
  assert.deepEqual(await lines(), [
    "3 of 3 voters up; the quorum has 1 machine to spare",
    "1 file, 3 of 3 replicas present",
    "Losing any one disk or machine costs nothing.",
  ]);
  await cluster.setReplicas("file", 1);
  await cluster.setReplicas("file", 2);
  assert.match((await lines())[2] ?? "", /^Losing the machine \S+ would lose 1 file \(100 B\)\.$/, "not copied yet");
  await cluster.deposit(0, "file", someBytes(100), { replicas: 3 });
  assert.equal((await status()).failureCost?.costsNothing, true);
  cluster.takeDown(2);
  assert.equal((await lines())[2], "Losing the machine 10.0.0.1 or 10.0.0.2 would stop the cluster.");
});

test("Machines: a file whose count was capped is not safe between a machine's arrival and its raise", async (t) => {
  const { cluster, get, status } = await start(t, a, b);
  const drain = (cancel: boolean) =>
    cluster
      .node(0)
      .replication.propose({ type: "drain-member", node: cluster.node(1).id, membershipEpoch: logIndex(1), cancel });
  await drain(false);
  await cluster.deposit(0, "capped", someBytes(100));
  await cluster.deposit(0, "explicit", someBytes(100), { replicas: 1 });
  assert.equal((await status()).files.short, 0);
  await drain(true);
  const { files } = await status();
  assert.deepEqual([files.short, files.atRisk, files.isExact], [1, 1, true]);
  const unsafe = unsafeFilePage.parse(await get("/unsafe-files", "client")).files;
  assert.deepEqual(
    unsafe.map(({ name, state, remedy }) => [name, state, remedy]),
    [["capped", "at-risk", "wait"]],
  );
});

test("Machines: the remedy for replicas on one machine depends on why the other machine has none", async (t) => {
  const { cluster } = await start(t, a, a, b);
  await depositWithout(cluster, [2], "file", 100);
  const remedy = async () => cluster.node(0).service.health(await cluster.record(0, "file")).remedy;
  assert.equal(await remedy(), "wait");
  cluster.statusOverrides.set(cluster.node(2).id, { takesBytes: false });
  assert.equal(await remedy(), "add-node");
  cluster.takeDown(2);
  assert.equal(await remedy(), "return-node");
});

test("Machines: what-if accepts a machine, and a node's id wins over a machine of the same name", async (t) => {
  const { cluster, get } = await start(t, "n1", "n1", b);
  await depositWithout(cluster, [2], "file", 100);
  const predict = async (names: string) => {
    const { nodes, majority, files } = whatIf.parse(await get(`/what-if?nodes=${names}`));
    return [nodes.join(), majority, files.unreachable];
  };
  assert.deepEqual(await predict(b), ["n3", true, 0]);
  assert.deepEqual(await predict("n1"), ["n1", true, 0]);
  assert.deepEqual(await predict("machine:n1,n2"), ["n1,n2", false, 1]);
  assert.match(JSON.stringify(await get("/what-if?nodes=10.9.9.9")), /no node or machine 10\.9\.9\.9/);
});

test("Machines: a client learns neither the peer network's addresses nor exact sizes", async (t) => {
  const { cluster, get, status } = await start(t, a, a, b);
  await depositWithout(cluster, [2], "file", 1234);
  const seen = await status("client");
  assert.doesNotMatch(JSON.stringify(seen), /10\.0\.0\./);
  assert.deepEqual(seen.failureCost?.machines, [
    { name: "machine-1", files: 1, bytes: 0, stopsCluster: true, stopsWrites: true },
  ]);
  assert.deepEqual(whatIf.parse(await get("/what-if?nodes=machine-1", "client")).names, ["file"]);
  assert.match(JSON.stringify(await get(`/what-if?nodes=${a}`, "client")), /no node or machine/);
});

test("Machines: status says that a loss would stop writes, and then that they fail and what to do", async (t) => {
  const { cluster, status, lines } = await start(t, a, b, c);
  const { service } = cluster.node(0);
  await cluster.deposit(0, "file", someBytes(100), { replicas: 3 });
  cluster.freeBytes.set(cluster.node(2).id, 0);
  assert.equal((await lines())[2], "Losing the machine 10.0.0.1 or 10.0.0.2 would stop writes.");
  assert.equal((await status()).failureCost?.costsNothing, false);
  cluster.takeDown(1);
  assert.deepEqual((await status()).writes, { blockedBy: "nodes", neededNodes: 2, usableNodes: 1 });
  assert.equal((await status()).problems?.[0]?.code, "writes-fail");
  cluster.freeBytes.clear();
  await service.removeMember(cluster.node(1).id, { acceptLoss: false, consent: "all" });
  assert.equal((await status()).writes?.blockedBy, null);
});
