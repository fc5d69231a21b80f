import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileChange } from "../../../node/service/batch/types.ts";
import { BatchIdempotency } from "../../../node/service/request/batch-idempotency.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const file = (name: string, text = name) => ({
  name: parseFileName(name),
  bytes: Buffer.from(text),
  metadata: {},
  preconditions: noPreconditions,
});

async function entriesOf(cluster: InProcessCluster, act: () => Promise<unknown>): Promise<number> {
  const { replication } = cluster.node(0);
  const before = replication.applied;
  await act();
  return replication.applied - before;
}

test("Batch operations: a batch is one log entry", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { service } = cluster.node(0);
  const { grant } = cluster;
  const files = ["a", "b", "c", "d", "e"].map((name) => file(name));
  assert.equal(await entriesOf(cluster, () => service.depositBatch({ grant }, files)), 1);
  const removals = files.map(({ name, preconditions }) => ({ type: "remove", name, preconditions }) as const);
  assert.equal(await entriesOf(cluster, () => service.changeBatch({ grant }, removals)), 1);
});

test("Batch operations: a retry that is split differently finds the stored response of each file", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { grant } = cluster;
  const context = () => ({ grant, idempotency: new BatchIdempotency({ grant, key: "a key" }) });
  const first = context();
  for (const names of [["a", "b"], ["c"]])
    await cluster.node(0).service.depositBatch(
      first,
      names.map((name) => file(name)),
    );
  const repeat = async () => {
    const results = await cluster.node(1).service.depositBatch(
      context(),
      ["b", "c", "d"].map((name) => file(name)),
    );
    return results.map((result) => ("value" in result ? result.value.outcome : result.refusal.code));
  };
  assert.equal(
    await entriesOf(cluster, async () => assert.deepEqual(await repeat(), ["created", "created", "created"])),
    1,
  );
  assert.equal(
    await entriesOf(cluster, async () => assert.deepEqual(await repeat(), ["created", "created", "created"])),
    0,
  );
});

test("Batch operations: several changes to one file are applied in order", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service } = cluster.node(0);
  const { grant } = cluster;
  await service.depositBatch({ grant }, [file("a")]);
  const [a, b] = [parseFileName("a"), parseFileName("b")];
  const common = { preconditions: noPreconditions };
  const results = await service.changeBatch({ grant }, [
    { type: "edit", name: a, newName: b, metadata: {}, ...common },
    { type: "edit", name: b, newName: a, metadata: {}, ...common },
    { type: "remove", name: a, ...common },
  ]);
  assert.ok(results.every((result) => "value" in result));
  await assert.rejects(cluster.record(0, "a"), { code: "file-not-found" });
});

/** A copy of a file that `file` has made. */
function copyOf(from: string, name: string): Extract<FileChange, { type: "copy" }> {
  const bytes = Buffer.from(from);
  const describe = async () => ({
    metadata: {},
    declaredBytes: bytes.length,
    declaredSha256: undefined,
    body: ReadableStream.from([bytes]),
    expectsContinue: false,
    sendContinue: () => undefined,
  });
  return {
    type: "copy",
    name: parseFileName(name),
    from: parseFileName(from),
    preconditions: noPreconditions,
    describe,
  };
}

test("Batch operations: the copy of a small file starts the keep-alive too", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service } = cluster.node(0);
  const { grant } = cluster;
  await service.depositBatch({ grant }, [file("a")]);
  const onCopy = t.mock.fn();
  await service.changeBatch({ grant, onCopy }, [copyOf("a", "b")]);
  assert.equal(onCopy.mock.callCount(), 1);
});

test("Batch operations: copies of one file share a log entry, but not with a change to that file", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { service } = cluster.node(0);
  const { grant } = cluster;
  await service.depositBatch({ grant }, [file("a"), file("z")]);
  const entries = (changes: readonly FileChange[]) => entriesOf(cluster, () => service.changeBatch({ grant }, changes));
  assert.equal(await entries(["b", "c", "d"].map((name) => copyOf("a", name))), 1);
  assert.equal(await entries([copyOf("a", "e"), copyOf("z", "a"), copyOf("a", "f")]), 3);
});

test("Batch operations: a retry makes a missing copy, unless a later change has written its source", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service } = cluster.node(0);
  const { grant } = cluster;
  await service.depositBatch({ grant }, [file("a"), file("z")]);
  const retry = async (key: string, missed: ReturnType<typeof copyOf>, later: FileChange) => {
    const context = () => ({ grant, idempotency: new BatchIdempotency({ grant, key }) });
    const describe = () => Promise.reject(new DepositoError("peer-unreachable", "no holder answers"));
    await service.changeBatch(context(), [{ ...missed, describe }, later]);
    const results = await service.changeBatch(context(), [missed, later]);
    return results.map((result) => ("value" in result ? result.value.type : result.refusal.code));
  };
  assert.deepEqual(await retry("read", copyOf("a", "b"), copyOf("a", "c")), ["deposited", "deposited"]);
  assert.deepEqual(await retry("written", copyOf("a", "d"), copyOf("z", "a")), ["precondition-failed", "deposited"]);
});

test("Batch operations: a quorum timeout delays a batch but fails no file, whether or not the entry was committed", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service, replication } = cluster.node(0);
  const { grant } = cluster;
  await service.depositBatch({ grant }, [file("there")]);
  const propose = replication.propose.bind(replication);
  const isDecided = [false, true];
  t.mock.method(replication, "propose", async (...args: Parameters<typeof propose>) => {
    const lost = isDecided.shift();
    const outcome = lost === false ? undefined : await propose(...args);
    if (lost !== undefined) throw new DepositoError("no-quorum", "no majority answered in time");
    return outcome;
  });
  const idempotency = new BatchIdempotency({ grant, key: "a key" });
  const onlyNew = { ...noPreconditions, ifNoneMatch: { type: "any" } } as const;
  const files = ["a", "b", "there"].map((name) => ({ ...file(name, `new ${name}`), preconditions: onlyNew }));
  const results = await service.depositBatch({ grant, idempotency }, files);
  assert.deepEqual(
    results.map((result) => ("value" in result ? result.value.outcome : result.refusal.code)),
    ["created", "created", "precondition-failed"],
  );
  assert.equal(isDecided.length, 0);

  isDecided.push(true);
  const removals = ["a", "missing"].map((name) => {
    return { type: "remove", name: parseFileName(name), preconditions: noPreconditions } as const;
  });
  const removed = await service.changeBatch(
    { grant, idempotency: new BatchIdempotency({ grant, key: "another" }) },
    removals,
  );
  assert.deepEqual(
    removed.map((result) => ("value" in result ? result.value.type : result.refusal.code)),
    ["removed", "file-not-found"],
  );
});

test("Batch operations: no batch is proposed after a failed one, so that a retry finds no gap", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { grant } = cluster;
  const commands = new BatchIdempotency({ grant, key: "a key" });
  const proposed: string[] = [];
  const first = commands.proposeNext(async () => {
    proposed.push("first");
    throw new DepositoError("no-quorum", "no majority answered in time");
  });
  const second = commands.proposeNext(async () => proposed.push("second"));
  await assert.rejects(first, { code: "no-quorum" });
  await assert.rejects(second, { code: "no-quorum" });
  assert.deepEqual(proposed, ["first"]);
});

test("Batch operations: a file that is moved before its lost response is recovered keeps its replicas", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { grant } = cluster;
  const { service, replication } = cluster.node(0);
  const propose = replication.propose.bind(replication);
  t.mock.method(replication, "propose", async (...args: Parameters<typeof propose>) => {
    await propose(...args);
    const change = {
      name: parseFileName("a"),
      newName: parseFileName("moved"),
      metadata: {},
      preconditions: noPreconditions,
    };
    await cluster.node(1).service.edit({ grant, ...change });
    throw new DepositoError("no-quorum", "no majority answered in time");
  });
  const idempotency = new BatchIdempotency({ grant, key: "a key" });
  const [result] = await service.depositBatch({ grant, idempotency }, [file("a")]);
  assert.ok(result !== undefined && "refusal" in result);
  assert.equal(result.refusal.code, "precondition-failed");
  assert.equal(String(await cluster.retrieve(2, "moved")), "a");
});

test("Batch operations: if only the first of two changes to a file was applied, a retry applies the second", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { grant } = cluster;
  const { service, replication } = cluster.node(0);
  await service.depositBatch({ grant }, [file("a")]);
  const common = { name: parseFileName("a"), preconditions: noPreconditions };
  const changes = [
    { type: "edit", metadata: { contentType: "text/x-a" }, ...common },
    { type: "remove", ...common },
  ] as const;
  const context = () => ({ grant, idempotency: new BatchIdempotency({ grant, key: "a key" }) });
  const propose = replication.propose.bind(replication);
  let entries = 0;
  const lost = t.mock.method(replication, "propose", async (...args: Parameters<typeof propose>) => {
    if (entries++ === 0) return await propose(...args);
    throw new DepositoError("no-quorum", "no majority answered in time");
  });
  const first = await service.changeBatch(context(), changes);
  assert.deepEqual(
    first.map((result) => ("value" in result ? result.value.type : result.refusal.code)),
    ["edited", "no-quorum"],
  );
  lost.mock.restore();
  // Like the client library, resend only the changes that failed.
  const [again] = await service.changeBatch(context(), changes.slice(1));
  assert.ok(again !== undefined && "value" in again);
  await assert.rejects(cluster.record(0, "a"), { code: "file-not-found" });
});

test("Batch operations: a retry does not apply a refused change after later changes to the same file", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { grant } = cluster;
  const { service } = cluster.node(0);
  await service.depositBatch({ grant }, [file("new")]);
  const [now, old] = [parseFileName("new"), parseFileName("old")];
  const repeat = async () => {
    const results = await service.changeBatch({ grant, idempotency: new BatchIdempotency({ grant, key: "a key" }) }, [
      { type: "remove", name: old, preconditions: noPreconditions },
      { type: "edit", name: now, newName: old, metadata: {}, preconditions: noPreconditions },
    ]);
    return results.map((result) => ("value" in result ? result.value.type : result.refusal.code));
  };
  assert.deepEqual(await repeat(), ["file-not-found", "edited"]);
  assert.deepEqual(await repeat(), ["precondition-failed", "edited"]);
  assert.equal(String(await cluster.retrieve(0, "old")), "new");
});

test("Batch operations: retrying a request that removes a file twice keeps a file that was created in the meantime", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { grant } = cluster;
  const { service } = cluster.node(0);
  const removal = () => ({ type: "remove", name: parseFileName("a"), preconditions: noPreconditions }) as const;
  for (const code of ["file-not-found", undefined]) {
    await service.depositBatch({ grant }, [file("a")]);
    const idempotency = new BatchIdempotency({ grant, key: "a key" });
    const [first, second] = await service.changeBatch({ grant, idempotency }, [removal(), removal()]);
    assert.ok(first !== undefined && "value" in first);
    assert.equal(second !== undefined && "refusal" in second ? second.refusal.code : undefined, code);
  }
  assert.equal(String(await cluster.retrieve(0, "a")), "a");
});
