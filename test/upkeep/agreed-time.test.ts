import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import { agreedTime } from "../../node/upkeep/leader/agreed-time.ts";
import { n1, n2, n3, nodes } from "../catalog/fixture.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { nodeStatus } from "../support/node-status.ts";

const yearMs = 365 * 86_400_000;

/** How far the time by which files end is from that of the first node, where the others are so far from it. */
function aheadOf(others: ReadonlyMap<NodeId, number | undefined>): number {
  const clock = new ManualClock();
  const heard = (node: NodeId) => {
    const ahead = node === n1 ? 0 : others.get(node);
    const wallMs = ahead === undefined ? undefined : clock.wallMs() + ahead;
    return {
      status: nodeStatus(node, { wallMs }),
      lastSeenWallMs: clock.wallMs(),
      alive: others.has(node) || node === n1,
    };
  };
  const members = nodes(others.size + 1).map((id) => ({ id })) as never;
  return agreedTime({ group: { members: () => members }, heard, clock }).wallMs() - clock.wallMs();
}

test("Rules: a leader whose clock is years ahead ends no file before the others would", () => {
  assert.equal(
    aheadOf(
      new Map([
        [n2, -yearMs],
        [n3, -yearMs + 5],
      ]),
    ),
    -yearMs + 5,
  );
  assert.equal(aheadOf(new Map([[n2, -yearMs]])), -yearMs);
});

test("Rules: the leader's clock counts beside one that is wrong, about the same, or not told", () => {
  assert.equal(
    aheadOf(
      new Map([
        [n2, -yearMs],
        [n3, yearMs],
      ]),
    ),
    0,
  );
  assert.equal(
    aheadOf(
      new Map([
        [n2, -900],
        [n3, -1000],
      ]),
    ),
    0,
  );
  assert.equal(
    aheadOf(
      new Map([
        [n2, undefined],
        [n3, undefined],
      ]),
    ),
    0,
  );
  assert.equal(aheadOf(new Map()), 0);
});

test("Rules: a clock that is set years ahead counts at no moment, also before the next frame of a peer", () => {
  const clock = new ManualClock();
  const rightMs = clock.wallMs();
  const heard = (node: NodeId) => {
    const wallMs = node === n1 ? clock.wallMs() : rightMs;
    return { status: nodeStatus(node, { wallMs }), lastSeenWallMs: wallMs, alive: true };
  };
  const agreed = agreedTime({ group: { members: () => nodes(3).map((id) => ({ id })) as never }, heard, clock });
  assert.equal(agreed.wallMs(), rightMs);
  clock.wallMs = () => rightMs + yearMs;
  assert.equal(agreed.wallMs(), rightMs);
  clock.advance(1000);
  assert.equal(agreed.wallMs(), rightMs);
});
