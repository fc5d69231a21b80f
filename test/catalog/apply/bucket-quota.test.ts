import assert from "node:assert/strict";
import { test } from "node:test";
import { partName, sortedUploadId, uploadName } from "../../../node/catalog/model/multipart-names.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { ann, count, deposit, edit, n1, n2, n3, refusal, remove, TestCatalog } from "../support/fixture.ts";
import { copyOf, historyOf, put, removalOf, restore, setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const move = (from: string, to: string, fields: object = {}) =>
  edit({ name: from, newName: parseFileName(to), ranking: [n1, n2, n3], defaultReplicas: count(2), ...fields });

function setQuota(catalog: TestCatalog, quotaBytes: number): TestCatalog {
  catalog.apply({ type: "set-bucket", clientId: ann, folder: "b/", change: { quotaBytes }, at: 1 });
  return catalog;
}

/** The bucket `b` has room for 5 bytes, and holds 4 in `b/a`. */
function nearlyFull(rules: RulesChange = {}): TestCatalog {
  const catalog = setQuota(setRules(new TestCatalog(), "b/", rules), 5);
  put(catalog, "b/a", "aaaa", 1);
  return catalog;
}

test("Bucket quota: it limits deposits, moves into the bucket and restores, and no other bucket", () => {
  const catalog = nearlyFull({ restorableMs: 1e9 });
  assert.equal(refusal(put(catalog, "b/d/new", "xx", 2)), "bucket-full");
  assert.equal(put(catalog, "bb/a", "xx", 3).type, "deposited");
  assert.equal(refusal(catalog.apply(move("bb/a", "b/moved"))), "bucket-full");
  assert.equal(catalog.apply(move("b/a", "b/renamed")).type, "edited");
  catalog.apply(remove({ name: "b/renamed" }));
  assert.equal(put(catalog, "b/exact", "xxxxx", 4).type, "deposited", "the trash does not count");
  assert.equal(refusal(catalog.apply(restore("b/renamed", 1))), "bucket-full");
  assert.equal(historyOf(catalog, "b/renamed"), "(-) (1)");
  checkCatalog(catalog);
});

test("Bucket quota: entries that are applied together see each other's bytes", () => {
  const catalog = nearlyFull();
  const [one, other] = [2, 3].map((blob) => catalog.entry(deposit("x", blob, [n1, n2], { name: `b/${blob}` })));
  assert.ok(one && other);
  const { results } = catalog.applyEntries([one, { ...other, index: (one.index + 1) as typeof one.index }]);
  assert.deepEqual(
    results.map(({ outcome }) => outcome.type),
    ["deposited", "refused"],
  );
});

test("Bucket quota: S3 versions count, so only deleting one for good makes room", () => {
  const catalog = nearlyFull({ s3Versions: "enabled" });
  assert.equal(refusal(put(catalog, "b/a", "xx", 2)), "bucket-full");
  assert.equal(refusal(catalog.apply(move("b/a", "b/copy", copyOf("aaaa", 3)))), "bucket-full");
  assert.equal(catalog.apply(remove({ name: "b/a" })).type, "done");
  assert.equal(refusal(put(catalog, "b/new", "xx", 4)), "bucket-full");
  catalog.apply(removalOf(catalog, "b/a", 1));
  assert.equal(put(catalog, "b/new", "xx", 5).type, "deposited");
});

test("Bucket quota: a bucket that is over it keeps its files, and accepts what does not make it larger", () => {
  const catalog = setQuota(nearlyFull(), 1);
  assert.equal(refusal(put(catalog, "b/a", "xxxxx", 2)), "bucket-full");
  assert.equal(put(catalog, "b/a", "xxx", 3).type, "deposited");
  assert.equal(put(catalog, "b/empty", "", 4).type, "deposited");
  assert.equal(catalog.apply(move("b/a", "c/a")).type, "edited");
  checkCatalog(catalog);
});

test("Bucket quota: a part is refused if its object could not fit, and parts block no other write", () => {
  const catalog = nearlyFull();
  const upload = uploadName({ id: sortedUploadId("u".repeat(22), 1), target: "b/a" });
  put(catalog, upload, "", 2);
  const putPart = (part: number, content: string) =>
    put(catalog, partName(upload, part), content, catalog.next, { completes: { name: upload, partsBytes: 0 } });
  assert.equal(putPart(1, "xxx").type, "deposited", "the object will replace b/a");
  assert.equal(refusal(putPart(2, "xxx")), "bucket-full");
  assert.equal(putPart(1, "xxxxx").type, "deposited", "a part that is sent again counts once");
  assert.equal(put(catalog, "b/other", "x", 99).type, "deposited");
});
