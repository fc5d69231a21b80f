import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { Readiness } from "../../../node/consensus/membership/readiness.ts";
import { lagOf } from "../../../node/consensus/raft-metrics.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";

const [n1, n2] = ["n1", "n2"] as [NodeId, NodeId];

const at = { index: logIndex(1), term: term(1) };

/** A node that has a majority; `known` may change. */
function readinessOf(
  known: { leader?: NodeId | undefined; isCompared?: boolean; isReached?: boolean },
  clock: ManualClock,
  stop: AbortSignal,
) {
  return new Readiness({
    self: n1,
    clock,
    logger: silentLogger,
    signal: stop,
    barrier: async () => undefined,
    hasMajority: () => true,
    isInstalling: () => false,
    refusal: () => undefined,
    gossipOf: (node) => ({
      status: nodeStatus(node, known),
      lastSeenWallMs: 0,
      alive: node === n1 || known.isReached !== false,
    }),
    raft: () => ({
      role: "follower",
      term: at.term,
      leader: known.leader,
      commitIndex: at.index,
      applied: at.index,
      last: at,
      configuration: { voters: [n1, n2], outgoing: [], learners: [], learnersNext: [] },
      lostAcks: false,
      progress: new Map(),
    }),
  });
}

test("Readiness: a node that has caught up and is then cut off is not ready after some seconds, until it finds a leader", async () => {
  const clock = new ManualClock();
  const stop = new AbortController();
  const known: { leader: NodeId | undefined } = { leader: n2 };
  const readiness = readinessOf(known, clock, stop.signal);
  await readiness.start();
  clock.advance(60_000);
  assert.deepEqual(readiness.reasons, []);
  known.leader = undefined;
  clock.advance(3000);
  assert.deepEqual(readiness.reasons, [], "an election may be under way");
  clock.advance(3000);
  assert.deepEqual(readiness.reasons, ["no leader is known"]);
  known.leader = n2;
  assert.deepEqual(readiness.reasons, []);
  stop.abort();
});

test("Readiness: a node that hears its leader, and cannot reach it, is not ready after some seconds", async () => {
  const clock = new ManualClock();
  const stop = new AbortController();
  const known = { leader: n2, isReached: true };
  const readiness = readinessOf(known, clock, stop.signal);
  await readiness.start();
  known.isReached = false;
  clock.advance(3000);
  assert.deepEqual(readiness.reasons, [], "the stream may be dialed anew");
  clock.advance(3000);
  assert.deepEqual(readiness.reasons, ["the leader n2 cannot be reached"]);
  known.isReached = true;
  assert.deepEqual(readiness.reasons, []);
  stop.abort();
});

test("Readiness: a restored node is not ready before the catalog knows what is not on its disk", async () => {
  const stop = new AbortController();
  const known = { leader: n2, isCompared: false };
  const readiness = readinessOf(known, new ManualClock(), stop.signal);
  await readiness.start();
  assert.deepEqual(readiness.reasons, ["the disk is being compared with the restored catalog"]);
  known.isCompared = true;
  assert.deepEqual(readiness.reasons, []);
  stop.abort();
});

test("Lag: a follower that has not answered yet lacks what the leader's log has, not all there ever was", () => {
  const leader = { last: logIndex(4e11 + 20), logEntries: 20 };
  assert.equal(lagOf({ matchIndex: logIndex(0) }, leader), 20);
  assert.equal(lagOf({ matchIndex: logIndex(4e11 + 15) }, leader), 5);
});
