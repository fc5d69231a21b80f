import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import { isJoint } from "../../node/raft/configuration.ts";
import type { Configuration } from "../../node/raft/types.ts";
import { examples } from "../support/long-form.ts";
import { groupWithLeader } from "./support/checked-group.ts";
import { configurationOf, electionTimeoutMs, n1, n2, n3, n4 } from "./support/fixtures.ts";
import type { RaftGroup } from "./support/raft-group.ts";

// Crashes nodes after each delivery and sync of a membership change, once with messages first and once with disks
// first. Whatever the crash loses, the group ends up with the old or the new members and can complete the change.

interface Change {
  readonly title: string;
  readonly from: Partial<Configuration>;
  readonly outsiders?: readonly NodeId[];
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

const changes: readonly Change[] = [
  {
    title: "a learner is added",
    from: { voters: [n1, n2, n3] },
    outsiders: [n4],
    voters: [n1, n2, n3],
    learners: [n4],
  },
  {
    title: "a learner becomes a voter",
    from: { voters: [n1, n2, n3], learners: [n4] },
    voters: [n1, n2, n3, n4],
    learners: [],
  },
  { title: "a voter is replaced", from: { voters: [n1, n2, n3], learners: [n4] }, voters: [n1, n2, n4], learners: [] },
  {
    title: "the leader is replaced",
    from: { voters: [n1, n2, n3], learners: [n4] },
    voters: [n2, n3, n4],
    learners: [],
  },
  { title: "the leader becomes a learner", from: { voters: [n1, n2, n3] }, voters: [n2, n3], learners: [n1] },
  { title: "one voter becomes three", from: { voters: [n1], learners: [n2, n3] }, voters: [n1, n2, n3], learners: [] },
  { title: "three voters become one", from: { voters: [n1, n2, n3] }, voters: [n1], learners: [] },
];

type Order = "messages first" | "disks first";

/** Performs one delivery or one sync. Returns false if nothing is pending. */
function act(group: RaftGroup, order: Order): boolean {
  const deliver = (): boolean => {
    const envelope = group.inFlight.shift();
    if (envelope !== undefined) group.deliver(envelope);
    return envelope !== undefined;
  };
  const sync = (): boolean => group.running.some((each) => each.sync());
  return order === "messages first" ? deliver() || sync() : sync() || deliver();
}

function startChange({ from, outsiders, voters, learners }: Change, appliesImmediately: boolean): RaftGroup {
  const group = groupWithLeader({ configuration: configurationOf(from), nonMembers: outsiders ?? [] });
  for (const each of group.nodes.values()) each.appliesImmediately = appliesImmediately;
  assert.equal(group.change(n1, voters, learners), undefined);
  group.propose(n1, "after the change");
  return group;
}

function isComplete(group: RaftGroup, { voters, learners }: Change): boolean {
  const { leader } = group;
  if (leader === undefined) return false;
  const { configuration, commitIndex, last } = leader.alive.status();
  const isWanted = configuration.voters.join() === voters.join() && configuration.learners.join() === learners.join();
  if (isWanted && commitIndex === last.index) return true;
  if (!isJoint(configuration)) group.change(leader.id, voters, learners);
  return false;
}

function crashAndRecover(change: Change, victims: readonly NodeId[], order: Order, afterActs: number): boolean {
  const appliesImmediately = afterActs % 2 === 0;
  const group = startChange(change, appliesImmediately);
  for (let done = 0; done < afterActs; done += 1) if (!act(group, order)) return false;
  for (const victim of victims) group.crash(victim);
  if (victims.length < group.nodes.size) group.run(3 * electionTimeoutMs);
  for (const victim of victims) group.restart(victim);
  for (const each of group.nodes.values()) {
    each.appliesImmediately = true;
    each.apply(Number.POSITIVE_INFINITY);
  }
  for (let iteration = 0; !isComplete(group, change); iteration += 1) {
    assert.ok(iteration < 400, "the change never completes");
    group.run(50);
  }
  group.run(2 * electionTimeoutMs);
  for (const id of [...change.voters, ...change.learners]) {
    const { configuration, commitIndex, last } = group.at(id).alive.status();
    assert.deepEqual(configuration, configurationOf({ voters: change.voters, learners: change.learners }), id);
    assert.equal(commitIndex, last.index, id);
  }
  return true;
}

for (const change of changes)
  for (const order of ["messages first", "disks first"] as const)
    test(`Crash: ${change.title}, with a crash at any point, ${order}`, () => {
      const nodes = [...startChange(change, true).nodes.keys()];
      let points = 0;
      for (const victims of [...nodes.map((id) => [id]), [n1, n2], nodes])
        for (let afterActs = 0; ; afterActs += examples(7, 1)) {
          try {
            if (!crashAndRecover(change, victims, order, afterActs)) break;
          } catch (error) {
            if (error instanceof Error) error.message = `${victims.join(" ")} after ${afterActs}: ${error.message}`;
            throw error;
          }
          points += 1;
        }
      assert.ok(points > examples(4, 30), `${points} crashes`);
    });
