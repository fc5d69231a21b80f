import assert from "node:assert/strict";
import { test } from "node:test";
import { type NodeId } from "../../../node/base/ids.ts";
import type { FileName } from "../../../node/catalog/model/names.ts";
import { fileTag, recordTag } from "../../../node/catalog/model/preconditions.ts";
import { modifiedAtOf } from "../../../node/catalog/model/record-updates.ts";
import { type Outcome } from "../../../node/catalog/model/types.ts";
import {
  count,
  deposit,
  edit,
  founding,
  holdersText,
  ifMatch,
  n1,
  n2,
  n3,
  nodes,
  refusal,
  remove,
  report,
  reportMade,
  sha,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

test("Replica counts: deposits and edits with more replicas than storing nodes are refused with the valid range", () => {
  const catalog = new TestCatalog(founding(nodes(3), [n3]));
  for (const outcome of [
    catalog.apply(deposit("x", 1, [n1], { replicas: count(4) })),
    (catalog.deposited(deposit("x", 2, [n1])), catalog.apply(edit({ replicas: count(4) }))),
  ]) {
    assert.equal(refusal(outcome), "replicas-out-of-range");
    assert.match((outcome as Extract<Outcome, { type: "refused" }>).detail, /4 .*1 to 3/);
  }
  assert.equal(catalog.apply(edit({ replicas: count(3) })).type, "edited");
});

test("Edit: the replica count and content type change, and the bytes stay the same", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  const outcome = catalog.apply(edit({ replicas: count(1), contentType: "text/plain" }));
  assert.equal(outcome.type, "edited");
  const file = catalog.file();
  assert.deepEqual([file?.replicas, file?.contentType, file?.blob], [1, "text/plain", record.blob]);
  assert.deepEqual([file?.version, file?.updatedAt], [catalog.meta.applied.index, 5000]);
});

test("Edit: an edit that changes nothing keeps the version", () => {
  const catalog = new TestCatalog();
  const metadata = { contentType: "text/plain", replicas: count(2) };
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], metadata));
  const edits = [edit({}), edit({ replicas: count(2) }), edit({ contentType: "text/plain" })];
  for (const command of edits) assert.deepEqual(catalog.apply(command), { type: "edited", record });
  assert.deepEqual(catalog.file(), record);
});

test("Edit: the modification time changes only with what readers receive, not with the replica count or tags", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  const modified = (change: Parameters<typeof edit>[0]) => {
    const outcome = catalog.apply(edit(change));
    assert.equal(outcome.type, "edited");
    return modifiedAtOf(outcome.record);
  };
  assert.equal(modified({ replicas: count(1), at: 7000 }), record.updatedAt);
  assert.equal(modified({ attributes: { tags: { kind: "cat" } }, at: 8000 }), record.updatedAt);
  assert.equal(modified({ contentType: "text/plain", at: 9000 }), 9000);
  assert.equal(modified({ replicas: count(2), at: 10_000 }), 9000);
  assert.equal(modified({ attributes: { cacheControl: "no-store" }, at: 11_000 }), 11_000);
  const replaced = catalog.deposited(deposit("y", 2, [n1, n2], { at: 12_000 }));
  assert.deepEqual([modifiedAtOf(replaced.record), replaced.record.modifiedAt], [12_000, undefined]);
});

test("Edit: given attributes replace the existing values, empty ones are removed, and omitted ones are kept", () => {
  const catalog = new TestCatalog();
  const attributes = { cacheControl: "no-cache", expires: "0", metadata: { a: "1" } };
  catalog.deposited(deposit("x", 1, [n1, n2], { attributes }));
  const { version } = catalog.file() ?? {};
  catalog.apply(edit({ attributes: { expires: "0" } }));
  assert.equal(catalog.file()?.version, version, "setting the same value again changes nothing");
  catalog.apply(edit({ attributes: { cacheControl: "", metadata: { b: "2" }, tags: {} } }));
  assert.deepEqual(catalog.file()?.attributes, { expires: "0", metadata: { b: "2" } });
  catalog.apply(edit({ attributes: { expires: "", metadata: {} } }));
  assert.equal(catalog.file()?.attributes, undefined);
});

test("Edit: If-Match accepts the record's tag, which changes with the replica count", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  const preconditions = ifMatch(recordTag(record.version));
  assert.equal(catalog.apply(edit({ replicas: count(1), preconditions })).type, "edited");
  assert.equal(refusal(catalog.apply(edit({ replicas: count(2), preconditions }))), "precondition-failed");
});

test("Edit: If-Match also accepts the file's tag, which changes only with the bytes", () => {
  const [catalog, atLevel2] = [new TestCatalog(), new TestCatalog({ ...founding(nodes(3)), level: 2 })];
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  const preconditions = ifMatch(fileTag(record.blob.sha256));
  for (const replicas of [count(1), count(2)])
    assert.equal(catalog.apply(edit({ replicas, preconditions })).type, "edited");
  catalog.deposited(deposit("y", 2, [n1, n2]));
  assert.equal(refusal(catalog.apply(edit({ preconditions }))), "precondition-failed");
  atLevel2.deposited(deposit("x", 1, [n1, n2]));
  assert.equal(refusal(atLevel2.apply(edit({ preconditions }))), "precondition-failed", "a cluster at level 2");
});

test("Edit: a repair between the read and the edit does not fail the precondition", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  catalog.apply(reportMade(n2, 1, 9));
  const preconditions = ifMatch(recordTag(record.version));
  assert.equal(catalog.apply(edit({ replicas: count(1), preconditions })).type, "edited");
});

test("Edit: a raised replica count assigns new replicas by the ranking, skipping existing holders", () => {
  const catalog = new TestCatalog(founding(nodes(5)));
  catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply(edit({ replicas: count(4), ranking: ["n2", "n5", "n3"] as NodeId[] }));
  assert.equal(holdersText(catalog.file()), "n1 n2 n5? n3?");
});

test("Edit: a lowered replica count drops the missing replicas first, then the last present ones", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n2], { replicas: count(3), ranking: [n1, n3] }));
  catalog.apply(reportMade(n3, 1, 9));
  catalog.apply(edit({ replicas: count(2) }));
  assert.equal(holdersText(catalog.file()), "n2 n3");
  assert.equal(catalog.holder(n1, 1), "pendingDeletion", "its node may be fetching right now");
  catalog.apply(edit({ replicas: count(1) }));
  assert.equal(holdersText(catalog.file()), "n2");
  assert.equal(catalog.holder(n3, 1), "pendingDeletion");
});

test("Edit: a lowered replica count keeps a missing replica that is still needed", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(3), ranking: [n2, n3] }));
  catalog.apply(edit({ replicas: count(2) }));
  assert.equal(holdersText(catalog.file()), "n1 n2?");
});

test("Edit: a node with a pending deletion can be assigned the same replica again", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply(edit({ replicas: count(2) }));
  catalog.apply(edit({ replicas: count(3) }));
  assert.equal(catalog.holder(n3, 1), "missing");
  catalog.apply(report(n3, 1, "dropped"));
  assert.equal(catalog.holder(n3, 1), "missing", "the report is about the previous row");
});

test("Remove: the record is deleted, all replicas are scheduled for deletion, and a second removal finds no file", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  assert.deepEqual(catalog.apply(remove()), { type: "done" });
  assert.equal(catalog.file(), undefined);
  assert.deepEqual([catalog.holder(n1, 1), catalog.holder(n2, 1)], ["pendingDeletion", "pendingDeletion"]);
  assert.equal(refusal(catalog.apply(remove())), "file-not-found");
});

test("Remove: If-Match protects a file that has changed", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1]));
  assert.equal(refusal(catalog.apply(remove({ preconditions: ifMatch(fileTag(sha("y"))) }))), "precondition-failed");
  assert.deepEqual(catalog.apply(remove({ preconditions: ifMatch(fileTag(sha("x"))) })), { type: "done" });
});

test("Edit: a moved file keeps its bytes and replicas, gets a new version and time, and replaces the target", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], { replicas: count(3) }));
  catalog.deposited(deposit("y", 2, [n1], { name: "other", at: 9000 }));
  const taken = catalog.apply(edit({ newName: "other" as FileName, noOverwrite: true }));
  assert.deepEqual([refusal(taken), catalog.file()?.version], ["precondition-failed", record.version]);
  const outcome = catalog.apply(edit({ newName: "other" as FileName, at: 8000 }));
  const { version } = catalog.file("other") ?? {};
  assert.deepEqual(outcome, { type: "edited", record: catalog.file("other") });
  const movedFrom = { name: record.name, position: record.version };
  assert.deepEqual(catalog.file("other"), {
    ...record,
    name: "other",
    version,
    updatedAt: 9000,
    namedAt: 9000,
    movedFrom,
    attributes: { sourceModifiedAt: new Date(record.updatedAt).toISOString() },
  });
  assert.notEqual(version, record.version);
  assert.equal(catalog.file(), undefined);
  checkCatalog(catalog);
  assert.equal(refusal(catalog.apply(edit({ newName: "third" as FileName }))), "file-not-found");
});

test("Edit: at level 9, a move stores no modification time", () => {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level: 9 });
  catalog.deposited(deposit("x", 1, [n1, n2]));
  assert.equal(catalog.apply(edit({ newName: "other" as FileName })).type, "edited");
  assert.equal(catalog.file("other")?.attributes, undefined);
});
