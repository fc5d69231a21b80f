import assert from "node:assert/strict";
import crypto, { Hash, hash } from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { test } from "node:test";
import { countHashedBytes } from "../../support/hashed-bytes.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

test("Deposit: each byte of a large file is hashed once, however many nodes store it", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const bytes = someBytes(900_000);
  const hashedBytes = countHashedBytes(t);
  const { record } = await cluster.deposit(0, "large", bytes, { replicas: 3 });
  assert.equal(hashedBytes(), bytes.length);
  assert.equal(record.blob.sha256, hash("sha256", bytes));
  for (const at of [0, 1, 2]) assert.ok((await cluster.retrieve(at, "large")).equals(bytes), `read through node ${at}`);
});

for (const sizeBytes of [10_000, 100_000])
  test(`Deposit: a small file of ${sizeBytes} bytes is hashed once, however many nodes store it`, async (t) => {
    const cluster = await InProcessCluster.start({ nodes: 3 });
    const bytes = someBytes(sizeBytes);
    const sha256 = hash("sha256", bytes);
    const oneShot = t.mock.method(crypto, "hash");
    const update = t.mock.method(Hash.prototype, "update");
    syncBuiltinESMExports();
    t.after(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    const { record } = await cluster.deposit(0, "small", bytes, { replicas: 3 });
    const hashed = [
      ...oneShot.mock.calls.map(({ arguments: [, data] }) => Buffer.byteLength(data)),
      ...update.mock.calls.map(({ arguments: [data] }) => Buffer.byteLength(data)),
    ];
    const hashedBytes = hashed.filter((length) => length > 5_000).reduce((sum, length) => sum + length, 0);
    assert.equal(hashedBytes, sizeBytes);
    assert.equal(record.blob.sha256, sha256);
    for (const at of [0, 1, 2])
      assert.ok((await cluster.retrieve(at, "small")).equals(bytes), `read through node ${at}`);
  });

for (const declaredBytes of [3_000_000, undefined])
  test(`Deposit: a large body of ${declaredBytes ?? "unknown"} bytes is not hashed on the event loop`, async (t) => {
    const cluster = await InProcessCluster.start({ nodes: 3 });
    const bytes = someBytes(3_000_000);
    const update = t.mock.method(Hash.prototype, "update");
    const { record } = await cluster.deposit(0, "large", bytes, { replicas: 3, declaredBytes });
    assert.equal(update.mock.callCount(), 0);
    assert.equal(record.blob.sha256, hash("sha256", bytes));
  });
