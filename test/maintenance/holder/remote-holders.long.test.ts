/** Nodes delete their copies on a proof from a remote, and pull from it what no node has. */
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { type PlacedFile, PlacedFiles } from "../../remote/support/placed-files.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { examples } from "../../support/long-form.ts";

let cluster: InProcessCluster;
let vault: PlacedFiles;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
  vault = await PlacedFiles.addRemote(cluster);
});

/** The states of the nodes' rows for these files. */
function statesOf(files: readonly PlacedFile[]): readonly string[] {
  const { catalog } = cluster.node(0).replication;
  return files.flatMap(({ record }) =>
    cluster.ids.flatMap((id) => readReplica(catalog, id, record.blob.blobId)?.state ?? []),
  );
}

function untilStates(files: readonly PlacedFile[], expected: readonly string[]): Promise<void> {
  return cluster.until(() => statesOf(files).join() === expected.join(), `rows in the states [${expected.join()}]`);
}

async function depositCold(...sizes: readonly number[]) {
  const placed = await vault.deposit(1, ...sizes);
  await untilStates(placed.files, []);
  cluster.remote.calls.length = 0;
  return placed;
}

const large = 5 << 20;

test("Remote proofs: the copies of one object's files are deleted after one request", async () => {
  const { files, objectId } = await vault.deposit(1, 0, ...Array.from({ length: examples(59, 299) }, () => 100));
  const holders = new Set(files.flatMap(({ record }) => record.holders.map(({ node }) => node)));
  await untilStates(files, []);
  assert.equal(await cluster.blobCount(), 0);
  assert.equal(vault.readsOf(objectId), holders.size);
});

test("Remote holders: counts that change one after another still share their requests", async () => {
  const { files, objectId } = await vault.deposit(2, ...Array.from({ length: 30 }, () => 100));
  const present = files.map(() => "present");
  await untilStates(files, present);
  const records = await Promise.all(files.map(({ name }) => cluster.record(0, name)));
  const changeSlowly = async (replicas: number, states: readonly string[]) => {
    cluster.remote.calls.length = 0;
    for (const { name } of files) {
      await cluster.setReplicas(name, replicas);
      cluster.clock.advance(300);
    }
    await untilStates(files, states);
    return vault.readsOf(objectId);
  };
  const holderCount = new Set(records.map(({ holders }) => holders[0]?.node)).size;
  assert.ok((await changeSlowly(1, [])) <= holderCount);
  assert.ok((await changeSlowly(2, present)) < (2 * files.length) / 3);
});

test("Remote proofs: the remote is not asked while another node keeps a replica", async () => {
  const { files, objectId } = await vault.deposit(2, 1000);
  await untilStates(files, ["present"]);
  assert.equal(vault.readsOf(objectId), 0);
});

for (const sizeBytes of [1000, large])
  test(`Remote proofs: the last copy of ${sizeBytes} B stays if the remote damaged it after the read-back`, async () => {
    const { files, objectId } = await vault.deposit(1, sizeBytes, 1000);
    const [damaged, intact] = files as [PlacedFile, PlacedFile];
    vault.flip(objectId, sizeBytes - 1);
    await untilStates([intact], []);
    await untilStates([damaged], ["present"]);
    assert.partialDeepStrictEqual((await cluster.record(0, damaged.name)).remote, { state: "missing", damaged: true });
    assert.ok((await cluster.retrieve(1, damaged.name)).equals(damaged.bytes));
  });

test("Remote proofs: a hanging remote keeps the last copy, and delays no other deletion", async () => {
  const resume = vault.hang();
  const { files } = await vault.deposit(1, 1000);
  await cluster.deposit(0, "other", someBytes(1000), { replicas: 3 });
  await cluster.setReplicas("other", 1);
  await cluster.untilReplicated("other", 1);
  assert.deepEqual(statesOf(files), ["pendingDeletion"]);
  assert.equal(await cluster.blobCount(), 2);
  resume();
  await untilStates(files, []);
});

test("Remote proofs: a proof does not count if the remote starts to drain while it is read", async () => {
  const { files, objectId } = await vault.deposit(1, 1000);
  cluster.remote.beforeCall = async () => {
    if (vault.readsOf(objectId) === 0) return;
    cluster.remote.beforeCall = undefined;
    await vault.propose({ type: "set-remote", remoteId: vault.id, state: "draining" });
  };
  await cluster.until(() => vault.readsOf(objectId) > 0, "the proof starts");
  await cluster.deposit(0, "other", someBytes(1000), { replicas: 2 });
  await cluster.setReplicas("other", 1);
  await cluster.untilReplicated("other", 1);
  const onDisk = await cluster.blobsOn(cluster.ids.indexOf(files[0]!.record.holders[0]!.node));
  assert.ok(onDisk.some(({ blobId }) => blobId === files[0]!.record.blob.blobId));
});

test("Remote pulls: raising the count brings the files of one object back in batches", async () => {
  const { files, objectId } = await depositCold(...Array.from({ length: 40 }, (_, at) => 1000 + at));
  cluster.remote.faults.set("down", 1);
  for (const { name } of files) await cluster.setReplicas(name, 2);
  const searched = () => cluster.calls.filter(({ type }) => type === "read").length;
  await cluster.until(() => vault.readsOf(objectId) >= 9 && searched() > 0, "the pulls fail and are retried");
  cluster.remote.calls.length = 0;
  cluster.remote.faults.delete("down");
  await untilStates(
    files,
    files.map(() => "present"),
  );
  assert.ok(vault.readsOf(objectId) < files.length / 2, `${vault.readsOf(objectId)} requests`);
  cluster.remote.faults.set("down", 1);
  for (const { name, bytes } of files) assert.deepEqual(await cluster.retrieve(1, name), bytes);
});

test("Remote pulls: a large replica that its only node lost is repaired from the remote", async () => {
  const { name, bytes, files } = await vault.deposit(2, large);
  await untilStates(files, ["present"]);
  const { holders, blob } = await cluster.record(0, name);
  await vault.deleteFromNodes(files);
  cluster.reportLost(holders[0]!.node, { blobId: blob.blobId, how: "gone" });
  await cluster.untilReplicated(name, 1);
  cluster.remote.faults.set("down", 1);
  assert.ok((await cluster.retrieve(1, name)).equals(bytes));
});

test("Remote pulls: a replica comes from the remote while the only node that has one is down", async () => {
  const { name, bytes, files } = await vault.deposit(2, 1000);
  await untilStates(files, ["present"]);
  const down = cluster.ids.indexOf((await cluster.record(0, name)).holders[0]!.node);
  const up = (down + 1) % cluster.nodes.length;
  cluster.takeDown(down);
  const request = { grant: cluster.grant, name: parseFileName(name), preconditions: noPreconditions };
  await cluster.node(up).service.edit({ ...request, metadata: { replicas: 3 } });
  const isRepaired = async () =>
    (await cluster.record(up, name)).holders.some(({ node, state }) => state === "present" && !cluster.isDown(node));
  await cluster.until(isRepaired, "another node has the file");
  cluster.remote.faults.set("down", 1);
  assert.deepEqual(await cluster.retrieve(up, name), bytes);
});

test("Remote pulls: damage is reported and never stored, and the pull succeeds once the remote recovers", async () => {
  const { name, bytes, objectId } = await depositCold(1000);
  vault.flip(objectId, 500);
  await cluster.setReplicas(name, 2);
  await cluster.until(
    async () => (await cluster.record(0, name)).remote?.state === "missing",
    "the damage is reported",
  );
  assert.equal(await cluster.blobCount(), 0);
  vault.flip(objectId, 500);
  await cluster.until(async () => (await cluster.blobCount()) > 0, "a node pulls the file");
  assert.deepEqual(await cluster.retrieve(1, name), bytes);
});

test("Remote pulls: a hanging remote delays no repair from a node", async () => {
  const cold = await depositCold(...Array.from({ length: 5 }, () => large));
  const resume = vault.hang();
  for (const { name } of cold.files) await cluster.setReplicas(name, 3);
  await cluster.until(() => vault.readsOf(cold.objectId) > 0, "a pull hangs");
  await cluster.deposit(0, "other", someBytes(1000), { replicas: 1 });
  await cluster.setReplicas("other", 3);
  await cluster.untilReplicated("other", 3);
  resume();
  await untilStates(
    cold.files,
    [...cold.files, ...cold.files].map(() => "present"),
  );
});

test("Remote pulls: a node without space hands the replica on instead of downloading it", async () => {
  const { name, files, objectId } = await depositCold(1000);
  const { holders } = await cluster.setReplicas(name, 2);
  cluster.freeBytes.set(holders[0]!.node, 0);
  await untilStates(files, ["present"]);
  assert.notEqual((await cluster.record(0, name)).holders[0]?.node, holders[0]!.node);
  assert.equal(vault.readsOf(objectId), 1);
});
