/** Tests how the console tracks the cluster status, against a fake node and without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatusJson } from "../../client/index.ts";
import { until } from "../support/until.ts";
import { FakePage } from "./support/fake-page.ts";

test("Console: a hidden tab closes its event stream, and reports missed changes when it is shown again", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const page = await FakePage.open();
  const { signInClient, signOut } = await import("../../console/state/session.ts");
  const { connection, followCluster } = await import("../../console/state/cluster.ts");
  const { eventLog } = await import("../../console/state/events.ts");
  const show = (isShown: boolean) => {
    page.document.hidden = !isShown;
    page.document.dispatchEvent(new Event("visibilitychange"));
  };
  const emit = (state: string) => {
    for (const stream of page.streams) stream.write(`event: node\ndata: {"id":"n2","state":"${state}"}\n\n`);
  };
  followCluster();
  await signInClient({ clientId: "ann", secret: page.secret });
  await until("the event stream is open", () => page.streams.size === 1);
  emit("up");
  emit("down");
  await until("the events are logged", () => eventLog.value.length === 1);

  show(false);
  await until("the event stream is closed", () => page.streams.size === 0);
  for (const [isCutOff, seen] of [
    [true, "lost"],
    [false, "live"],
  ] as const) {
    page.isOffline = isCutOff;
    t.mock.timers.tick(30_000);
    await until("the connection's state is shown", () => connection.value === seen); // the tab title shows this state
  }
  show(true);
  await until("the event stream is open", () => page.streams.size === 1);
  emit("up");
  await until("the events are logged", () => eventLog.value.length === 2);
  assert.deepEqual(
    eventLog.value.map(({ event }) => event.type === "node" && event.state),
    ["up", "down"],
  );

  signOut();
  await until("the event stream is closed", () => page.streams.size === 0);
  assert.deepEqual(eventLog.value, []);
});

test("Console: the offered replica counts do not exceed what the cluster accepts", async () => {
  const { cluster, maxReplicas } = await import("../../console/state/cluster.ts");
  const conditions = ["up", "down", "away", "draining", "leaving", "lost"];
  cluster.value = { nodes: conditions.map((condition) => ({ condition })) } as ClusterStatusJson;
  assert.equal(maxReplicas.value, 3);
});

test("Console: the replicas of unfinished uploads do not pass for spare copies of the files", async () => {
  await FakePage.open();
  const { healthOf } = await import("../../console/cluster/health.ts");
  const { text } = await import("../../console/text/text.ts");
  const status = {
    leader: "n1",
    problems: [],
    nodes: [{ id: "n1", state: "up", condition: "up" }],
    files: { total: 2, short: 0, atRisk: 0, unreadable: 0, lost: 0, isExact: true },
    unfinishedUploads: { count: 1, parts: 3, bytes: 30 },
    replicas: { wanted: 6, missing: 0, unplaced: 0 },
    failureCost: { costsNothing: true, isExact: true, spareMachines: 0, machines: [], disks: [] },
  } as unknown as ClusterStatusJson;
  assert.equal(healthOf(status, text.value).headline, text.value.health.storedOnce(2));
});

test("Console: the headline does not say that nothing needs attention while files lack a backup", async () => {
  await FakePage.open();
  const { healthOf } = await import("../../console/cluster/health.ts");
  const { text } = await import("../../console/text/text.ts");
  const empty = { nodes: [], replicas: { wanted: 0 } };
  const headline = (severity: string, state: string) =>
    healthOf({ ...empty, problems: [{ severity }], backup: { state } } as unknown as ClusterStatusJson, text.value)
      .headline;
  assert.deepEqual(
    [headline("info", "partial"), headline("info", "complete"), headline("warning", "partial")],
    ["The backup needs attention.", "Nothing needs attention.", "1 problem needs attention."],
  );
});

test("Console: one server with several disks is not called a cluster", async () => {
  await FakePage.open();
  const { healthOf } = await import("../../console/cluster/health.ts");
  const { text } = await import("../../console/text/text.ts");
  const cost = (ports: readonly number[]) => {
    const status = {
      problems: [{ severity: "warning" }],
      nodes: ports.map((port) => ({ machine: "nas", api: { host: "nas", port } })),
      files: { total: 1 },
      replicas: { wanted: 2 },
      failureCost: { isExact: true, machines: [{ name: "nas", files: 0, stopsCluster: true }], disks: [] },
    };
    return healthOf(status as unknown as ClusterStatusJson, text.value).details[0] ?? "";
  };
  assert.match(cost([9001, 9001]), /would stop the server/);
  assert.match(cost([9001, 9002]), /would stop the cluster/);
});

test("Console: a check of the backup passes only if it has read everything, and found a point and no damage", async () => {
  await FakePage.open();
  const { verdictOf } = await import("../../console/state/backup-check.ts");
  const intact = { files: 1, bytes: 1, damagedFiles: 0, backups: 1 };
  const cases = [
    [true, {}, "passed"],
    [false, {}, "unfinished"],
    [true, { backups: 0 }, "empty"],
    [true, { skippedRemotes: ["cold"] }, "incomplete"],
    [true, { damagedBackups: 1 }, "damaged"],
    [true, { otherPoint: {} }, "other"],
    [true, { lostFiles: 1 }, "damaged"],
    [false, { damagedFiles: 1 }, "damaged"],
  ] as const;
  for (const [isFinished, change, verdict] of cases)
    assert.equal(verdictOf({ isFinished, found: { ...intact, ...(change as object) } }), verdict);
});
