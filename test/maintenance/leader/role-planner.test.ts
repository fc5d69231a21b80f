import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import { logIndex, type NodeId, newIncarnation, writeSequence } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { chooseVoters } from "../../../node/maintenance/leader/role-planner.ts";

/** An automatic member, whose machine is the first letter of its id. */
function member(id: string, changes: Partial<MemberRecord> = {}): MemberRecord {
  const address = { host: "h", port: 1 };
  const info = { id: id as NodeId, incarnation: newIncarnation(), zone: "z", api: address, peer: address };
  const state = {
    state: "member",
    away: false,
    membershipEpoch: logIndex(1),
    collectionFence: writeSequence(0),
  } as const;
  return { ...info, ...state, role: "storage", isAutomatic: true, machine: id.charAt(0), ...changes };
}

/** A node that is away or `silent` does not respond. */
function choose(members: readonly MemberRecord[], voters: readonly string[], silent: readonly string[] = []) {
  const isUp = (node: NodeId) => !silent.includes(node) && members.some(({ id, away }) => id === node && !away);
  const facts = { voters: voters as NodeId[], leader: voters[0] as NodeId, isActive: isUp, isCaughtUp: isUp };
  return chooseVoters(members, facts);
}

const away = { away: true };
const leaving = { state: "leaving" } as const;
const fixed = { role: "voter", isAutomatic: undefined } as const;
const storage = { isAutomatic: undefined };
const east = { zone: "east" };

type Case = [claim: string, nodes: string, changes: Record<string, Partial<MemberRecord>>, from: string, to: string];
const cases: readonly Case[] = [
  ["two nodes have one voter", "a b", {}, "b", "b"],
  ["three disks of one machine all vote", "a1 a2 a3", {}, "a1", "a1 a2 a3"],
  ["a second machine gets a vote", "a1 a2 a3 b", {}, "a1 a2 a3", "a1 a3 b"],
  ["a third machine gets a vote", "a1 a2 b c", {}, "a1 a2 b", "a1 b c"],
  ["a fourth machine gets none", "a b c d", {}, "b c d", "b c d"],
  ["five machines have five voters", "a b c d e f", {}, "d e f", "a b d e f"],
  ["a second zone gets a vote", "a b c d", { d: east }, "a b c", "a c d"],
  ["an away voter without a spare stays", "a b c", { b: away }, "a b c", "a b c"],
  ["an away disk's vote goes to another disk of its machine", "a1 a2 b1 b2 c", { b1: away }, "a1 b1 c", "a1 b2 c"],
  ["an away machine's vote goes to a fourth machine", "a b c d", { b: { ...away, ...east } }, "a b c", "a c d"],
  ["an away machine's vote does not go to a machine that has one", "a1 a2 b c", { c: away }, "a1 b c", "a1 b c"],
  ["five voters become three that are up", "a b c d e", { d: away, e: away }, "a b c d e", "a b c"],
  ["a draining voter's vote moves", "a b c d", { a: { state: "draining" } }, "a b c", "b c d"],
  ["a removal shrinks three to one, the leader", "a b c", { a: leaving }, "c a b", "c"],
  ["the only voter's vote moves when it is removed", "a b", { a: leaving }, "a", "b"],
  ["two fixed voters get a third", "a b c d", { a: fixed, b: fixed }, "a b", "a b c"],
  ["four fixed voters get a fifth", "a b c d e", { a: fixed, b: fixed, c: fixed, d: fixed }, "a b c d", "a b c d e"],
  ["two fixed voters on one machine get three more", "a1 a2 b c d", { a1: fixed, a2: fixed }, "a1 a2", "a1 a2 b c d"],
  ["a fixed voter replaces the only automatic one", "a b", { b: fixed }, "a", "b"],
  ["a fixed storage node never votes", "a b c", { c: storage }, "a", "a"],
];

describe("choosing voters", () => {
  for (const [claim, nodes, changes, from, to] of cases)
    test(claim, () => {
      const members = nodes.split(" ").map((id) => member(id, changes[id]));
      assert.equal(choose(members, from.split(" ")).join(" "), to);
    });
});

/** Up to nine members. A machine lies in one zone. */
function anyCluster(changes: readonly Partial<MemberRecord>[]) {
  const anyNode = fc.record({
    machine: fc.constantFrom(..."a b c d e f g".split(" ")),
    change: fc.constantFrom({}, {}, ...changes),
    votes: fc.boolean(),
  });
  return fc
    .tuple(fc.array(anyNode, { minLength: 1, maxLength: 9 }), fc.integer({ min: 1, max: 3 }))
    .map(([nodes, zones]) => {
      const members = nodes.map(({ machine, change }, index) =>
        member(`${machine}${index}`, { zone: `z${machine.charCodeAt(0) % zones}`, ...change }),
      );
      const voters = members.filter((_, index) => index === 0 || nodes[index]?.votes).map(({ id }) => id);
      return { members, voters };
    });
}

const runs = { seed: 37, numRuns: 500 };
const distinct = (values: readonly unknown[]) => new Set(values).size;
const mixed = anyCluster([away, leaving, fixed, storage, { state: "draining" }, { ...fixed, ...away }]);

describe("choosing voters in any cluster", () => {
  test("healthy automatic nodes get 1, 3 or 5 voters, on as many machines and zones as possible", async () => {
    await fc.assert(
      fc.property(anyCluster([]), ({ members, voters }) => {
        const ids = choose(members, voters);
        const chosen = members.filter(({ id }) => ids.includes(id));
        const machines = distinct(members.map(({ machine }) => machine));
        assert.equal(chosen.length, machines >= 5 ? 5 : members.length >= 3 ? 3 : 1);
        for (const domain of ["machine", "zone"] as const) {
          const used = (some: readonly MemberRecord[]) => distinct(some.map((each) => each[domain]));
          assert.equal(used(chosen), Math.min(chosen.length, used(members)), domain);
        }
      }),
      runs,
    );
  });

  test("fixed roles are kept, only live nodes are promoted, and the count is odd if any candidate is left over", async () => {
    await fc.assert(
      fc.property(mixed, ({ members, voters }) => {
        const chosen = choose(members, voters);
        for (const { id, role, isAutomatic, state, away: isAway } of members) {
          const isCandidate = state !== "leaving" && (voters.includes(id) || !isAway);
          if (!isAutomatic || !isCandidate) assert.equal(chosen.includes(id), isCandidate && role === "voter", id);
          else assert.equal(chosen.length % 2, 1);
        }
      }),
      runs,
    );
  });

  // Beside fixed voters, dropping an away candidate can make another choice the best one, which takes a further step.
  test("with fixed voters, repeated choices settle instead of oscillating", async () => {
    await fc.assert(
      fc.property(mixed, ({ members, voters }) => {
        const settled = choose(members, choose(members, choose(members, voters)));
        assert.deepEqual(choose(members, settled), settled);
      }),
      runs,
    );
  });

  test("without fixed voters, a choice is final, whoever leads and whichever voters are briefly silent", async () => {
    await fc.assert(
      fc.property(
        anyCluster([away, leaving, storage, { state: "draining" }]),
        fc.nat(),
        ({ members, voters }, pick) => {
          const chosen = choose(members, voters);
          const silent = chosen.filter((_, index) => (pick >> index) % 2 === 1);
          assert.deepEqual(choose(members, chosen), chosen);
          assert.deepEqual(choose(members, chosen.toReversed(), silent), chosen);
        },
      ),
      { ...runs, numRuns: 2000 },
    );
  });

  test("failures never reduce three or more voters to fewer than three", async () => {
    await fc.assert(
      fc.property(anyCluster([away, away, fixed]), ({ members, voters }) => {
        assert.ok(voters.length < 3 || choose(members, voters).length >= 3);
      }),
      runs,
    );
  });
});
