import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../../node/base/ids.ts";
import { optionsOf, type Setup } from "../../raft/support/fixtures.ts";
import { Coverage } from "../coverage.ts";
import { ConsensusChecks } from "./consensus.ts";

const undetectedLoss = /does not detect the loss/;

/** A node that has acknowledged four entries, the last two of term 2. */
function observedNode(leaderTerm = 2) {
  const checks = new ConsensusChecks(new Coverage(), { termOf: () => "unknown", voteOf: () => "unknown" });
  const { id } = optionsOf();
  const start = (setup: Setup) => checks.onStart(id, optionsOf({ term: Math.max(3, leaderTerm), ...setup }));
  const acknowledge = (index: number, inTerm = 3) => {
    const result = { type: "matched", matchIndex: logIndex(index) } as const;
    checks.onSent(id, id, { type: "append-response", term: term(inTerm), result });
  };
  start({ terms: [1, 1, 2, 2], term: leaderTerm });
  acknowledge(4, leaderTerm);
  return { start, acknowledge };
}

test("PromisesSurvive: a shorter log of the same or an earlier term is a loss", () => {
  assert.throws(() => observedNode().start({ terms: [1, 1, 2] }), undetectedLoss);
  assert.throws(() => observedNode().start({ terms: [1, 1] }), undetectedLoss);
});

test("PromisesSurvive: going back to an entry that a later leader overwrote is a loss (figure 8)", () => {
  assert.throws(() => observedNode(4).start({ terms: [1, 1, 3] }), undetectedLoss);
});

// Found by seed 495221413.
test("PromisesSurvive: a snapshot of a later term replaces the acknowledged entries after it", () => {
  const { start, acknowledge } = observedNode();
  const index = logIndex(3);
  const snapshot = { logBase: { index, term: term(3) }, lastIndex: index, applied: index };
  start(snapshot);
  acknowledge(3);
  start(snapshot);

  assert.throws(() => start({ terms: [1, 1] }), undetectedLoss);
});

test("PromisesSurvive: entries of a later term replace lost ones, and must survive in turn", () => {
  const { start, acknowledge } = observedNode();
  start({ terms: [1], lostAcks: true });
  start({ terms: [1, 3, 3] });
  acknowledge(3);
  start({ terms: [1, 3, 3] });

  assert.throws(() => start({ terms: [1, 3] }), undetectedLoss);
});
