import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import type { FileCommand } from "../../../node/catalog/commands/command-types.ts";
import { accessTo, mayRead } from "../../../node/catalog/folders/public-access.ts";
import { readFolder } from "../../../node/catalog/folders/read-folders.ts";
import { partName, uploadName } from "../../../node/catalog/model/multipart-names.ts";
import { type PublicName, parseFileName } from "../../../node/catalog/model/names.ts";
import { ann, count, deposit, edit, id, n1, n2, n3, refusal, remove, TestCatalog } from "../support/fixture.ts";
import { byKey, copyOf, entriesOf, historyOf, put, removalOf, restore, setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const move = (from: string, to: string, fields: object = {}) =>
  edit({ name: from, newName: parseFileName(to), ranking: [n1, n2, n3], defaultReplicas: count(2), ...fields });
const withQuota = (quotaBytes: number) => {
  const catalog = setRules(new TestCatalog(), "", { restorableMs: 1e9 });
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes });
  return catalog;
};
const vault = (catalog = new TestCatalog()) =>
  setRules(catalog, "vault/", { s3Versions: "enabled", hasLocks: true, retention: { mode: "compliance", forMs: 1e6 } });

test("Make current: the default retention applies to deposits, moves and restores alike", () => {
  const catalog = setRules(new TestCatalog(), "", { restorableMs: 1e9 });
  put(catalog, "vault/restored", "old", 1);
  catalog.apply(remove({ name: "vault/restored" }));
  put(catalog, "outside", "moved", 2);
  vault(catalog);
  put(catalog, "vault/put", "put", 3, { at: 9000 });
  catalog.apply(move("outside", "vault/moved", { at: 9000 }));
  catalog.apply(restore("vault/restored", 1, { at: 9000 }));
  for (const name of ["vault/put", "vault/moved", "vault/restored"]) {
    assert.deepEqual(catalog.file(name)?.attributes?.retention, { mode: "compliance", until: 1_009_000 }, name);
    assert.equal(refusal(catalog.apply(removalOf(catalog, name, 0))), "forbidden");
  }
  checkCatalog(catalog);
});

test("Make current: a moved file gets the replica count of its new folder, unless its count was set explicitly", () => {
  const catalog = setRules(new TestCatalog(), "safe/", { replicas: count(3) });
  put(catalog, "usual", "x", 1);
  put(catalog, "asked", "y", 2, { replicas: count(2) });
  for (const name of ["usual", "asked"]) catalog.apply(move(name, `safe/${name}`));
  assert.deepEqual([catalog.file("safe/usual")?.holders.length, catalog.file("safe/asked")?.replicas], [3, 2]);
  catalog.apply(move("safe/usual", "usual"));
  assert.equal(catalog.file("usual")?.replicas, 2);
  checkCatalog(catalog);
});

test("Make current: a move resets the age, so a replica count that `later` had lowered is raised again", () => {
  const catalog = setRules(new TestCatalog(), "cold/", { later: { afterMs: 1, replicas: count(1) } });
  put(catalog, "cold/a", "x", 1, { at: 0 });
  catalog.apply(edit({ name: "cold/a", replicas: count(1), isByRule: true, at: 9000 }));
  assert.equal(catalog.file("cold/a")?.replicas, 1);
  catalog.apply(move("cold/a", "cold/b", { at: 9001 }));
  assert.equal(catalog.file("cold/b")?.replicas, 2);
  checkCatalog(catalog);
});

test("Make current: S3 versions count towards the quota, so moving, locking and deleting a file frees none of it", () => {
  const catalog = vault(withQuota(10));
  put(catalog, "a", "123456", 1);
  catalog.apply(move("a", "vault/a"));
  catalog.apply(remove({ name: "vault/a" }));
  assert.equal(refusal(put(catalog, "b", "12345", 2)), "not-enough-space");
  assert.equal(put(catalog, "b", "1234", 3).type, "deposited");
  assert.equal(catalog.apply(removalOf(catalog, "vault/a", 0)).type, "done", "an undelete needs no additional quota");
  checkCatalog(catalog);
});

test("Make current: the undo history may be evicted for the client's own secret, but not for a restricted key", () => {
  const catalog = withQuota(10);
  put(catalog, "theirs/a", "123456", 1);
  put(catalog, "theirs/a", "1", 2);
  for (const key of [byKey(catalog, "write", "mine/"), byKey(catalog, "add")]) {
    assert.equal(refusal(put(catalog, "mine/b", "1234", 3, key)), "not-enough-space");
    const upload = { name: parseFileName("theirs/a"), partsBytes: 1 };
    assert.equal(refusal(put(catalog, "mine/b", "12345", 3, { ...key, completes: upload })), "not-enough-space");
  }
  assert.equal(put(catalog, "mine/b", "123456789", 4).type, "deposited");
  assert.equal(refusal(catalog.apply(restore("theirs/a", 1))), "not-enough-space");
  assert.equal(put(catalog, "mine/b", "1234567", 5).type, "deposited", "a smaller file always fits");
});

test("Destruction: only the undo history is evicted", () => {
  const catalog = setRules(setRules(new TestCatalog(), "", { restorableMs: 1e9 }), "b/", { s3Versions: "enabled" });
  for (const [at, name] of ["b/a", "b/a", "c", "c"].entries()) put(catalog, name, `${at}`, at + 1);
  const outcomes = ["b/a", "c"].flatMap((name) =>
    entriesOf(catalog, name).flatMap((entry) => {
      const eviction = remove({ isEviction: true, isPermanent: true }) as FileCommand;
      return entry.type === "version" ? catalog.apply({ ...eviction, name: entry.record.name }).type : [];
    }),
  );
  assert.deepEqual(outcomes, ["refused", "refused", "refused", "done"]);
});

test("Destruction: a locked version keeps its metadata and replicas, but its tags may change and its count may grow", () => {
  const catalog = vault();
  const name = "vault/a";
  put(catalog, name, "cipher", 1, { attributes: { metadata: { key: "wrapped" } }, replicas: count(2) });
  const change = (fields: object) => catalog.apply(edit({ name, ranking: [n3], ...fields }));
  for (const fields of [
    { replicas: count(1) },
    { contentType: "text/plain" },
    { attributes: { metadata: {} } },
    { attributes: { description: "other" } },
    { isNewVersion: true },
    { newName: parseFileName("elsewhere") },
  ])
    assert.equal(refusal(change(fields)), "forbidden", JSON.stringify(fields));
  assert.equal(change({ replicas: count(3), attributes: { tags: { a: "b" } } }).type, "edited");

  const locked = catalog.file(name);
  catalog.apply(deposit("cipher", 2, [n1, n2], { name, attributes: { metadata: {} } }));
  const [current, older] = entriesOf(catalog, name);
  assert.ok(current?.type === "version" && older?.type === "version");
  assert.deepEqual([current.record.attributes?.metadata, older.record.attributes], [undefined, locked?.attributes]);
  checkCatalog(catalog);
});

test("Make current: identical bytes via the HTTP API create an S3 version only if readers would see a difference", () => {
  const catalog = setRules(new TestCatalog(), "b/", { s3Versions: "enabled" });
  put(catalog, "b/a", "x", 1);
  const again = (blob: number | undefined, fields: object) =>
    catalog.apply(deposit("x", blob, blob === undefined ? [] : [n1, n2], { name: "b/a", ...fields }));
  assert.equal(again(undefined, { attributes: { description: "told" } }).type, "deposited");
  assert.equal(again(undefined, { contentType: "text/plain" }).type, "bytes-needed");
  again(2, { contentType: "text/plain" });
  again(3, { renews: id<BlobId>(2) });
  assert.equal(historyOf(catalog, "b/a"), "3* 2 1", "renewed copies get a new id");
});

function publishAcls(catalog: TestCatalog, folder: string): void {
  const name = `${folder.slice(0, -1)}-pub` as PublicName;
  catalog.apply({ type: "set-publication", clientId: ann, folder, name, readsMarked: true });
}
function isPublic(catalog: TestCatalog, name: string): boolean {
  const folder = readFolder(catalog, ann, name.slice(0, name.indexOf("/") + 1));
  const access = folder && accessTo(catalog, ann, folder);
  return access !== undefined && mayRead(access, catalog.file(name) ?? assert.fail(name));
}
const publicAcl = { attributes: { isPublic: true } };

test("Visibility: a version keeps its own ACL when it becomes current again by an undelete or a restore", () => {
  for (const [below, above] of [
    [{}, publicAcl],
    [publicAcl, {}],
  ] as const) {
    const catalog = setRules(setRules(new TestCatalog(), "", { restorableMs: 1e9 }), "b/", { s3Versions: "enabled" });
    for (const [at, name] of ["b/a", "c/a"].entries()) {
      publishAcls(catalog, name.slice(0, 2));
      put(catalog, name, "below", 2 * at + 1, below);
      put(catalog, name, "above", 2 * at + 2, above);
    }
    catalog.apply(removalOf(catalog, "b/a", 0));
    catalog.apply(restore("c/a", 3));
    assert.deepEqual([isPublic(catalog, "b/a"), isPublic(catalog, "c/a")], [below === publicAcl, below === publicAcl]);
  }
});

test("Visibility: an ACL from before an unpublish takes effect again only if it is set again", () => {
  const catalog = setRules(new TestCatalog(), "b/", { s3Versions: "enabled" });
  for (const folder of ["c/", "b/"]) publishAcls(catalog, folder);
  for (const [at, name] of ["b/stays", "b/moves", "b/again"].entries()) put(catalog, name, "x", at + 1, publicAcl);
  catalog.apply({ type: "set-publication", clientId: ann, folder: "b/", name: null });
  publishAcls(catalog, "b/");
  catalog.apply(move("b/moves", "c/moved", copyOf("x", 5)));
  catalog.apply(deposit("x", 4, [n1, n2], { name: "b/again", renews: id<BlobId>(3) }));
  assert.deepEqual(
    ["b/stays", "c/moved", "b/again"].map((name) => isPublic(catalog, name)),
    [false, false, false],
  );
  catalog.apply(edit({ name: "b/stays", ...publicAcl }));
  catalog.apply(move("b/stays", "c/public", copyOf("x", 6)));
  assert.equal(isPublic(catalog, "c/public"), true);
});

/** Begins a multipart upload with one part, and returns the fields of the deposit that completes it. */
function beginUpload(catalog: TestCatalog, part: string, blob: number) {
  const name = uploadName({ id: `upload-${blob}`, target: "" });
  put(catalog, name, "", blob);
  put(catalog, partName(name, 1), part, blob + 1);
  return { completes: { name, partsBytes: part.length } };
}

test("Visibility: unpublishing a subfolder ends the ACLs of its versions and of its unfinished uploads", () => {
  const catalog = setRules(new TestCatalog(), "", { restorableMs: 1e9 });
  publishAcls(catalog, "b/");
  put(catalog, "b/staff/trashed", "x", 1, publicAcl);
  catalog.apply(remove({ name: "b/staff/trashed" }));
  const [inside, outside] = [beginUpload(catalog, "x", 2), beginUpload(catalog, "x", 4)];
  catalog.apply({ type: "set-publication", clientId: ann, folder: "b/staff/", name: null });
  catalog.apply(restore("b/staff/trashed", 1));
  put(catalog, "b/staff/uploaded", "x", 6, { ...publicAcl, ...inside });
  put(catalog, "b/uploaded", "x", 7, { ...publicAcl, ...outside });
  put(catalog, "b/staff/later", "x", 8, { ...publicAcl, ...beginUpload(catalog, "x", 9) });
  assert.deepEqual(
    ["b/staff/trashed", "b/staff/uploaded", "b/uploaded", "b/staff/later"].map((name) => isPublic(catalog, name)),
    [false, false, true, true],
  );
});

test("Visibility: no move, restore or earlier upload brings a public ACL past BlockPublicAcls", () => {
  const catalog = setRules(new TestCatalog(), "", { restorableMs: 1e9 });
  for (const folder of ["b/", "c/"]) publishAcls(catalog, folder);
  for (const [at, name] of ["b/stays", "b/trashed", "c/moves"].entries()) put(catalog, name, "x", at + 1, publicAcl);
  catalog.apply(remove({ name: "b/trashed" }));
  const upload = beginUpload(catalog, "x", 4);
  catalog.apply({ type: "set-bucket", clientId: ann, folder: "b/", change: { blocks: ["BlockPublicAcls"] }, at: 1 });
  catalog.apply(restore("b/trashed", 2));
  catalog.apply(move("c/moves", "b/moved"));
  put(catalog, "b/uploaded", "x", 6, { ...publicAcl, ...upload });
  assert.deepEqual(
    ["b/stays", "b/trashed", "b/moved", "b/uploaded"].map((name) => isPublic(catalog, name)),
    [true, false, false, false],
  );
});

test("Make current: identical bytes get the default retention, without a new version", () => {
  const catalog = new TestCatalog();
  put(catalog, "vault/a", "x", 1);
  vault(catalog).apply(deposit("x", undefined, [], { name: "vault/a", at: 9000 }));
  assert.deepEqual(catalog.file("vault/a")?.attributes?.retention, { mode: "compliance", until: 1_009_000 });
  assert.equal(historyOf(catalog, "vault/a"), "1*");
});

test("Make current: identical bytes become a new version if their lock cannot also be the default retention", () => {
  const catalog = vault();
  put(catalog, "vault/a", "x", 1);
  setRules(catalog, "vault/", { retention: { mode: "governance", forMs: 1e9 } });
  put(catalog, "vault/a", "x", 2, { at: 9000 });
  assert.deepEqual(catalog.file("vault/a")?.attributes?.retention, { mode: "governance", until: 1_000_009_000 });
  assert.equal(refusal(catalog.apply(removalOf(catalog, "vault/a", 1))), "forbidden");
  checkCatalog(catalog);
});

test("Make current: a move leaves a trace while versioning is suspended, even without an undo history", () => {
  const catalog = setRules(new TestCatalog(), "b/", { s3Versions: "suspended" });
  put(catalog, "b/draft", "x", 1);
  catalog.apply(move("b/draft", "b/final"));
  assert.equal(historyOf(catalog, "b/draft"), "-null >b/final");
});

test("Quota: a revert is refused if its copy would cause an eviction, and moves a version back in any case", () => {
  const catalog = withQuota(10);
  put(catalog, "a", "past", 1);
  put(catalog, "a", "here", 2);
  assert.equal(refusal(put(catalog, "a", "copy", 3, { isRevert: true })), "not-enough-space");
  assert.equal(catalog.apply(restore("a", 1)).type, "edited");
});

test("Quota: a revert is refused if a lowered quota would evict what it replaces or deletes", () => {
  const catalog = withQuota(20);
  put(catalog, "a", "1", 1);
  put(catalog, "a", "present", 2);
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 5 });
  for (const command of [restore("a", 1), remove({ name: "a", isRevert: true })])
    assert.equal(refusal(catalog.apply(command)), "not-enough-space");
});

test("Quota: a restricted key cannot complete an upload if that would evict the undo history", () => {
  const catalog = withQuota(10);
  const upload = beginUpload(catalog, "upload", 1);
  put(catalog, "other", "abc", 3);
  put(catalog, "other", "def", 4);
  const key = byKey(catalog, "add");
  assert.equal(refusal(put(catalog, "a", "upload", 5, { ...upload, ...key })), "not-enough-space");
  assert.equal(put(catalog, "a", "upload", 6, upload).type, "deposited");
});
