import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command, CommandOf } from "../../../node/catalog/commands/command-types.ts";
import { foldersIn, readFolder, rulesIn } from "../../../node/catalog/folders/read-folders.ts";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import { type FolderRules, rulesDigest } from "../../../node/catalog/tables/rules.ts";
import { ann, outcomesOf, TestCatalog } from "../support/fixture.ts";
import { put, setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";
import { applyAll, withRemote } from "../support/remote-fixture.ts";

const bucket = { clientId: ann, folder: "b/", at: 1 } as const;
const name = "site" as PublicName;
const create = { type: "create-bucket", ...bucket } as const;
const beginDeletion = { type: "delete-bucket", ...bucket } as const;
const rowsOf = (catalog: TestCatalog) => foldersIn(catalog, ann, "b/");

function publish(folder: string, fields: Partial<CommandOf<"set-publication">>): Command {
  return { type: "set-publication", clientId: ann, folder, ...fields };
}

/** Marks the bucket, and returns the command that deletes it after a scan that found it empty. */
function scanned(catalog: TestCatalog): Command {
  applyAll(catalog, beginDeletion);
  return { ...beginDeletion, emptyAt: catalog.meta.applied.index };
}

test("Buckets: deleting one removes its folders' settings and its empty marker file, and frees its public name", () => {
  const catalog = new TestCatalog();
  applyAll(catalog, { ...create, listedAs: name });
  put(setRules(catalog, "b/d/", { restorableMs: 7 }), "b/", "", 1);
  const finish = scanned(catalog);
  const other = { ...create, folder: "c/", listedAs: name };
  assert.equal(outcomesOf(catalog, other, finish, finish, other), "precondition-failed done done done");
  assert.deepEqual([rowsOf(catalog), catalog.file("b/")], [[], undefined]);
  checkCatalog(catalog);
});

test("Buckets: a file or a setting that arrives during the scan keeps the bucket, even if a new deletion begins", () => {
  for (const arrive of [
    (catalog: TestCatalog) => put(catalog, "b/a", "x", 1),
    (catalog: TestCatalog) => setRules(catalog, "b/d/", { restorableMs: 7 }),
  ]) {
    const catalog = new TestCatalog();
    applyAll(catalog, create);
    const finish = scanned(catalog);
    arrive(catalog);
    assert.equal(outcomesOf(catalog, finish, beginDeletion, finish), "precondition-failed done precondition-failed");
  }
});

test("Buckets: a file with content under the bucket's name is no marker, and is not deleted with it", () => {
  const catalog = new TestCatalog();
  put(catalog, "b/", "content", 1);
  applyAll(catalog, scanned(catalog));
  assert.ok(catalog.file("b/"));
});

test("Buckets: creating one again changes nothing, and object lock keeps its versioning on", () => {
  const catalog = new TestCatalog();
  applyAll(catalog, { ...create, hasLocks: true });
  const before = rowsOf(catalog);
  const suspend = { type: "set-rules", ...bucket, s3Versions: "suspended" } as const;
  assert.equal(outcomesOf(catalog, { ...create, listedAs: name, at: 2 }, suspend), "done precondition-failed");
  assert.deepEqual(rowsOf(catalog), before);
});

test("Bucket rules: they are replaced only as seen, only in the bucket, and name a leaving remote only where it was", () => {
  const catalog = new TestCatalog();
  const remote = withRemote(catalog);
  setRules(setRules(catalog, "b/d/", { remote }), "b/old/", { remote: "none" });
  applyAll(catalog, { type: "set-remote", remoteId: remote, state: "draining" });
  const seen = rulesDigest(rulesIn(rowsOf(catalog)));
  const replace = (...rules: FolderRules[]): Command => ({ type: "set-bucket-rules", ...bucket, seen, rules });
  const kept = { folder: "b/d/", remote };
  assert.equal(outcomesOf(catalog, replace({ ...kept, folder: "c/" })), "forbidden");
  assert.equal(outcomesOf(catalog, replace({ ...kept, folder: "b/e/" })), "precondition-failed");
  assert.equal(outcomesOf(catalog, replace(kept), replace()), "done precondition-failed");
  assert.deepEqual(rulesIn(rowsOf(catalog)), [kept]);
});

test("Unpublishing: a subfolder that its bucket lets everyone list is not reported as private", () => {
  const catalog = new TestCatalog();
  applyAll(catalog, publish("b/", { name, lists: ["open/"] }));
  const unpublish = (folder: string) => publish(folder, { name: null });
  assert.equal(outcomesOf(catalog, unpublish("b/open/d/"), unpublish("b/closed/")), "forbidden done");
  assert.equal(readFolder(catalog, ann, "b/")?.publication?.name, name);
});
