import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { currentLevel, firstLevel } from "../../../node/catalog/model/level.ts";
import { highestCommonLevel, LevelWatch } from "../../../node/maintenance/leader/cluster-level.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";

const member = (id: string) => ({ id: id as NodeId, state: "member", away: false }) as const;
const [n1, n2, n3] = [member("n1"), member("n2"), member("n3")];

/** Gossip in which each node reports the highest level that it supports. */
function gossipWith(levels: Readonly<Record<string, number>>) {
  return (node: NodeId) => {
    const level = levels[node];
    const status = nodeStatus(node, level === undefined ? {} : { build: { version: "1.0.0", level } });
    return { status, lastSeenWallMs: 0, alive: true };
  };
}

test("Level: the common level is the lowest that any node supports, and at most that of this build", () => {
  assert.equal(
    highestCommonLevel([n1, n2, n3], gossipWith({ n1: currentLevel, n2: currentLevel, n3: firstLevel })),
    firstLevel,
  );
  assert.equal(highestCommonLevel([n1, n2], gossipWith({ n1: currentLevel + 1, n2: currentLevel + 1 })), currentLevel);
});

test("Level: a node that has not reported its level blocks the raise, even if it is away or leaving, but a lost node does not", () => {
  const gossipOf = gossipWith({ n1: currentLevel, n2: currentLevel });
  for (const silent of [n3, { ...n3, away: true }, { ...n3, state: "leaving" } as const])
    assert.equal(highestCommonLevel([n1, n2, silent], gossipOf), undefined);
  for (const others of [[], [{ ...n3, state: "lost" } as const]])
    assert.equal(highestCommonLevel([n1, n2, ...others], gossipOf), currentLevel);
});

test("Level: rises once all nodes have been up for ten grace periods, and any outage restarts the wait", () => {
  const clock = new ManualClock();
  const all = gossipWith({ n1: currentLevel, n2: currentLevel });
  let isUp = true;
  const gossipOf = (node: NodeId) => ({ ...all(node), alive: node === n1.id || isUp });
  const watch = new LevelWatch({ graceMs: 30_000, clock, gossipOf });
  const after = (ms: number) => {
    for (let leftMs = ms; leftMs > 0; leftMs -= 1000) {
      clock.advance(Math.min(leftMs, 1000));
      watch.check([n1, n2]);
    }
    return watch.check([n1, n2]);
  };
  assert.deepEqual([after(0), after(299_000)], [undefined, undefined]);
  isUp = false; // the last node to be upgraded crashes
  assert.equal(after(1_000), undefined);
  isUp = true;
  assert.deepEqual([after(1_000), after(299_999), after(1)], [undefined, undefined, currentLevel]);
});

test("Level: time during which this node was paused does not count, because it observed no peers", () => {
  const clock = new ManualClock();
  const watch = new LevelWatch({
    graceMs: 30_000,
    clock,
    gossipOf: gossipWith({ n1: currentLevel, n2: currentLevel }),
  });
  watch.check([n1, n2]);
  clock.advance(300_000);
  assert.equal(watch.check([n1, n2]), undefined);
});
