import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { restoredWrites } from "../../node/catalog/apply/founding.ts";
import { isFileKey, isTaskKey, keyText } from "../../node/catalog/tables/keys.ts";
import type { Row } from "../../node/catalog/tables/read-rows.ts";
import { isPresentReplicaRow } from "../../node/catalog/tables/row-codec.ts";
import { FormatUpgrade, isFirstFormat } from "../../node/migrations/format-upgrade.ts";
import { ann, bob, count, deposit, founding, n1, n2, nodes, TestCatalog } from "../catalog/support/fixture.ts";
import { anyWalk, commandOf, walkMembers } from "../catalog/support/random-commands.ts";
import { rowsOfFirstFormat } from "../support/first-format.ts";
import { examples } from "../support/long-form.ts";

test("First format: upgrading a first-release catalog gives the same rows as applying its log, with any page size", async () => {
  const states = new Set<string>();
  await fc.assert(
    fc.property(anyWalk({ withLoss: true }), fc.integer({ min: 1, max: 20 }), (steps, pageRows) => {
      const catalog = new TestCatalog({ ...founding(walkMembers), level: 4 }, [ann, bob]);
      for (const [at, step] of steps.entries()) {
        const command = commandOf(catalog, step, 1000 + at);
        // The first release had no noncurrent versions.
        if (command.type !== "set-rules") catalog.apply(command);
      }
      // Nor did it count the files with a capped replica count.
      fc.pre(catalog.meta.totals.capped === undefined);
      const oldRows = rowsOfFirstFormat([...catalog.rows.values()]);
      const view = viewOf(oldRows);
      assert.ok(isFirstFormat(view));
      const upgrade = new FormatUpgrade(view);
      const written: Row[] = [];
      for (const { from, before } of upgrade.ranges) {
        const rows = oldRows.filter(({ key }) => Buffer.compare(from, key) <= 0 && Buffer.compare(key, before) < 0);
        for (let at = 0; at < rows.length; at += pageRows)
          written.push(...(upgrade.convert(rows.slice(at, at + pageRows)) as Row[]));
      }
      written.push(upgrade.metaRow as Row);
      assert.deepEqual(textsOf(written), textsOf([...catalog.rows.values()]));
      assert.ok(!isFirstFormat(viewOf(written)));
      for (const { key } of written) states.add(String(key[0]));
    }),
    { numRuns: examples(12, 300) },
  );
  assert.ok(states.has(String(0x40)) && states.has(String(0x44)), "no walk had tasks and blobs");
});

test("First format: a first-release backup restores to the same cluster as a backup in the current format", () => {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level: 4 });
  catalog.apply(deposit("x", 1, [n1, n2], { replicas: count(3) }));
  const oldRows = rowsOfFirstFormat([...catalog.rows.values()]);
  const restored = (rows: readonly Row[]) => {
    const byKey = new Map(rows.map((row) => [keyText(row.key), row]));
    for (const write of restoredWrites(viewOf(rows), founding([n1, n2]))) byKey.set(keyText(write.key), write as Row);
    return [...byKey.values()];
  };
  const upgrade = new FormatUpgrade(viewOf(restored(oldRows)));
  const written = [...upgrade.convert(restored(oldRows)), upgrade.metaRow] as Row[];
  assert.deepEqual(textsOf(written), textsOf(restored([...catalog.rows.values()])));
});

test("First format: a catalog that lacks a file or task row is reported as damaged instead of being upgraded", () => {
  const catalog = new TestCatalog();
  catalog.apply(deposit("x", 1, [n1, n2], { replicas: count(3) }));
  const oldRows = rowsOfFirstFormat([...catalog.rows.values()]);
  const isCounted = ({ key, value }: Row) => isFileKey(key) || (isTaskKey(key) && !isPresentReplicaRow(value));
  assert.equal(oldRows.filter(isCounted).length, 2);
  for (const lost of oldRows.filter(isCounted)) {
    const upgrade = new FormatUpgrade(viewOf(oldRows));
    upgrade.convert(oldRows.filter((row) => row !== lost));
    assert.throws(() => upgrade.metaRow, { code: "catalog-damaged" });
  }
});

test("First format: a file with 16 replicas is upgraded too, and a truncated file row is reported as damaged", () => {
  const catalog = new TestCatalog({ ...founding(nodes(16)), level: 4 });
  catalog.deposited(deposit("x", 1, nodes(16)));
  const oldRows = rowsOfFirstFormat([...catalog.rows.values()]);
  const upgrade = new FormatUpgrade(viewOf(oldRows));
  const written = [...upgrade.convert(oldRows), upgrade.metaRow] as Row[];
  assert.deepEqual(textsOf(written), textsOf([...catalog.rows.values()]));
  const { key, value } = oldRows.find((row) => isFileKey(row.key)) ?? assert.fail();
  assert.throws(() => upgrade.convert([{ key, value: value.subarray(0, 30) }]), { code: "catalog-damaged" });
});

function viewOf(rows: readonly Row[]) {
  const byKey = new Map(rows.map(({ key, value }) => [keyText(key), value]));
  return { get: (key: Uint8Array) => byKey.get(keyText(key)) };
}

function textsOf(rows: readonly Row[]): readonly string[] {
  return rows.map(({ key, value }) => `${keyText(key)} ${Buffer.from(value).toString("hex")}`).toSorted();
}
