import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import { InvariantError } from "../../node/base/invariant.ts";
import type { Configuration } from "../../node/raft/types.ts";
import { groupWithLeader } from "./support/checked-group.ts";
import {
  appendRequest,
  configurationEntry,
  configurationOf,
  electionTimeoutMs,
  heartbeatMs,
  n1,
  n2,
  n3,
  n4,
  n5,
  SingleCore,
} from "./support/fixtures.ts";
import type { RaftGroup } from "./support/raft-group.ts";

const three = configurationOf({ voters: [n1, n2, n3] });

function led(configuration: Configuration, nonMembers: readonly NodeId[] = []): RaftGroup {
  return groupWithLeader({ configuration, nonMembers });
}

test("Membership: only the leader accepts changes", () => {
  const group = led(three, [n4]);
  assert.equal(group.change(n2, [n1, n2, n3], [n4]), "not-leader");
  assert.equal(group.change(n4, [n1, n2, n3], [n4]), "not-leader");
});

test("Membership: requesting the current members, in any order, appends nothing", () => {
  const group = led(configurationOf({ voters: [n1, n2, n3], learners: [n4, n5] }));
  const before = group.at(n1).alive.status().last;
  assert.equal(group.change(n1, [n3, n1, n2], [n5, n4]), undefined);
  assert.deepEqual(group.at(n1).alive.status().last, before);
});

test("Membership: a change during a leadership transfer is refused as too-early", () => {
  const group = led(three, [n4]);
  group.cut(n2);
  group.propose(n1, "n2 misses this");
  group.step(n1, { type: "transfer-leadership", to: n2 });
  assert.equal(group.change(n1, [n1, n2, n3], [n4]), "too-early");
  group.run(electionTimeoutMs + 2 * heartbeatMs);
  assert.equal(group.change(n1, [n1, n2, n3], [n4]), undefined);
});

test("Membership: a change with no voters, or with a duplicate node, violates an invariant", () => {
  for (const [voters, learners] of [
    [[], [n1]],
    [[n1, n1], []],
    [[n1, n2], [n2]],
  ] as const) {
    const group = led(three);
    assert.throws(() => group.change(n1, voters, learners), InvariantError);
  }
});

test("Membership: a blank node accepts the first configuration it receives", () => {
  const next = configurationOf({ voters: [n1, n2], outgoing: [n1, n3], learners: [n4] });
  const solo = new SingleCore({ id: n4, configuration: configurationOf({}) });
  assert.equal(solo.tick().messages.length, 0);
  solo.receive(n1, appendRequest({ term: 1, entries: [configurationEntry(1, 1, next)] }));
  assert.deepEqual(solo.core.status().configuration, next);
});
