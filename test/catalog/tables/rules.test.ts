import assert from "node:assert/strict";
import { test } from "node:test";
import type { ReplicaCount } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { foldersIn, rulesIn } from "../../../node/catalog/folders/read-folders.ts";
import { dueRuleAction } from "../../../node/catalog/folders/rule-actions.ts";
import { recordTag } from "../../../node/catalog/model/preconditions.ts";
import { ageStartOf } from "../../../node/catalog/model/record-updates.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import {
  type FolderRules,
  type RulesChange,
  readRules,
  rulesDigest,
  rulesFor,
} from "../../../node/catalog/tables/rules.ts";
import {
  ann,
  atLevel3,
  count,
  deposit,
  edit,
  ifMatch,
  n1,
  n2,
  n3,
  refusal,
  remove,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const dayMs = 86_400_000;

function rules(folder: string, change: RulesChange): Command {
  return { type: "set-rules", clientId: ann, folder, ...change };
}
function rulesOf(catalog: TestCatalog): readonly FolderRules[] {
  return rulesIn(["", "logs/"].flatMap((bucket) => foldersIn(catalog, ann, bucket)));
}

test("Rules: a change keeps the rules that it omits, and null removes a rule", () => {
  const catalog = new TestCatalog();
  catalog.apply(rules("logs/", { replicas: count(3), removeAfterMs: 5 }));
  catalog.apply(rules("", { restorableMs: 7 }));
  catalog.apply(rules("logs/", { replicas: null, later: { afterMs: 2, replicas: count(1) } }));
  assert.deepEqual(rulesOf(catalog), [
    { folder: "", trashMs: 7 },
    { folder: "logs/", removeAfterMs: 5, later: { afterMs: 2, replicas: 1 } },
  ]);
  catalog.apply(rules("logs/", { removeAfterMs: null, later: null }));
  catalog.apply(rules("", { restorableMs: null }));
  assert.deepEqual([rulesOf(catalog), catalog.client()?.folders?.count], [[], 0]);
  checkCatalog(catalog);
});

test("Rules at level 3: all folders are replaced atomically, or none if the rules changed concurrently", () => {
  const catalog = atLevel3();
  const replace = (seen: readonly FolderRules[], all: readonly FolderRules[]) =>
    catalog.apply({ type: "replace-rules", clientId: ann, seen: rulesDigest(seen), rules: all });
  const first = [{ folder: "a/", removeAfterMs: 5 }];
  const second = [
    { folder: "a/", s3VersionsMs: 5 },
    { folder: "b/", endUploadsMs: 7, lifecycle: "[]" },
  ];
  assert.equal(replace([], first).type, "done");
  assert.equal(refusal(replace([], second)), "precondition-failed");
  assert.deepEqual(readRules(catalog, catalog.client()), first);
  assert.equal(replace(first, second).type, "done");
  assert.deepEqual(readRules(catalog, catalog.client()), second);
  assert.equal(replace(second, []).type, "done");
  assert.equal(catalog.client()?.hasRules, undefined);
  checkCatalog(catalog);
});

test("Rules at level 3: a lifecycle configuration that is not JSON adds no rule, and the others stay readable", () => {
  const catalog = atLevel3();
  const all = [{ folder: "logs/", removeAfterMs: 5, lifecycle: '{"rules":[{"ExpiredObjectDeleteMarker' }];
  catalog.apply({ type: "replace-rules", clientId: ann, seen: rulesDigest([]), rules: all });
  assert.deepEqual(rulesOf(catalog), all);
});

test("Rules: for each kind of rule, the innermost folder that has one wins", () => {
  const all = [
    { folder: "", replicas: count(2), s3VersionsMs: 7 },
    { folder: "a/", removeAfterMs: 5 },
    { folder: "a/b/", s3VersionsMs: 0 },
  ];
  const keeps = (ms: number) => ({ s3VersionsMs: ms, trashMs: ms });
  assert.deepEqual(rulesFor(all, "a/b/c"), { replicas: 2, removeAfterMs: 5, ...keeps(0) });
  assert.deepEqual(rulesFor(all, "a/b"), { replicas: 2, removeAfterMs: 5, ...keeps(7) });
  assert.deepEqual(rulesFor(all, "\u0001s3/parts/1"), { remote: "none" }, "no rule applies to hidden files");
});

test("Rules: a replica count above the number of nodes is refused", () => {
  const catalog = new TestCatalog();
  assert.equal(refusal(catalog.apply(rules("", { replicas: count(4) }))), "replicas-out-of-range");
  const later = { afterMs: 1, replicas: count(4) };
  assert.equal(refusal(catalog.apply(rules("", { later }))), "replicas-out-of-range");
});

test("Rules: a deposit uses its folder's replica count unless it specifies one", () => {
  const catalog = new TestCatalog();
  catalog.apply(rules("a/", { replicas: count(3) }));
  const replicas = (name: string, fields = {}) =>
    catalog.deposited(deposit("x", blob++, [n1, n2], { name, defaultReplicas: count(2), ...fields })).record.replicas;
  let blob = 1;
  assert.deepEqual([replicas("a/1"), replicas("b/1"), replicas("a/2", { replicas: count(1) })], [3, 2, 1]);
  checkCatalog(catalog);
});

test("Rules: new bytes reset a file to the default replica count, but keep an explicit count", () => {
  const catalog = new TestCatalog();
  const replicasAfterDeposit = (content: string, blob: number, name: string) =>
    catalog.deposited(deposit(content, blob, [n1, n2, n3], { name, defaultReplicas: count(3) })).record.replicas;
  replicasAfterDeposit("old", 1, "usual");
  replicasAfterDeposit("old", 2, "asked");
  catalog.apply(rules("", { later: { afterMs: 1, replicas: count(1) } }));
  catalog.apply(edit({ name: "usual", replicas: count(1), isByRule: true }));
  catalog.apply(edit({ name: "asked", replicas: count(1) }));
  assert.deepEqual([replicasAfterDeposit("new", 3, "usual"), replicasAfterDeposit("new", 4, "asked")], [3, 1]);
});

test("Rules: a rule does not override an explicit replica count, even one set to the value that the file already had", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply(edit({ replicas: count(2) }));
  const preconditions = ifMatch(recordTag(record.version));
  const byRule = edit({ replicas: count(1), isByRule: true, preconditions });
  assert.equal(catalog.apply(byRule).type, "edited");
  assert.equal(catalog.file()?.replicas, 2);
});

test("Rules: the due action depends on when the file last changed for its readers", () => {
  const all = { replicas: count(3), later: { afterMs: dayMs, replicas: count(1) }, removeAfterMs: 9 * dayMs };
  const { name, blob } = new TestCatalog().deposited(deposit("x", 1, [n1, n2])).record;
  const due = (days: number, replicas: number, file: Partial<FileRecord> = { hasDefaultCount: true }) => {
    const times = { updatedAt: 5 * dayMs, modifiedAt: dayMs };
    const fields = { name, blob, replicas: replicas as ReplicaCount, ...times, ...file };
    return dueRuleAction(all, fields, { nowMs: dayMs + days * dayMs, maxReplicas: 3 });
  };
  assert.deepEqual(due(0, 2), { type: "recount", replicas: 3 });
  assert.equal(due(0, 3), undefined);
  assert.deepEqual(due(1, 3), { type: "recount", replicas: 1 });
  assert.deepEqual(due(1, 3, {}), { type: "keep" }, "this replica count is explicit");
  assert.deepEqual(due(9, 1, {}), { type: "remove" });
});

test("Rules: an age in whole days is rounded up to midnight (UTC), and other ages are exact", () => {
  const noonMs = dayMs / 2;
  const { record } = new TestCatalog().deposited(deposit("x", 1, [n1, n2], { at: noonMs }));
  const removed = (afterMs: number, nowMs: number) =>
    dueRuleAction({ removeAfterMs: afterMs }, record, { nowMs }) !== undefined;
  assert.deepEqual([removed(3 * dayMs, 4 * dayMs - 1), removed(3 * dayMs, 4 * dayMs)], [false, true]);
  assert.deepEqual([removed(noonMs, dayMs - 1), removed(noonMs, dayMs)], [false, true]);
  assert.deepEqual([removed(noonMs + 1, dayMs), removed(noonMs + 1, dayMs + 1)], [false, true]);
});

test("Rules: redepositing identical bytes resets a file's age, and an expiry planned earlier is refused", () => {
  const catalog = new TestCatalog();
  catalog.apply(rules("", { removeAfterMs: dayMs }));
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], { at: 0 }));
  const now = { nowMs: dayMs, maxReplicas: 3 };
  const actionFor = (file: FileRecord) => dueRuleAction({ removeAfterMs: dayMs }, file, now);
  assert.deepEqual(actionFor(record), { type: "remove" });
  const again = catalog.deposited(deposit("x", undefined, [], { at: dayMs - 1 }));
  assert.deepEqual(
    [again.how, actionFor(again.record), again.record.version],
    ["unchanged", undefined, record.version],
  );
  const late = { at: 3 * dayMs };
  assert.equal(refusal(catalog.apply(remove({ ...late, agesFrom: ageStartOf(record) }))), "precondition-failed");
  const sent = catalog.deposited(deposit("x", 2, [n1, n2], { at: dayMs + 1, renews: record.blob.blobId }));
  assert.deepEqual([sent.how, actionFor(sent.record), ageStartOf(sent.record)], ["unchanged", undefined, dayMs + 1]);
  assert.deepEqual(catalog.apply(remove({ ...late, agesFrom: ageStartOf(sent.record) })), { type: "done" });
  checkCatalog(catalog);
});

test("Rules: redepositing identical bytes resets the age even before any age rule exists", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2], { at: 0 }));
  const again = catalog.deposited(deposit("x", undefined, [], { at: 40 * dayMs }));
  assert.deepEqual([again.how, ageStartOf(again.record)], ["unchanged", 40 * dayMs]);
  catalog.apply(rules("", { removeAfterMs: 30 * dayMs }));
  const early = remove({ at: 41 * dayMs, agesFrom: ageStartOf(again.record) });
  assert.equal(refusal(catalog.apply(early)), "precondition-failed");
  checkCatalog(catalog);
});

test("Rules: a removal or replica count change that was planned under a withdrawn rule has no effect", () => {
  const catalog = new TestCatalog();
  const late = { at: 9 * dayMs };
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], { at: 0 }));
  const byRule = [
    remove({ ...late, agesFrom: ageStartOf(record) }),
    edit({ ...late, replicas: count(1), isByRule: true }),
  ] as const;
  catalog.apply(rules("", { removeAfterMs: dayMs, later: { afterMs: dayMs, replicas: count(1) } }));
  catalog.apply(rules("", { removeAfterMs: 10 * dayMs, later: null }));
  assert.equal(refusal(catalog.apply(byRule[0])), "precondition-failed");
  assert.equal(catalog.apply(byRule[1]).type, "edited");
  assert.deepEqual(catalog.file(), record);
});
