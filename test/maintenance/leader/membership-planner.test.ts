import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { NodeId } from "../../../node/base/ids.ts";
import { logIndex, newIncarnation, writeSequence } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { nodesInTransition } from "../../../node/catalog/placement/members.ts";
import { planMembershipChange } from "../../../node/maintenance/leader/membership-planner.ts";
import { isJoint } from "../../../node/raft/configuration.ts";
import { beginChange, leaveJoint } from "../../../node/raft/configuration-change.ts";
import type { Configuration } from "../../../node/raft/types.ts";

const all = ["n1", "n2", "n3", "n4", "n5"] as NodeId[];
const [n1, n2, n3, n4] = all as [NodeId, NodeId, NodeId, NodeId];
const where = (isUp: (node: NodeId) => boolean) => ({ leader: n1, isActive: isUp, isCaughtUp: isUp });
const everybody = where(() => true);

function record(id: NodeId, changes: Partial<MemberRecord> = {}): MemberRecord {
  const address = { host: "h", port: 1 };
  const info = { id, incarnation: newIncarnation(), role: "voter", zone: "a", api: address, peer: address } as const;
  return {
    ...info,
    state: "member",
    away: false,
    membershipEpoch: logIndex(1),
    collectionFence: writeSequence(0),
    ...changes,
  };
}
function configuration(voters: readonly NodeId[], learners: readonly NodeId[] = []): Configuration {
  return { voters, outgoing: [], learners, learnersNext: [] };
}
const three = [n1, n2, n3].map((id) => record(id));
const leaving = (id: NodeId) => record(id, { state: "leaving" });

test("Membership plan: a new voter joins as a learner, and is then promoted", () => {
  const members = [...three, record(n4)];
  const learning = planMembershipChange(members, configuration([n1, n2, n3]), everybody);
  assert.deepEqual(learning, { voters: [n1, n2, n3], learners: [n4] });
  const voting = planMembershipChange(members, configuration([n1, n2, n3], [n4]), everybody);
  assert.deepEqual(voting, { voters: [n1, n2, n3, n4], learners: [] });
  assert.equal(planMembershipChange(members, configuration([n1, n2, n3, n4]), everybody), undefined);
});

test("Membership plan: a storage node stays a learner", () => {
  const members = [...three, record(n4, { role: "storage" })];
  assert.deepEqual(planMembershipChange(members, configuration([n1, n2, n3]), everybody)?.learners, [n4]);
  assert.equal(planMembershipChange(members, configuration([n1, n2, n3], [n4]), everybody), undefined);
});

test("Membership plan: a leaving voter is a learner until it is forgotten", () => {
  const members = [record(n1), record(n2), leaving(n3)];
  const demoted = planMembershipChange(members, configuration([n1, n2, n3]), everybody);
  assert.deepEqual(demoted, { voters: [n1, n2], learners: [n3] });
  assert.equal(planMembershipChange(members, configuration([n1, n2], [n3]), everybody), undefined);
  const gone = planMembershipChange(members.slice(0, 2), configuration([n1, n2], [n3]), everybody);
  assert.deepEqual(gone, { voters: [n1, n2], learners: [] });
});

test("Membership plan: a node that leaves before it is in the Raft configuration is not added", () => {
  assert.equal(planMembershipChange([...three, leaving(n4)], configuration([n1, n2, n3]), everybody), undefined);
});

test("Membership plan: no change is planned while the configuration is joint", () => {
  const joint = { voters: [n1, n2, n3, n4], outgoing: [n1, n2, n3], learners: [], learnersNext: [] };
  assert.equal(planMembershipChange([...three, leaving(n4)], joint, everybody), undefined);
});

test("Membership plan: no change is planned if too few of the new voters are reachable", () => {
  const without = (dead: NodeId) => where((node) => node !== dead);
  const members = [record(n1), leaving(n2), record(n3)];
  assert.equal(planMembershipChange(members, configuration([n1, n2, n3]), without(n3)), undefined);
  assert.deepEqual(planMembershipChange(members, configuration([n1, n2, n3]), without(n2))?.voters, [n1, n3]);
  const grown = [record(n1), record(n2)];
  assert.equal(planMembershipChange(grown, configuration([n1], [n2]), without(n2)), undefined);
});

const automatic = (id: NodeId, changes: Partial<MemberRecord> = {}) =>
  record(id, { role: "storage", isAutomatic: true, machine: id, ...changes });

test("Membership plan: one automatic voter becomes three in one change, and never two", () => {
  const members = [n1, n2, n3].map((id) => automatic(id));
  const current = configuration([n1], [n2, n3]);
  const withoutThird = where((node) => node !== n3);
  assert.equal(planMembershipChange(members, current, withoutThird), undefined);
  assert.deepEqual(planMembershipChange(members, current, everybody), { voters: [n1, n2, n3], learners: [] });
});

test("Membership plan: a leaving voter keeps its vote while its successor catches up, unless that one is away", () => {
  const members = [automatic(n1), automatic(n2), automatic(n3, { state: "leaving" })];
  const current = configuration([n1, n2, n3], [n4]);
  const behind = { ...everybody, isCaughtUp: (node: NodeId) => node !== n4 };
  assert.equal(planMembershipChange([...members, automatic(n4)], current, behind), undefined);
  assert.deepEqual(planMembershipChange([...members, automatic(n4)], current, everybody)?.voters, [n1, n2, n4]);
  assert.deepEqual(planMembershipChange([...members, automatic(n4, { away: true })], current, behind)?.voters, [n1]);
});

test("Membership plan: any Raft configuration converges on the member list", async () => {
  const anyMember = fc
    .record({
      id: fc.constantFrom(...all),
      role: fc.constantFrom("voter" as const, "storage" as const),
      leaves: fc.boolean(),
    })
    .map(({ id, role, leaves }) => record(id, { role, state: leaves ? "leaving" : "member" }));
  const anyMembers = fc
    .uniqueArray(anyMember, { selector: ({ id }) => id, minLength: 1 })
    .filter((members) => members.some(({ role, state }) => role === "voter" && state === "member"));
  await fc.assert(
    fc.property(anyMembers, fc.shuffledSubarray(all, { minLength: 1 }), fc.nat(5), (members, seats, count) => {
      const voters = seats.slice(0, Math.max(1, count));
      let current = configuration(voters, seats.slice(voters.length));
      for (let steps = 0; steps < 20; steps++) {
        const wanted = planMembershipChange(members, current, everybody);
        if (wanted === undefined) break;
        const next = beginChange(current, wanted);
        const promoted = next.voters.filter((node) => !current.voters.includes(node));
        assert.ok(
          promoted.every((node) => current.learners.includes(node)),
          "a learner first",
        );
        current = isJoint(next) ? leaveJoint(next) : next;
      }
      const unsettled = nodesInTransition(members, current);
      for (const node of unsettled) {
        assert.equal(members.find(({ id }) => id === node)?.state, "leaving");
        assert.ok(!current.voters.includes(node));
      }
    }),
  );
});
