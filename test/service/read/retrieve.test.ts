import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { headerBytes } from "../../support/encoded-replica.ts";
import { grantTo } from "../../support/grants.ts";
import { collect, InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { unreachable } from "../../support/in-process-peers.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";

const sizeBytes = 2_500_000;
const bytes = someBytes(sizeBytes);

const cluster = await InProcessCluster.start({ nodes: 4 });
const record = (await cluster.deposit(0, "file", bytes, { replicas: 3 })).record;
const holders = record.holders.map(({ node }) => cluster.ids.indexOf(node));
const outsider = [0, 1, 2, 3].find((at) => !holders.includes(at)) ?? assert.fail("every node is a holder");
afterEach(() => {
  cluster.onCall = () => undefined;
  cluster.readFailureOffsets.clear();
  for (const at of [0, 1, 2, 3]) cluster.bringUp(at);
});

const ranges = [
  { start: 0, end: sizeBytes },
  { start: 0, end: 0 },
  { start: 0, end: 1 },
  { start: sizeBytes - 1, end: sizeBytes },
  { start: 65_535, end: 65_537 },
  { start: 1_000_001, end: 2_000_003 },
];
for (const range of ranges) {
  test(`Retrieve: [${range.start}, ${range.end}) is the same through every node`, async () => {
    const expected = bytes.subarray(range.start, range.end);
    for (const at of [0, 1, 2, 3])
      assert.ok((await cluster.retrieve(at, "file", range)).equals(expected), `node ${at}`);
  });
}

test("Retrieve: a holder reads from its own disk and calls no peer", async () => {
  cluster.calls.length = 0;
  const [at = -1] = holders;
  await cluster.retrieve(at, "file");
  assert.deepEqual(
    cluster.calls.map(({ to }) => to),
    [cluster.ids[at]],
  );
});

for (const breakAt of [0, 1, 65_536, 777_777, sizeBytes - 1]) {
  test(`Retrieve: if sources fail at byte ${breakAt}, the next source resumes at that byte`, async () => {
    const tried: string[] = [];
    cluster.onCall = ({ type, to }) => {
      if (type !== "read") return;
      tried.push(to);
      // The first two sources fail, the second at the same offset as the first or later.
      if (tried.length <= 2)
        cluster.readFailureOffsets.set(to, Math.min(breakAt + (tried.length - 1) * 100_000, sizeBytes));
    };
    const got = await cluster.retrieve(outsider, "file");
    assert.ok(got.equals(bytes));
    assert.ok(tried.length >= 2, `${tried.length} sources were tried`);
  });
}

test("Retrieve: a long download survives more interruptions than it has sources", async () => {
  let reads = 0;
  cluster.onCall = ({ type, to }) => {
    if (type === "read") cluster.readFailureOffsets.set(to, ++reads * 200_000);
  };
  assert.ok((await cluster.retrieve(outsider, "file")).equals(bytes));
  assert.ok(reads > 10, `${reads} reads`);
});

test("Retrieve: a range read whose source fails resumes at the exact offset", async () => {
  const range = { start: 300_001, end: 2_400_000 };
  let first = true;
  cluster.onCall = ({ type, to }) => {
    if (type === "read" && first) cluster.readFailureOffsets.set(to, 1_234_567);
    first = false;
  };
  assert.ok((await cluster.retrieve(outsider, "file", range)).equals(bytes.subarray(range.start, range.end)));
});

test("Retrieve: nodes that are known to be down are tried last", async () => {
  const [a = -1, b = -1, c = -1] = holders;
  cluster.takeDown(a);
  cluster.takeDown(b);
  cluster.calls.length = 0;
  assert.ok((await cluster.retrieve(outsider, "file")).equals(bytes));
  assert.deepEqual(
    cluster.calls.map(({ to }) => to),
    [cluster.ids[c]],
  );
});

test("Retrieve: if every holder is unreachable, the read fails with not-enough-nodes and says when to retry", async () => {
  cluster.onCall = ({ to }) => {
    throw unreachable(to);
  };
  await assert.rejects(cluster.retrieve(outsider, "file"), {
    code: "not-enough-nodes",
    message: /^no replica can be read now .*: retry the request when (n\d or )+n\d is readable again$/,
  });
});

test("Retrieve: if every holder fails mid-stream, the iteration throws after yielding the valid bytes", async () => {
  for (const at of holders) cluster.readFailureOffsets.set(cluster.node(at).id, 1_000_000);
  const retrieval = await cluster.node(outsider).service.retrieve(cluster.grant, parseFileName("file"));
  const got: Uint8Array[] = [];
  const reading = (async () => {
    for await (const chunk of retrieval.read({ start: 0, end: sizeBytes }, new AbortController().signal))
      got.push(Buffer.from(chunk));
  })();
  await assert.rejects(reading, { code: "not-enough-nodes" });
  assert.ok(Buffer.concat(got).equals(bytes.subarray(0, 1_000_000)));
});

test("Retrieve: an abort stops the read, and no further source is tried", async () => {
  const stop = new AbortController();
  const retrieval = await cluster.node(outsider).service.retrieve(cluster.grant, parseFileName("file"));
  cluster.calls.length = 0;
  cluster.onCall = ({ to }) => {
    stop.abort();
    throw unreachable(to);
  };
  await assert.rejects(collect(retrieval.read({ start: 0, end: sizeBytes }, stop.signal)));
  assert.equal(cluster.calls.length, 1);
});

test("Retrieve: damaged bytes are never returned, and are read from another replica instead", async () => {
  const { record: damaged } = await cluster.deposit(0, "damaged", bytes, { replicas: 3 });
  const at = cluster.ids.indexOf(damaged.holders[0]?.node ?? assert.fail("no holder"));
  flipReplicaByte(await locateBlob(cluster.node(at).dataDir, damaged.blob.blobId), headerBytes + 1_200_000);
  assert.ok((await cluster.retrieve(at, "damaged")).equals(bytes));
});

test("Retrieve: if one holder is unreachable and the other replicas are gone, the error names the node to wait for", async () => {
  const { record: lost } = await cluster.deposit(0, "lost", someBytes(1000), { replicas: 3 });
  const [silent, ...others] = lost.holders.map(({ node }) => node);
  assert.ok(silent);
  for (const node of others) await cluster.holder(node).discard([lost.blob.blobId]);
  cluster.onCall = ({ to }) => {
    if (to === silent) throw unreachable(to);
  };
  const away = cluster.ids.findIndex((id) => id !== silent);
  await assert.rejects(cluster.retrieve(away, "lost"), {
    code: "not-enough-nodes",
    message: new RegExp(`n\\d: gone.*: retry the request when ${silent} is readable again$`),
  });
  cluster.onCall = () => undefined;
  await cluster.holder(silent).discard([lost.blob.blobId]);
  await assert.rejects(cluster.retrieve(away, "lost"), {
    code: "file-lost",
    message: /^every replica is damaged or gone \(.*n\d: gone\): deposit the file again$/,
  });
});

test("Retrieve: a file is not reported as lost while a member outside its placement is unreachable", async () => {
  const { record } = await cluster.deposit(0, "moved", someBytes(1000), { replicas: 1 });
  const [holder] = record.holders;
  const [silent, coordinator] = cluster.ids.filter((id) => id !== holder?.node);
  assert.ok(holder && silent && coordinator);
  await cluster.holder(holder.node).discard([record.blob.blobId]);
  cluster.onCall = ({ to }) => {
    if (to === silent) throw unreachable(to);
  };
  await assert.rejects(cluster.retrieve(cluster.ids.indexOf(coordinator), "moved"), {
    code: "not-enough-nodes",
    message: new RegExp(`retry the request when ${silent} is readable again$`),
  });
});

test("Retrieve: another client's file is indistinguishable from a missing file", async () => {
  const { client } = await cluster.node(0).service.registerClient("other");
  for (const at of [0, 1]) {
    const { service } = cluster.node(at);
    const foreign = await failure(service.retrieve(grantTo(client), parseFileName("file")));
    const missing = await failure(service.retrieve(grantTo(client), parseFileName("no such file")));
    assert.deepEqual([foreign.code, foreign.message], [missing.code, missing.message]);
    assert.equal(foreign.code, "file-not-found");
  }
});

test("Retrieve: if the file is replaced and its blob deleted before the first byte, the reader is told to retry", async () => {
  await cluster.deposit(0, "swept", bytes, { replicas: 2 });
  const retrieval = await cluster.node(0).service.retrieve(cluster.grant, parseFileName("swept"));
  await cluster.deposit(0, "swept", someBytes(10));
  for (const { holder } of cluster.nodes) await holder.discard([retrieval.record.blob.blobId]);
  await assert.rejects(collect(retrieval.read({ start: 0, end: sizeBytes }, new AbortController().signal)), {
    code: "not-enough-nodes",
    message: /replaced or removed during the read/,
  });
});

async function failure(promise: Promise<unknown>): Promise<Error & { code: string }> {
  return promise.then(
    () => assert.fail("the call did not fail"),
    (error) => error,
  );
}
