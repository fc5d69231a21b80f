import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../node/base/errors.ts";
import { withDamageGuard } from "../../node/consensus/catalog-damage-guard.ts";
import type { CatalogStore } from "../../node/storage/types.ts";

const key = Buffer.of(1);
const bounds = { from: key, before: Buffer.of(2), limit: 1 };

function failing(error: Error): CatalogStore {
  const reader = {
    get: () => {
      throw error;
    },
    range: () => Promise.reject(error),
  };
  const snapshot = async () => ({ ...reader, close: async () => undefined });
  return { ...reader, put: () => undefined, write: async () => undefined, eraseDeleted: async () => true, snapshot };
}

test("Damage guard: every read that hits damage reports it and still throws", async () => {
  const damage = new DepositoError("catalog-damaged", "a wrong checksum");
  const reported: unknown[] = [];
  const catalog = withDamageGuard(failing(damage), (error) => reported.push(error));
  const snapshot = await catalog.snapshot();
  assert.throws(() => catalog.get(key), damage);
  await assert.rejects(catalog.range(bounds), damage);
  assert.throws(() => snapshot.get(key), damage);
  await assert.rejects(snapshot.range(bounds), damage);
  await snapshot.close();
  assert.deepEqual(reported, [damage, damage, damage, damage]);
});

test("Damage guard: a full disk is reported, also when opening a snapshot", async () => {
  const full = new DepositoError("storage-failed", "no space left on device");
  const reported: unknown[] = [];
  const refusing = { ...failing(full), snapshot: () => Promise.reject(full) };
  const catalog = withDamageGuard(refusing, (error) => reported.push(error));
  await assert.rejects(catalog.range(bounds), full);
  await assert.rejects(catalog.snapshot(), full);
  assert.deepEqual(reported, [full, full]);
});

test("Damage guard: any other error is thrown but not reported", async () => {
  const reported: unknown[] = [];
  const closed = new DepositoError("no-quorum", "closed");
  const catalog = withDamageGuard(failing(closed), (error) => reported.push(error));
  assert.throws(() => catalog.get(key), closed);
  await assert.rejects(catalog.range(bounds), closed);
  assert.deepEqual(reported, []);
});

test("Damage guard: reads and writes pass through", async () => {
  const rows = [{ key, value: Buffer.of(9) }];
  const written: unknown[] = [];
  const reader = { get: () => Buffer.of(9), range: async () => rows };
  const catalog = withDamageGuard(
    {
      eraseDeleted: async () => true,
      ...reader,
      put: (writes) => void written.push(writes),
      write: async (writes, options) => void written.push(writes, options),
      snapshot: async () => ({ ...reader, close: async () => undefined }),
    },
    (error) => assert.fail(String(error)),
  );
  assert.deepEqual(catalog.get(key), Buffer.of(9));
  assert.deepEqual(await catalog.range(bounds), rows);
  catalog.put(rows);
  await catalog.write([], { sync: true });
  assert.deepEqual(written, [rows, [], { sync: true }]);
});
