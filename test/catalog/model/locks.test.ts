import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { noncurrentPrefixOf, parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileAttributes, FileRecord } from "../../../node/catalog/model/types.ts";
import { fileRange } from "../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../node/catalog/tables/read-rows.ts";
import { ann, atLevel3, deposit, edit, id, n1, n2, refusal, remove, report, TestCatalog } from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const name = parseFileName("photos/a");
const other = parseFileName("photos/b");
const until = 100_000;
const locks: readonly FileAttributes[] = [{ retention: { mode: "compliance", until } }, { isHeld: true }];

function put(catalog: TestCatalog, content: string, blob: number, fields: object = {}) {
  return catalog.apply(deposit(content, blob, [n1, n2], { name, isNewVersion: true, ...fields }));
}
/** The only noncurrent version of `name`. */
function noncurrent(catalog: TestCatalog): FileRecord {
  const records = catalog.range(fileRange(ann, noncurrentPrefixOf(name), undefined)).map(fileOfRow);
  assert.equal(records.length, 1);
  return records[0] as FileRecord;
}
function onNoncurrent(catalog: TestCatalog, command: Command): Command {
  return { ...command, name: noncurrent(catalog).name } as Command;
}

test("Locks at level 3: a move does not destroy a locked file at its target", () => {
  for (const attributes of locks) {
    const catalog = atLevel3();
    put(catalog, "one", 1, { attributes });
    put(catalog, "two", 2, { name: other });
    const move = (fields: object) => catalog.apply(edit({ name: other, newName: name, ...fields }));
    assert.equal(refusal(move({ replaces: id<BlobId>(1), bypassesGovernance: true })), "forbidden");
    assert.equal(move({}).type, "edited");
    assert.equal(noncurrent(catalog).blob.blobId, id(1));
    checkCatalog(catalog);
  }
});

test("Locks at level 3: a noncurrent version can be restored only under its original name", () => {
  for (const attributes of locks) {
    const catalog = atLevel3();
    put(catalog, "one", 1, { attributes });
    catalog.apply(remove({ name }));
    assert.equal(refusal(catalog.apply(onNoncurrent(catalog, edit({ newName: other })))), "forbidden");
    assert.equal(catalog.apply(onNoncurrent(catalog, edit({ newName: name }))).type, "edited");
    assert.deepEqual(catalog.file(name)?.attributes, attributes);
  }
});

test("Locks: a version is kept even if all its replicas were reported lost, because a disk may come back", () => {
  for (const end of [remove({ name }), deposit("two", 2, [n1, n2], { name })]) {
    const catalog = new TestCatalog();
    put(catalog, "one", 1, { attributes: { isHeld: true } });
    for (const node of [n1, n2]) catalog.apply(report(node, 1, "lost"));
    catalog.apply(end);
    assert.equal(noncurrent(catalog).blob.blobId, id(1));
    checkCatalog(catalog);
  }
});

test("Locks: identical bytes repair a lost file and keep its lock", () => {
  const catalog = new TestCatalog();
  const attributes = { retention: { mode: "compliance", until } } as const;
  put(catalog, "one", 1, { attributes });
  for (const node of [n1, n2]) catalog.apply(report(node, 1, "lost"));
  const retention = { mode: "governance", forMs: 10 } as const;
  catalog.apply({ type: "set-rules", clientId: ann, folder: "", s3Versions: "enabled", hasLocks: true, retention });
  put(catalog, "one", 2, { isNewVersion: undefined });
  assert.deepEqual([catalog.file(name)?.blob.blobId, catalog.file(name)?.attributes], [id(2), attributes]);
  assert.equal(catalog.range(fileRange(ann, noncurrentPrefixOf(name), undefined)).length, 0);
});

test("Locks: identical bytes from a client that is unaware of locks keep the existing lock", () => {
  for (const attributes of locks) {
    const catalog = new TestCatalog();
    put(catalog, "one", 1, { attributes });
    put(catalog, "one", 2, { isNewVersion: undefined, renews: id<BlobId>(1) });
    assert.deepEqual(catalog.file(name)?.attributes, attributes);
    assert.deepEqual([noncurrent(catalog).blob.blobId, noncurrent(catalog).attributes], [id(1), attributes]);
  }
});

test("Locks at level 3: a deposit of identical bytes cannot shorten a retention", () => {
  const catalog = atLevel3();
  put(catalog, "one", 1, { attributes: { retention: { mode: "governance", until } } });
  const again = (retention: FileAttributes["retention"]) =>
    catalog.apply(deposit("one", undefined, [], { name, attributes: { retention } }));
  assert.equal(refusal(again({ mode: "governance", until: until - 1 })), "forbidden");
  assert.equal(again({ mode: "governance", until: until + 1 }).type, "deposited");
});

test("Locks: expiry is judged by the command's time, even if a clock that runs ahead has changed the file", () => {
  const catalog = new TestCatalog();
  put(catalog, "one", 1, { attributes: { retention: { mode: "compliance", until } } });
  catalog.apply(edit({ name, attributes: { description: "changed" }, at: until + 1 }));
  put(catalog, "two", 2, { at: 2000 });
  assert.equal(noncurrent(catalog).blob.blobId, id(1));
});

test("Locks at level 3: a client with a quota cannot accumulate unlimited locked versions", () => {
  const catalog = atLevel3();
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 6 });
  catalog.apply({ type: "set-rules", clientId: ann, folder: "photos/", hasLocks: true });
  const outcomes = [1, 2, 3, 4, 5].map((blob) => put(catalog, `<${blob}>`, blob, { attributes: { isHeld: true } }));
  assert.deepEqual(outcomes.map(({ type }) => type).join(" "), "deposited deposited deposited deposited refused");
  assert.equal(put(catalog, "<6>", 6, { name: "elsewhere" }).type, "deposited");
});
