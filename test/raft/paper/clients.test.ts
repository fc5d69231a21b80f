import assert from "node:assert/strict";
import { test } from "node:test";
import { groupWithLeader } from "../support/checked-group.ts";
import { at, electionTimeoutMs, heartbeat, messagesOf, n1, n2, n3, only, SingleCore } from "../support/fixtures.ts";

// Raft §8: what clients can rely on. Idempotent retries are the catalog's job, and are tested in test/catalog/.

test("Raft §8: a new leader appends a no-op entry and sends it to all nodes", () => {
  const solo = new SingleCore({ terms: [1, 1] });
  const led = solo.lead(n2);
  const noop = only(led.append);
  assert.deepEqual([noop.index, noop.term, noop.kind, noop.data.byteLength], [3, 2, "noop", 0]);
  for (const to of [n2, n3]) {
    const request = only(messagesOf(led, "append-request", to));
    assert.deepEqual([request.previous, request.entries.length], [at(2, 1), 1]);
  }
});

test("Raft §8: entries committed by earlier leaders are committed again without any new proposal", () => {
  const group = groupWithLeader();
  group.propose(n1, "a");
  group.settle();
  for (const id of [n1, n2, n3]) {
    group.crash(id);
    // Simulates a catalog whose applied entries were not synced.
    group.at(id).disk.applied = at(0, 0);
  }
  for (const id of [n1, n2, n3]) group.restart(id);
  group.runUntil(() => group.running.every(({ alive }) => alive.status().applied === 3), 10 * electionTimeoutMs);
});

test("Raft §8: a follower refuses proposals and knows which node leads", () => {
  const solo = new SingleCore({ terms: [1] });
  assert.equal(solo.propose("a").refusedProposals, "not-leader");
  const heard = solo.receive(n2, heartbeat({ term: 1 }));
  assert.deepEqual(heard.leadership, { role: "follower", term: 1, leader: n2 });
  const refused = solo.propose("a");
  assert.deepEqual([refused.refusedProposals, refused.append.length], ["not-leader", 0]);
});
