import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import type { Preconditions } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { RequestIdempotency, type RequestIdentity } from "../../../node/service/request/idempotency.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { nextPosition } from "../../support/report-positions.ts";

// Each request is retried as by a client that lost the response: with the same key, on another node.

const cluster = await InProcessCluster.start({ nodes: 3 });

const createOnly: Preconditions = { ifMatch: undefined, ifNoneMatch: { type: "any" } };

/** Creates the idempotency state that the API derives from `Idempotency-Key` for each attempt. */
function idempotencyOf(
  name: string,
  operation: RequestIdentity["operation"],
  key: string,
  grant: Grant = cluster.grant,
) {
  return new RequestIdempotency({ grant, name: parseFileName(name), operation, key });
}

function deposit(
  at: number,
  name: string,
  bytes: Uint8Array,
  key: string,
  preconditions: Preconditions = noPreconditions,
) {
  return cluster.deposit(at, name, bytes, { idempotency: idempotencyOf(name, "deposit", key), preconditions });
}

function remove(at: number, name: string, key: string, preconditions: Preconditions = noPreconditions) {
  const options = { ...preconditions, idempotency: idempotencyOf(name, "remove", key) };
  return cluster.node(at).service.remove(parseFileName(name), { ...options, grant: cluster.grant });
}

function edit(at: number, name: string, key: string, replicas: number) {
  return cluster.node(at).service.edit({
    grant: cluster.grant,
    name: parseFileName(name),
    metadata: { replicas },
    preconditions: noPreconditions,
    idempotency: idempotencyOf(name, "edit", key),
  });
}

for (const [size, sizeBytes] of Object.entries({ small: 10, large: 200_000 })) {
  test(`Retries: a ${size} deposit gets the stored response, and changes nothing`, async () => {
    const [name, key, bytes] = [`${size}/again`, randomUUID(), someBytes(sizeBytes)];
    const first = await deposit(0, name, bytes, key, createOnly);
    const again = await deposit(1, name, bytes, key, createOnly);
    assert.deepEqual([again.outcome, again.record], [first.outcome, first.record]);
  });

  test(`Retries: a ${size} deposit does not undo a later deposit`, async () => {
    const [name, key, bytes] = [`${size}/undone`, randomUUID(), someBytes(sizeBytes)];
    const first = await deposit(0, name, bytes, key);
    const newer = await cluster.deposit(1, name, Buffer.from("newer"));
    const again = await deposit(2, name, bytes, key);
    assert.deepEqual([again.outcome, again.record], [first.outcome, first.record]);
    assert.equal((await cluster.record(0, name)).version, newer.record.version);
  });

  test(`Retries: a ${size} deposit with different bytes is refused, even if neither size nor digest is declared`, async () => {
    const [name, key] = [`${size}/undeclared`, randomUUID()];
    await deposit(0, name, someBytes(sizeBytes), key);
    const other = { declaredBytes: undefined, idempotency: idempotencyOf(name, "deposit", key) };
    await assert.rejects(cluster.deposit(1, name, someBytes(sizeBytes + 1), other), { code: "digest-mismatch" });
  });
}

test("Retries: a replica count change gets the stored response, even if the count has changed again", async () => {
  const [key, bytes] = [randomUUID(), Buffer.from("bytes")];
  await cluster.deposit(0, "counted", bytes);
  const recount = (at: number) =>
    cluster.deposit(at, "counted", bytes, { replicas: 3, idempotency: idempotencyOf("counted", "deposit", key) });
  const first = await recount(0);
  const { version } = await cluster.setReplicas("counted", 1);
  const again = await recount(1);
  assert.deepEqual([again.outcome, again.record], ["replicas-changed", first.record]);
  assert.equal((await cluster.record(0, "counted")).version, version);
});

test("Retries: a removal does not remove a file that was deposited in between", async () => {
  const key = randomUUID();
  await cluster.deposit(0, "removed", Buffer.from("old"));
  await remove(0, "removed", key);
  await remove(1, "removed", key);
  const { record } = await cluster.deposit(1, "removed", Buffer.from("newer"));
  await remove(2, "removed", key);
  assert.equal((await cluster.record(0, "removed")).version, record.version);
  await remove(2, "removed", randomUUID());
  await assert.rejects(cluster.record(0, "removed"), { code: "file-not-found" });
});

test("Retries: a conditional removal gets the stored response, even if its condition has become false", async () => {
  const key = randomUUID();
  const { record } = await cluster.deposit(0, "conditional", Buffer.from("old"));
  const seen: Preconditions = { ifMatch: { type: "tags", tags: [`"${record.blob.sha256}"`] }, ifNoneMatch: undefined };
  await remove(0, "conditional", key, seen);
  const newer = await cluster.deposit(1, "conditional", Buffer.from("newer"));
  await remove(1, "conditional", key, seen);
  assert.equal((await cluster.record(0, "conditional")).version, newer.record.version);
});

test("Retries: an edit does not undo a later edit", async () => {
  const [key, other] = [randomUUID(), randomUUID()];
  await cluster.deposit(0, "edited", Buffer.from("bytes"));
  const first = await edit(0, "edited", key, 3);
  assert.equal((await edit(1, "edited", key, 3)).version, first.version);
  await edit(1, "edited", other, 1);
  assert.deepEqual(await edit(2, "edited", key, 3), first);
  assert.equal((await cluster.record(0, "edited")).replicas, 1);
  await assert.rejects(edit(2, "edited", key, 2), { code: "precondition-failed" });
});

test("Retries: a request that reaches two nodes concurrently is applied once", async () => {
  const [key, bytes] = [randomUUID(), Buffer.from("bytes")];
  const [one, other] = await Promise.all([deposit(0, "twice", bytes, key), deposit(1, "twice", bytes, key)]);
  assert.equal(one.record.version, other.record.version);
});

test("Retries: a key is refused with different bytes, but can be reused for other names, operations and clients", async () => {
  const key = randomUUID();
  await deposit(0, "keyed", Buffer.from("bytes"), key);
  await assert.rejects(deposit(1, "keyed", Buffer.from("other bytes"), key), { code: "digest-mismatch" });
  assert.equal((await deposit(1, "another", Buffer.from("bytes"), key)).outcome, "created");
  const { client } = await cluster.node(0).service.registerClient("another");
  const grant = grantTo(client);
  const theirs = { grant, idempotency: idempotencyOf("keyed", "deposit", key, grant) };
  assert.equal((await cluster.deposit(1, "keyed", Buffer.from("theirs"), theirs)).outcome, "created");
  await remove(1, "keyed", key);
  await assert.rejects(cluster.record(0, "keyed"), { code: "file-not-found" });
});

test("Retries: a key is refused with a different replica count or content type, but accepted if they are omitted", async () => {
  const [name, bytes] = ["terms", Buffer.from("bytes")];
  const chosen = { replicas: 2, contentType: "text/markdown" };
  const key = randomUUID();
  const send = (at: number, options: { readonly replicas?: number; readonly contentType?: string }) =>
    cluster.deposit(at, name, bytes, { ...options, idempotency: idempotencyOf(name, "deposit", key) });
  const first = await send(0, chosen);
  for (const other of [{ replicas: 3 }, { contentType: "text/plain" }, { ...chosen, replicas: 1 }])
    await assert.rejects(send(1, other), {
      code: "precondition-failed",
      message: /different replica count, content type/,
    });
  for (const same of [chosen, {}]) assert.deepEqual((await send(2, same)).record, first.record);
  assert.deepEqual(await cluster.record(0, name), first.record);
});

test("Retries: a removal that found no file does not remove one that was deposited later", async () => {
  const key = randomUUID();
  await assert.rejects(remove(0, "later", key), { code: "file-not-found" });
  assert.equal((await deposit(0, "later", Buffer.from("x"), key)).outcome, "created");
  await assert.rejects(remove(1, "later", key), { code: "file-not-found" });
  assert.equal((await cluster.record(0, "later")).blob.sizeBytes, 1);
});

test("Retries: a deposit that was refused before it was proposed is decided again", async () => {
  const key = randomUUID();
  const never: Preconditions = { ...createOnly, ifMatch: { type: "any" } };
  await assert.rejects(deposit(0, "anew", Buffer.from("x"), key, never), { code: "precondition-failed" });
  assert.equal((await deposit(1, "anew", Buffer.from("x"), key)).outcome, "created");
});

for (const sizeBytes of [10, 200_000])
  test(`Retries: a deposit of ${sizeBytes} B restores its lost bytes, and changes nothing else`, async () => {
    const isolated = await InProcessCluster.start({ nodes: 3 });
    const [key, bytes] = [randomUUID(), someBytes(sizeBytes)];
    const send = (at: number) => {
      const again = { idempotency: idempotencyOf("lost", "deposit", key, isolated.grant), preconditions: createOnly };
      return isolated.deposit(at, "lost", bytes, { ...again, replicas: 1, contentType: "text/x-first" });
    };
    const { record } = await send(0);
    const edited = { grant: isolated.grant, name: record.name, preconditions: noPreconditions };
    await isolated.node(0).service.edit({ ...edited, metadata: { contentType: "text/x-edited" } });
    const holder = isolated.ids.indexOf(record.holders[0]?.node ?? assert.fail("no holder"));
    isolated.takeDown(holder);
    const coordinator = (holder + 1) % 3;
    assert.equal((await send(coordinator)).outcome, "created", "the stored response");
    assert.ok((await isolated.retrieve(coordinator, "lost")).equals(bytes));
    assert.equal((await isolated.record(coordinator, "lost")).contentType, "text/x-edited");
    const { version } = await isolated.record(coordinator, "lost");
    assert.equal((await send((holder + 2) % 3)).outcome, "created");
    assert.equal((await isolated.record(coordinator, "lost")).version, version);
  });

for (const sizeBytes of [10, 200_000])
  test(`Retries: ${sizeBytes} different bytes with the same key do not replace lost bytes`, async () => {
    const isolated = await InProcessCluster.start({ nodes: 3 });
    const key = randomUUID();
    const send = (at: number) =>
      isolated.deposit(at, "lost", someBytes(sizeBytes), {
        replicas: 1,
        idempotency: idempotencyOf("lost", "deposit", key, isolated.grant),
      });
    const { record } = await send(0);
    isolated.takeDown(0);
    assert.equal(record.holders[0]?.node, isolated.ids[0]);
    const blobsBefore = await isolated.blobCount();
    await assert.rejects(send(1), { code: "digest-mismatch" });
    assert.equal((await isolated.record(1, "lost")).blob.sha256, record.blob.sha256);
    assert.equal(await isolated.blobCount(), blobsBefore);
  });

test("Retries: a deposit gets the stored response if its file is replaced while the lost bytes are resent", async () => {
  const isolated = await InProcessCluster.start({ nodes: 3 });
  const [key, bytes] = [randomUUID(), someBytes(200_000)];
  const options = () => ({ replicas: 1, idempotency: idempotencyOf("lost", "deposit", key, isolated.grant) });
  const first = await isolated.deposit(0, "lost", bytes, options());
  isolated.takeDown(0);
  async function* body() {
    await isolated.deposit(2, "lost", Buffer.from("newer"));
    yield bytes;
  }
  assert.deepEqual((await isolated.deposit(1, "lost", bytes, { ...options(), body: body() })).record, first.record);
  assert.equal((await isolated.retrieve(1, "lost")).toString(), "newer");
});

test("Retries: the response shows the current placement, not the original one", async () => {
  const [key, bytes] = [randomUUID(), Buffer.from("bytes")];
  const { record } = await deposit(0, "held", bytes, key);
  const { replication } = cluster.node(0);
  const node = record.holders[1]?.node ?? assert.fail("one holder only");
  const reports = [{ type: "lost", blobId: record.blob.blobId }] as const;
  const membershipEpoch = logIndex(1);
  await replication.propose({ type: "report-replicas", node, membershipEpoch, position: nextPosition(), reports });
  const again = await deposit(0, "held", bytes, key);
  assert.deepEqual([again.outcome, again.record], ["created", await cluster.record(0, "held")]);
  assert.equal(again.record.holders[1]?.state, "missing");
});

test("Retries: of two concurrent deposits with one key, the one with different bytes is refused", async () => {
  const [key, { replication }] = [randomUUID(), cluster.node(1)];
  replication.intercept = async () => {
    const { outcome: how, record } = await deposit(0, "two", Buffer.from("bytes"), key);
    return { type: "deposited", how, record };
  };
  await assert.rejects(deposit(1, "two", Buffer.from("other bytes"), key), { code: "digest-mismatch" });
  replication.intercept = (_, propose) => propose();
});

test("Retries: of two concurrent edits with one key, the one with a different change is refused", async () => {
  const [key, { replication }] = [randomUUID(), cluster.node(1)];
  await cluster.deposit(0, "edits", Buffer.from("bytes"));
  replication.intercept = async () => ({ type: "edited", record: await edit(0, "edits", key, 3) });
  await assert.rejects(edit(1, "edits", key, 1), { code: "precondition-failed" });
  replication.intercept = (_, propose) => propose();
});

test("Retries: a deposit that gets the bytes-needed outcome of another node's attempt fails, and can be retried", async () => {
  const [key, { replication }] = [randomUUID(), cluster.node(1)];
  replication.intercept = () => ({ type: "bytes-needed" });
  await assert.rejects(deposit(1, "asked", Buffer.from("bytes"), key), { code: "no-quorum" });
  replication.intercept = (_, propose) => propose();
  assert.equal((await deposit(1, "asked", Buffer.from("bytes"), key)).outcome, "created");
});
