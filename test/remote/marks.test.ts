import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { systemClock } from "../../node/base/clock.ts";
import type { ClusterId } from "../../node/base/ids.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { encodeKeyring, newestKey, newKeyring } from "../../node/remote/format/keyring.ts";
import { openStream, sealStream } from "../../node/remote/format/sealed-stream.ts";
import { OpenRemote } from "../../node/remote/open-remote.ts";
import { readOwner } from "../../node/remote/owner.ts";
import { RemoteTraffic } from "../../node/remote/traffic.ts";
import { bytesOf } from "./support/bytes.ts";
import { MemoryRemote } from "./support/memory-remote.ts";
import { MemoryMarkLog } from "./support/ownership.ts";

const { signal } = new AbortController();
const foreign = { code: "remote-foreign" };
const newId = () => systemRandom.uuid() as ClusterId;

/** A cluster that has written its first two marks. */
async function start() {
  const [store, keys, id] = [new MemoryRemote(), newKeyring(systemRandom), newId()];
  const cluster = (log: MemoryMarkLog, clusterId = id, takeOverFrom?: ClusterId) => {
    const traffic = new RemoteTraffic(systemClock);
    const options = { store, traffic, keys, clusterId, takeOverFrom, clock: systemClock, random: systemRandom };
    const remote = new OpenRemote(options);
    return {
      log,
      remote,
      traffic,
      check: () => remote.requireOwner(log, signal),
      takeOver: () => remote.takeOver(log, signal),
    };
  };
  const original = cluster(new MemoryMarkLog());
  await original.check();
  await original.check();
  original.log.causes = [];
  const writes = async (work: () => Promise<unknown>) => {
    store.calls.length = 0;
    await work();
    return store.calls.filter(({ method }) => method !== "get" && method !== "list").length;
  };
  return { store, keys, id, cluster, original, writes };
}

test("Marks: the one of two copies that advances first stays the owner, and the other only objects, once", async () => {
  const { store, cluster, original, writes } = await start();
  const copy = cluster(original.log.copy());
  await original.check();
  assert.equal(await writes(() => assert.rejects(copy.check(), { ...foreign, message: /another server/ })), 1);
  store.objects.delete("owner");
  assert.equal(await writes(() => assert.rejects(copy.check(), foreign)), 0);
  await original.check();
  const keys = [`marks/${original.log.mark?.name}`, "marks/objection-0", "owner"];
  assert.deepEqual([[...store.objects.keys()].sort(), original.log.isContested], [keys, true]);
});

test("Marks: an objection to a full remote takes the room of the reserve, and of nothing else", async (t) => {
  const { store, cluster, original } = await start();
  const copy = cluster(original.log.copy());
  await copy.check();
  const reserve = `reserve/${systemRandom.uuid()}`;
  for (const key of [reserve, "data/object"]) store.objects.set(key, Buffer.alloc(10));
  store.faults.set("full", 1);
  const remove = store.delete.bind(store);
  t.mock.method(store, "delete", (keys: string[]) => remove(keys, signal).then(() => store.faults.clear()));
  await assert.rejects(original.check(), foreign);
  const keys = ["data/object", `marks/${copy.log.mark?.name}`, "marks/objection-0", "owner"];
  assert.deepEqual([...store.objects.keys()].sort(), keys);
});

test("Marks: a mark that another node writes during a take-over does not make the cluster a copy", async (t) => {
  const { store, cluster, original } = await start();
  const { log } = original;
  store.faults.set("full", 1);
  await assert.rejects(original.check(), { code: "remote-full" });
  store.faults.clear();
  const delayed = `marks/${log.mark?.name}`;
  const record = log.record.bind(log);
  t.mock.method(log, "record").mock.mockImplementationOnce(async (...args) => {
    await record(...args);
    store.objects.set(delayed, Buffer.alloc(0));
    await original.check();
  });
  await cluster(log).takeOver();
  assert.equal(log.wasForeign(), false);
});

test("Marks: a take-over is a proof, voids the objections, and draws no new one", async () => {
  const { cluster, original, writes } = await start();
  const copy = cluster(original.log.copy());
  await copy.check();
  await assert.rejects(original.check(), foreign);
  await original.takeOver();
  assert.equal(await writes(() => assert.rejects(copy.check(), foreign)), 0);
  await original.check();
  assert.deepEqual([original.log.isContested, original.log.isProven, copy.log.isProven], [false, true, false]);
});

test("Marks: a take-over starts its era even if a check advances the mark meanwhile", async () => {
  const { store, original } = await start();
  store.objects.set("marks/objection-0", Buffer.alloc(0));
  const { log } = original;
  const record = log.record.bind(log);
  log.record = async (...args) => {
    log.record = record;
    await original.check();
    await record(...args);
  };
  await original.takeOver();
  log.isContested = false;
  await original.check();
  assert.equal(log.isContested, false);
});

test("Marks: a restored cluster has no proof, and a predecessor that was only quiet objects", async () => {
  const { id, cluster, original } = await start();
  const restored = cluster(original.log.copy(), newId(), id);
  await restored.check();
  await assert.rejects(original.check(), foreign);
  await restored.check();
  assert.deepEqual([restored.log.isProven, restored.log.isContested], [false, true]);
});

test("Marks: the owner replaces a damaged `owner`, but a copy leaves it and reports that", async () => {
  const { store, keys, id, cluster, original } = await start();
  const copy = cluster(original.log.copy());
  await original.check();
  store.objects.get("owner")?.fill(0, 40, 50);
  await assert.rejects(copy.check(), { code: "remote-damaged" });
  assert.equal(copy.traffic.failure, "remote-damaged");
  await original.check();
  assert.deepEqual(await readOwner(store, newestKey(keys), signal), { clusterId: id, keys });
});

test("Marks: another owner neither hides that the remote is down, nor is forgotten over it", async () => {
  const { store, cluster, original } = await start();
  await cluster(original.log.copy()).takeOver();
  await assert.rejects(original.check(), foreign);
  store.faults.set("down", 1);
  await assert.rejects(original.check());
  assert.equal(original.traffic.failure, "remote-unreachable");
  store.faults.clear();
  await original.remote.findOwner(signal);
  assert.equal(original.traffic.failure, "remote-foreign");
});

test("Marks: releases 0.4 and 0.5 find another cluster in `owner` before the first write", async () => {
  const { store, keys, id, original } = await start();
  const asTheyReadIt = async () => {
    const sealed = store.objects.get("owner")?.subarray(0, -32) ?? assert.fail();
    const { clusterId, keys: text } = JSON.parse((await bytesOf(openStream(keys, "owner", [sealed]))).toString());
    assert.equal(text, encodeKeyring(keys));
    return clusterId === id ? "own" : "foreign";
  };
  const plain = Buffer.from(JSON.stringify({ clusterId: id, keys: encodeKeyring(keys) }));
  const theirs = await bytesOf(sealStream(keys, "owner", [plain], systemRandom));
  store.objects.set("owner", Buffer.concat([theirs, hash("sha256", theirs, "buffer")]));
  assert.equal(await asTheyReadIt(), "own");
  await original.check();
  assert.equal(await asTheyReadIt(), "foreign");
  assert.equal((await readOwner(store, newestKey(keys), signal))?.clusterId, id);
});

test("Marks: of two copies that advance at once, one remains", async () => {
  const { cluster, original } = await start();
  const both = [original, cluster(original.log.copy())];
  await Promise.allSettled(both.map(({ check }) => check()));
  for (const { log } of both) log.isChanged = false;
  const results = await Promise.allSettled(both.map(({ check }) => check()));
  assert.deepEqual(results.map(({ status }) => status).sort(), ["fulfilled", "rejected"]);
});

test("Marks: an idle cluster only reads, and a mark that arrives late changes nothing", async () => {
  const { store, original, writes } = await start();
  const late = `marks/${original.log.mark?.name}`;
  for (let count = 0; count < 2; count++) await original.check();
  store.objects.set(late, Buffer.alloc(0));
  original.log.isChanged = false;
  assert.equal(await writes(original.check), 0);
});

test("Marks: a full remote gives up its reserve for a mark, and is not owned until the mark is written", async () => {
  const { store, original } = await start();
  const reserve = `reserve/${systemRandom.uuid()}`;
  store.faults.set("full", 1);
  for (let count = 0; count < 3; count++) await assert.rejects(original.check(), { code: "remote-full" });
  store.objects.set(reserve, Buffer.alloc(1));
  store.beforeCall = () => void store.faults.set("full", Number(store.objects.has(reserve)));
  original.log.isChanged = false;
  await original.check();
  assert.deepEqual([original.log.causes, store.objects.has(`marks/${original.log.mark?.name}`)], [["change"], true]);
});

test("Marks: a remote that has lost its owner or its mark is claimed again, as a loss", async () => {
  for (const lost of [/^owner/, /^marks/]) {
    const { store, original } = await start();
    original.log.isChanged = false;
    for (const key of store.objects.keys()) if (lost.test(key)) store.objects.delete(key);
    for (let count = 0; count < 2; count++) await original.check();
    assert.deepEqual([original.log.causes, store.objects.size], [["loss"], 2]);
  }
});

test("Marks: a remote that is rolled back by one mark has had a loss", async () => {
  const { store, original } = await start();
  const before = new Map(store.objects);
  await original.check();
  store.objects.clear();
  for (const [key, bytes] of before) store.objects.set(key, bytes);
  await original.check();
  assert.deepEqual(original.log.causes, ["change", "loss"]);
});

test("Marks: a copy takes over when told to, and the original can take the remote back", async () => {
  const { cluster, original } = await start();
  const copy = cluster(original.log.copy());
  await original.check();
  await copy.takeOver();
  await assert.rejects(original.check(), foreign);
  await copy.check();
  await original.takeOver();
  await assert.rejects(copy.check(), foreign);
});

test("Marks: a cluster that was replaced does not claim the remote when its successor has emptied it", async () => {
  const { store, cluster, original, writes } = await start();
  await cluster(original.log.copy()).takeOver();
  await assert.rejects(original.check(), foreign);
  store.objects.clear();
  assert.equal(await writes(() => assert.rejects(original.check(), foreign)), 0);
  await original.takeOver();
  await original.check();
});

test("Marks: a restored cluster replaces its predecessor once, and its own copy does not replace it", async () => {
  const { store, id, cluster, original } = await start();
  const restoredId = newId();
  const [restored, twin] = [1, 2].map(() => cluster(original.log.copy(), restoredId, id));
  const fromFile = cluster(original.log.copy(), newId());
  store.objects.delete("owner");
  await assert.rejects(fromFile.check(), foreign);
  await restored?.check();
  for (const other of [original, twin]) await assert.rejects(async () => other?.check(), foreign);
  assert.deepEqual(restored?.log.causes, ["take-over"]);
});

test("Marks: one from before the marks only objects, and a read-only cluster writes nothing", async () => {
  const { store, cluster, original, writes } = await start();
  const old = cluster(new MemoryMarkLog());
  assert.equal(await writes(() => assert.rejects(old.check(), { ...foreign, message: /--take-over/ })), 1);
  store.objects.clear();
  original.log.readOnly = true;
  assert.equal(await writes(() => assert.rejects(original.check(), { ...foreign, message: /--read-only/ })), 0);
});

test("Marks: of two copies that probe at once, each lists once, and the loser objects at its next probe", async () => {
  const { store, cluster, original } = await start();
  await original.check();
  const both = [original, cluster(original.log.copy())];
  const probe = () => Promise.allSettled(both.map(({ remote, log }) => remote.probeOwner(log, signal)));
  store.calls.length = 0;
  await probe();
  assert.equal(store.calls.filter(({ method }) => method === "list").length, 2);
  const results = await probe();
  assert.deepEqual(results.map(({ status }) => status).sort(), ["fulfilled", "rejected"]);
  const winner = both.find(({ log }) => !log.wasForeign());
  assert.deepEqual([...store.objects.keys()].sort(), [`marks/${winner?.log.mark?.name}`, "marks/objection-0", "owner"]);
});
