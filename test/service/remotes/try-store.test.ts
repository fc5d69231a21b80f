import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { WrongSetting } from "../../../node/remote/wrong-setting.ts";
import { MemoryRemote, type RemoteCall } from "../../remote/support/memory-remote.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const offsite = {
  name: "offsite",
  url: "http://store.test",
  bucket: "bucket",
  prefix: "",
  credentials: { accessKeyId: "the-key-id", secretAccessKey: "the-secret" },
};
const denied = new DepositoError("remote-refused", "AccessDenied");

async function start(options: Partial<Parameters<typeof InProcessCluster.start>[0]> = {}) {
  const cluster = await InProcessCluster.start({ nodes: 1, ...options });
  return { cluster, store: cluster.remote, remotes: cluster.node(0).service.remotes };
}

function refuse(store: MemoryRemote, ...methods: RemoteCall["method"][]): void {
  store.beforeCall = ({ method }) => {
    if (methods.includes(method)) throw denied;
  };
}

/** Calls `meet` before a part of 24 MiB or more is stored. */
function onLargePart(store: MemoryRemote, meet: (signal: AbortSignal) => void): void {
  store.putPart = async (key, uploadId, number, bytes, signal) => {
    if (bytes.length >= 24 << 20) meet(signal);
    return await MemoryRemote.prototype.putPart.call(store, key, uploadId, number, bytes, signal);
  };
}

const leftovers = ({ objects, uploads }: MemoryRemote) => [...objects.keys(), ...uploads.keys()];

test("Trial: a refused request is named with its IAM action, and nothing is left behind", async () => {
  const { store, remotes } = await start();
  for (const [methods, step, action] of [
    [["put"], "write a test object", "PutObject"],
    [["get"], "read the test object", "GetObject"],
    [["list"], "list the prefix", "ListBucket"],
    [["listUploads"], "list multipart uploads", "ListBucketMultipartUploads"],
    [["beginUpload"], "begin a multipart upload", "PutObject"],
    [["putPart"], "upload a part", "PutObject"],
    [["listParts"], "list an upload's parts", "ListMultipartUploadParts"],
    [["listParts", "abortUpload"], "list an upload's parts", "ListMultipartUploadParts"],
    [["completeUpload"], "complete a multipart upload", "PutObject"],
    [["abortUpload"], "abort a multipart upload", "AbortMultipartUpload"],
  ] as const) {
    refuse(store, ...methods);
    await assert.rejects(remotes.add(offsite), {
      code: "remote-unusable",
      message: `cannot ${step} (which needs s3:${action}): AccessDenied`,
    });
    assert.deepEqual(leftovers(store), [], step);
  }
});

test("Trial: a store must be able to say that an object is missing", async () => {
  const { store, remotes } = await start();
  store.beforeCall = ({ method, key }) => {
    if (method === "get" && !store.objects.has(key)) throw denied;
  };
  await assert.rejects(remotes.add(offsite), { message: /^cannot learn that an object is missing .*s3:ListBucket/ });
});

test("Trial: a write whose response is lost, or that meets the deadline, leaves nothing behind", async () => {
  const { cluster, store, remotes } = await start();
  store.faults.set("lost-response", 1);
  await assert.rejects(remotes.add(offsite), { message: /^cannot write a test object: / });
  store.faults.clear();
  store.beforeCall = ({ method }) => {
    if (method === "putPart") cluster.clock.advance(20_000);
  };
  await assert.rejects(remotes.add(offsite), { message: /^cannot upload a part: .* within 20 s/ });
  assert.deepEqual(leftovers(store), []);
});

test("Trial: a store that refuses a request of the largest size fails, and a slow one passes", async () => {
  const { cluster, store, remotes } = await start();
  onLargePart(store, () => {
    throw new DepositoError("remote-refused", "too large");
  });
  await assert.rejects(remotes.add(offsite), { message: "cannot send a request of 24 MiB: too large" });
  assert.deepEqual(leftovers(store), []);
  onLargePart(store, (signal) => {
    cluster.clock.advance(4000);
    assert.ok(signal.aborted);
  });
  await remotes.add(offsite);
  assert.match(leftovers(store).join(), /^owner,marks\/[^,]*$/);
});

test("Trial: a bucket that keeps versions is accepted and reported, also to a retry", async () => {
  const { store, remotes } = await start();
  store.keepsVersions = true;
  const context = { key: randomUUID() };
  assert.equal((await remotes.add(offsite, context)).keepsVersions, true);
  assert.equal((await remotes.add(offsite, context)).keepsVersions, true);
});

test("Trial: a key in use that lacks a right for uploads does not block other changes", async () => {
  const { store, remotes } = await start();
  await remotes.add(offsite);
  refuse(store, "listUploads", "listParts", "abortUpload");
  assert.equal((await remotes.set("offsite", { region: "eu-west-1" })).record.region, "eu-west-1");
});

test("Trial: a wrong setting is named first, before anything is written", async () => {
  const { store, remotes } = await start();
  store.beforeCall = ({ method }) => {
    if (method === "list" || method === "delete") throw new WrongSetting("remote-refused", "the address is wrong");
  };
  await assert.rejects(remotes.add(offsite), { code: "remote-unusable", message: "the address is wrong" });
  assert.deepEqual(leftovers(store), []);
});

test("Trial: the key chain that a removal by release 0.9 leaves does not block the prefix", async () => {
  const { store, remotes } = await start();
  await store.put("key-chain", Buffer.alloc(64), new AbortController().signal);
  await remotes.add(offsite);
});

test("Trial: a test object that an earlier try left in a subfolder does not block the prefix", async () => {
  const { store, remotes } = await start();
  const { signal } = new AbortController();
  for (const name of [randomUUID(), "results.txt"]) await store.put(`bucket/probe-${name}`, Buffer.alloc(64), signal);
  await assert.rejects(remotes.add(offsite), { message: /other objects, such as "bucket\/probe-results/ });
  store.objects.delete("bucket/probe-results.txt");
  await remotes.add(offsite);
});
