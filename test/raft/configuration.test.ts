import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { logIndex, type NodeId } from "../../node/base/ids.ts";
import { isJoint, membersOf } from "../../node/raft/configuration.ts";
import { beginChange, hasMembers, isValidTransition, leaveJoint } from "../../node/raft/configuration-change.ts";
import { ConfigurationHistory } from "../../node/raft/configuration-history.ts";
import { isQuorum } from "../../node/raft/quorum.ts";
import type { Configuration, DesiredMembers } from "../../node/raft/types.ts";
import { configurationEntry, configurationOf, n1, n2, n3, n4, node } from "./support/fixtures.ts";

const nodeCount = 6;
const allNodes = Array.from({ length: nodeCount }, (_, position) => node(position + 1));

/** An arbitrary membership with at least one voter. Each node is a voter, a learner, or neither. */
const members: fc.Arbitrary<DesiredMembers> = fc
  .tuple(
    fc.array(fc.nat(2), { minLength: nodeCount, maxLength: nodeCount }),
    fc.shuffledSubarray([...allNodes], { minLength: nodeCount }),
  )
  .map(([roles, order]) => ({
    voters: order.filter((_, at) => roles[at] === 0),
    learners: order.filter((_, at) => roles[at] === 1),
  }))
  .filter(({ voters }) => voters.length > 0);

/** Every set of nodes that is a quorum, as a bit mask. */
function quorumsOf(configuration: Configuration): number[] {
  const sets = Array.from({ length: 2 ** nodeCount }, (_, bits) => bits);
  return sets.filter((bits) => isQuorum(configuration, (id) => (bits & (1 << allNodes.indexOf(id))) !== 0));
}

function alwaysIntersect(one: Configuration, other: Configuration): boolean {
  const others = quorumsOf(other);
  return quorumsOf(one).every((bits) => others.every((each) => (bits & each) !== 0));
}

test("Configuration: in any membership change, the quorums of consecutive steps intersect (§6)", async () => {
  await fc.assert(
    fc.property(members, members, (from, wanted) => {
      const before = configurationOf(from);
      const first = beginChange(before, wanted);
      assert.ok(isValidTransition(before, first) && alwaysIntersect(before, first));
      const last = isJoint(first) ? leaveJoint(first) : first;
      assert.ok(alwaysIntersect(first, last) && hasMembers(last, wanted));
      if (isJoint(first)) assert.ok(isValidTransition(first, last));
      assert.equal(
        isJoint(first),
        !hasMembers(configurationOf({ ...from, learners: [] }), { ...wanted, learners: [] }),
      );
    }),
    { numRuns: 200 },
  );
});

test("Configuration: a joint configuration includes the old voters and all new members, but not removed learners", async () => {
  await fc.assert(
    fc.property(members, members, (from, wanted) => {
      const first = beginChange(configurationOf(from), wanted);
      const expected = isJoint(first) ? [...from.voters] : [];
      assert.deepEqual(new Set(membersOf(first)), new Set([...expected, ...wanted.voters, ...wanted.learners]));
      for (const learner of first.learners)
        assert.ok(!first.voters.includes(learner) && !first.outgoing.includes(learner));
    }),
  );
});

test("Configuration: a transition is valid only if the old and new quorums always intersect", async () => {
  await fc.assert(
    fc.property(members, members, members, fc.boolean(), fc.boolean(), (a, b, c, isFirstJoint, isNextJoint) => {
      const first = configurationOf({ voters: a.voters, outgoing: isFirstJoint ? b.voters : [] });
      const next = configurationOf({ voters: c.voters, outgoing: isNextJoint ? b.voters : [] });
      if (isValidTransition(first, next)) assert.ok(alwaysIntersect(first, next));
    }),
    { numRuns: 300 },
  );
});

test("Configuration: voters cannot be replaced in one step, or during another change", () => {
  const three = configurationOf({ voters: [n1, n2, n3] });
  const joint = configurationOf({ voters: [n1, n2, n4], outgoing: [n1, n2, n3] });
  assert.equal(isValidTransition(three, configurationOf({ voters: [n1, n2, n4] })), false);
  assert.equal(isValidTransition(three, configurationOf({ voters: [n1, n4], outgoing: [n1, n2] })), false);
  assert.equal(isValidTransition(joint, three), false);
  assert.equal(isValidTransition(joint, configurationOf({ voters: [n1, n4], outgoing: [n1, n2, n4] })), false);
  assert.equal(isValidTransition(configurationOf({}), joint), true, "a blank node accepts any configuration");
  assert.throws(() => beginChange(joint, { voters: [n1], learners: [] }), { name: "InvariantError" });
  assert.throws(() => leaveJoint(three), { name: "InvariantError" });
});

test("Configuration: the history rejects an entry that is not a valid successor of the last one", () => {
  const history = new ConfigurationHistory(logIndex(1), configurationOf({ voters: [n1, n2, n3] }));
  assert.throws(() => history.append([configurationEntry(2, 1, { voters: [n1, n4] })]), { name: "InvariantError" });
  assert.throws(() => history.append([configurationEntry(1, 1, { voters: [n1, n2, n3] })]), { name: "InvariantError" });
});

test("Configuration: the history agrees with a plain list after any truncation and compaction", async () => {
  const learnersOf = (index: number): NodeId[] => allNodes.slice(3, 3 + (index % 4));
  const steps = fc.array(fc.tuple(fc.constantFrom("adopt", "truncate", "settle" as const), fc.nat(6)), {
    maxLength: 40,
  });
  await fc.assert(
    fc.property(steps, (drawn) => {
      const voters = [n1, n2, n3];
      const history = new ConfigurationHistory(logIndex(0), configurationOf({ voters }));
      let [indexes, last, settled]: [number[], number, number] = [[0], 0, 0];
      for (const [kind, by] of drawn) {
        if (kind === "adopt") {
          last += 1 + by;
          indexes.push(last);
          history.append([configurationEntry(last, 1, { voters, learners: learnersOf(last) })]);
        } else if (kind === "truncate" && last - by > settled) {
          last -= by;
          indexes = indexes.filter((index) => index < last);
          history.truncateFrom(logIndex(last));
          last -= 1;
        } else if (kind === "settle" && settled + by <= last) {
          settled += by;
          history.compactThrough(logIndex(settled));
        }
        assert.equal(history.currentIndex, indexes.at(-1));
        for (let commit = settled; commit <= last; commit += 1) {
          const from = indexes.findLastIndex((index) => index <= commit);
          const expected = indexes.slice(from).map((index) => (index === 0 ? [] : learnersOf(index)));
          assert.deepEqual(
            history.since(logIndex(commit)).map(({ learners }) => learners),
            expected,
          );
        }
      }
    }),
  );
});
