import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import { levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import { dueRuleAction } from "../../../node/catalog/folders/rule-actions.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { modifiedAtOf } from "../../../node/catalog/model/record-updates.ts";
import type { Imported } from "../../../node/catalog/model/types.ts";
import { asListed } from "../../../node/catalog/tables/listed-file.ts";
import { periodOf } from "../../../node/catalog/versions/expiry.ts";
import { readImported } from "../../../node/catalog/versions/imported-entries.ts";
import { ann, deposit, edit, id, n1, refusal, remove, TestCatalog } from "../support/fixture.ts";
import { copyOf, entriesOf, historyOf, put, removalOf, setRules } from "../support/history-fixture.ts";
import { allEvents, allFiles, checkCatalog } from "../support/invariant-checker.ts";

const name = "b/a";
const dayMs = 86_400_000;
const versioned = () => setRules(new TestCatalog(), "b/", { s3Versions: "enabled" });
const foreignId = (number: number) => id<BlobId>(0x7000 + number);
const own = (number: number, at = number) => ({ imported: { id: foreignId(number), at } });
const nullAt = (at: number): { imported: Imported } => ({ imported: { id: "null", at } });
const marker = (fields: object) => remove({ name, allowsMissing: true, ...fields });
const find = (catalog: TestCatalog, number: number, of = name) =>
  readImported(catalog, ann, parseFileName(of), foreignId(number));

test("Imported entries: each keeps its time and ends at its successor's, wherever the null version lies", () => {
  for (const s3Versions of ["enabled", "suspended"] as const) {
    const catalog = setRules(versioned(), "b/", { s3Versions });
    put(catalog, name, "same", 1, own(1, 10));
    put(catalog, name, "same", 2, nullAt(20));
    catalog.apply(marker(own(3, 30)));
    put(catalog, name, "same", 4, own(4, 40));
    assert.equal(historyOf(catalog, name), "4* - 2null 1");
    const times = entriesOf(catalog, name).map((entry) =>
      entry.type === "version" ? [modifiedAtOf(entry.record), entry.record.ended?.at] : entry.at,
    );
    assert.deepEqual(times, [[40, undefined], 30, [20, 30], [10, 20]]);
    assert.deepEqual([find(catalog, 4), find(catalog, 3)], entriesOf(catalog, name).slice(0, 2));
    checkCatalog(catalog);
  }
});

test("Imported entries: a marker may be the only entry, and may be the null one", () => {
  const catalog = versioned();
  catalog.apply(marker(nullAt(1)));
  put(catalog, name, "one", 2, own(2));
  assert.equal(historyOf(catalog, name), "2* -null");
  checkCatalog(catalog);
});

test("Imported entries: an id is unique under its name only, so a repeated command changes nothing", () => {
  const catalog = versioned();
  for (const fields of [own(1), nullAt(2)]) {
    put(catalog, name, "one", catalog.next, fields);
    assert.equal(refusal(put(catalog, name, "one", catalog.next, fields)), "precondition-failed");
    assert.equal(refusal(catalog.apply(marker(fields))), "precondition-failed");
  }
  put(catalog, "b/other", "two", 99, own(1));
  assert.deepEqual([find(catalog, 1)?.name, find(catalog, 1, "b/other")?.name], [name, "b/other"]);
  assert.equal(entriesOf(catalog, name).length, 2);
});

test("Imported entries: a bucket without versioning takes only a null version", () => {
  const catalog = new TestCatalog();
  assert.equal(refusal(put(catalog, name, "one", 1, own(1))), "forbidden");
  put(catalog, name, "one", 2, nullAt(7));
  const [file] = allFiles(catalog).map(asListed);
  assert.deepEqual([file?.updatedAt, file?.importedId, file?.s3Version], [7, "null", undefined]);
});

test("Imported entries: a version gets no default retention, and keeps one that has ended", () => {
  const catalog = setRules(versioned(), "b/", { hasLocks: true, retention: { mode: "compliance", forMs: dayMs } });
  const attributes = { retention: { mode: "governance", until: 1 } };
  put(catalog, name, "one", 1, own(1));
  put(catalog, name, "two", 2, { ...own(2), attributes });
  const found = entriesOf(catalog, name).map((entry) => entry.type === "version" && entry.record.attributes);
  assert.deepEqual(found, [attributes, undefined]);
});

test("Imported entries: an id stays through edits, a move and an undeletion, and goes with its entry", () => {
  const catalog = versioned();
  put(catalog, name, "one", 1, own(1));
  catalog.apply(marker(own(2)));
  put(catalog, name, "three", 3, own(3));
  catalog.apply(edit({ name, attributes: { tags: { a: "b" } } }));
  catalog.apply(edit({ name, newName: parseFileName("b/moved"), ...(copyOf("three", 4) as object) }));
  assert.deepEqual([find(catalog, 3)?.type, find(catalog, 3, "b/moved")], ["version", undefined]);
  for (const expected of ["3* - 1", "- 1", "1*"]) {
    catalog.apply(removalOf(catalog, name, 0));
    assert.equal(historyOf(catalog, name), expected);
    checkCatalog(catalog);
  }
  assert.deepEqual(
    [find(catalog, 1), find(catalog, 2), find(catalog, 3)],
    [...entriesOf(catalog, name), undefined, undefined],
  );
});

test("Imported entries: ages and periods run to the next midnight, even from midnight itself, as in MinIO", () => {
  for (const at of [dayMs, dayMs + 5, 2 * dayMs - 1]) {
    const catalog = setRules(versioned(), "b/", { restorableMs: dayMs });
    put(catalog, name, "one", 1, own(1));
    catalog.apply(marker(own(2, at)));
    put(catalog, name, "three", 3, own(3, at));
    const [noncurrent, current] = allFiles(catalog);
    assert.ok(noncurrent !== undefined && current !== undefined);
    const expiries = [noncurrent, ...allEvents(catalog)].map((entry) => at + periodOf(catalog, entry));
    assert.deepEqual(expiries, [3 * dayMs, 3 * dayMs]);
    const actionAt = (nowMs: number) => dueRuleAction({ removeAfterMs: dayMs }, current, { nowMs })?.type;
    assert.deepEqual([actionAt(3 * dayMs - 1), actionAt(3 * dayMs)], [undefined, "remove"]);
  }
});

test("Imported entries: the undo history's period does not apply to them", () => {
  const catalog = setRules(setRules(new TestCatalog(), "", { restorableMs: dayMs }), "b/", { s3Versions: "enabled" });
  put(catalog, name, "one", 1, nullAt(1));
  put(catalog, name, "two", 2, own(2));
  const [noncurrent] = allFiles(catalog);
  assert.ok(noncurrent !== undefined && periodOf(catalog, noncurrent) > 30_000 * dayMs);
});

test("Imported entries: their commands need level 5", () => {
  assert.deepEqual([deposit("one", 1, [n1], own(1)), marker(own(1))].map(levelOfCommand), [5, 5]);
});
