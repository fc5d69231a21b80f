import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { QuorumMonitor } from "../../../node/consensus/membership/quorum-monitor.ts";
import type { Configuration, RaftStatus } from "../../../node/raft/types.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { recordingLogger } from "../../support/recording-logger.ts";

const ids = ["n1", "n2", "n3", "n4", "n5"] as NodeId[];
const [n1, n2, n3, n4, n5] = ids as [NodeId, NodeId, NodeId, NodeId, NodeId];

/** The quorum monitor of n1. `lost` lists the nodes that lost acknowledged entries; a test can set the leader. */
function buildMonitor(configuration: Partial<Configuration>, lost: readonly NodeId[]) {
  const clock = new ManualClock();
  const { logger, messages } = recordingLogger("error");
  const group = {
    blank: [] as NodeId[],
    lost: new Set(lost),
    leader: undefined as NodeId | undefined,
    refusal: undefined as string | undefined,
  };
  const raft = (): RaftStatus => ({
    role: "follower",
    term: term(1),
    leader: group.leader,
    commitIndex: logIndex(1),
    applied: logIndex(1),
    last: { index: logIndex(1), term: term(1) },
    configuration: { voters: [n1, n2, n3], outgoing: [], learners: [], learnersNext: [], ...configuration },
    lostAcks: group.lost.has(n1),
    progress: new Map(),
  });
  const health = new QuorumMonitor({
    self: n1,
    refusal: () => group.refusal,
    blankNodes: () => group.blank,
    clock,
    logger,
    raft,
    gossipOf: (node) => {
      if (node === n5 || group.blank.includes(node)) return undefined;
      return { status: nodeStatus(node, { lostPromises: group.lost.has(node) }), lastSeenWallMs: 0, alive: true };
    },
  });
  health.start();
  return { clock, said: messages, group, health };
}

test("Quorum monitor: if a majority lost acknowledged entries, it reports that no node can be elected and what to do", () => {
  const { clock, said, health } = buildMonitor({}, [n1, n3]);
  clock.advance(5000);
  assert.equal(health.alerts[0]?.message, undefined, "a leader may exist that this node has not seen yet");
  clock.advance(1000);
  assert.match(
    health.alerts[0]?.message ?? "",
    /no node can be elected: n1, n3 lost log entries .*docs\/how-to\/recovery\.md/,
  );
  assert.deepEqual(said, [health.alerts[0]?.message]);
  clock.advance(60_000);
  assert.equal(said.length, 2, "once a minute");
  health.stop();
  clock.advance(600_000);
  assert.equal(said.length, 2);
});

test("Quorum monitor: a node that all others refuse reports the reason until a leader is known", () => {
  const { clock, said, group, health } = buildMonitor({}, []);
  group.refusal = "n2 did not prove to be it (is the cluster secret the same on both nodes?)";
  clock.advance(6000);
  assert.match(health.alerts[0]?.message ?? "", /refuse this node: n2 .*is the cluster secret the same on both nodes/);
  assert.deepEqual(said, [health.alerts[0]?.message]);
  group.leader = n2;
  clock.advance(1000);
  assert.equal(health.alerts[0]?.message, undefined);
  health.stop();
});

test("Quorum monitor: a voter that was never seen may be intact, and learners do not count", () => {
  const five = buildMonitor({ voters: ids }, [n2, n3]);
  five.clock.advance(60_000);
  assert.equal(five.health.alerts[0]?.message, undefined);
  const learners = buildMonitor({ learners: [n4] }, [n2, n4]);
  learners.clock.advance(60_000);
  assert.equal(learners.health.alerts[0]?.message, undefined);
});

test("Quorum monitor: in a joint configuration both majorities must be intact", () => {
  const { clock, health } = buildMonitor({ voters: [n1, n2, n3, n4, n5], outgoing: [n1, n2, n3] }, [n1, n2]);
  clock.advance(60_000);
  assert.match(health.alerts[0]?.message ?? "", /n1, n2/);
});

test("Quorum monitor: the alert clears once a leader is known, however many nodes lost entries", () => {
  const { clock, group, health } = buildMonitor({}, [n1, n2, n3]);
  clock.advance(10_000);
  assert.ok(health.alerts[0]?.message !== undefined);
  group.leader = n2;
  clock.advance(1000);
  assert.equal(health.alerts[0]?.message, undefined);
});

test("Quorum monitor: a single node that lost acknowledged entries has no peer to recover them from", () => {
  const { clock, health } = buildMonitor({ voters: [n1] }, [n1]);
  clock.advance(10_000);
  assert.match(health.alerts[0]?.message ?? "", /n1 lost log entries/);
});

test("Quorum monitor: a refusal does not hide damaged voters", () => {
  const { clock, group, health } = buildMonitor({}, [n1, n3]);
  group.refusal = "another secret";
  clock.advance(6000);
  assert.deepEqual(
    health.alerts.map(({ code }) => code),
    ["node-refused", "voters-damaged"],
  );
});

test("Quorum monitor: blank voters are named, and a restore is advised only if the others are no majority", () => {
  const { clock, group, health } = buildMonitor({}, []);
  Object.assign(group, { refusal: "another secret", blank: [n2] });
  clock.advance(6000);
  assert.match(health.alerts.map(({ message }) => message).join(), /n2 came back empty.*start the other voters$/);
  group.blank.push(n3);
  clock.advance(1000);
  assert.match(health.alerts[0]?.message ?? "", /n2, n3 came back empty.*Restore the cluster/);
});
