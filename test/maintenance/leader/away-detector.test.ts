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

/** n1 leads and looks every 250 ms; `alive` are heard of. */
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

  /** What was to be noted in all looks of so long. */
  pass(ms: number): readonly string[] {
    const said = new Set<string>();
    for (let passed = 0; passed < ms; passed += 250) {
      this.nowMs += 250;
      for (const note of this.look()) said.add(note);
    }
    return [...said];
  }
}

test("Away watch: a node is away once it was silent for the whole grace, and not before", () => {
  const watched = new Watched();
  watched.look();
  watched.alive.delete(n3);
  assert.deepEqual(watched.pass(graceMs - 250), []);
  assert.deepEqual(watched.pass(250), ["n3 away"]);
});

test("Away watch: who is heard of within the grace begins anew", () => {
  const watched = new Watched();
  watched.look();
  for (let restart = 0; restart < 3; restart++) {
    watched.alive.delete(n3);
    assert.deepEqual(watched.pass(graceMs - 250), []);
    watched.alive.add(n3);
    assert.deepEqual(watched.pass(250), []);
  }
});

test("Away watch: a new leader, or the same in another term, waits for the whole grace again", () => {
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

test("Away watch: a leader that slept does not count what was silent meanwhile", () => {
  const watched = new Watched();
  watched.look();
  watched.alive.clear();
  watched.nowMs += 20 * graceMs;
  assert.deepEqual(watched.look(), []);
  watched.alive.add(n2).add(n3);
  assert.deepEqual(watched.pass(250), []);
});

test("Away watch: a node that was noted stays away until it is heard of, whichever leads", () => {
  const watched = new Watched();
  watched.members = [record(n1), record(n2), record(n3, true)];
  watched.alive.delete(n3);
  assert.deepEqual(watched.look(), []);
  assert.deepEqual(watched.pass(2 * graceMs), []);
  watched.alive.add(n3);
  assert.deepEqual(watched.look(), ["n3 back"]);
});

test("Away watch: this node is never away", () => {
  const watched = new Watched();
  watched.members = [record(n1, true), record(n2), record(n3)];
  assert.deepEqual(watched.look(), ["n1 back"]);
});
