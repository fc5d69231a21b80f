import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, newIncarnation, writeSequence } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { AwayDetector } from "../../../node/maintenance/leader/away-detector.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as NodeId[] as [NodeId, NodeId, NodeId];
const graceMs = 5000;

function record(id: NodeId, away = false): MemberRecord {
  const address = { host: "h", port: 1 };
  const info = { id, incarnation: newIncarnation(), role: "voter", zone: "a", api: address, peer: address } as const;
  return { ...info, state: "member", away, membershipEpoch: logIndex(1), collectionFence: writeSequence(0) };
}

/** The detector of the leader n1, which checks every 250 ms. `alive` holds the reachable nodes. */
class DetectorHarness {
  readonly alive = new Set<NodeId>([n2, n3]);
  readonly watch = new AwayDetector({ self: n1, graceMs });
  members = [record(n1), record(n2), record(n3)];
  nowMs = 1000;
  term = 4;

  check(): readonly string[] {
    const at = { nowMs: this.nowMs, term: this.term };
    const notes = this.watch.check(at, this.members, (node) => this.alive.has(node), []);
    return notes.map(({ id, away }) => `${id} ${away ? "away" : "back"}`);
  }

  /** Runs checks for `ms`, and returns the distinct changes that they report. */
  pass(ms: number): readonly string[] {
    const changes = new Set<string>();
    for (let passed = 0; passed < ms; passed += 250) {
      this.nowMs += 250;
      for (const note of this.check()) changes.add(note);
    }
    return [...changes];
  }
}

test("Away detector: a node is away after being unreachable for the full grace period, and not before", () => {
  const harness = new DetectorHarness();
  harness.check();
  harness.alive.delete(n3);
  assert.deepEqual(harness.pass(graceMs - 250), []);
  assert.deepEqual(harness.pass(250), ["n3 away"]);
});

test("Away detector: any contact with a node restarts its grace period", () => {
  const harness = new DetectorHarness();
  harness.check();
  for (let restart = 0; restart < 3; restart++) {
    harness.alive.delete(n3);
    assert.deepEqual(harness.pass(graceMs - 250), []);
    harness.alive.add(n3);
    assert.deepEqual(harness.pass(250), []);
  }
});

test("Away detector: a new leader, or the same leader in a new term, waits for the full grace period again", () => {
  const harness = new DetectorHarness();
  harness.check();
  harness.alive.delete(n3);
  harness.pass(graceMs - 250);
  harness.term += 1;
  assert.deepEqual(harness.pass(graceMs), []);
  assert.deepEqual(harness.pass(250), ["n3 away"]);
});

test("Away detector: time during which the leader was paused does not count", () => {
  const harness = new DetectorHarness();
  harness.check();
  harness.alive.clear();
  harness.nowMs += 20 * graceMs;
  assert.deepEqual(harness.check(), []);
  harness.alive.add(n2).add(n3);
  assert.deepEqual(harness.pass(250), []);
});

test("Away detector: a node that is marked away stays away until it is reachable, even under a new leader", () => {
  const harness = new DetectorHarness();
  harness.members = [record(n1), record(n2), record(n3, true)];
  harness.alive.delete(n3);
  assert.deepEqual(harness.check(), []);
  assert.deepEqual(harness.pass(2 * graceMs), []);
  harness.alive.add(n3);
  assert.deepEqual(harness.check(), ["n3 back"]);
});

test("Away detector: the local node is never away", () => {
  const harness = new DetectorHarness();
  harness.members = [record(n1, true), record(n2), record(n3)];
  assert.deepEqual(harness.check(), ["n1 back"]);
});
