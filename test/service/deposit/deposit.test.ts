import assert from "node:assert/strict";
import { test } from "node:test";
import { markTransient } from "../../../node/base/transient-buffers.ts";
import { grantTo } from "../../support/grants.ts";
import { chunksOf, InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { unreachable } from "../../support/in-process-peers.ts";
import { sha256Of } from "../../support/sha256.ts";

const cluster = await InProcessCluster.start({ nodes: 3, limits: { maxFileBytes: 10_000_000 } });

const sizes = [0, 1, 65_535, 65_536, 65_537, 262_144, 3_000_001];

for (const sizeBytes of sizes) {
  for (const declared of [true, false]) {
    test(`Deposit: ${sizeBytes} bytes, ${declared ? "declared" : "chunked"}, are read back from every node`, async () => {
      const name = `sizes/${sizeBytes}-${declared}`;
      const bytes = someBytes(sizeBytes);
      const more = declared ? {} : { declaredBytes: undefined };
      const { outcome, record } = await cluster.deposit(1, name, bytes, { replicas: 2, ...more });
      assert.equal(outcome, "created");
      assert.equal(record.blob.sizeBytes, sizeBytes);
      assert.equal(record.blob.sha256, sha256Of(bytes));
      assert.deepEqual(
        record.holders.map(({ state }) => state),
        ["present", "present"],
      );
      for (const at of [0, 1, 2])
        assert.ok((await cluster.retrieve(at, name)).equals(bytes), `read through node ${at}`);
    });
  }
}

for (const replicas of [1, 2, 3]) {
  test(`Deposit: ${replicas} replicas are durable on exactly ${replicas} nodes when the deposit returns`, async () => {
    const { record } = await cluster.deposit(0, `counts/${replicas}`, someBytes(100_000), { replicas });
    assert.equal(record.holders.length, replicas);
    for (const [at, id] of cluster.ids.entries()) {
      const isHolder = record.holders.some(({ node, state }) => node === id && state === "present");
      const isOnDisk = (await cluster.blobsOn(at)).some(({ blobId }) => blobId === record.blob.blobId);
      assert.equal(isOnDisk, isHolder, `on the disk of ${id}`);
    }
  });
}

test("Deposit: identical bytes leave a file unchanged, except that a large body that was received replaces the blob", async () => {
  for (const sizeBytes of [100, 100_000]) {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, `again/${sizeBytes}`, bytes, { replicas: 2 });
    const again = await cluster.deposit(1, `again/${sizeBytes}`, bytes);
    assert.equal(again.outcome, "unchanged");
    const { blob, holders } = sizeBytes === 100 ? record : again.record;
    assert.deepEqual(again.record, { ...record, blob, holders });
  }
});

test("Deposit: identical small bytes with a different replica count change the count and are not stored again", async () => {
  const bytes = someBytes(1000);
  await cluster.deposit(0, "recounted", bytes, { replicas: 1 });
  cluster.calls.length = 0;
  const { outcome, record } = await cluster.deposit(0, "recounted", bytes, { replicas: 2 });
  assert.equal(outcome, "replicas-changed");
  assert.deepEqual(
    record.holders.map(({ state }) => state),
    ["present", "missing"],
  );
  assert.deepEqual(
    [...new Set(cluster.calls.map(({ type }) => type))],
    ["read"],
    "the only calls check that the replicas exist",
  );
});

test("Deposit: identical bytes are acknowledged before a client that expects 100-continue sends them", async () => {
  const bytes = someBytes(500_000);
  await cluster.deposit(0, "expected", bytes, { replicas: 1 });
  for (const declaredBytes of [bytes.length, undefined]) {
    const { outcome } = await cluster.deposit(2, "expected", bytes, {
      declaredBytes,
      declaredSha256: sha256Of(bytes),
      expectsContinue: true,
      body: unreadable(),
      sendContinue: () => assert.fail("the body was requested"),
    });
    assert.equal(outcome, "unchanged");
  }
});

test("Deposit: a client that expects 100-continue is asked exactly once for new bytes", async () => {
  const bytes = someBytes(500_000);
  let requested = 0;
  const { outcome } = await cluster.deposit(2, "asked", bytes, {
    declaredSha256: sha256Of(bytes),
    expectsContinue: true,
    sendContinue: () => {
      requested += 1;
    },
  });
  assert.equal(outcome, "created");
  assert.equal(requested, 1);
});

test("Deposit: a declared digest that matches the existing file is still checked against the body", async () => {
  const bytes = someBytes(1000);
  await cluster.deposit(0, "stale-digest", bytes);
  await assert.rejects(cluster.deposit(0, "stale-digest", someBytes(1000), { declaredSha256: sha256Of(bytes) }), {
    code: "digest-mismatch",
  });
});

test("Deposit: a wrong digest or size stores nothing, for small and large bodies", async () => {
  for (const sizeBytes of [1000, 300_000]) {
    const bytes = someBytes(sizeBytes);
    const before = await cluster.blobCount();
    const refused = (more: Parameters<InProcessCluster["deposit"]>[3]) => cluster.deposit(0, "wrong", bytes, more);
    await assert.rejects(refused({ declaredSha256: sha256Of(someBytes(1)) }), { code: "digest-mismatch" });
    await assert.rejects(refused({ declaredBytes: sizeBytes + 1 }), { code: "size-mismatch" });
    await assert.rejects(refused({ declaredBytes: sizeBytes - 1 }), { code: "size-mismatch" });
    assert.equal(await cluster.blobCount(), before);
    await assert.rejects(cluster.record(0, "wrong"), { code: "file-not-found" });
  }
});

test("Deposit: a declared size above the limit is refused before the body is requested", async () => {
  const sendContinue = () => assert.fail("the body was requested");
  await assert.rejects(cluster.deposit(0, "huge", someBytes(1), { declaredBytes: 10_000_001, sendContinue }), {
    code: "file-too-large",
  });
});

test("Deposit: a chunked body is refused as soon as it exceeds the limit, and nothing is kept", async () => {
  const blobsBefore = await cluster.blobCount();
  let sent = 0;
  async function* endless() {
    for (;;) {
      sent += 65_536;
      yield someBytes(65_536);
    }
  }
  await assert.rejects(cluster.deposit(0, "endless", someBytes(0), { declaredBytes: undefined, body: endless() }), {
    code: "file-too-large",
  });
  assert.ok(sent <= 10_000_000 + 2 * 65_536, `${sent} bytes were read`);
  assert.equal(await cluster.blobCount(), blobsBefore);
});

test("Deposit: an invalid replica count is refused with the valid range, before the body is requested", async () => {
  const sendContinue = () => assert.fail("the body was requested");
  for (const replicas of [0, -1, 1.5, 4, 1e9, Number.NaN]) {
    await assert.rejects(cluster.deposit(0, "counted", someBytes(1), { replicas, sendContinue }), {
      code: "replicas-out-of-range",
      message: /1 to 3/,
    });
  }
});

test("Deposit: a failed precondition is reported before the body is requested", async () => {
  const { record } = await cluster.deposit(0, "guarded", someBytes(10));
  const sendContinue = () => assert.fail("the body was requested");
  const ifNoneMatch = { type: "any" } as const;
  const ifMatch = { type: "tags", tags: ['"other"'] } as const;
  const guarded = (preconditions: object) => {
    const both = { ifMatch: undefined, ifNoneMatch: undefined, ...preconditions };
    return cluster.deposit(0, "guarded", someBytes(10), { preconditions: both, sendContinue });
  };
  await assert.rejects(guarded({ ifNoneMatch }), { code: "precondition-failed" });
  await assert.rejects(guarded({ ifMatch }), { code: "precondition-failed" });
  assert.deepEqual(await cluster.record(0, "guarded"), record);
});

test("Deposit: one of two create-only deposits wins; the log refuses the other, and its copies are removed", async () => {
  const preconditions = { ifMatch: undefined, ifNoneMatch: { type: "any" } } as const;
  const blobsBefore = await cluster.blobCount();
  // Neither deposit sees a file before its body ends, so the log decides.
  const [started, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* held() {
    started.resolve();
    await go.promise;
    yield someBytes(200_000);
  }
  const late = cluster.deposit(1, "only", someBytes(0), { body: held(), declaredBytes: undefined, preconditions });
  await started.promise;
  const early = await cluster.deposit(0, "only", someBytes(20), { preconditions, replicas: 2 });
  go.resolve();
  await assert.rejects(late, { code: "precondition-failed" });
  assert.deepEqual(await cluster.record(2, "only"), early.record);
  assert.equal(await cluster.blobCount(), blobsBefore + 2);
});

for (const sizeBytes of [1000, 200_000]) {
  test(`Deposit: if the replica count is raised during the transfer of ${sizeBytes} bytes, the missing copies are made`, async () => {
    const name = `raised/${sizeBytes}`;
    const bytes = someBytes(sizeBytes);
    await cluster.deposit(0, name, someBytes(10), { replicas: 1 });
    const blobsBefore = await cluster.blobCount();
    const { replication } = cluster.node(1);
    replication.intercept = async (_, propose) => {
      replication.intercept = (_command, next) => next();
      await cluster.setReplicas(name, 3);
      return propose();
    };
    const { outcome, record } = await cluster.deposit(1, name, bytes);
    assert.deepEqual([outcome, record.replicas], ["replaced", 3]);
    assert.equal(record.holders.filter(({ state }) => state === "present").length, 2, "a majority of the replicas");
    assert.equal(await cluster.blobCount(), blobsBefore + 2);
    for (const at of [0, 1, 2]) assert.ok((await cluster.retrieve(at, name)).equals(bytes));
  });
}

test("Deposit: a client that disconnects mid-upload leaves nothing behind", async () => {
  const blobsBefore = await cluster.blobCount();
  const gone = new Error("gone");
  async function* broken() {
    yield someBytes(150_000);
    throw gone;
  }
  await assert.rejects(cluster.deposit(0, "gone", someBytes(0), { body: broken(), declaredBytes: 1_000_000 }), gone);
  assert.equal(await cluster.blobCount(), blobsBefore);
});

test("Deposit: a request that is aborted before it is proposed deposits nothing and leaves no copies", async () => {
  const isAborted = () => true;
  const same = someBytes(10);
  await cluster.deposit(0, "given-up", same, { replicas: 1 });
  const blobsBefore = await cluster.blobCount();
  const { grant } = await cluster
    .node(0)
    .service.authenticateOptimistically({ clientId: cluster.client, secret: cluster.secret });
  const optimistic = { grant, confirm: async () => undefined };
  for (const bytes of [someBytes(1000), someBytes(200_000), same])
    for (const context of [{}, optimistic])
      await assert.rejects(cluster.deposit(0, "given-up", bytes, { replicas: 2, isAborted, ...context }), {
        code: "upload-aborted",
      });
  assert.equal(await cluster.blobCount(), blobsBefore);
  assert.ok((await cluster.retrieve(0, "given-up")).equals(same));
});

test("Deposit: a body in one-byte chunks is stored intact, in few writes", async () => {
  const bytes = someBytes(70_000);
  cluster.calls.length = 0;
  await cluster.deposit(0, "dribble", bytes, { body: chunksOf(bytes, 1), replicas: 1 });
  assert.ok((await cluster.retrieve(0, "dribble")).equals(bytes));
  const writes = cluster.calls.filter(({ type }) => type === "write");
  assert.ok(writes.length <= 3, `${writes.length} writes of 32 KiB or more each`);
});

/** Deposits four chunks, and returns how many bytes of each are still in memory afterwards. */
async function remainingChunkBytes(name: string): Promise<readonly number[]> {
  const bytes = someBytes(400_000);
  const chunks = Array.from({ length: 4 }, (_, at) => {
    const chunk = Buffer.allocUnsafeSlow(100_000);
    chunk.set(bytes.subarray(at * 100_000, (at + 1) * 100_000));
    return markTransient(chunk);
  });
  const body = (async function* () {
    yield* chunks;
  })();
  // Without a size, the first piece is small, so that the first chunk is sent itself and not a copy.
  await cluster.deposit(0, name, bytes, { body, declaredBytes: undefined, replicas: 2 });
  assert.ok((await cluster.retrieve(0, name)).equals(bytes));
  return chunks.map(({ length }) => length);
}

test("Deposit: the memory of a chunk is freed as soon as it has been written", async () => {
  assert.deepEqual(await remainingChunkBytes("passed"), [0, 0, 0, 0]);
});

test("Deposit: a chunk that may still be in flight to a failed node is not freed", async () => {
  let hasFailed = false;
  cluster.onCall = ({ type, from, to }) => {
    if (hasFailed || type !== "write" || to === from) return;
    hasFailed = true;
    throw unreachable(to);
  };
  assert.deepEqual(await remainingChunkBytes("given up"), [100_000, 0, 0, 0]);
});

test("Deposit: concurrent syncs of large bodies are limited, so that no deposit waits behind all the others", async () => {
  const [synced, comeFirst] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let started = 0;
  cluster.onCall = ({ type }) => {
    if (type !== "commit") return;
    started += 1;
    if (started === 64) comeFirst.resolve();
    return synced.promise;
  };
  const deposits = Array.from({ length: 100 }, (_, at) =>
    cluster.deposit(0, `many/${at}`, someBytes(70_000), { replicas: 1 }),
  );
  await comeFirst.promise;
  await cluster.settle();
  assert.equal(started, 64);
  synced.resolve();
  await Promise.all(deposits);
  cluster.onCall = () => undefined;
});

test("Deposit: an unregistered client is refused and leaves nothing behind", async () => {
  const blobsBefore = await cluster.blobCount();
  const unknownClient = "00000000-0000-4000-8000-000000000000" as typeof cluster.client;
  await assert.rejects(cluster.deposit(0, "x", someBytes(10), { grant: grantTo({ clientId: unknownClient }) }), {
    code: "unauthenticated",
  });
  assert.equal(await cluster.blobCount(), blobsBefore);
});

async function* unreadable(): AsyncGenerator<Uint8Array> {
  yield assert.fail("the body was read");
}
