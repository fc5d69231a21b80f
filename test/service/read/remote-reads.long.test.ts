/** Reads of files that have a replica on a remote, which may be slow, down or wrong. */
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { slotsPerRemote, waitersPerRemote } from "../../../node/maintenance/remote-read-slots.ts";
import { dataKey } from "../../../node/remote/layout.ts";
import { PlacedFiles } from "../../remote/support/placed-files.ts";
import { collect, InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

let cluster: InProcessCluster;
let vault: PlacedFiles;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3 }, t);
  vault = await PlacedFiles.addRemote(cluster);
});

async function startRead(at: number, name: string) {
  const retrieval = await cluster.node(at).service.retrieve(cluster.grant, parseFileName(name));
  return retrieval.read({ start: 0, end: retrieval.record.blob.sizeBytes }, new AbortController().signal);
}

test("Remote reads: every node serves a cold file and its ranges with one request each, and asks no node", async () => {
  const { files, objectId } = await vault.depositCold(1, 0, 300_000);
  cluster.calls.length = 0;
  for (const [at, { name, bytes }] of files.entries()) assert.deepEqual(await cluster.retrieve(at, name), bytes);
  const { name, bytes } = files[2]!;
  for (const [start, end] of [
    [0, 1],
    [65_535, 65_537],
    [131_072, 300_000],
  ] as const)
    assert.deepEqual(await cluster.retrieve(1, name, { start, end }), bytes.subarray(start, end));
  assert.equal(vault.readsOf(objectId), 5);
  assert.deepEqual(cluster.calls, []);
});

test("Remote reads: a node's replica is preferred, and the remote continues where it fails", async () => {
  const { name, bytes, objectId } = await vault.deposit(2, 3_000_000);
  const holder = (await cluster.record(0, name)).holders[0]!.node;
  const coordinator = cluster.ids.findIndex((id) => id !== holder);
  assert.ok((await cluster.retrieve(coordinator, name)).equals(bytes));
  assert.equal(vault.readsOf(objectId), 0);
  // Only a read that resumes gets past this damage.
  vault.flip(objectId, 0);
  cluster.readFailureOffsets.set(holder, 1_500_000);
  assert.ok((await cluster.retrieve(coordinator, name)).equals(bytes));
  assert.equal(vault.readsOf(objectId), 1);
});

test("Remote reads: a read finds a file that went cold after its record was read", async () => {
  const [name, bytes] = ["photos/late", someBytes(1000)];
  const { record } = await cluster.deposit(0, name, bytes, { replicas: 1 });
  const chunks = await startRead(1, name);
  await vault.pack([{ name, bytes, record }]);
  await vault.deleteFromNodes([{ name, bytes, record }]);
  assert.deepEqual(await collect(chunks), bytes);
});

test("Remote reads: a read follows a repack, and reports no damage", async () => {
  const { name, bytes, files, objectId } = await vault.depositCold(200_000);
  const chunks = await startRead(1, name);
  await vault.pack(files, objectId);
  assert.ok((await collect(chunks)).equals(bytes));
  assert.equal((await cluster.record(0, name)).remote?.state, "present");
});

for (const fault of ["down", "throttling", "refusing"] as const)
  test(`Remote reads: a remote that is ${fault} is named in a retryable error, and nothing counts as lost`, async () => {
    const { name, bytes } = await vault.depositCold(1000);
    cluster.remote.faults.set(fault, 1);
    const message = /^no replica can be read now \(remote vault: [^,]+\): retry .* remote vault is readable again$/;
    await assert.rejects(cluster.retrieve(1, name), { code: "not-enough-nodes", message });
    assert.equal((await cluster.record(0, name)).remote?.state, "present");
    cluster.remote.faults.clear();
    assert.deepEqual(await cluster.retrieve(1, name), bytes);
  });

for (const fault of ["wrong", "old", "truncated"] as const)
  test(`Remote reads: one ${fault} answer costs a second request, and is not reported`, async () => {
    const { name, bytes, objectId } = await vault.depositCold(300_000);
    cluster.remote.beforeCall = () => void cluster.remote.faults.set(fault, vault.readsOf(objectId) === 1 ? 1 : 0);
    assert.ok((await cluster.retrieve(1, name)).equals(bytes));
    assert.equal(vault.readsOf(objectId), 2);
    assert.equal((await cluster.record(0, name)).remote?.state, "present");
  });

test("Remote reads: lasting damage ends the read before the wrong block, is reported, and may still pass", async () => {
  const { name, bytes, objectId } = await vault.depositCold(300_000);
  vault.flip(objectId, 200_000);
  const received: Buffer[] = [];
  const read = async () => {
    for await (const chunk of await startRead(1, name)) received.push(Buffer.from(chunk));
  };
  await assert.rejects(read, { code: "file-lost", message: /remote vault: damaged/ });
  assert.ok(Buffer.concat(received).equals(bytes.subarray(0, 3 * 65_536)));
  assert.partialDeepStrictEqual((await cluster.record(0, name)).remote, { state: "missing", damaged: true });
  vault.flip(objectId, 200_000);
  assert.ok((await cluster.retrieve(2, name)).equals(bytes));
});

test("Remote reads: objects that the remote swapped are not served", async () => {
  const [one, other] = [await vault.depositCold(1000), await vault.depositCold(1000)];
  cluster.remote.objects.set(dataKey(one.objectId), cluster.remote.objects.get(dataKey(other.objectId))!);
  await assert.rejects(cluster.retrieve(0, one.name), { code: "file-lost" });
});

test("Remote reads: a file that the remote lost is not lost while a node that has it is down", async () => {
  const { name, record } = await vault.deposit(2, 1000);
  const holder = cluster.ids.indexOf((await cluster.record(0, name)).holders[0]!.node);
  for (const node of cluster.nodes.toSpliced(holder, 1)) await node.holder.discard([record.blob.blobId]);
  cluster.remote.objects.clear();
  cluster.takeDown(holder);
  await assert.rejects(cluster.retrieve((holder + 1) % 3, name), { code: "not-enough-nodes" });
});

test("Remote reads: a hanging remote holds a bounded number of reads, and delays no deposit and no other read", async () => {
  const { name, bytes, objectId } = await vault.depositCold(1000);
  const resume = vault.hang();
  const admitted = (slotsPerRemote + waitersPerRemote) / 2;
  const reads = Array.from({ length: admitted }, () => cluster.retrieve(0, name));
  const refused = assert.rejects(cluster.retrieve(0, name), {
    code: "not-enough-nodes",
    message: /vault: too many reads/,
  });
  await cluster.pass(3000);
  await refused;
  const fresh = someBytes(200_000);
  await cluster.deposit(0, "photos/fresh", fresh);
  assert.ok((await cluster.retrieve(0, "photos/fresh")).equals(fresh));
  assert.equal(vault.readsOf(objectId), slotsPerRemote / 2);
  resume();
  for (const read of await Promise.all(reads)) assert.deepEqual(read, bytes);
});

test("Remote reads: after a timeout the next reads fail at once, for a few seconds", async () => {
  const { name, bytes, objectId } = await vault.depositCold(1000);
  cluster.remote.beforeCall = () => {
    cluster.clock.advance(20_000);
    throw new DepositoError("remote-unreachable", "no response");
  };
  for (let read = 0; read < 3; read++)
    await assert.rejects(cluster.retrieve(0, name), /remote vault: down or too slow/);
  assert.equal(vault.readsOf(objectId), 1);
  cluster.remote.beforeCall = undefined;
  cluster.clock.advance(5000);
  assert.deepEqual(await cluster.retrieve(0, name), bytes);
});

test("Remote reads: a reader that stops early frees its slot", async () => {
  const { name, bytes } = await vault.depositCold(100_000);
  for (let read = 0; read < slotsPerRemote; read++) for await (const _ of await startRead(0, name)) break;
  assert.ok((await cluster.retrieve(0, name)).equals(bytes));
});
