import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { MemberInfo } from "../../../node/catalog/model/types.ts";
import { initialRole, type MemberSettings, type RoleSetting } from "../../../node/catalog/placement/members.ts";
import { readMember, readMembers } from "../../../node/catalog/tables/read-rows.ts";
import {
  founderEpoch,
  founding,
  n1,
  n2,
  n3,
  n4,
  n5,
  nodes,
  refusal,
  removeMember,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

function set(node: NodeId, settings: MemberSettings): Command {
  return { type: "set-member", node, membershipEpoch: founderEpoch, ...settings };
}

function add(node: NodeId, role: RoleSetting): Command {
  return { type: "add-member", member: { ...(founding([node]).members[0] as MemberInfo), ...initialRole(role) } };
}

function rolesIn(catalog: TestCatalog): string {
  return readMembers(catalog)
    .map(({ role, isAutomatic }) => (isAutomatic ? `(${role})` : role))
    .join(" ");
}

test("Member settings: only the given settings change", () => {
  const catalog = new TestCatalog();
  const before = readMember(catalog, n2);
  catalog.apply(set(n2, { zone: "cellar" }));
  catalog.apply(set(n2, { machine: "rack-1" }));
  assert.deepEqual(readMember(catalog, n2), { ...before, zone: "cellar", machine: "rack-1" });
});

test("Member settings: the role of an automatic member follows the Raft configuration, and a fixed one does not", () => {
  const catalog = new TestCatalog(founding(nodes(4), [n4]));
  for (const node of [n3, n4]) catalog.apply(set(node, { role: "auto" }));
  assert.equal(rolesIn(catalog), "voter voter (voter) (storage)");
  catalog.configure({ voters: [n1, n4], learners: [n2, n3] });
  assert.equal(rolesIn(catalog), "voter voter (storage) (voter)");
  catalog.apply(set(n4, { role: "storage" }));
  assert.equal(rolesIn(catalog), "voter voter (storage) storage");
  checkCatalog(catalog);
});

test("Member settings: the last voter may give up its vote, or leave, only if an automatic member can take it", () => {
  for (const change of [set(n1, { role: "storage" }), removeMember(n1)]) {
    const catalog = new TestCatalog(founding(nodes(2), [n2]));
    assert.equal(refusal(catalog.apply(change)), "last-voter");
    catalog.apply(set(n2, { role: "auto" }));
    assert.equal(catalog.apply(change).type, "done");
    assert.equal(refusal(catalog.apply(set(n2, { role: "storage" }))), "last-voter");
  }
});

test("Member settings: a node that is unknown or being removed cannot be changed", () => {
  const catalog = new TestCatalog();
  catalog.apply(removeMember(n3));
  assert.equal(refusal(catalog.apply(set(n3, { zone: "cellar" }))), "node-busy");
  assert.equal(refusal(catalog.apply(set(n4, { zone: "cellar" }))), "node-not-found");
});

test("Member settings: automatic nodes join while a promotion is pending, and delay no other change", () => {
  const catalog = new TestCatalog(founding(nodes(3), [n3]));
  catalog.apply(set(n3, { role: "voter" }));
  assert.equal(refusal(catalog.apply(add(n4, "voter"))), "node-busy");
  for (const node of [n4, n5]) assert.equal(catalog.apply(add(node, "auto")).type, "done");
  catalog.apply(set(n3, { role: "storage" }));
  assert.equal(catalog.apply(removeMember(n2)).type, "done");
});
