import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { logIndex, type NodeId, writeSequence } from "../../../node/base/ids.ts";
import { latencyAt, RequestLatencies } from "../../../node/service/cluster/request-latencies.ts";
import { sampleEveryMs, TrafficHistory } from "../../../node/service/cluster/traffic-history.ts";
import { member } from "../../consensus/support/node-disk.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";

const nodes = ["n1", "n2"] as NodeId[];

/** Creates two nodes whose gossip arrives without delay, and the traffic history that one of them keeps. */
function twoNodes() {
  const clock = new ManualClock();
  const tallies = new Map(nodes.map((id) => [id, new RequestLatencies(clock)]));
  const history = new TrafficHistory({
    clock,
    replication: {
      members: () =>
        nodes.map((id) => ({
          ...member(id),
          state: "member",
          away: false,
          membershipEpoch: logIndex(1),
          collectionFence: writeSequence(0),
        })),
    },
    gossip: {
      refreshLocal: () => undefined,
      isSilent: () => false,
      of: (id) => ({
        status: nodeStatus(id, { door: tallies.get(id)?.report() }),
        lastSeenWallMs: clock.wallMs(),
        alive: true,
      }),
    },
  });
  const tally = (id: string) => {
    const found = tallies.get(id as NodeId);
    assert.ok(found);
    return found;
  };
  return { clock, history, tallies, tally, end: history.start() };
}

describe("traffic", () => {
  test("a sample has the request rate and the latencies of all nodes since the previous sample", () => {
    const { clock, history, tally } = twoNodes();
    clock.advance(sampleEveryMs);
    for (let count = 0; count < 99; count += 1) tally("n1").recordDeposit(4);
    tally("n2").recordDeposit(400);
    tally("n2").recordRetrieval(1);
    clock.advance(sampleEveryMs);
    const [first, second] = history.after(undefined);
    assert.deepEqual(first?.deposits, { count: 0, perSecond: 0, medianMs: undefined, p99Ms: undefined });
    assert.equal(second?.at, clock.wallMs());
    assert.deepEqual([second?.deposits.count, second?.deposits.perSecond], [100, 50]);
    assert.equal(second?.retrievals.perSecond, 0.5);
    assert.ok((second?.deposits.medianMs ?? 0) > 3 && (second?.deposits.medianMs ?? 0) < 6);
    clock.advance(sampleEveryMs);
    assert.equal(history.after(undefined)[2]?.deposits.perSecond, 0);
  });

  test("requests before the first sample count, and so do those of a node that has just begun to serve", () => {
    const { clock, history, tallies, tally } = twoNodes();
    tally("n1").recordDeposit(1);
    tallies.delete(nodes[1] as NodeId);
    clock.advance(sampleEveryMs);
    tallies.set(nodes[1] as NodeId, new RequestLatencies(clock));
    tally("n2").recordDeposit(1);
    clock.advance(sampleEveryMs);
    assert.deepEqual(
      history.after(undefined).map(({ deposits }) => deposits.perSecond),
      [0.5, 0.5],
    );
  });

  test("a restarted node's reset counters do not cause a negative rate", () => {
    const { clock, history, tallies, tally } = twoNodes();
    tally("n2").recordDeposit(1);
    clock.advance(sampleEveryMs);
    const young = new ManualClock();
    tallies.set(nodes[1] as NodeId, new RequestLatencies({ monotonicMs: () => young.monotonicMs() - 999_000 }));
    tally("n2").recordDeposit(1);
    clock.advance(sampleEveryMs);
    assert.equal(history.after(undefined)[1]?.deposits.perSecond, 0);
    young.advance(sampleEveryMs);
    tally("n2").recordDeposit(1);
    clock.advance(sampleEveryMs);
    assert.equal(history.after(undefined)[2]?.deposits.perSecond, 0.5);
  });

  test("the rate is not negative either if a node's restart took longer than its previous uptime", () => {
    const { clock, history, tallies, tally } = twoNodes();
    for (let count = 0; count < 9; count += 1) tally("n2").recordDeposit(1);
    clock.advance(sampleEveryMs);
    tallies.set(nodes[1] as NodeId, new RequestLatencies(clock));
    tally("n2").recordDeposit(1);
    clock.advance(sampleEveryMs);
    assert.equal(history.after(undefined)[1]?.deposits.perSecond, 0);
  });

  test("15 minutes are kept, and a caller can fetch only the samples after a given time", () => {
    const { clock, history, end } = twoNodes();
    clock.advance(20 * 60_000);
    const all = history.after(undefined);
    assert.equal(all.length * sampleEveryMs, 15 * 60_000);
    assert.deepEqual(history.after(all.at(-3)?.at), all.slice(-2));
    end();
    clock.advance(60_000);
    assert.equal(history.after(undefined).at(-1), all.at(-1));
  });

  test("latencies are accurate to 20 %, and extreme values are counted too", () => {
    for (const ms of [0.3, 1, 7, 90, 2500, 30_000]) {
      const tally = new RequestLatencies(new ManualClock());
      for (let count = 0; count < 10; count += 1) tally.recordRetrieval(ms);
      const reported = latencyAt(tally.report().retrievals, 0.5);
      assert.ok(reported !== undefined && Math.abs(reported / ms - 1) <= 0.2, `${ms} ms became ${reported}`);
    }
    const extreme = new RequestLatencies(new ManualClock());
    extreme.recordDeposit(0);
    extreme.recordDeposit(1e9);
    assert.equal(
      extreme.report().deposits.reduce((sum, count) => sum + count),
      2,
    );
  });
});
