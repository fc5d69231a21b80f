import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import type { CommandOf } from "../../../node/catalog/commands/command-types.ts";
import { historyCompleteSince } from "../../../node/catalog/folders/history-completeness.ts";
import { readKeptPeriods } from "../../../node/catalog/folders/kept-periods.ts";
import { foldersIn, rulesIn } from "../../../node/catalog/folders/read-folders.ts";
import { type FolderRules, foreverMs, type RulesChange, rulesDigest } from "../../../node/catalog/tables/rules.ts";
import { periodOf } from "../../../node/catalog/versions/expiry.ts";
import { ann, founding, n1, n2, n3, refusal, remove, TestCatalog } from "../support/fixture.ts";
import { entriesOf, put, setRules } from "../support/history-fixture.ts";

let blobs = 0;
/** Adds a version to the name's history and deletes it. */
function trash(catalog: TestCatalog, name: string): TestCatalog {
  put(catalog, name, `content ${++blobs}`, blobs);
  catalog.apply(remove({ name }));
  return catalog;
}
const versionsOf = (catalog: TestCatalog, name: string) =>
  entriesOf(catalog, name).flatMap((entry) => (entry.type === "version" ? entry.record : []));
/** The periods of the name's versions, newest first. */
const periodsOf = (catalog: TestCatalog, name: string) =>
  versionsOf(catalog, name).map((record) => periodOf(catalog, record));
const trySet = (catalog: TestCatalog, folder: string, change: RulesChange) =>
  refusal(catalog.apply({ type: "set-rules", clientId: ann, folder, ...change }));
function replace(catalog: TestCatalog, rules: FolderRules[], fields: Partial<CommandOf<"set-bucket-rules">> = {}) {
  const seen = rulesDigest(rulesIn(foldersIn(catalog, ann, "b/")));
  return catalog.apply({ type: "set-bucket-rules", clientId: ann, folder: "b/", at: 1, seen, rules, ...fields });
}

test("Periods: versions keep their period when its rule is removed, and later ones get the inherited one", () => {
  const catalog = setRules(setRules(new TestCatalog(), "", { restorableMs: 7 }), "b/", { restorableMs: 90 });
  trash(setRules(trash(catalog, "b/a"), "b/", { restorableMs: null }), "b/a");
  assert.deepEqual(periodsOf(catalog, "b/a"), [7, 90]);
  setRules(catalog, "", { restorableMs: 1 });
  assert.deepEqual(periodsOf(catalog, "b/a"), [1, 90], "the rule of an enclosing folder does not shorten it");
  setRules(setRules(catalog, "", { restorableMs: 100 }), "", { restorableMs: null });
  assert.deepEqual(periodsOf(catalog, "b/a"), [100, 100]);
  setRules(catalog, "b/", { restorableMs: 0 });
  assert.deepEqual(periodsOf(catalog, "b/a"), [0, 0], "a request that names a period for the folder changes it");
});

test("Periods: a kept period does not reach a subfolder that has a rule of its own", () => {
  const catalog = setRules(setRules(new TestCatalog(), "", { restorableMs: 90 }), "b/tmp/", { restorableMs: 1 });
  setRules(trash(trash(catalog, "b/tmp/a"), "b/a"), "", { restorableMs: null });
  assert.deepEqual([periodsOf(catalog, "b/tmp/a"), periodsOf(catalog, "b/a")], [[1], [90]]);
});

test("Periods: a rule that a folder gets without a request naming it shortens nothing in its trash", () => {
  const catalog = trash(setRules(new TestCatalog(), "", { restorableMs: 90 }), "b/a");
  replace(setRules(catalog, "", { restorableMs: null }), [{ folder: "b/", s3VersionsMs: 1 }]);
  assert.deepEqual(periodsOf(catalog, "b/a"), [90]);
});

test("Periods: deleting a bucket leaves its trash, also one that level 4 wrote", () => {
  for (const level of [4, 5]) {
    const catalog = trash(
      setRules(new TestCatalog({ ...founding([n1, n2, n3]), level }), "b/", { restorableMs: 90 }),
      "b/a",
    );
    catalog.apply({ type: "raise-level", level: 5 });
    const deletion = { type: "delete-bucket", clientId: ann, folder: "b/", at: 1 } as const;
    catalog.apply(deletion);
    catalog.apply({ ...deletion, emptyAt: logIndex(catalog.next) });
    assert.deepEqual([foldersIn(catalog, ann, "b/"), periodsOf(catalog, "b/a")], [[], [90]]);
  }
});

test("Periods: 36,500 days are a period like any other, before and after versioning is enabled", () => {
  const [forever, enabled] = [{ restorableMs: foreverMs }, { s3Versions: "enabled" }] as const;
  for (const [changes, expected] of [
    [[forever, enabled], foreverMs],
    [[enabled, { s3Versions: "suspended" }, forever], foreverMs],
    [[enabled], 7],
  ] as const) {
    const catalog = trash(setRules(new TestCatalog(), "", { restorableMs: 7 }), "b/a");
    for (const change of changes) setRules(catalog, "b/", change);
    assert.deepEqual([periodsOf(catalog, "b/a"), readKeptPeriods(catalog, ann)], [[expected], []]);
  }
});

test("Periods: versioning and a period of 0 for its versions are refused in either order", () => {
  for (const folder of ["b/", "b/tmp/"]) {
    const enabled = { s3Versions: "enabled" } as const;
    assert.equal(
      trySet(setRules(new TestCatalog(), "b/", enabled), folder, { restorableMs: 0 }),
      "precondition-failed",
    );
    const suspended = setRules(new TestCatalog({ ...founding([n1, n2, n3]), level: 5 }), "b/", {
      s3Versions: "suspended",
    });
    setRules(suspended, folder, { restorableMs: 0 }).apply({ type: "raise-level", level: 6 });
    assert.equal(trySet(suspended, "b/", enabled), "precondition-failed");
    setRules(setRules(suspended, folder, { restorableMs: 1 }), "b/", enabled);
  }
});

test("Periods: a request sets the period of S3 versions while versioning is enabled, and otherwise the trash's", () => {
  for (const folder of ["b/", "b/d/"]) {
    const catalog = trash(setRules(new TestCatalog(), folder, { restorableMs: 30 }), "b/d/a");
    trash(setRules(catalog, "b/", { s3Versions: "enabled" }), "b/d/a");
    assert.deepEqual(periodsOf(catalog, "b/d/a"), [foreverMs, 30]);
    setRules(setRules(catalog, "b/", { s3Versions: "suspended" }), folder, { restorableMs: 20 });
    assert.deepEqual(periodsOf(catalog, "b/d/a"), [foreverMs, 20]);
    setRules(setRules(catalog, "b/", { s3Versions: "enabled" }), folder, { restorableMs: 7 });
    assert.deepEqual(periodsOf(catalog, "b/d/a"), [7, 20]);
  }
});

test("Periods: setting one period leaves the other alone, whether that is inherited or kept", () => {
  const catalog = trash(setRules(new TestCatalog(), "", { restorableMs: 30 }), "b/d/a");
  setRules(setRules(catalog, "b/", { s3Versions: "enabled", restorableMs: 1 }), "b/d/", { restorableMs: 90 });
  setRules(trash(catalog, "b/d/a"), "b/d/", { restorableMs: null });
  assert.deepEqual(periodsOf(catalog, "b/d/a"), [90, 30]);
  setRules(setRules(catalog, "b/", { s3Versions: "suspended" }), "b/d/", { restorableMs: 2 });
  assert.deepEqual(periodsOf(catalog, "b/d/a"), [90, 2]);
});

test("Periods: a folder's S3 versions inherit no period that is shorter than its trash's", () => {
  const catalog = setRules(new TestCatalog(), "b/keep/", { restorableMs: 365 });
  setRules(catalog, "b/", { s3Versions: "enabled", restorableMs: 1 });
  assert.deepEqual(
    ["b/keep/a", "b/a"].map((name) => periodsOf(trash(catalog, name), name)),
    [[365], [1]],
  );
});

test("Periods: the history from before versioning is complete only as far back as the trash reaches", () => {
  const catalog = setRules(new TestCatalog(), "b/", { restorableMs: 30 });
  catalog.apply({ type: "set-rules", clientId: ann, folder: "b/", s3Versions: "enabled", at: 1000 });
  const sinceAt = (nowMs: number) => historyCompleteSince(foldersIn(catalog, ann, "b/"), "b/a", nowMs);
  assert.deepEqual([1000, 1020, 5000].map(sinceAt), [970, 990, 1000]);
});

test("Periods: a lifecycle configuration sets the period of S3's versions, and does not shorten the undo history", () => {
  const catalog = trash(setRules(new TestCatalog(), "b/", { restorableMs: 90 }), "b/a");
  trash(setRules(catalog, "b/", { s3Versions: "enabled" }), "b/a");
  const own = { s3VersionsMs: 90 };
  replace(catalog, [{ folder: "b/", s3Versions: "enabled", s3VersionsMs: 1, own }], { isLifecycle: true });
  assert.deepEqual(periodsOf(catalog, "b/a"), [1, 90]);
});

test("Periods: removing a rule is refused if an inherited one would expire files or uploads earlier, unless accepted", () => {
  for (const kind of ["removeAfterMs", "endUploadsMs"])
    for (const longer of [365, 0]) {
      const catalog = setRules(setRules(new TestCatalog(), "", { [kind]: 30 }), "b/", { [kind]: longer });
      assert.equal(trySet(catalog, "b/", { [kind]: null }), "precondition-failed");
      assert.equal(refusal(replace(catalog, [], { isLifecycle: true })), "precondition-failed");
      const accepted = { [kind]: null, acceptsEarlierExpiry: true } as const;
      assert.equal(catalog.apply({ type: "set-rules", clientId: ann, folder: "b/", ...accepted }).type, "done");
    }
});

test("Periods: an expiry that was proposed before the period was lengthened is refused", () => {
  const catalog = trash(setRules(new TestCatalog(), "", { restorableMs: 1 }), "a");
  const expiry = remove({ name: versionsOf(catalog, "a")[0]?.name ?? "", isExpiry: true, at: 1e6 });
  assert.equal(refusal(setRules(catalog, "", { restorableMs: 1e9 }).apply(expiry)), "precondition-failed");
  assert.equal(setRules(catalog, "", { restorableMs: 1 }).apply(expiry).type, "done");
});

test("Periods: a noncurrent `null` version that is displaced keeps the period of its removed rule", () => {
  const catalog = setRules(new TestCatalog(), "b/", { restorableMs: 90 });
  put(catalog, "b/a", "null", ++blobs);
  put(setRules(catalog, "b/", { s3Versions: "enabled" }), "b/a", "own", ++blobs);
  setRules(setRules(catalog, "b/", { s3Versions: "suspended" }), "b/", { restorableMs: null });
  put(catalog, "b/a", "another null", ++blobs);
  const displaced = versionsOf(catalog, "b/a").filter(({ s3Version }) => s3Version === "displaced");
  assert.deepEqual(
    displaced.map((record) => periodOf(catalog, record)),
    [90],
  );
});
