/** Tests of level 3, which applies until a cluster's level is raised. `history.test.ts` covers the current level. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../../node/base/ids.ts";
import type { Command } from "../../../../node/catalog/commands/command-types.ts";
import { rulesOf } from "../../../../node/catalog/folders/read-folders.ts";
import { type FileName, noncurrentPrefixOf, parseFileName } from "../../../../node/catalog/model/names.ts";
import type { FileRecord, Outcome } from "../../../../node/catalog/model/types.ts";
import { fileRange } from "../../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../../node/catalog/tables/read-rows.ts";
import { foreverMs, type RulesChange, type S3Versions } from "../../../../node/catalog/tables/rules.ts";
import { historyPeriodMs } from "../../../../node/catalog/versions/history-entries.ts";
import { ann, atLevel3, deposit, edit, id, n1, n2, refusal, remove, type TestCatalog } from "../../support/fixture.ts";
import { checkCatalog } from "../../support/invariant-checker.ts";

const name = parseFileName("photos/a");

function bucketWith(s3Versions: S3Versions | null, catalog = atLevel3()): TestCatalog {
  catalog.apply({ type: "set-rules", clientId: ann, folder: "photos/", restorableMs: 1e12, s3Versions });
  return catalog;
}
function put(catalog: TestCatalog, content: string, blob: number, fields = {}): Outcome {
  return catalog.apply(deposit(content, blob, [n1, n2], { name, isNewVersion: true, ...fields }));
}
function noncurrentVersions(catalog: TestCatalog): readonly FileRecord[] {
  return catalog.range(fileRange(ann, noncurrentPrefixOf(name), undefined)).map(fileOfRow);
}
/** The noncurrent versions by their S3 ids, the newest first. */
function versionIds(catalog: TestCatalog): readonly (string | undefined)[] {
  return noncurrentVersions(catalog).map(({ s3Version, blob }) => (s3Version === "own" ? blob.blobId : s3Version));
}
/** Redirects `command` to a noncurrent version. */
function onNoncurrent(command: Command, { name: noncurrent }: FileRecord): Command {
  return { ...command, name: noncurrent } as Command;
}
function noncurrent(catalog: TestCatalog, at = 0): FileRecord {
  const record = noncurrentVersions(catalog)[at];
  assert.ok(record);
  return record;
}

test("S3 versions: every deposit creates one, even with identical bytes, and the pre-existing file is the null version", () => {
  const catalog = bucketWith(null);
  put(catalog, "zero", 1);
  put(catalog, "one", 2);
  bucketWith("enabled", catalog);
  for (const blob of [3, 4]) put(catalog, "two", blob);
  assert.deepEqual(
    versionIds(catalog),
    [id(3), "null", undefined],
    "a file replaced before versioning is only undo history",
  );
  assert.equal(catalog.file(name)?.s3Version, "own");
  checkCatalog(catalog);
});

test("S3 versions: while versioning is suspended, a deposit supersedes the null version, which can still be restored", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1);
  bucketWith("suspended", catalog);
  for (const [at, content] of ["two", "three"].entries()) put(catalog, content, 2 + at);
  assert.deepEqual(versionIds(catalog), ["displaced", id(1)]);
  assert.equal(catalog.file(name)?.s3Version, undefined);
  catalog.apply(remove({ name }));
  assert.deepEqual(versionIds(catalog), ["displaced", "displaced", id(1)]);
  catalog.apply(onNoncurrent(edit({ newName: name }), noncurrent(catalog, 1)));
  assert.deepEqual([catalog.file(name)?.blob.blobId, catalog.file(name)?.s3Version], [id(2), undefined]);
  assert.deepEqual(versionIds(catalog), ["displaced", id(1)]);
  checkCatalog(catalog);
});

test("S3 versions: a noncurrent null version is superseded by any new content without an id, deposited or moved", () => {
  const elsewhere = parseFileName("elsewhere");
  const arrivals: readonly ((catalog: TestCatalog) => unknown)[] = [
    (catalog) => put(catalog, "two", 3),
    (catalog) => put(catalog, "one", 3),
    (catalog) => catalog.apply(edit({ name: elsewhere, newName: name })),
  ];
  for (const arrive of arrivals) {
    const catalog = bucketWith(null);
    catalog.apply(deposit("moves", 9, [n1, n2], { name: elsewhere }));
    put(catalog, "zero", 1);
    bucketWith("enabled", catalog);
    put(catalog, "one", 2);
    bucketWith("suspended", catalog);
    assert.deepEqual(versionIds(catalog), ["null"]);
    arrive(catalog);
    assert.deepEqual(versionIds(catalog), [id(2), "displaced"]);
    catalog.apply(remove({ name, isPermanent: true }));
    assert.deepEqual(versionIds(catalog), [id(2), "displaced"]);
    checkCatalog(catalog);
  }
});

test("S3 versions: an add-only key supersedes no null version, and of two null versions only the newer remains", () => {
  const catalog = bucketWith(null);
  put(catalog, "zero", 1);
  bucketWith("enabled", catalog);
  catalog.apply(remove({ name }));
  bucketWith("suspended", catalog);
  put(catalog, "one", 2, { keepsNoncurrent: true });
  assert.deepEqual(versionIds(catalog), ["null"]);
  bucketWith("enabled", catalog);
  put(catalog, "two", 3);
  assert.deepEqual(versionIds(catalog), ["null", "displaced"]);
  assert.equal(noncurrent(catalog).blob.blobId, id(2));
  checkCatalog(catalog);
});

/** A suspended bucket with a noncurrent null version and a current version that has an id. */
function withNoncurrentNull(fields = {}): TestCatalog {
  const catalog = bucketWith(null);
  put(catalog, "zero", 1, fields);
  bucketWith("enabled", catalog);
  put(catalog, "one", 2);
  return bucketWith("suspended", catalog);
}

test("S3 versions: a removal while versioning is suspended supersedes the null version, unless it is locked or spared", () => {
  const after = (catalog: TestCatalog, fields = {}) => {
    assert.equal(catalog.apply(remove({ name, ...fields })).type, "done");
    checkCatalog(catalog);
    return versionIds(catalog);
  };
  assert.deepEqual(after(withNoncurrentNull()), [id(2), "displaced"]);
  assert.deepEqual(after(withNoncurrentNull({ attributes: { isHeld: true } })), [id(2), "null"]);
  assert.deepEqual(after(withNoncurrentNull(), { keepsNoncurrent: true }), [id(2), "null"]);
  assert.deepEqual(after(withNoncurrentNull(), { isPermanent: true }), ["null"]);
  assert.deepEqual(after(bucketWith("enabled", withNoncurrentNull())), [id(2), "null"]);
});

test("S3 versions: if the file is already removed, only an unconditional S3 delete supersedes the null version", () => {
  const catalog = bucketWith("enabled", withNoncurrentNull());
  catalog.apply(remove({ name }));
  bucketWith("suspended", catalog);
  const again = (fields: object) => catalog.apply(remove({ name, ...fields }));
  const preconditions = { ifMatch: { type: "any" }, ifNoneMatch: undefined };
  for (const fields of [{}, { allowsMissing: true, preconditions }])
    assert.equal(refusal(again(fields)), "file-not-found");
  assert.deepEqual(versionIds(catalog), [id(2), "null"]);
  assert.equal(again({ allowsMissing: true }).type, "done");
  assert.deepEqual(versionIds(catalog), [id(2), "displaced"]);
  assert.equal(refusal(again({ allowsMissing: true })), "file-not-found");
  checkCatalog(catalog);
});

test("S3 versions: they are kept forever, while the undo history follows the rules of the enclosing folders", () => {
  const catalog = atLevel3();
  const rules = (folder: string, change: RulesChange) =>
    catalog.apply({ type: "set-rules", clientId: ann, folder, ...change });
  const keeps = () =>
    noncurrentVersions(catalog).map((file) => historyPeriodMs(rulesOf(catalog, { clientId: ann, name }), file));
  rules("", { restorableMs: 7 });
  for (const blob of [1, 2]) put(catalog, `content ${blob}`, blob);
  rules("photos/", { s3Versions: "enabled" });
  for (const blob of [3, 4]) put(catalog, `content ${blob}`, blob);
  rules("photos/", { s3Versions: "suspended" });
  for (const blob of [5, 6]) put(catalog, `content ${blob}`, blob);
  assert.deepEqual(versionIds(catalog), ["displaced", id(4), id(3), "displaced", undefined]);
  assert.deepEqual(keeps(), [7, foreverMs, foreverMs, 7, 7]);
  rules("photos/", { restorableMs: 9 });
  assert.deepEqual(keeps(), [9, 9, 9, 9, 9], "unless the bucket has its own rule");
  rules("", { restorableMs: null });
  rules("photos/", { restorableMs: null });
  put(catalog, "content 7", 7);
  assert.deepEqual(keeps(), [0, foreverMs, foreverMs, 0, 0], "without a rule, no undo history is kept");
});

test("S3 versions: a version with an id is kept when identical bytes are deposited after versioning is suspended", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1, { attributes: { description: "first" } });
  bucketWith("suspended", catalog);
  put(catalog, "one", 2, { attributes: { description: "second" } });
  assert.deepEqual(versionIds(catalog), [id(1)]);
  assert.deepEqual(noncurrent(catalog).attributes, { description: "first" });
  assert.deepEqual([catalog.file(name)?.blob.blobId, catalog.file(name)?.s3Version], [id(2), undefined]);
  put(catalog, "one", 3);
  assert.deepEqual(versionIds(catalog), [id(1)]);
  checkCatalog(catalog);
});

test("S3 versions: versioning continues when the folder's other rules are removed", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1);
  catalog.apply({ type: "set-rules", clientId: ann, folder: "photos/", replicas: null, restorableMs: null });
  put(catalog, "two", 2);
  assert.deepEqual(versionIds(catalog), [id(1)]);
  assert.equal(rulesOf(catalog, { clientId: ann, name }).s3VersionsMs, foreverMs);
});

test("S3 versions: a version keeps its id when it becomes current because the newer one is permanently deleted", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1);
  put(catalog, "two", 2);
  const restore = (replaces: number) =>
    catalog.apply(onNoncurrent(edit({ newName: name, replaces: id<BlobId>(replaces) }), noncurrent(catalog)));
  assert.equal(refusal(restore(7)), "precondition-failed", "a different version is current");
  assert.equal(restore(2).type, "edited");
  const now = catalog.file(name);
  assert.deepEqual([now?.blob.blobId, now?.s3Version, versionIds(catalog)], [id(1), "own", []]);
  assert.equal(
    refusal(catalog.apply(remove({ name, blobId: id<BlobId>(2), isPermanent: true }))),
    "precondition-failed",
  );
  checkCatalog(catalog);
});

test("S3 versions: the current version can be deleted even if the older one exceeds the quota", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "the larger one", 1);
  put(catalog, "two", 2);
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 5 });
  const restore = (fields: object) =>
    catalog.apply(onNoncurrent(edit({ newName: name, ...fields }), noncurrent(catalog)));
  assert.equal(refusal(restore({})), "not-enough-space");
  assert.equal(restore({ replaces: id<BlobId>(2) }).type, "edited");
});

test("S3 versions: a delete marker can be removed without affecting the version before it", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1);
  catalog.apply(remove({ name }));
  assert.equal(noncurrent(catalog).ended?.how, "removed");
  assert.equal(catalog.apply(onNoncurrent(edit({ countsAs: "replaced" }), noncurrent(catalog))).type, "edited");
  assert.equal(noncurrent(catalog).ended?.how, "replaced");
  checkCatalog(catalog);
});

test("S3 versions: the version before a delete marker is not undeleted if a newer one was written and deleted since", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1);
  catalog.apply(remove({ name }));
  const seen = catalog.meta.applied.index;
  put(catalog, "two", 2);
  catalog.apply(remove({ name }));
  const restore = (fields: object) =>
    catalog.apply(onNoncurrent(edit({ newName: name, noOverwrite: true, ...fields }), noncurrent(catalog, 1)));
  assert.equal(refusal(restore({ seen })), "precondition-failed");
  assert.equal(restore({ seen: catalog.meta.applied.index }).type, "edited");
  checkCatalog(catalog);
});

test("S3 versions: a file has a version id only while it is in the versioned bucket", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1);
  catalog.apply(edit({ name, newName: parseFileName("elsewhere") }));
  assert.equal(catalog.file("elsewhere")?.s3Version, undefined);
  catalog.apply(edit({ name: "elsewhere", newName: name }));
  assert.equal(catalog.file(name)?.s3Version, "own");
});

const until = 100_000;
const [governance, compliance] = (["governance", "compliance"] as const).map((mode) => ({ mode, until }));

test("Locks: a locked version survives every command, with and without rules", () => {
  for (const attributes of [{ retention: compliance }, { isHeld: true }]) {
    const catalog = bucketWith("enabled");
    put(catalog, "one", 1, { attributes });
    const isRefused = (command: Command) => assert.equal(refusal(catalog.apply(command)), "forbidden", command.type);
    isRefused(remove({ name, isPermanent: true, bypassesGovernance: true }));
    isRefused(edit({ name, newName: parseFileName("elsewhere") }));
    catalog.apply({ type: "set-rules", clientId: ann, folder: "photos/", restorableMs: null, s3Versions: null });
    put(catalog, "one", 2);
    assert.deepEqual(versionIds(catalog), [id(1)], "identical bytes do not remove the lock");
    isRefused(onNoncurrent(remove({ isPermanent: true, bypassesGovernance: true }), noncurrent(catalog)));
    isRefused(onNoncurrent(remove(), noncurrent(catalog)));
    assert.equal(catalog.apply(onNoncurrent(edit({ newName: name }), noncurrent(catalog))).type, "edited");
    put(catalog, "three", 3);
    catalog.apply(remove({ name }));
    assert.deepEqual(versionIds(catalog), [id(1)]);
    checkCatalog(catalog);
  }
});

test("Locks: restoring a version may not destroy a locked current version", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1);
  put(catalog, "two", 2, { attributes: { retention: governance } });
  const restore = (fields: object) =>
    catalog.apply(onNoncurrent(edit({ newName: name, replaces: id<BlobId>(2), ...fields }), noncurrent(catalog)));
  assert.equal(refusal(restore({})), "forbidden");
  assert.equal(restore({ bypassesGovernance: true }).type, "edited");
});

test("Locks: a noncurrent version that is deleted by bypassing its retention is not kept under another name", () => {
  const catalog = bucketWith("enabled");
  put(catalog, "one", 1, { attributes: { retention: governance } });
  put(catalog, "two", 2);
  assert.equal(catalog.apply(onNoncurrent(remove({ bypassesGovernance: true }), noncurrent(catalog))).type, "done");
  assert.deepEqual(noncurrentVersions(catalog), []);
  checkCatalog(catalog);
});

test("Locks: a retention can always be extended, but shortened only in governance mode with a bypass", () => {
  const change = (mode: "governance" | "compliance", after: object, fields = {}) => {
    const catalog = bucketWith("enabled");
    put(catalog, "one", 1, { attributes: { retention: { mode, until } } });
    const retention = { mode, until, ...after };
    return catalog.apply(edit({ name, attributes: { retention }, ...fields })).type;
  };
  assert.equal(change("compliance", { until: until + 1 }), "edited");
  assert.equal(change("governance", { mode: "compliance" }), "refused");
  assert.equal(change("governance", { mode: "compliance" }, { bypassesGovernance: true }), "edited");
  assert.equal(change("compliance", { mode: "governance", until: until + 1 }, { bypassesGovernance: true }), "refused");
  for (const less of [{ until: until - 1 }, { until: 0 }]) {
    assert.equal(change("compliance", less, { bypassesGovernance: true }), "refused");
    assert.equal(change("governance", less), "refused");
    assert.equal(change("governance", less, { bypassesGovernance: true }), "edited");
  }
  assert.equal(change("compliance", { until: 0 }, { at: until }), "edited", "the retention has expired");
});

test("Locks: a folder's default retention applies to each new file that specifies none", () => {
  const catalog = bucketWith("enabled");
  const retention = { mode: "compliance", forMs: 5000 } as const;
  catalog.apply({ type: "set-rules", clientId: ann, folder: "photos/", hasLocks: true, retention });
  put(catalog, "one", 1, { at: 1000 });
  assert.deepEqual(catalog.file(name)?.attributes, { retention: { mode: "compliance", until: 6000 } });
  const other = parseFileName("photos/b") as FileName;
  catalog.apply(deposit("two", 2, [n1], { name: other, attributes: { retention: governance } }));
  assert.deepEqual(catalog.file(other)?.attributes, { retention: governance });
});
