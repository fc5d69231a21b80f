/** Tests of level 3, which applies until a cluster's level is raised. `history.test.ts` covers the current level. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "../../../../node/catalog/commands/command-types.ts";
import {
  noncurrentName,
  noncurrentPrefixOf,
  originalName,
  parseFileName,
} from "../../../../node/catalog/model/names.ts";
import { originOf } from "../../../../node/catalog/model/record-updates.ts";
import type { FileRecord } from "../../../../node/catalog/model/types.ts";
import { fileRange } from "../../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../../node/catalog/tables/read-rows.ts";
import { expiryRange } from "../../../../node/catalog/tables/version-keys.ts";
import {
  ann,
  atLevel3,
  count,
  deposit,
  edit,
  holdersText,
  n1,
  n2,
  n3,
  refusal,
  remove,
  report,
  reportMade,
  sha,
  type TestCatalog,
} from "../../support/fixture.ts";
import { checkCatalog } from "../../support/invariant-checker.ts";

/** A catalog in which the folder `kept/` keeps noncurrent versions. */
function keeping(): TestCatalog {
  const catalog = atLevel3();
  catalog.apply({ type: "set-rules", clientId: ann, folder: "kept/", restorableMs: 7 });
  return catalog;
}

/** Noncurrent versions as text, the newest of each name first: `kept/a x replaced`. */
function noncurrentTexts(catalog: TestCatalog, contents: readonly string[], prefix = ""): readonly string[] {
  return noncurrentFiles(catalog, noncurrentPrefixOf(prefix)).map(({ name, blob, ended }) => {
    return `${originalName(name)} ${contents.find((content) => sha(content) === blob.sha256)} ${ended?.how}`;
  });
}
function noncurrentFiles(catalog: TestCatalog, prefix: string): readonly FileRecord[] {
  return catalog.range(fileRange(ann, prefix, undefined)).map(fileOfRow);
}

test("Noncurrent versions: a replaced or removed file is kept with its replicas if a rule requires it", () => {
  const catalog = keeping();
  for (const folder of ["kept/", "b/"]) {
    const name = `${folder}a`;
    catalog.deposited(deposit("one", folder === "b/" ? 1 : 2, [n1, n2], { name }));
    catalog.deposited(deposit("two", folder === "b/" ? 3 : 4, [n1, n3], { name }));
    catalog.apply(remove({ name }));
  }
  assert.deepEqual(noncurrentTexts(catalog, ["one", "two"]), ["kept/a two removed", "kept/a one replaced"]);
  assert.deepEqual([catalog.holder(n2, 2), catalog.holder(n2, 1)], ["present", "pendingDeletion"]);
  assert.deepEqual([catalog.client()?.files, catalog.client()?.noncurrent], [0, { files: 2, bytes: 6 }]);
  checkCatalog(catalog);
});

test("Noncurrent versions: stored names sort by the original name, then newest first", () => {
  const names = ["a", "a/b", "a\u0001", "ab"].map(parseFileName);
  const stored = names.flatMap((name) => [9, 3].map((version) => noncurrentName(name, version as never)));
  const bytes = (name: string) => Buffer.from(name);
  assert.deepEqual(
    stored.toSorted((one, other) => Buffer.compare(bytes(one), bytes(other))),
    [...stored.slice(0, 2), ...stored.slice(4, 6), ...stored.slice(2, 4), ...stored.slice(6)],
  );
  const namePrefix = `${noncurrentPrefixOf(names[0] as (typeof names)[0])}\0`;
  assert.deepEqual(
    stored.filter((name) => name.startsWith(namePrefix)),
    stored.slice(0, 2),
  );
});

test("Noncurrent versions: a move keeps the file that it overwrites, and leaves no version under the old name", () => {
  const catalog = keeping();
  catalog.deposited(deposit("one", 1, [n1], { name: "kept/a" }));
  catalog.deposited(deposit("two", 2, [n1], { name: "kept/b" }));
  catalog.apply(edit({ name: "kept/a", newName: parseFileName("kept/b") }));
  assert.deepEqual(noncurrentTexts(catalog, ["one", "two"]), ["kept/b two replaced"]);
  checkCatalog(catalog);
});

test("Noncurrent versions: identical bytes or a new replica count create none", () => {
  const catalog = keeping();
  const name = "kept/a";
  const { record } = catalog.deposited(deposit("one", 1, [n1, n2], { name }));
  catalog.deposited(deposit("one", 2, [n1, n2], { name }));
  catalog.deposited(deposit("one", 3, [n1, n2], { name, renews: record.blob.blobId }));
  catalog.apply(edit({ name, replicas: count(1) }));
  assert.deepEqual(noncurrentTexts(catalog, ["one"]), []);
  const now = catalog.file(name);
  assert.ok(now && now.version > record.version);
  assert.deepEqual(
    originOf(now),
    { version: record.version, at: record.updatedAt },
    "the bytes keep their original version and time",
  );
});

test("Noncurrent versions: a restored version replaces the current file", () => {
  const catalog = keeping();
  const name = parseFileName("kept/a");
  const { record } = catalog.deposited(deposit("one", 1, [n1, n2], { name }));
  catalog.deposited(deposit("two", 2, [n1, n2], { name }));
  const noncurrent = noncurrentName(name, record.version);
  const restore: Command = { ...(edit({ newName: name }) as Extract<Command, { type: "edit" }>), name: noncurrent };
  assert.equal(catalog.apply(restore).type, "edited");
  const now = catalog.file(name);
  assert.ok(now);
  assert.deepEqual([now.blob, now.ended, now.version > record.version], [record.blob, undefined, true]);
  assert.deepEqual(noncurrentTexts(catalog, ["one", "two"]), ["kept/a two replaced"]);
  assert.equal(now.updatedAt, 5000, "readers that cached the other bytes must fetch again");
  assert.deepEqual(now.earlier, [{ from: 1001, to: 1002, how: "replaced" }]);
  checkCatalog(catalog);
});

test("Noncurrent versions: a file that is permanently removed or has no replica left is not kept", () => {
  const catalog = keeping();
  catalog.deposited(deposit("one", 1, [n1], { name: "kept/a" }));
  catalog.apply(remove({ name: "kept/a", isPermanent: true }));
  catalog.deposited(deposit("two", 2, [n1], { name: "kept/b", replicas: count(1) }));
  catalog.apply(report(n1, 2, "lost"));
  catalog.deposited(deposit("three", 3, [n2], { name: "kept/b" }));
  assert.deepEqual(noncurrentTexts(catalog, []), []);
  checkCatalog(catalog);
});

test("Noncurrent versions: they are repaired like files, and deleted by removing their stored name", () => {
  const catalog = keeping();
  const name = "kept/a";
  catalog.deposited(deposit("one", 1, [n1, n2], { name }));
  catalog.apply(remove({ name }));
  catalog.apply(report(n1, 1, "lost"));
  catalog.apply(reportMade(n1, 1, 9));
  const [noncurrent] = noncurrentFiles(catalog, noncurrentPrefixOf(name));
  assert.ok(noncurrent);
  assert.equal(holdersText(noncurrent), "n1 n2");
  assert.equal(catalog.range(expiryRange(ann)).length, 1);
  catalog.apply({ ...(remove() as Extract<Command, { type: "remove" }>), name: noncurrent.name });
  assert.deepEqual([noncurrentFiles(catalog, noncurrentPrefixOf("")), catalog.range(expiryRange(ann))], [[], []]);
  assert.deepEqual([catalog.holder(n1, 1), catalog.client()?.noncurrent], ["pendingDeletion", undefined]);
  checkCatalog(catalog);
});

test("Noncurrent versions: a version or file without any replica cannot replace another file", () => {
  const catalog = keeping();
  const name = parseFileName("kept/a");
  const { record } = catalog.deposited(deposit("one", 1, [n1], { name }));
  const existing = catalog.deposited(deposit("two", 2, [n2], { name })).record;
  catalog.deposited(deposit("three", 3, [n1], { name: "b" }));
  for (const blob of [1, 3]) catalog.apply(report(n1, blob, "lost"));
  const restore = edit({ newName: name }) as Extract<Command, { type: "edit" }>;
  for (const lost of [noncurrentName(name, record.version), parseFileName("b")])
    assert.equal(refusal(catalog.apply({ ...restore, name: lost })), "precondition-failed");
  assert.deepEqual(catalog.file(name), existing);
});

test("Noncurrent versions: a restore must fit into the client's quota", () => {
  const catalog = keeping();
  const name = "kept/a";
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 10 });
  const { record } = catalog.deposited(deposit("12345678", 1, [n1, n2], { name }));
  catalog.apply(remove({ name }));
  catalog.deposited(deposit("12345", 2, [n1, n2], { name: "kept/b" }));
  const noncurrent = noncurrentName(parseFileName(name), record.version);
  const restore: Command = {
    ...(edit({ newName: parseFileName(name) }) as Extract<Command, { type: "edit" }>),
    name: noncurrent,
  };
  assert.equal(refusal(catalog.apply(restore)), "not-enough-space");
  catalog.apply(remove({ name: "kept/b" }));
  assert.equal(catalog.apply(restore).type, "edited");
  checkCatalog(catalog);
});

test("Noncurrent versions: a restored version is public only if the file that it replaces is public", () => {
  const catalog = keeping();
  const name = "kept/a";
  const isPublicAgain = () => {
    const [noncurrent] = noncurrentFiles(catalog, noncurrentPrefixOf(name)).filter(
      ({ attributes }) => attributes?.isPublic === true,
    );
    assert.ok(noncurrent !== undefined);
    const restore = edit({ newName: parseFileName(name) }) as Extract<Command, { type: "edit" }>;
    catalog.apply({ ...restore, name: noncurrent.name });
    return catalog.file(name)?.attributes?.isPublic === true;
  };
  catalog.deposited(deposit("one", 1, [n1, n2], { name, attributes: { isPublic: true } }));
  catalog.deposited(deposit("two", 2, [n1, n2], { name, attributes: { isPublic: true } }));
  assert.equal(isPublicAgain(), true);
  catalog.deposited(deposit("three", 3, [n1, n2], { name }));
  assert.equal(isPublicAgain(), false);
  catalog.apply(remove({ name }));
  assert.equal(isPublicAgain(), false);
});
