import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, writeSequence } from "../../../node/base/ids.ts";
import type { FileName } from "../../../node/catalog/model/names.ts";
import { Draft } from "../../../node/catalog/tables/draft.ts";
import { keyText, lastReportKey } from "../../../node/catalog/tables/keys.ts";
import { readMember } from "../../../node/catalog/tables/read-rows.ts";
import { nextPosition } from "../../support/report-positions.ts";
import {
  count,
  deposit,
  edit,
  fence,
  founderEpoch,
  holdersText,
  missingReplica,
  n1,
  n2,
  n3,
  previewDecision,
  remove,
  report,
  reportMade,
  TestCatalog,
} from "../support/fixture.ts";

test("Fence: a collection fence only advances, and only for members", () => {
  const catalog = new TestCatalog();
  catalog.apply(fence(n1, 10));
  catalog.apply(fence(n1, 4));
  assert.equal(readMember(catalog, n1)?.collectionFence, 10);
  assert.equal(readMember(catalog, n2)?.collectionFence, 0);
  assert.deepEqual(catalog.apply(fence("n9" as NodeId, 4)), { type: "done" });
});

test("Reports: `made` marks a missing replica present, `lost` marks it missing, and neither changes the version", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  catalog.apply(reportMade(n2, 1, 9));
  assert.deepEqual(catalog.file()?.holders[1], { node: n2, state: "present", writeSequence: 9, yielding: false });
  assert.equal(catalog.holder(n2, 1), "present");
  catalog.apply(report(n1, 1, "lost"));
  assert.equal(holdersText(catalog.file()), "n1? n2");
  assert.equal(catalog.holder(n1, 1), "missing");
  assert.equal(catalog.file()?.version, record.version);
});

test("Reports: a surplus replica is dropped by the same decision that marks its replacement present", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], { replicas: count(2) }));
  // The state during a move from n2 to n3: the file has one holder too many until n3 has its replica.
  const draft = new Draft(catalog);
  draft.changeFile(record, { ...record, holders: [{ node: n3, ...missingReplica }, ...record.holders] });
  catalog.write(draft.changes());
  const { outcome, writes } = previewDecision(catalog, reportMade(n3, 1, 9));
  catalog.write(writes);
  assert.equal(outcome.type, "done");
  assert.equal(holdersText(catalog.file()), "n3 n1");
  assert.equal(catalog.holder(n2, 1), "pendingDeletion");
});

test("Reports: a replica made behind the fence stays missing, and its node gets the task again", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  catalog.apply(fence(n2, 9));
  const { tasks } = catalog.applyEntries([catalog.entry(reportMade(n2, 1, 9))]);
  assert.equal(catalog.holder(n2, 1), "missing");
  assert.deepEqual(
    tasks.map(({ node, state }) => [node, state]),
    [[n2, "missing"]],
  );
});

test("Reports: `made` does not cancel a pending deletion, and the node gets the deletion task again", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  catalog.apply(remove());
  const { tasks } = catalog.applyEntries([catalog.entry(reportMade(n2, 1, 9))]);
  assert.equal(catalog.holder(n2, 1), "pendingDeletion");
  assert.deepEqual(
    tasks.map(({ node, state }) => [node, state]),
    [[n2, "pendingDeletion"]],
  );
});

test("Reports: `made` revives a replica pending deletion if the file has no other, and the missing one is dropped", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply(edit({ replicas: count(1) }));
  catalog.apply(report(n1, 1, "lost"));
  assert.deepEqual([holdersText(catalog.file()), catalog.holder(n2, 1)], ["n1?", "pendingDeletion"]);
  catalog.apply(reportMade(n2, 1, 5));
  assert.deepEqual([holdersText(catalog.file()), catalog.holder(n1, 1)], ["n2", "pendingDeletion"]);
});

test("Reports: `made` revives a replica pending deletion even if the file has been renamed since", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply(edit({ replicas: count(1) }));
  catalog.apply(edit({ newName: "other" as FileName }));
  catalog.apply(report(n1, 1, "lost"));
  catalog.apply(reportMade(n2, 1, 5));
  assert.deepEqual([holdersText(catalog.file("other")), catalog.holder(n1, 1)], ["n2", "pendingDeletion"]);
});

test("Reports: `dropped` removes only a row that is pending deletion", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(2) }));
  for (const node of [n1, n3]) catalog.apply(report(node, 1, "dropped"));
  assert.equal(catalog.holder(n3, 1), undefined);
  assert.equal(catalog.holder(n1, 1), "present");
});

test("Reports: reports without a matching row, or from a non-member, change nothing", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  const before = catalog.meta;
  for (const node of [n3, "n9" as NodeId]) {
    for (const command of [reportMade(node, 1, 9), report(node, 1, "lost"), report(node, 1, "dropped")]) {
      const { writes } = previewDecision(catalog, command);
      // Only a member's last report position is written, which makes its earlier reports stale.
      const others = writes.filter(({ key }) => keyText(key) !== keyText(lastReportKey(node)));
      assert.deepEqual([others, writes.length], [[], node === n3 ? 1 : 0]);
    }
  }
  assert.deepEqual(catalog.meta, before);
});

test("Reports: the reports of one command are applied in order", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply({
    type: "report-replicas",
    node: n1,
    membershipEpoch: founderEpoch,
    position: nextPosition(),
    reports: [
      { type: "lost", blobId: record.blob.blobId },
      { type: "made", blobId: record.blob.blobId, writeSequence: writeSequence(9) },
    ],
  });
  assert.deepEqual(catalog.file()?.holders[0], { node: n1, state: "present", writeSequence: 9, yielding: false });
});

test("Reports: a report that arrives after a newer one is stale and ignored, because its copy may be gone", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  const late = reportMade(n2, 1, 9);
  catalog.apply(report(n2, 7, "dropped")); // any newer report
  catalog.apply(late);
  assert.equal(catalog.holder(n2, 1), "missing");
  catalog.apply(reportMade(n2, 1, 9));
  assert.equal(catalog.holder(n2, 1), "present");
});

test("Reports: report positions restart with each membership epoch", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  const first = reportMade(n2, 1, 9);
  catalog.apply(report(n2, 7, "dropped"));
  const draft = new Draft(catalog);
  draft.putLastReport(n2, { node: n2, membershipEpoch: logIndex(founderEpoch + 1), position: 1_000_000 });
  catalog.write(draft.changes());
  catalog.apply(first);
  assert.equal(catalog.holder(n2, 1), "present");
});
