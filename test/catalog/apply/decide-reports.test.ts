import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, staged } from "../../../node/base/ids.ts";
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

test("Fence: it only moves on, and only for members", () => {
  const catalog = new TestCatalog();
  catalog.apply(fence(n1, 10));
  catalog.apply(fence(n1, 4));
  assert.equal(readMember(catalog, n1)?.collectionFence, 10);
  assert.equal(readMember(catalog, n2)?.collectionFence, 0);
  assert.deepEqual(catalog.apply(fence("n9" as NodeId, 4)), { type: "done" });
});

test("Reports: made turns a missing replica present, lost turns it back, and neither changes the version", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  catalog.apply(reportMade(n2, 1, 9));
  assert.deepEqual(catalog.file()?.holders[1], { node: n2, state: "present", staged: 9, yielding: false });
  assert.equal(catalog.holder(n2, 1), "present");
  catalog.apply(report(n1, 1, "lost"));
  assert.equal(holdersText(catalog.file()), "n1? n2");
  assert.equal(catalog.holder(n1, 1), "missing");
  assert.equal(catalog.file()?.version, record.version);
});

test("Reports: a surplus replica kept for a missing one goes in the decision that makes that one", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], { replicas: count(2) }));
  // As a move of a replica from n2 to n3 leaves it: more holders than wanted until n3 has its own.
  const draft = new Draft(catalog);
  draft.changeFile(record, { ...record, holders: [{ node: n3, ...missingReplica }, ...record.holders] });
  catalog.write(draft.changes());
  const { outcome, writes } = previewDecision(catalog, reportMade(n3, 1, 9));
  catalog.write(writes);
  assert.equal(outcome.type, "done");
  assert.equal(holdersText(catalog.file()), "n3 n1");
  assert.equal(catalog.holder(n2, 1), "doomed");
});

test("Reports: made behind the fence stays missing, and its node is told again", () => {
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

test("Reports: made for a doomed replica leaves it doomed, and its node is told to delete the copy", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  catalog.apply(remove());
  const { tasks } = catalog.applyEntries([catalog.entry(reportMade(n2, 1, 9))]);
  assert.equal(catalog.holder(n2, 1), "doomed");
  assert.deepEqual(
    tasks.map(({ node, state }) => [node, state]),
    [[n2, "doomed"]],
  );
});

test("Reports: made for a replica that is pending deletion counts where no node has the file any more, and what is missing gives way", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply(edit({ replicas: count(1) }));
  catalog.apply(report(n1, 1, "lost"));
  assert.deepEqual([holdersText(catalog.file()), catalog.holder(n2, 1)], ["n1?", "doomed"]);
  catalog.apply(reportMade(n2, 1, 5));
  assert.deepEqual([holdersText(catalog.file()), catalog.holder(n1, 1)], ["n2", "doomed"]);
});

test("Reports: the same where the file has got another name since", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply(edit({ replicas: count(1) }));
  catalog.apply(edit({ newName: "other" as FileName }));
  catalog.apply(report(n1, 1, "lost"));
  catalog.apply(reportMade(n2, 1, 5));
  assert.deepEqual([holdersText(catalog.file("other")), catalog.holder(n1, 1)], ["n2", "doomed"]);
});

test("Reports: dropped forgets a doomed row only", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(2) }));
  for (const node of [n1, n3]) catalog.apply(report(node, 1, "dropped"));
  assert.equal(catalog.holder(n3, 1), undefined);
  assert.equal(catalog.holder(n1, 1), "present");
});

test("Reports: reports without a row, or by a node that is no member, change nothing", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  const before = catalog.meta;
  for (const node of [n3, "n9" as NodeId]) {
    for (const command of [reportMade(node, 1, 9), report(node, 1, "lost"), report(node, 1, "dropped")]) {
      const { writes } = previewDecision(catalog, command);
      // But that the member has spoken: its earlier word counts no more.
      const others = writes.filter(({ key }) => keyText(key) !== keyText(lastReportKey(node)));
      assert.deepEqual([others, writes.length], [[], node === n3 ? 1 : 0]);
    }
  }
  assert.deepEqual(catalog.meta, before);
});

test("Reports: one command's reports are taken in order", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply({
    type: "report-replicas",
    node: n1,
    life: founderEpoch,
    position: nextPosition(),
    reports: [
      { type: "lost", blobId: record.blob.blobId },
      { type: "made", blobId: record.blob.blobId, staged: staged(9) },
    ],
  });
  assert.deepEqual(catalog.file()?.holders[0], { node: n1, state: "present", staged: 9, yielding: false });
});

test("Reports: what comes behind a younger report is late, and tells of a copy that may be gone: it changes nothing", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  const late = reportMade(n2, 1, 9);
  catalog.apply(report(n2, 7, "dropped")); // any younger word
  catalog.apply(late);
  assert.equal(catalog.holder(n2, 1), "missing");
  catalog.apply(reportMade(n2, 1, 9));
  assert.equal(catalog.holder(n2, 1), "present");
});

test("Reports: each membership of a node counts its reports from the start", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  const first = reportMade(n2, 1, 9);
  catalog.apply(report(n2, 7, "dropped"));
  const draft = new Draft(catalog);
  draft.putLastReport(n2, { node: n2, life: logIndex(founderEpoch + 1), position: 1_000_000 });
  catalog.write(draft.changes());
  catalog.apply(first);
  assert.equal(catalog.holder(n2, 1), "present");
});
