/** Tests moves of S3 versions, which copy the bytes. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { recordTag } from "../../../node/catalog/model/preconditions.ts";
import { BatchIdempotency } from "../../../node/service/request/batch-idempotency.ts";
import type { EditRequest } from "../../../node/service/request/file-requests.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { testKey } from "../../support/test-keys.ts";

const names = (from: string, to: string) => ({
  name: parseFileName(from),
  newName: parseFileName(to),
  metadata: {},
  preconditions: noPreconditions,
});

async function start(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const { grant } = cluster;
  const { service } = cluster.node(0);
  await service.rules.set(grant, "b/", { s3Versions: "enabled" });
  return {
    cluster,
    service,
    grant,
    put: async (name: string, bytes: Uint8Array) => (await cluster.deposit(0, name, bytes, { replicas: 3 })).record,
    move: (from: string, to: string, more: Partial<EditRequest> = {}, at = 0) =>
      cluster.node(at).service.edit({ grant, ...names(from, to), ...more }),
    /** Returns the blob ids of a name's versions, newest first. */
    async blobsOf(name: string) {
      const of = { name: parseFileName(name) };
      const { versions } = await service.versions.list({ grant, of, onlyRemoved: false, after: undefined, limit: 100 });
      return versions.map(({ record }) => record.blob.blobId);
    },
    /** Runs `act` before the next copy that a holder makes. */
    duringCopy(act: () => Promise<unknown>): void {
      cluster.onCall = async ({ type }) => {
        if (type !== "copy") return;
        cluster.onCall = () => undefined;
        await act();
      };
    },
  };
}

test("Move of an S3 version: the version stays under the old name, the new name gets a copy, and a revert undoes both", async (t) => {
  const { cluster, service, grant, put, move, blobsOf } = await start(t);
  const bytes = someBytes(300_000);
  const source = await put("b/a", bytes);
  const to = cluster.clock.wallMs();
  cluster.clock.advance(1000);
  const plan = await service.planEdit({ grant, ...names("b/a", "b/c") });
  assert.deepEqual([plan.bytesToCopy, await cluster.blobCount()], [900_000, 3]);
  const moved = await move("b/a", "b/c");
  assert.deepEqual([moved.replicas, moved.createdAt, await cluster.blobCount()], [3, source.createdAt, 6]);
  assert.deepEqual([await blobsOf("b/a"), await blobsOf("b/c")], [[source.blob.blobId], [moved.blob.blobId]]);
  assert.ok((await cluster.retrieve(1, "b/c")).equals(bytes));
  await assert.rejects(cluster.record(0, "b/a"), { code: "file-not-found" });

  cluster.clock.advance(1000);
  const reverted = await service.versions.revertFolder({ grant, folder: "b/", to, after: undefined, isDryRun: false });
  assert.deepEqual([reverted.reverted, reverted.removed, reverted.lost], [["b/a"], ["b/c"], []]);
  assert.ok((await cluster.retrieve(1, "b/a")).equals(bytes));
});

test("Move of an S3 version: a file that is replaced during the copy moves with its new bytes", async (t) => {
  const { cluster, put, move, blobsOf, duringCopy } = await start(t);
  await put("b/a", Buffer.from("old"));
  duringCopy(() => put("b/a", Buffer.from("new")));
  await move("b/a", "b/c");
  assert.equal(String(await cluster.retrieve(1, "b/c")), "new");
  assert.deepEqual([(await blobsOf("b/a")).length, await cluster.blobCount()], [2, 9]);
});

test("Move of an S3 version: preconditions are checked at commit, and a refusal changes neither name and leaves no copy", async (t) => {
  const { cluster, put, move, duringCopy } = await start(t);
  const { version } = await put("b/a", Buffer.from("old"));
  duringCopy(() => put("b/a", Buffer.from("new")));
  const preconditions = { ifMatch: { type: "tags", tags: [recordTag(version)] }, ifNoneMatch: undefined } as const;
  await assert.rejects(move("b/a", "b/c", { preconditions }), { code: "precondition-failed" });
  duringCopy(() => put("b/c", Buffer.from("other")));
  await assert.rejects(move("b/a", "b/c", { noOverwrite: true }), { code: "precondition-failed" });
  const texts = await Promise.all(["b/a", "b/c"].map(async (name) => String(await cluster.retrieve(1, name))));
  assert.deepEqual([texts, await cluster.blobCount()], [["new", "other"], 9]);
});

test("Move of an S3 version: a node that does not know yet that versioning is enabled still copies", async (t) => {
  const { cluster, service, grant, put, move, blobsOf } = await start(t);
  const source = await put("late/a", someBytes(10));
  const { replication } = cluster.node(1);
  const propose = replication.propose.bind(replication);
  const once = async (proposal: Parameters<typeof propose>[0]) => {
    await service.rules.set(grant, "late/", { s3Versions: "enabled" });
    return await propose(proposal);
  };
  t.mock.method(replication, "propose", once, { times: 1 });
  const moved = await move("late/a", "late/c", {}, 1);
  assert.deepEqual([await blobsOf("late/a"), moved.s3Version], [[source.blob.blobId], "own"]);
});

test("Move of an S3 version: the coordinator sends the bytes if the holders cannot copy them", async (t) => {
  const { cluster, move } = await start(t);
  for (const [size, encryption] of [[0], [200_000], [200_000, { kind: "s3", key: testKey }]] as const) {
    const bytes = someBytes(size);
    const { record } = await cluster.deposit(0, "b/a", bytes, { replicas: 1, encryption });
    cluster.onCall = ({ type }) => {
      if (type === "copy") throw new DepositoError("not-enough-space", "the disk is full");
    };
    const other = cluster.ids.findIndex((id) => id !== record.holders[0]?.node);
    await move("b/a", "b/c", {}, other);
    assert.ok((await cluster.retrieve(2, "b/c")).equals(bytes));
  }
});

test("Move of an S3 version: a retry is idempotent, alone and in a batch", async (t) => {
  const { cluster, service, grant, put, move, blobsOf } = await start(t);
  const idempotency = () => new RequestIdempotency({ grant, name: parseFileName("b/a"), operation: "edit", key: "k" });
  const moveInBatch = () =>
    service.changeBatch({ grant, idempotency: new BatchIdempotency({ grant, key: "k" }) }, [
      { type: "edit", ...names("b/x", "b/y") },
    ]);
  for (const at of [0, 2]) {
    for (const name of ["b/a", "b/x"]) await put(name, someBytes(10 + at));
    assert.equal((await move("b/a", "b/c", { idempotency: idempotency() }, at)).blob.sizeBytes, 10);
    assert.ok((await moveInBatch()).every((result) => "value" in result));
  }
  for (const name of ["b/a", "b/x"]) assert.equal((await cluster.record(0, name)).blob.sizeBytes, 12);
  for (const name of ["b/c", "b/y"]) assert.equal((await blobsOf(name)).length, 1);
});

test("Move of an S3 version: quota and locks refuse the move and its dry run before any byte is copied", async (t) => {
  const { cluster, service, grant, put, move } = await start(t);
  await put("b/a", someBytes(100));
  await cluster.deposit(0, "b/held", someBytes(1), { attributes: { isHeld: true } });
  await service.editClient(grant.clientId, { quotaBytes: 150 }, {});
  const { key, secret } = await service.addKey(grant, {
    label: undefined,
    can: "write",
    folder: "b/",
    endsAt: undefined,
  });
  const limited = await service.authenticate({ clientId: key.keyId, secret });
  const refusals = [
    ["b/held", grant, { code: "forbidden" }],
    ["b/a", grant, { code: "not-enough-space", message: /150 bytes/ }],
    ["b/a", limited, { code: "not-enough-space", message: /^\D+$/ }],
  ] as const;
  for (const [name, by, refusal] of refusals) {
    await assert.rejects(move(name, "b/c", { grant: by }), refusal);
    await assert.rejects(service.planEdit({ grant: by, ...names(name, "b/c") }), refusal);
  }
  assert.ok(cluster.calls.every(({ type }) => type !== "copy"));
});

test("Move of S3 versions: moves in a batch share a log entry, up to a limited number of copies", async (t) => {
  const { service, grant } = await start(t);
  const moves = Array.from({ length: 70 }, (_, at) => ({ type: "edit", ...names(`b/${at}`, `b/to/${at}`) }) as const);
  await service.depositBatch(
    { grant },
    moves.map(({ name }) => ({ name, bytes: Buffer.from(name), metadata: {}, preconditions: noPreconditions })),
  );
  const results = await service.changeBatch({ grant }, moves);
  const versions = results.map(
    (result) => "value" in result && "record" in result.value && result.value.record.version,
  );
  assert.deepEqual(
    [...Map.groupBy(versions, (version) => version).values()].map(({ length }) => length),
    [64, 6],
  );
});
