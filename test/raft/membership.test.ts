import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import { InvariantError } from "../../node/base/invariant.ts";
import type { Configuration } from "../../node/raft/types.ts";
import type { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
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

const three = configurationOf({ voters: [n1, n2, n3] });

function led(configuration: Configuration, nonMembers: readonly NodeId[] = []): Cluster {
  return clusterWithLeader({ configuration, nonMembers });
}

test("Membership: only the leader accepts changes", () => {
  const cluster = led(three, [n4]);
  assert.equal(cluster.change(n2, [n1, n2, n3], [n4]), "not-leader");
  assert.equal(cluster.change(n4, [n1, n2, n3], [n4]), "not-leader");
});

test("Membership: requesting the current members, in any order, appends nothing", () => {
  const cluster = led(configurationOf({ voters: [n1, n2, n3], learners: [n4, n5] }));
  const before = cluster.at(n1).alive.status().last;
  assert.equal(cluster.change(n1, [n3, n1, n2], [n5, n4]), undefined);
  assert.deepEqual(cluster.at(n1).alive.status().last, before);
});

test("Membership: a change during a leadership transfer is refused as too-early", () => {
  const cluster = led(three, [n4]);
  cluster.cut(n2);
  cluster.propose(n1, "n2 misses this");
  cluster.step(n1, { type: "transfer-leadership", to: n2 });
  assert.equal(cluster.change(n1, [n1, n2, n3], [n4]), "too-early");
  cluster.run(electionTimeoutMs + 2 * heartbeatMs);
  assert.equal(cluster.change(n1, [n1, n2, n3], [n4]), undefined);
});

test("Membership: a change with no voters, or with a duplicate node, violates an invariant", () => {
  for (const [voters, learners] of [
    [[], [n1]],
    [[n1, n1], []],
    [[n1, n2], [n2]],
  ] as const) {
    const cluster = led(three);
    assert.throws(() => cluster.change(n1, voters, learners), InvariantError);
  }
});

test("Membership: a blank node accepts the first configuration it receives", () => {
  const next = configurationOf({ voters: [n1, n2], outgoing: [n1, n3], learners: [n4] });
  const solo = new SingleCore({ id: n4, configuration: configurationOf({}) });
  assert.equal(solo.tick().messages.length, 0);
  solo.receive(n1, appendRequest({ term: 1, entries: [configurationEntry(1, 1, next)] }));
  assert.deepEqual(solo.core.status().configuration, next);
});
