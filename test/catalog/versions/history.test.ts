import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { BlobId } from "../../../node/base/ids.ts";
import type { Command, FileCommand } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { ageStartOf, modifiedAtOf, originOf } from "../../../node/catalog/model/record-updates.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { isListedByS3 } from "../../../node/catalog/versions/newer-entries.ts";
import { PointInTimeFinder } from "../../../node/catalog/versions/point-in-time.ts";
import { followMoves } from "../../../node/catalog/versions/read-history.ts";
import { isCurrent } from "../../../node/service/versions/history-reader.ts";
import { examples } from "../../support/long-form.ts";
import { ann, edit, id, n1, n2, refusal, remove, report, TestCatalog } from "../support/fixture.ts";
import { byKey, copyOf, entriesOf, historyOf, put, removalOf, restore, setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const name = "b/a";
const versioned = () => setRules(new TestCatalog(), "b/", { s3Versions: "enabled" });
const withUndo = () => setRules(new TestCatalog(), "", { restorableMs: 1e9 });
const s3Delete = (fields: object = {}) => remove({ name, allowsMissing: true, ...fields });
const move = (from: string, to: string, fields: object = {}) =>
  edit({ name: from, newName: parseFileName(to), ...fields });

/** The id of the blob that the name had at each time, or "none" or "lost". */
function blobsAt(catalog: TestCatalog, of: string, times: readonly number[]): readonly unknown[] {
  return times.map((at) => {
    const finder = new PointInTimeFinder(at);
    for (const entry of entriesOf(catalog, of)) if (!finder.visit(entry)) break;
    const { result } = finder;
    return typeof result === "string" ? result : (followMoves(catalog, ann, result, () => true)?.blob.blobId ?? "lost");
  });
}

test("History: every S3 delete adds a delete marker, even on a name that never existed", () => {
  const catalog = versioned();
  const markers = [1, 2].map(() => catalog.apply(s3Delete()));
  assert.equal(historyOf(catalog, name), "- -");
  assert.equal(new Set(markers.map((outcome) => outcome.type === "done" && outcome.marker?.id)).size, 2);
  assert.equal(refusal(catalog.apply(remove({ name }))), "file-not-found", "the HTTP API deletes only files");
  assert.equal(refusal(catalog.apply(s3Delete({ name: "other/a" }))), "file-not-found");
  checkCatalog(catalog);
});

test("History: a delete marker keeps its id and time when the version before it is deleted", () => {
  const catalog = versioned();
  put(catalog, name, "good", 1);
  put(catalog, name, "bad", 2);
  catalog.apply(s3Delete());
  const [marker] = entriesOf(catalog, name);
  catalog.apply(removalOf(catalog, name, 1));
  assert.deepEqual([historyOf(catalog, name), entriesOf(catalog, name)[0]], ["- 1", marker]);
  catalog.apply(removalOf(catalog, name, 0));
  assert.equal(historyOf(catalog, name), "1*");
  checkCatalog(catalog);
});

test("History: a delete marker becomes the latest entry again when the version after it is deleted", () => {
  const catalog = versioned();
  put(catalog, name, "one", 1);
  catalog.apply(s3Delete());
  put(catalog, name, "two", 2);
  catalog.apply(removalOf(catalog, name, 0));
  assert.equal(historyOf(catalog, name), "- 1");
  catalog.apply({ ...removalOf(catalog, name, 0), wasLatest: undefined });
  assert.equal(historyOf(catalog, name), "1*", "the catalog knows which marker is the latest");
});

test("History: an undeleted version keeps its id, position, time and metadata", () => {
  const catalog = versioned();
  put(catalog, name, "one", 1, { attributes: { metadata: { by: "ann" } } });
  const before = catalog.file(name);
  put(catalog, name, "two", 2);
  catalog.apply(removalOf(catalog, name, 0));
  const identityOf = (file: FileRecord = assert.fail()) => [
    originOf(file),
    modifiedAtOf(file),
    file.blob,
    file.attributes,
  ];
  assert.deepEqual(identityOf(catalog.file(name)), identityOf(before));
  assert.notEqual(catalog.file(name)?.version, before?.version, "the record's tag reflects the change");
});

test("History: a removal that was planned before the history changed never undeletes the wrong version", () => {
  const deleted = () => {
    const catalog = versioned();
    put(catalog, name, "one", 1);
    put(catalog, name, "two", 2);
    catalog.apply(s3Delete());
    return { catalog, planned: removalOf(catalog, name, 0) };
  };
  const followed = deleted();
  put(followed.catalog, name, "three", 3);
  followed.catalog.apply(s3Delete());
  followed.catalog.apply(followed.planned);
  assert.equal(historyOf(followed.catalog, name), "- 3 2 1");

  const { catalog, planned } = deleted();
  catalog.apply(removalOf(catalog, name, 1));
  assert.equal(refusal(catalog.apply(planned)), "precondition-failed");
  assert.equal(historyOf(catalog, name), "- 1");
});

test("History: while versioning is suspended, a name has one `null` entry, either a version or a delete marker", () => {
  const catalog = new TestCatalog();
  put(catalog, name, "zero", 1);
  setRules(catalog, "b/", { s3Versions: "enabled" });
  put(catalog, name, "one", 2);
  setRules(catalog, "b/", { s3Versions: "suspended" });
  const after = (command: Command) => {
    catalog.apply(command);
    checkCatalog(catalog);
    return historyOf(catalog, name);
  };
  assert.equal(historyOf(catalog, name), "2* 1null");
  assert.equal(after(s3Delete()), "-null 2");
  assert.equal(after(s3Delete()), "-null 2");
  put(catalog, name, "two", 3);
  assert.equal(historyOf(catalog, name), "3* 2");
  assert.equal(after(s3Delete()), "-null 2");
  assert.equal(after(removalOf(catalog, name, 0)), "2*");
});

test("History: a replaced `null` version joins the undo history, and an add-only key never destroys one", () => {
  const withNoncurrentNull = (catalog: TestCatalog) => {
    put(catalog, name, "zero", 1);
    setRules(catalog, "b/", { s3Versions: "enabled" }).apply(s3Delete());
    return setRules(catalog, "b/", { s3Versions: "suspended" });
  };
  const [undone, spared] = [withNoncurrentNull(withUndo()), withNoncurrentNull(new TestCatalog())];
  put(undone, name, "one", 2);
  put(spared, name, "one", 2, byKey(spared, "add"));
  assert.deepEqual([historyOf(undone, name), historyOf(spared, name)], ["2* - (1)", "2* - 1"]);
});

test("History: a point-in-time lookup follows moves, and reports content that is no longer kept as lost", () => {
  const catalog = withUndo();
  put(catalog, "log", "one", 1, { at: 10 });
  put(catalog, "log", "two", 2, { at: 20 });
  catalog.apply(move("log", "log.1", { at: 30 }));
  put(catalog, "log", "three", 3, { at: 40 });
  catalog.apply(remove({ name: "log", at: 50 }));
  catalog.apply(move("log.1", "log.2", { at: 60 }));
  const times = [5, 15, 25, 35, 45, 55];
  assert.deepEqual(blobsAt(catalog, "log", times), ["none", id(1), id(2), "none", id(3), "none"]);
  assert.deepEqual(blobsAt(catalog, "log.1", [25, 35, 65]), ["none", id(2), "none"]);
  for (const entry of entriesOf(catalog, "log"))
    if (entry.type === "version")
      catalog.apply({ ...(remove({ isEviction: true }) as FileCommand), name: entry.record.name });
  assert.deepEqual(blobsAt(catalog, "log", times), ["none", "lost", id(2), "none", "lost", "none"]);
  checkCatalog(catalog);
});

test("History: moving an S3 version leaves it under a delete marker, and the target gets a copy of its bytes", () => {
  const catalog = versioned();
  put(catalog, name, "one", 1);
  put(catalog, name, "two", 2);
  for (const fields of [{}, copyOf("one", 3)])
    assert.equal(catalog.apply(move(name, "elsewhere", fields)).type, "bytes-needed");
  assert.deepEqual([historyOf(catalog, name), historyOf(catalog, "elsewhere")], ["2* 1", ""]);
  catalog.apply(move(name, "elsewhere", copyOf("two", 4)));
  assert.deepEqual([historyOf(catalog, name), historyOf(catalog, "elsewhere")], ["- 2 1", "4*"]);
  assert.equal(catalog.file("elsewhere")?.s3Version, undefined);
  checkCatalog(catalog);
});

test("History: neither a move nor a restore takes the `null` version out of a bucket with versioning enabled", () => {
  const catalog = withUndo();
  put(catalog, name, "one", 1);
  setRules(catalog, "b/", { s3Versions: "enabled" });
  assert.equal(catalog.apply(move(name, "b/other")).type, "bytes-needed");
  assert.equal(refusal(catalog.apply(restore("b/other", 1, { within: "b/" }))), "precondition-failed");
  // The marker of a suspended bucket would replace it, so S3 loses nothing by the move.
  setRules(catalog, "b/", { s3Versions: "suspended" });
  catalog.apply(move(name, "b/other"));
  assert.deepEqual([historyOf(catalog, name), historyOf(catalog, "b/other")], ["-null >b/other", "1*"]);
  checkCatalog(catalog);
});

test("History: the copy of a moved S3 version needs quota, and a locked version cannot be moved", () => {
  const catalog = versioned();
  put(catalog, name, "four", 1);
  put(catalog, "b/held", "x", 2, { attributes: { isHeld: true } });
  assert.equal(refusal(catalog.apply(move("b/held", "b/other", copyOf("x", 3)))), "forbidden");
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 8 });
  assert.equal(refusal(catalog.apply(move(name, "b/other", copyOf("four", 4)))), "not-enough-space");
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 9 });
  assert.equal(catalog.apply(move(name, "b/other", copyOf("four", 5))).type, "edited");
  checkCatalog(catalog);
});

test("History: restores in one batch can swap two files, and each history records the move", () => {
  const catalog = withUndo();
  put(catalog, "d/x", "x", 1);
  put(catalog, "d/y", "y", 2);
  const commands = [restore("d/x", 2, { within: "d/" }), restore("d/y", 1, { within: "d/" })] as FileCommand[];
  catalog.apply({ type: "batch", commands });
  assert.deepEqual([historyOf(catalog, "d/x"), historyOf(catalog, "d/y")], ["2* >d/y", "1* >d/x"]);
  checkCatalog(catalog);
});

test("History: a restore refuses sources outside its folder and S3 versions, and never destroys data", () => {
  const catalog = withUndo();
  put(catalog, "outside", "x", 1);
  assert.equal(refusal(catalog.apply(restore("d/x", 1, { within: "d/" }))), "precondition-failed");
  assert.equal(refusal(catalog.apply(restore("d/x", 9))), "file-not-found");

  put(catalog, "d/x", "old", 2);
  const seen = catalog.meta.applied.index;
  put(catalog, "d/x", "new", 3);
  assert.equal(refusal(catalog.apply(restore("d/x", 2, { seen }))), "precondition-failed", "it has changed since");
  setRules(catalog, "d/", { restorableMs: 0 });
  assert.equal(refusal(catalog.apply(restore("d/x", 2))), "precondition-failed", "the current bytes would be lost");
  assert.equal(refusal(catalog.apply(remove({ name: "d/x", isRevert: true }))), "precondition-failed");

  setRules(catalog, "b/", { s3Versions: "enabled" });
  for (const blob of [4, 5]) put(catalog, name, `${blob}`, blob);
  assert.equal(refusal(catalog.apply(restore(name, 4))), "precondition-failed");
});

test("History: a revert while versioning is suspended keeps the current bytes as a version with its own id", () => {
  const catalog = versioned();
  put(catalog, name, "draft", 1);
  setRules(catalog, "b/", { s3Versions: "suspended" });
  put(catalog, name, "final", 2);
  put(catalog, name, "draft", 3, { isRevert: true });
  assert.equal(historyOf(catalog, name), "3* 2 1");
});

test("History: a file without any replica is not kept as a version, and cannot replace another file", () => {
  const catalog = withUndo();
  put(catalog, "a", "one", 1);
  put(catalog, "b", "two", 2);
  for (const node of [n1, n2]) catalog.apply(report(node, 1, "lost"));
  assert.equal(refusal(catalog.apply(move("a", "b"))), "precondition-failed");
  catalog.apply(remove({ name: "a" }));
  assert.equal(historyOf(catalog, "a"), "(-)");
});

test("History: a command that was built for level 3 is refused after the level is raised", () => {
  const catalog = withUndo();
  put(catalog, "a", "one", 1);
  put(catalog, "a", "two", 2);
  const [, older] = entriesOf(catalog, "a");
  assert.ok(older?.type === "version");
  for (const fields of [{ newName: parseFileName("a") }, { countsAs: "replaced" } as const])
    assert.equal(refusal(catalog.apply({ ...(edit(fields) as FileCommand), name: older.record.name })), "no-quorum");
});

test("History: after any commands, S3's latest entry is the current file or a marker, and all rows agree", async () => {
  const anyName = fc.constantFrom("b/a", "b/c", "d");
  const anyStep = fc.tuple(fc.nat(11), anyName, anyName, fc.nat(4), fc.boolean());
  await fc.assert(
    fc.property(fc.array(anyStep, { maxLength: 40, size: "max" }), (steps) => {
      const catalog = versioned();
      const adder = byKey(catalog, "add");
      for (const [at, [kind, one, other, pick, flag]] of steps.entries()) {
        const listed = entriesOf(catalog, one).filter(isListedByS3);
        if (kind < 3) put(catalog, one, `${pick}`, at + 1, flag && catalog.file(one) === undefined ? adder : {});
        if (kind === 3) catalog.apply(remove({ name: one, allowsMissing: flag || undefined }));
        if (kind === 4) catalog.apply(move(one, other));
        if (kind === 5) catalog.apply(restore(one, 1 + ((pick * 7) % (at + 1)), { within: "" }));
        if (kind === 6) setRules(catalog, "b/", { s3Versions: flag ? "enabled" : "suspended" });
        if (kind === 7) setRules(catalog, "", { restorableMs: flag ? 1e9 : null });
        const imported = { id: pick === 0 ? "null" : id<BlobId>(0x7000 + pick), at } as const;
        if (kind === 8) put(catalog, one, "imported", at + 1, { imported });
        if (kind === 9) catalog.apply(remove({ name: one, allowsMissing: true, imported }));
        if (kind > 9 && listed.length > 0) catalog.apply(removalOf(catalog, one, pick % listed.length));
        checkCatalog(catalog);
        for (const each of ["b/a", "b/c"]) {
          const entries = entriesOf(catalog, each).filter(isListedByS3);
          const [latest] = entries;
          assert.ok(latest === undefined || latest.type === "marker" || isCurrent(latest), historyOf(catalog, each));
          const isNull = entries.map((entry) => (entry.type === "marker" ? entry : entry.record).s3Version !== "own");
          assert.ok(isNull.filter(Boolean).length <= 1, historyOf(catalog, each));
        }
      }
    }),
    { numRuns: examples(30, 150) },
  );
});

for (const [what, change, expected] of [
  ["an upload", (catalog) => put(catalog, name, "four", 4, { at: 20_000 }), id(4)],
  ["an upload of the same bytes", (catalog) => put(catalog, name, "three", 4, { at: 20_000 }), id(4)],
  ["a revert", (catalog) => catalog.apply(restore(name, 1, { at: 20_000 })), id(1)],
  ["a deletion", (catalog) => catalog.apply(remove({ name, at: 20_000 })), "none"],
  ["a move", (catalog) => catalog.apply(move(name, "b/moved", { at: 20_000 })), "none"],
] as const satisfies readonly (readonly [string, (catalog: TestCatalog) => unknown, unknown])[])
  test(`History: after a clock was ahead, ${what} counts from the present time`, () => {
    const catalog = withUndo();
    put(catalog, name, "one", 1, { at: 10_000 });
    put(catalog, name, "two", 2, { at: 80_000 });
    put(catalog, name, "three", 3, { at: 90_000 });
    change(catalog);
    assert.deepEqual(blobsAt(catalog, name, [15_000, 25_000, 85_000, 95_000]), [id(1), expected, expected, expected]);
    checkCatalog(catalog);
  });

test("History: a time goes back only by two seconds or more, and never shortens the replaced version's period", () => {
  const catalog = versioned();
  for (const at of [90_000, 88_001, 88_000]) put(catalog, name, "same", catalog.next, { at });
  const records = entriesOf(catalog, name).flatMap((entry) => (entry.type === "version" ? entry.record : []));
  assert.deepEqual(records.map(modifiedAtOf), [88_000, 90_000, 90_000]);
  assert.deepEqual(
    records.map(({ ended }) => ended?.at),
    [undefined, 90_000, 90_000],
  );
});

test("History: a clock that is behind does not age a file that it edits or moves", () => {
  for (const change of [{ contentType: "text/csv" }, { newName: parseFileName("b/moved") }]) {
    const catalog = withUndo();
    put(catalog, name, "one", 1, { at: 90_000 });
    const outcome = catalog.apply(edit({ name, ...change, at: 1000 }));
    assert.ok(outcome.type === "edited");
    assert.deepEqual([modifiedAtOf(outcome.record), ageStartOf(outcome.record)], [1000, 90_000]);
  }
});

test("History: several changes under a clock that is behind shorten no period", () => {
  const catalog = withUndo();
  put(catalog, "b/old", "one", 1, { at: 90_000 });
  catalog.apply(move("b/old", name, { at: 1000 }));
  put(catalog, name, "two", 2, { at: 2000 });
  put(catalog, name, "three", 3, { at: 3000 });
  const records = entriesOf(catalog, name).flatMap((entry) => (entry.type === "version" ? entry.record : []));
  const starts = records.map((record) => record.ended?.at ?? ageStartOf(record));
  assert.deepEqual(starts, [90_000, 90_000, 90_000]);
  assert.deepEqual(blobsAt(catalog, name, [1500, 2500, 3500]), [id(1), id(2), id(3)]);
});
