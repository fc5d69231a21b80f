import assert from "node:assert/strict";
import { test } from "node:test";
import { count, deposit, edit, n1, n2, previewDecision, remove, TestCatalog } from "../support/fixture.ts";

test("Counters: a client's files, bytes and replica bytes follow every change", () => {
  const catalog = new TestCatalog();
  const counters = (): unknown[] => {
    const client = catalog.client();
    return [client?.files, client?.bytes, client?.replicaBytes];
  };
  catalog.deposited(deposit("xxx", 1, [n1, n2]));
  assert.deepEqual(counters(), [1, 3, 6]);
  catalog.deposited(deposit("yyyyy", 2, [n1, n2]));
  assert.deepEqual(counters(), [1, 5, 10]);
  catalog.apply(edit({ replicas: count(3) }));
  assert.deepEqual(counters(), [1, 5, 15]);
  catalog.apply(remove());
  assert.deepEqual(counters(), [0, 0, 0]);
});

test("Decisions: the same command on the same catalog produces the same writes and does not modify the catalog", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  const rows = new Map(catalog.rows);
  const decisions = [1, 2].map(() => {
    const { outcome, writes } = previewDecision(catalog, deposit("y", 2, [n1]));
    return { outcome, writes };
  });
  assert.deepEqual(decisions[0], decisions[1]);
  assert.deepEqual(catalog.rows, rows);
});
