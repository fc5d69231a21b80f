/** Who takes a file's replicas when nodes are away, are drained, or are to have less. */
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

const noteAway = (node: NodeId, away = true, life = founderEpoch): Command => ({ type: "note-away", node, life, away });
const drain = (node: NodeId, cancel = false, life = founderEpoch): Command => ({
  type: "drain-member",
  node,
  life,
  cancel,
});
const move = (blob: number, from: NodeId, to: NodeId): Command => {
  const file = { clientId: ann, name: "a" as never, blobId: id<BlobId>(blob), from, to };
  return { type: "move-replicas", files: [file] };
};

/** A file `a` of blob 1 on n1 and n2 of four nodes. */
function two(): TestCatalog {
  const catalog = new TestCatalog(founding(nodes(4)));
  catalog.deposited(deposit("x", 1, [n1, n2], { replicas: count(2) }));
  return catalog;
}

test("Away: a replica on a silent node is made elsewhere, and is surplus once as many others as are wanted are there", () => {
  const catalog = two();
  const version = catalog.file()?.version;
  catalog.apply(noteAway(n2));
  catalog.apply(reassign(1, [n3]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?");
  assert.equal(lanesText(catalog.file()), "n3 repair");
  catalog.apply(reportMade(n3, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n3");
  assert.equal(catalog.holder(n2, 1), "doomed");
  assert.equal(catalog.file()?.version, version, "a client that saw the file sees the same one");
  checkCatalog(catalog);
});

test("Away: who comes back before its replica was made elsewhere keeps it, and the one under way goes first", () => {
  const catalog = two();
  catalog.apply(noteAway(n2));
  catalog.apply(reassign(1, [n3]));
  catalog.apply(noteAway(n2, false));
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  assert.equal(catalog.holder(n3, 1), "doomed");
  checkCatalog(catalog);
});

test("Away: while no other node can take it, nothing is dropped and none is asked", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply(noteAway(n3));
  catalog.apply(reassign(1, [n3]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3");
  catalog.apply(report(n1, 1, "lost"));
  assert.equal(holdersText(catalog.file()), "n1? n2 n3");
});

test("Away: what a silent node was asked to make is asked of another, and stays its own where there is no other", () => {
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

test("Away: counts still go up to all members, and new replicas only to those that are there", () => {
  const catalog = two();
  catalog.apply(noteAway(n4));
  catalog.apply(edit({ replicas: count(4), ranking: [n4, n3] }));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?");
  assert.equal(catalog.meta.totals.unplaced, 1);
  catalog.apply(noteAway(n4, false));
  catalog.apply(reassign(1, [n4]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n4? n3?");
});

test("Away: it is noted of one membership, and noted twice it changes nothing", () => {
  const catalog = two();
  catalog.apply(noteAway(n2, true, catalog.next));
  assert.equal(readMember(catalog, n2)?.away, false);
  for (const away of [true, true, false]) {
    assert.deepEqual(catalog.apply(noteAway(n2, away)), { type: "done" });
    assert.equal(readMember(catalog, n2)?.away, away);
  }
});

test("Draining: everything goes elsewhere first, as a change that was asked for", () => {
  const catalog = two();
  catalog.apply(drain(n2));
  catalog.apply(reassign(1, [n2, n3]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?");
  assert.equal(lanesText(catalog.file()), "n3 change");
  catalog.apply(reportMade(n3, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n3");
  assert.equal(catalog.holder(n2, 1), "doomed");
  checkCatalog(catalog);
});

test("Draining: a replica that is lost meanwhile makes it a repair", () => {
  const catalog = two();
  catalog.apply(drain(n2));
  catalog.apply(reassign(1, [n3]));
  catalog.apply(noteAway(n1));
  catalog.apply(reassign(1, [n3, n4]));
  assert.equal(lanesText(catalog.file()), "n3 repair, n4 repair");
  assert.equal(holdersText(catalog.file()), "n1 n2 n3? n4?");
});

test("Draining: cancelled, it keeps what it still has", () => {
  const catalog = two();
  catalog.apply(drain(n2));
  catalog.apply(reassign(1, [n3]));
  catalog.apply(drain(n2, true));
  assert.equal(readMember(catalog, n2)?.state, "member");
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  checkCatalog(catalog);
});

test("Draining: counts go up to the other nodes, a copy just made there stays until another is, and it may still be removed", () => {
  const catalog = new TestCatalog();
  catalog.apply(drain(n3));
  assert.equal(refusal(catalog.apply(deposit("x", 1, [n1, n2], { replicas: count(3) }))), "replicas-out-of-range");
  assert.equal(holdersText(catalog.deposited(deposit("x", 1, [n3], { replicas: count(1) })).record), "n3 n1?");
  catalog.apply(removeMember(n3));
  assert.equal(readMember(catalog, n3)?.state, "leaving");
  assert.equal(refusal(catalog.apply(drain(n3, true))), "node-busy");
});

test("Draining: a file that wants more replicas than there are other nodes keeps the one on it until that is removed", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply(drain(n3));
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2 n3");
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n2");
});

test("Draining: never the last node that takes replicas, nor one that is not there", () => {
  const catalog = new TestCatalog(founding([n1, n2]));
  assert.equal(refusal(catalog.apply(drain(n4))), "node-not-found");
  assert.deepEqual(catalog.apply(drain(n2)), { type: "done" });
  assert.equal(refusal(catalog.apply(drain(n1))), "node-busy");
  assert.equal(refusal(catalog.apply(removeMember(n1))), "node-busy");
  assert.deepEqual(catalog.apply(drain(n2, true)), { type: "done" });
  assert.deepEqual(catalog.apply(removeMember(n1)), { type: "done" });
});

test("Moves: a replica yields to another node, and goes when that has its own", () => {
  const catalog = two();
  catalog.apply(move(1, n2, n3));
  assert.equal(holdersText(catalog.file()), "n1 n2- n3?");
  assert.equal(lanesText(catalog.file()), "n3 rebalance");
  catalog.apply(reportMade(n3, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n3");
  assert.equal(catalog.holder(n2, 1), "doomed");
  checkCatalog(catalog);
});

test("Moves: a file that is not whole stays where it is, and so does a replica that is not there or has nowhere to go", () => {
  const catalog = two();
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
  assert.equal(holdersText(catalog.file()), "n1 n2 n3?", "what was to go is wanted again");
});

test("Moves: a move that cannot be finished is taken back when the file is settled", () => {
  const catalog = two();
  catalog.apply(move(1, n2, n3));
  catalog.apply(noteAway(n3));
  catalog.apply(reassign(1, [n4]));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  checkCatalog(catalog);
});

test("Moves: a replica that yields and is found damaged is mended like any other", () => {
  const catalog = two();
  catalog.apply(move(1, n2, n3));
  catalog.apply(report(n2, 1, "lost"));
  assert.equal(holdersText(catalog.file()), "n1 n2?");
  assert.equal(lanesText(catalog.file()), "n2 repair!");
  assert.equal(catalog.holder(n3, 1), "doomed");
});

test("Totals: files with too few replicas, one, or none, and the rows of each node, follow every change", () => {
  const catalog = two();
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
