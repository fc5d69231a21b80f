import assert from "node:assert/strict";
import { test } from "node:test";
import type { Incarnation, NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { MemberInfo, Outcome } from "../../../node/catalog/model/types.ts";
import { nodesInTransition } from "../../../node/catalog/placement/members.ts";
import { readMember, readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { membersOf } from "../../../node/raft/configuration.ts";
import {
  count,
  deposit,
  edit,
  fence,
  founderEpoch,
  founding,
  holdersText,
  id,
  n1,
  n2,
  n3,
  n4,
  n5,
  nodes,
  reassign,
  refusal,
  remove,
  removeMember,
  report,
  reportMade,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

function memberInfo(node: NodeId, changes: Partial<MemberInfo> = {}): MemberInfo {
  const address = { host: "10.0.0.4", port: 4104 };
  const incarnation = id<Incarnation>(204);
  return { id: node, incarnation, role: "voter", zone: "d", api: address, peer: address, ...changes };
}
const add = (node: NodeId, changes: Partial<MemberInfo> = {}): Command => ({
  type: "add-member",
  member: memberInfo(node, changes),
});
const forget = (node: NodeId, epoch = founderEpoch): Command => ({
  type: "forget-member",
  node,
  membershipEpoch: epoch,
});

/** Brings the Raft configuration in line with the members. Leaving voters become learners. */
function syncConfiguration(catalog: TestCatalog): void {
  const members = readMembers(catalog);
  const voters = members.filter(({ role, state }) => role === "voter" && state === "member").map((each) => each.id);
  const learners = members.map((each) => each.id).filter((node) => !voters.includes(node));
  catalog.configure({ voters, learners });
}

/** A catalog to which `node` was added. The Raft configuration does not include it yet. */
function withAddedNode(node: NodeId, changes: Partial<MemberInfo> = {}): TestCatalog {
  const catalog = new TestCatalog();
  assert.deepEqual(catalog.apply(add(node, changes)), { type: "done" });
  return catalog;
}

function detail(outcome: Outcome): string {
  return outcome.type === "refused" ? outcome.detail : outcome.type;
}

test("Members: an added node's membership epoch is the index of the entry that added it", () => {
  const catalog = new TestCatalog(founding([n1, n3]));
  const index = catalog.next;
  catalog.apply(add(n2));
  const expected = { ...memberInfo(n2), state: "member", away: false, membershipEpoch: index, collectionFence: 0 };
  assert.deepEqual(readMember(catalog, n2), expected);
  assert.deepEqual(
    readMembers(catalog).map((member) => member.id),
    [n1, n2, n3],
  );
  checkCatalog(catalog);
});

test("Members: a member cannot be added twice, and a new incarnation requires removing the old one first", () => {
  const catalog = withAddedNode(n4);
  const again = catalog.apply(add(n4));
  assert.equal(refusal(again), "already-a-member");
  assert.match(detail(again), /nothing to do/);
  const emptied = catalog.apply(add(n4, { incarnation: id(999) }));
  assert.equal(refusal(emptied), "already-a-member");
  assert.match(detail(emptied), /remove it first/);
});

test("Members: while a node is being added, other changes are refused until the Raft configuration has caught up", () => {
  const catalog = withAddedNode(n4);
  assert.equal(refusal(catalog.apply(add(n5))), "node-busy");
  assert.equal(refusal(catalog.apply(removeMember(n1))), "node-busy");
  catalog.configure({ voters: [n1, n2, n3], learners: [n4] });
  assert.match(detail(catalog.apply(removeMember(n1))), /node n4 is being added/);
  catalog.configure({ voters: [n1, n2, n3, n4], outgoing: [n1, n2, n3] });
  assert.equal(refusal(catalog.apply(removeMember(n1))), "node-busy");
  syncConfiguration(catalog);
  assert.deepEqual(catalog.apply(removeMember(n1)), { type: "done" });
});

test("Members: adding a storage node is complete once it is a learner", () => {
  const catalog = withAddedNode(n4, { role: "storage" });
  assert.equal(refusal(catalog.apply(add(n5))), "node-busy");
  catalog.configure({ voters: [n1, n2, n3], learners: [n4] });
  assert.deepEqual(catalog.apply(add(n5)), { type: "done" });
});

test("Members: a node that is being added can be removed immediately, in any Raft configuration", () => {
  for (const configuration of [
    { voters: [n1, n2, n3] },
    { voters: [n1, n2, n3], learners: [n4] },
    { voters: [n1, n2, n3, n4], outgoing: [n1, n2, n3] },
  ]) {
    const catalog = withAddedNode(n4);
    catalog.configure(configuration);
    assert.deepEqual(catalog.apply(removeMember(n4)), { type: "done" });
    assert.equal(readMember(catalog, n4)?.state, "leaving");
  }
});

test("Members: from level 3 on, a node can be added during a removal, and removed again if it never joins", () => {
  for (const level of [2, 3]) {
    const catalog = new TestCatalog({ ...founding([n1, n2, n3]), level });
    catalog.apply(removeMember(n3));
    const added = catalog.apply(add(n4));
    if (level === 2) assert.match(detail(added), /node n3 is being removed/);
    else {
      assert.deepEqual(added, { type: "done" });
      assert.equal(refusal(catalog.apply(add(n5))), "node-busy", "one at a time");
      assert.equal(refusal(catalog.apply(removeMember(n1))), "node-busy");
      assert.deepEqual(catalog.apply(removeMember(n4, true)), { type: "done" });
      assert.deepEqual(catalog.apply(add(n5)), { type: "done" });
    }
    checkCatalog(catalog);
  }
});

test("Members: a removal lasts until the node has left both the members and the Raft configuration", () => {
  const catalog = new TestCatalog();
  catalog.apply(removeMember(n3));
  syncConfiguration(catalog);
  assert.equal(refusal(catalog.apply(removeMember(n1))), "node-busy");
  catalog.apply(forget(n3));
  assert.deepEqual(nodesInTransition(readMembers(catalog), catalog.meta.configuration), [n3]);
  assert.equal(refusal(catalog.apply(add(n3))), "node-busy", "the old incarnation may still receive the log");
  syncConfiguration(catalog);
  assert.deepEqual(catalog.apply(add(n3)), { type: "done" });
});

test("Members: neither an unknown node nor the last voter can be removed", () => {
  const catalog = new TestCatalog(founding([n1, n2], [n2]));
  assert.equal(refusal(catalog.apply(removeMember(n9))), "node-not-found");
  assert.equal(refusal(catalog.apply(removeMember(n1))), "last-voter");
  assert.deepEqual(catalog.apply(removeMember(n2)), { type: "done" });
});
const n9 = "n9" as NodeId;

test("Members: a removal can be repeated, and escalated to accept the loss of the node's replicas", () => {
  const catalog = new TestCatalog();
  for (const [acceptLoss, state] of [
    [false, "leaving"],
    [false, "leaving"],
    [true, "lost"],
    [false, "lost"],
  ] as const) {
    assert.deepEqual(catalog.apply(removeMember(n3, acceptLoss)), { type: "done" });
    assert.equal(readMember(catalog, n3)?.state, state);
  }
});

test("Members: a node cannot be forgotten while it still votes or is not being removed", () => {
  const catalog = new TestCatalog();
  assert.equal(refusal(catalog.apply(forget(n3))), "node-busy");
  catalog.apply(removeMember(n3));
  assert.equal(refusal(catalog.apply(forget(n3))), "node-busy");
  catalog.configure({ voters: [n1, n2], outgoing: [n1, n2, n3], learnersNext: [n3] });
  assert.equal(refusal(catalog.apply(forget(n3))), "node-busy");
  syncConfiguration(catalog);
  assert.deepEqual(catalog.apply(forget(n3)), { type: "done" });
  assert.equal(readMember(catalog, n3), undefined);
});

test("Leaving: only the remaining nodes count for the maximum replica count and receive new replicas", () => {
  const catalog = new TestCatalog();
  catalog.apply(removeMember(n3));
  assert.equal(refusal(catalog.apply(deposit("x", 1, [n1], { replicas: count(3) }))), "replicas-out-of-range");
  assert.equal(catalog.deposited(deposit("x", 2, [n1, n2], { defaultReplicas: count(3) })).record.replicas, 2);
  const { record } = catalog.deposited(deposit("y", 3, [n1], { replicas: count(2), ranking: [n3, n2] }));
  assert.equal(holdersText(record), "n1 n2?");
});

test("Leaving: a copy on a leaving node is ignored and gets no row", () => {
  const catalog = new TestCatalog();
  catalog.apply(removeMember(n3));
  assert.equal(refusal(catalog.apply(deposit("x", 1, [n1, n3], { replicas: count(2) }))), "too-few-copies");
  assert.equal(refusal(catalog.apply(deposit("x", 2, [n3], { replicas: count(1) }))), "behind-fence");
  catalog.deposited(deposit("x", 3, [n1, n2, n3], { replicas: count(2) }));
  catalog.deposited(deposit("x", 4, [n1, n3], { replicas: count(2) }));
  for (const blob of [1, 2, 3, 4]) assert.equal(catalog.holder(n3, blob), undefined);
  checkCatalog(catalog);
});

test("Leaving: a file with more replicas than remaining nodes can be redeposited on the remaining nodes", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply(removeMember(n3));
  const { record } = catalog.deposited(deposit("y", 2, [n1, n2]));
  assert.equal(record.replicas, 3);
  assert.equal(holdersText(record), "n1 n2");
  assert.equal(catalog.meta.totals.unplaced, 1);
});

test("Leaving: a replica is dropped only after another node has made its replacement", () => {
  const catalog = new TestCatalog(founding(nodes(4)));
  catalog.deposited(deposit("x", 1, [n1, n3], { replicas: count(2) }));
  const version = catalog.file()?.version;
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1, [n3, n4]));
  assert.equal(holdersText(catalog.file()), "n1 n3 n4?");
  catalog.apply(reassign(1, [n4, n2]));
  assert.equal(holdersText(catalog.file()), "n1 n3 n4?", "the node that is already assigned keeps the task");
  catalog.apply(reportMade(n4, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n4");
  assert.equal(catalog.holder(n3, 1), "pendingDeletion");
  assert.equal(catalog.file()?.version, version);
  checkCatalog(catalog);
});

test("Leaving: an assigned replica that is not made yet is reassigned to a higher-ranked node", () => {
  const catalog = new TestCatalog(founding(nodes(4)));
  catalog.deposited(deposit("x", 1, [n1, n3], { replicas: count(2) }));
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1, [n4]));
  catalog.apply(reassign(1, [n2, n4]));
  assert.equal(holdersText(catalog.file()), "n1 n3 n2?");
  catalog.apply(reportMade(n4, 1, 7));
  assert.equal(catalog.holder(n4, 1), "pendingDeletion", "its copy came too late");
  catalog.apply(reportMade(n2, 1, 8));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  checkCatalog(catalog);
});

test("Leaving: the last replica of a file stays on the leaving node, regardless of other changes", () => {
  const catalog = new TestCatalog(founding(nodes(4)));
  catalog.deposited(deposit("x", 1, [n1, n3], { replicas: count(2) }));
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1, [n4]));
  catalog.apply(report(n1, 1, "lost"));
  assert.equal(holdersText(catalog.file()), "n1? n3 n4?");
  catalog.apply(edit({ replicas: count(1) }));
  assert.equal(holdersText(catalog.file()), "n1? n3");
  catalog.apply(edit({ replicas: count(3), ranking: [n2, n4] }));
  assert.equal(holdersText(catalog.file()), "n1? n3 n2? n4?");
  catalog.apply(reportMade(n2, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1? n3 n2 n4?", "one of three is not yet enough");
  for (const node of [n1, n4]) catalog.apply(reportMade(node, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n2 n4");
});

test("Leaving: if no other node can take a replica, it is dropped once every remaining node has one", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n3], { replicas: count(3), ranking: [n2] }));
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1));
  assert.equal(holdersText(catalog.file()), "n1 n3 n2?");
  catalog.apply(reportMade(n2, 1, 7));
  assert.equal(holdersText(catalog.file()), "n1 n2");
  const { wanted, present, missing, unplaced, short } = catalog.meta.totals;
  assert.deepEqual(
    { wanted, present, missing, unplaced, short },
    { wanted: 3, present: 2, missing: 0, unplaced: 1, short: 1 },
  );
});

test("Leaving: a replica that is missing on the leaving node is reassigned immediately", () => {
  const catalog = new TestCatalog(founding(nodes(4)));
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n3] }));
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1, [n4]));
  assert.equal(holdersText(catalog.file()), "n1 n4?");
});

test("Leaving: a stale reassignment does not affect a file that has been replaced since", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n3]));
  catalog.apply(removeMember(n3));
  catalog.deposited(deposit("y", 2, [n1, n2]));
  const before = catalog.file();
  catalog.apply(reassign(1, [n2]));
  catalog.apply(reassign(1, [n2], "nothing"));
  assert.deepEqual(catalog.file(), before);
});

test("Leaving: the pending deletions of a leaving node can be forgotten, while those of other nodes remain", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n3]));
  const forgetRows: Command = {
    type: "forget-replicas",
    node: n3,
    membershipEpoch: founderEpoch,
    blobIds: [id(1), id(2)],
  };
  catalog.apply(remove());
  catalog.apply(forgetRows);
  assert.equal(catalog.holder(n3, 1), "pendingDeletion", "the node is not leaving, so it will delete the replica");
  catalog.apply(removeMember(n3));
  catalog.apply({ ...forgetRows, membershipEpoch: catalog.next } as Command);
  assert.equal(catalog.holder(n3, 1), "pendingDeletion", "the command is for another membership epoch");
  catalog.apply(forgetRows);
  assert.equal(catalog.holder(n3, 1), undefined);
  assert.equal(catalog.holder(n1, 1), "pendingDeletion");
});

test("Lost: the replicas of a lost node are reassigned immediately, even a file's only replica", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n3], { replicas: count(1) }));
  catalog.deposited(deposit("y", 2, [n1, n3], { replicas: count(2), name: "b" }));
  catalog.apply(removeMember(n3, true));
  catalog.apply(reassign(1, [n2]));
  catalog.apply(reassign(2, [n2], "b"));
  assert.equal(holdersText(catalog.file()), "n2?");
  assert.equal(holdersText(catalog.file("b")), "n1 n2?");
  assert.equal(catalog.deposited(deposit("x", 3, [n1], { replicas: count(1) })).how, "replaced");
});

test("Lost: identical bytes replace a blob that only a lost node holds, even before the file is reassigned", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n3], { replicas: count(1) }));
  catalog.apply(removeMember(n3, true));
  assert.deepEqual(catalog.apply(deposit("x", undefined, [])), { type: "bytes-needed" });
  catalog.deposited(deposit("x", 2, [n1]));
  catalog.apply(reassign(1, [n2]));
  assert.equal(holdersText(catalog.file()), "n1");
  assert.equal(catalog.holder(n1, 2), "present");
});

test("Regrowth: unplaced replicas are assigned to a newly added node", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3) }));
  catalog.apply(removeMember(n3));
  catalog.apply(reassign(1));
  syncConfiguration(catalog);
  catalog.apply({ type: "forget-replicas", node: n3, membershipEpoch: founderEpoch, blobIds: [id(1)] });
  catalog.apply(forget(n3));
  syncConfiguration(catalog);
  assert.equal(catalog.meta.totals.unplaced, 1);
  catalog.apply(add(n4));
  catalog.apply(reassign(1, [n4]));
  assert.equal(holdersText(catalog.file()), "n1 n2 n4?");
  assert.equal(catalog.meta.totals.unplaced, 0);
});

/** A catalog in which n3 was removed, forgotten, and added again with an empty data directory. */
function withRejoinedNode(): TestCatalog {
  const catalog = new TestCatalog();
  catalog.apply(removeMember(n3));
  syncConfiguration(catalog);
  catalog.apply(forget(n3));
  syncConfiguration(catalog);
  assert.deepEqual(catalog.apply(add(n3)), { type: "done" });
  syncConfiguration(catalog);
  return catalog;
}

test("New epoch: copies, reports, fences and removals from a node's previous membership are ignored", () => {
  const catalog = withRejoinedNode();
  assert.equal(refusal(catalog.apply(deposit("x", 1, [n3], { replicas: count(1) }))), "behind-fence");
  catalog.deposited(deposit("x", 2, [n1], { replicas: count(2), ranking: [n3] }));
  catalog.apply(reportMade(n3, 2, 99));
  assert.equal(catalog.holder(n3, 2), "missing", "the new disk does not have it");
  catalog.apply(fence(n3, 1000));
  assert.equal(readMember(catalog, n3)?.collectionFence, 0);
  catalog.apply(removeMember(n3));
  syncConfiguration(catalog);
  catalog.apply(forget(n3));
  assert.notEqual(readMember(catalog, n3), undefined);
});

test("New epoch: reports and copies from a node's current membership are accepted", () => {
  const catalog = withRejoinedNode();
  const epoch = readMember(catalog, n3)?.membershipEpoch;
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(2), ranking: [n3] }));
  catalog.apply(reportMade(n3, 1, 1, epoch));
  assert.equal(holdersText(catalog.file()), "n1 n3");
  const copies = [{ node: n3, membershipEpoch: epoch ?? founderEpoch, writeSequence: 2 as never }];
  assert.equal(catalog.deposited(deposit("y", 2, [n3], { replicas: count(1), copies })).how, "replaced");
});

test("Forgotten: reports, fences and copies of a removed node change nothing", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2], { replicas: count(2) }));
  catalog.apply(removeMember(n3));
  syncConfiguration(catalog);
  catalog.apply(forget(n3));
  assert.ok(membersOf(catalog.meta.configuration).includes(n3));
  const totalsBefore = catalog.meta.totals;
  for (const command of [reportMade(n3, 1, 9), report(n3, 1, "lost"), fence(n3, 9), forget(n3)])
    assert.deepEqual(catalog.apply(command), { type: "done" });
  assert.deepEqual(catalog.meta.totals, totalsBefore);
  assert.equal(holdersText(catalog.file()), "n1 n2");
  checkCatalog(catalog);
});

test("Members: from level 5 on, a dead node's removal does not wait for another dead node, but keeps a last replica", () => {
  for (const [level, expected] of [
    [4, "n1 n2 n3"],
    [5, "n1 n2"],
  ] as const) {
    const catalog = new TestCatalog({ ...founding([n1, n2, n3, n4], [n3, n4]), level });
    catalog.deposited(deposit("shared", 1, [n1, n2, n3], { replicas: count(3), name: "shared" }));
    catalog.deposited(deposit("last", 2, [n3, n4], { replicas: count(2), name: "last" }));
    for (const node of [n3, n4]) catalog.apply({ type: "note-away", node, membershipEpoch: founderEpoch, away: true });
    catalog.apply(removeMember(n3));
    catalog.apply(reassign(1, [n1, n2], "shared"));
    catalog.apply(reassign(2, [n1, n2], "last"));
    assert.equal(holdersText(catalog.file("shared")), expected);
    assert.equal(holdersText(catalog.file("last")), "n3 n4 n1? n2?");
    checkCatalog(catalog);
  }
});

test("Members: several nodes leave in one step or not at all, even if one of them is leaving or gone already", () => {
  const catalog = new TestCatalog(founding([n1, n2, n3, n4], [n2]));
  const removeAll = (node: NodeId, ...others: NodeId[]) =>
    catalog.apply({ type: "remove-member", node, others, acceptLoss: false });
  const states = () => readMembers(catalog).map(({ state }) => state);
  assert.equal(refusal(removeAll(n1, n3, n4)), "last-voter");
  catalog.apply(removeMember(n3, true));
  assert.match(detail(removeAll(n2, n4)), /^node n3 is being removed: wait until deposito status shows/);
  assert.deepEqual(states(), ["member", "member", "lost", "member"]);
  assert.deepEqual(removeAll(n5, n3, n4), { type: "done" });
  assert.deepEqual(states(), ["member", "member", "lost", "leaving"]);
  checkCatalog(catalog);
});
