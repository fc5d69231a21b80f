import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { copyTransient } from "../../../node/base/transient-buffers.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { DepositResult } from "../../../node/service/types.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";

const megabyte = 1024 * 1024;
const cluster = await InProcessCluster.start({ nodes: 4 });
afterEach(() => {
  cluster.onCall = () => undefined;
  for (const at of [0, 1, 2, 3]) cluster.bringUp(at);
});

/** Copies the file `from` to `name`, with the second node as the coordinator. */
async function copy(from: string, name: string, replicas: number): Promise<DepositResult> {
  const retrieval = await cluster.node(1).service.retrieve(cluster.grant, parseFileName(from));
  const { record } = retrieval;
  async function* copied(): AsyncGenerator<Uint8Array> {
    for await (const chunk of retrieval.read({ start: 0, end: record.blob.sizeBytes }, new AbortController().signal))
      yield copyTransient(chunk);
  }
  cluster.calls.length = 0;
  return await cluster.deposit(1, name, Buffer.alloc(0), {
    replicas,
    reusable: { copySource: record },
    body: copied(),
    declaredBytes: record.blob.sizeBytes,
    declaredSha256: record.blob.sha256,
  });
}

const stepsBetweenNodes = () => new Set(cluster.calls.filter(({ from, to }) => from !== to).map(({ type }) => type));

for (const sizeBytes of [0, 65_536])
  test(`Copies: ${sizeBytes} bytes are stored like any small body, and outlive the source`, async () => {
    const [source, name] = [`source/${sizeBytes}`, `copy/${sizeBytes}`];
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(1, source, bytes, { replicas: 4 });
    const copied = await copy(source, name, 3);
    assert.deepEqual([...stepsBetweenNodes()], ["store"]);
    assert.equal(copied.record.holders.filter(({ state }) => state === "present").length, 3);
    await cluster.node(0).service.remove(parseFileName(source), { ...noPreconditions, grant: cluster.grant });
    for (const { node } of record.holders) await cluster.holder(node).discard([record.blob.blobId]);
    for (const at of [0, 1, 2, 3]) assert.ok((await cluster.retrieve(at, name)).equals(bytes), `node ${at}`);
  });

for (const sizeBytes of [65_537, megabyte, 3 * megabyte])
  test(`Copies: ${sizeBytes} bytes are copied without a network transfer, and outlive the source`, async () => {
    const [source, name] = [`source/${sizeBytes}`, `copy/${sizeBytes}`];
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, source, bytes, { replicas: 3 });
    const copied = await copy(source, name, 3);
    assert.equal(copied.outcome, "created");
    assert.deepEqual([...stepsBetweenNodes()], ["copy"]);
    assert.notEqual(copied.record.blob.blobId, record.blob.blobId);
    const present = copied.record.holders.filter(({ state }) => state === "present");
    assert.deepEqual(new Set(present.map(({ node }) => node)), new Set(record.holders.map(({ node }) => node)));
    await cluster.node(0).service.remove(parseFileName(source), { ...noPreconditions, grant: cluster.grant });
    for (const { node } of record.holders) await cluster.holder(node).discard([record.blob.blobId]);
    for (const at of [0, 1, 2, 3]) assert.ok((await cluster.retrieve(at, name)).equals(bytes), `node ${at}`);
  });

test("Copies: a node that lacks the source or runs an older release pulls the bytes from a node that has made its copy", async () => {
  const bytes = someBytes(megabyte);
  const { record } = await cluster.deposit(0, "two", bytes, { replicas: 2 });
  const [older] = record.holders;
  cluster.onCall = ({ type, to }) => {
    if (type === "copy" && to === older?.node)
      throw new DepositoError("peer-refused", 'the call "copy" is not supported on this connection');
  };
  const copied = await copy("two", "four", 4);
  assert.deepEqual([...stepsBetweenNodes()].sort(), ["copy", "pull", "read"]);
  assert.equal(copied.record.holders.filter(({ state }) => state === "present").length, 4);
  for (const at of [0, 1, 2, 3]) assert.ok((await cluster.retrieve(at, "four")).equals(bytes));
});

test("Copies: local copies of a large file never wait for pulls, because they could be garbage-collected in the meantime", async () => {
  await cluster.deposit(0, "large", someBytes(17 * megabyte), { replicas: 2 });
  await copy("large", "large/2", 2);
  assert.deepEqual([...stepsBetweenNodes()], ["copy"]);
  const { record } = await copy("large", "large/3", 3);
  assert.equal(record.holders.filter(({ state }) => state === "present").length, 3);
  assert.deepEqual([stepsBetweenNodes().has("copy"), stepsBetweenNodes().has("pull")], [false, false]);
});

test("Copies: the coordinator sends the bytes if no holder can copy its replica", async () => {
  const bytes = someBytes(megabyte);
  await cluster.deposit(0, "old", bytes, { replicas: 3 });
  cluster.onCall = ({ type }) => {
    if (type === "copy") throw new DepositoError("peer-refused", 'the call "copy" is not supported on this connection');
  };
  const { record } = await copy("old", "sent", 3);
  assert.equal(record.holders.filter(({ state }) => state === "present").length, 3);
  assert.ok((await cluster.retrieve(2, "sent")).equals(bytes));
});

test("Copies: nothing is written if the target already has the same bytes", async () => {
  await cluster.deposit(0, "one", Buffer.from("the same"));
  await cluster.deposit(0, "other", Buffer.from("the same"));
  const { outcome } = await copy("one", "other", 2);
  assert.deepEqual([outcome, stepsBetweenNodes().has("copy")], ["unchanged", false]);
});
