import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, newIncarnation, staged } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { AwayDetector } from "../../../node/maintenance/leader/away-detector.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as NodeId[] as [NodeId, NodeId, NodeId];
const graceMs = 5000;

function record(id: NodeId, away = false): MemberRecord {
  const address = { host: "h", port: 1 };
  const facts = { id, incarnation: newIncarnation(), role: "voter", zone: "a", api: address, peer: address } as const;
  return { ...facts, state: "member", away, life: logIndex(1), collectionFence: staged(0) };
}

/** The detector of the leader n1, which checks every 250 ms. `alive` holds the reachable nodes. */
class Watched {
  readonly alive = new Set<NodeId>([n2, n3]);
  readonly watch = new AwayDetector({ self: n1, graceMs });
  members = [record(n1), record(n2), record(n3)];
  nowMs = 1000;
  term = 4;

  look(): readonly string[] {
    const at = { nowMs: this.nowMs, term: this.term };
    const notes = this.watch.check(at, this.members, (node) => this.alive.has(node));
    return notes.map(({ id, away }) => `${id} ${away ? "away" : "back"}`);
  }

  /** Runs checks for `ms`, and returns the distinct changes that they report. */
  pass(ms: number): readonly string[] {
    const said = new Set<string>();
    for (let passed = 0; passed < ms; passed += 250) {
      this.nowMs += 250;
      for (const note of this.look()) said.add(note);
    }
    return [...said];
  }
}

test("Away detector: a node is away after being unreachable for the full grace period, and not before", () => {
  const watched = new Watched();
  watched.look();
  watched.alive.delete(n3);
  assert.deepEqual(watched.pass(graceMs - 250), []);
  assert.deepEqual(watched.pass(250), ["n3 away"]);
});

test("Away detector: any contact with a node restarts its grace period", () => {
  const watched = new Watched();
  watched.look();
  for (let restart = 0; restart < 3; restart++) {
    watched.alive.delete(n3);
    assert.deepEqual(watched.pass(graceMs - 250), []);
    watched.alive.add(n3);
    assert.deepEqual(watched.pass(250), []);
  }
});

test("Away detector: a new leader, or the same leader in a new term, waits for the full grace period again", () => {
  const watched = new Watched();
  watched.look();
  watched.alive.delete(n3);
  watched.pass(graceMs - 250);
  watched.term += 1;
  assert.deepEqual(watched.pass(graceMs), []);
  watched.watch.reset();
  assert.deepEqual(watched.pass(graceMs), []);
  assert.deepEqual(watched.pass(250), ["n3 away"]);
});

test("Away detector: time during which the leader was paused does not count", () => {
  const watched = new Watched();
  watched.look();
  watched.alive.clear();
  watched.nowMs += 20 * graceMs;
  assert.deepEqual(watched.look(), []);
  watched.alive.add(n2).add(n3);
  assert.deepEqual(watched.pass(250), []);
});

test("Away detector: a node that is marked away stays away until it is reachable, even under a new leader", () => {
  const watched = new Watched();
  watched.members = [record(n1), record(n2), record(n3, true)];
  watched.alive.delete(n3);
  assert.deepEqual(watched.look(), []);
  assert.deepEqual(watched.pass(2 * graceMs), []);
  watched.alive.add(n3);
  assert.deepEqual(watched.look(), ["n3 back"]);
});

test("Away detector: the local node is never away", () => {
  const watched = new Watched();
  watched.members = [record(n1, true), record(n2), record(n3)];
  assert.deepEqual(watched.look(), ["n1 back"]);
});
