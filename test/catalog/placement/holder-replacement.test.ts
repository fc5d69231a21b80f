/** Tests which nodes take over a file's replicas when nodes are away, drained or rebalanced. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { readMember } from "../../../node/catalog/tables/read-rows.ts";
import {
  ann,
  count,
  deposit,
  edit,
  founderEpoch,
  founding,
  holdersText,
  id,
  lanesText,
  nodes,
  reassign,
  refusal,
  removeMember,
  report,
  reportMade,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const [n1, n2, n3, n4] = nodes(4) as [NodeId, NodeId, NodeId, NodeId];

const noteAway = (node: NodeId, away = true, membershipEpoch = founderEpoch): Command => ({
  type: "note-away",
  node,
  membershipEpoch,
  away,
});
const drain = (node: NodeId, cancel = false, membershipEpoch = founderEpoch): Command => ({
  type: "drain-member",
  node,
  membershipEpoch,
  cancel,
});
const move = (blob: number, from: NodeId, to: NodeId): Command => {
  const file = { clientId: ann, name: "a" as never, blobId: id<BlobId>(blob), from, to };
  return { type: "move-replicas", files: [file] };
};

/** A four-node catalog with the file `a`, whose blob 1 is on n1 and n2. */
function withTwoReplicas(): TestCatalog {
  const catalog = new TestCatalog(founding(nodes(4)));
  catalog.deposited(deposit("x", 1, [n1, n2], { replicas: count(2) }));
  return catalog;
}

test("Away: a replica on a silent node is recreated elsewhere, and dropped once enough others are present", () => {
  const catalog = withTwoReplicas();
  const version = catalog.file()?.version;
  catalog.apply(noteAway(n2));
  catalog.apply(reassign(1, [n3]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?");
  assert.equal(lanesText(catalog.file()), "n3 repair");
  catalog.apply(reportMade(n3, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n3");
  assert.equal(catalog.holder(n2, 1), "pendingDeletion");
  assert.equal(catalog.file()?.version, version, "clients see no change of the file");
  checkCatalog(catalog);
});

test("Away: a node that returns before its replica is recreated keeps it, and the replacement is cancelled", () => {
  const catalog = withTwoReplicas();
  catalog.apply(noteAway(n2));
  catalog.apply(reassign(1, [n3]));
  catalog.apply(noteAway(n2, false));
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  assert.equal(catalog.holder(n3, 1), "pendingDeletion");
  checkCatalog(catalog);
});

test("Away: if no other node can take the replica, nothing is dropped or assigned", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply(noteAway(n3));
  catalog.apply(reassign(1, [n3]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3");
  catalog.apply(report(n1, 1, "lost"));
  assert.equal(holdersText(catalog.file()), "n1? n2 n3");
});

test("Away: a silent node's missing replica is reassigned, unless there is no other node", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n2] }));
  catalog.deposited(deposit("y", 2, [n1], { replicas: count(3), ranking: [n2], name: "b" }));
  catalog.apply(noteAway(n2));
  catalog.apply(reassign(1, []));
  catalog.apply(reassign(2, [], "b"));
  assert.equal(holdersText(catalog.file()), "n1 n3?");
  assert.equal(holdersText(catalog.file("b")), "n1 n3? n2?");
  checkCatalog(catalog);
});

test("Away: a silent node counts for the maximum replica count, but receives no new replicas", () => {
  const catalog = withTwoReplicas();
  catalog.apply(noteAway(n4));
  catalog.apply(edit({ replicas: count(4), ranking: [n4, n3] }));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?");
  assert.equal(catalog.meta.totals.unplaced, 1);
  catalog.apply(noteAway(n4, false));
  catalog.apply(reassign(1, [n4]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n4? n3?");
});

test("Away: note-away applies to one membership epoch and is idempotent", () => {
  const catalog = withTwoReplicas();
  catalog.apply(noteAway(n2, true, catalog.next));
  assert.equal(readMember(catalog, n2)?.away, false);
  for (const away of [true, true, false]) {
    assert.deepEqual(catalog.apply(noteAway(n2, away)), { type: "done" });
    assert.equal(readMember(catalog, n2)?.away, away);
  }
});

test("Draining: a replica is recreated elsewhere, in the change lane, before it is dropped", () => {
  const catalog = withTwoReplicas();
  catalog.apply(drain(n2));
  catalog.apply(reassign(1, [n2, n3]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?");
  assert.equal(lanesText(catalog.file()), "n3 change");
  catalog.apply(reportMade(n3, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n3");
  assert.equal(catalog.holder(n2, 1), "pendingDeletion");
  checkCatalog(catalog);
});

test("Draining: if another replica becomes unavailable, the work moves to the repair lane", () => {
  const catalog = withTwoReplicas();
  catalog.apply(drain(n2));
  catalog.apply(reassign(1, [n3]));
  catalog.apply(noteAway(n1));
  catalog.apply(reassign(1, [n3, n4]));
  assert.equal(lanesText(catalog.file()), "n3 repair, n4 repair");
  assert.equal(holdersText(catalog.file()), "n1 n2 n3? n4?");
});

test("Draining: after a cancellation the node keeps its remaining replicas", () => {
  const catalog = withTwoReplicas();
  catalog.apply(drain(n2));
  catalog.apply(reassign(1, [n3]));
  catalog.apply(drain(n2, true));
  assert.equal(readMember(catalog, n2)?.state, "member");
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  checkCatalog(catalog);
});

test("Draining: the node lowers the maximum replica count, keeps a fresh copy until it is replaced, and can be removed", () => {
  const catalog = new TestCatalog();
  catalog.apply(drain(n3));
  assert.equal(refusal(catalog.apply(deposit("x", 1, [n1, n2], { replicas: count(3) }))), "replicas-out-of-range");
  assert.equal(holdersText(catalog.deposited(deposit("x", 1, [n3], { replicas: count(1) })).record), "n3 n1?");
  catalog.apply(removeMember(n3));
  assert.equal(readMember(catalog, n3)?.state, "leaving");
  assert.equal(refusal(catalog.apply(drain(n3, true))), "node-busy");
});

test("Draining: a replica that no other node can take stays until the draining node is removed", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply(drain(n3));
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3");
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2");
});

test("Draining: neither an unknown node nor the last node that accepts replicas can be drained", () => {
  const catalog = new TestCatalog(founding([n1, n2]));
  assert.equal(refusal(catalog.apply(drain(n4))), "node-not-found");
  assert.deepEqual(catalog.apply(drain(n2)), { type: "done" });
  assert.equal(refusal(catalog.apply(drain(n1))), "node-busy");
  assert.equal(refusal(catalog.apply(removeMember(n1))), "node-busy");
  assert.deepEqual(catalog.apply(drain(n2, true)), { type: "done" });
  assert.deepEqual(catalog.apply(removeMember(n1)), { type: "done" });
});

test("Moves: the source replica is dropped once the target has made its own", () => {
  const catalog = withTwoReplicas();
  catalog.apply(move(1, n2, n3));
  assert.equal(holdersText(catalog.file()), "n1 n2- n3?");
  assert.equal(lanesText(catalog.file()), "n3 rebalance");
  catalog.apply(reportMade(n3, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n3");
  assert.equal(catalog.holder(n2, 1), "pendingDeletion");
  checkCatalog(catalog);
});

test("Moves: a move is ignored if the file lacks replicas, the source has none, or the target is unsuitable", () => {
  const catalog = withTwoReplicas();
  for (const ignored of [move(1, n2, n1), move(1, n3, n4), move(2, n2, n3), move(1, n2, "n9" as NodeId)]) {
    catalog.apply(ignored);
    assert.equal(holdersText(catalog.file()), "n1 n2");
  }
  catalog.apply(move(1, n2, n3));
  catalog.apply(move(1, n1, n4));
  assert.equal(holdersText(catalog.file()), "n1 n2- n3?", "one at a time");
  catalog.apply(edit({ replicas: count(3), ranking: [n4] }));
  catalog.apply(move(1, n1, n4));
  assert.equal(lanesText(catalog.file()), "n3 rebalance");
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?", "the source replica is needed again");
});

test("Moves: a move that cannot finish is cancelled when the file is reassigned", () => {
  const catalog = withTwoReplicas();
  catalog.apply(move(1, n2, n3));
  catalog.apply(noteAway(n3));
  catalog.apply(reassign(1, [n4]));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  checkCatalog(catalog);
});

test("Moves: a source replica that is found damaged is repaired like any other", () => {
  const catalog = withTwoReplicas();
  catalog.apply(move(1, n2, n3));
  catalog.apply(report(n2, 1, "lost"));
  assert.equal(holdersText(catalog.file()), "n1 n2?");
  assert.equal(lanesText(catalog.file()), "n2 repair!");
  assert.equal(catalog.holder(n3, 1), "pendingDeletion");
});

test("Totals: the counts of under-replicated, single-replica and lost files and of each node's rows follow every change", () => {
  const catalog = withTwoReplicas();
  const seen = () => {
    const { short, single, none, nodes: rows } = catalog.meta.totals;
    return [short, single, none, ...[n1, n2, n3].map((node) => Object.values(rows.get(node) ?? {}).join(" "))];
  };
  assert.deepEqual(seen(), [0, 0, 0, "1 0 0 1 0", "1 0 0 1 0", ""]);
  catalog.apply(report(n1, 1, "lost"));
  assert.deepEqual(seen(), [1, 1, 0, "0 1 0 0 1", "1 0 0 1 0", ""]);
  catalog.apply(report(n2, 1, "lost"));
  assert.deepEqual(seen(), [1, 0, 1, "0 1 0 0 1", "0 1 0 0 1", ""]);
  catalog.apply(edit({ replicas: count(1) }));
  assert.deepEqual(seen(), [1, 0, 1, "0 1 0 0 1", "0 0 1 0 0", ""]);
  catalog.apply(reportMade(n1, 1, 9));
  catalog.apply(report(n2, 1, "dropped"));
  assert.deepEqual(seen(), [0, 0, 0, "1 0 0 1 0", "", ""]);
});
