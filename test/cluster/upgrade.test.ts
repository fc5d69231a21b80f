import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { problemsOf } from "../../client/display/problem-list.ts";
import { currentLevel, firstLevel } from "../../node/catalog/model/level.ts";
import { auditHistory } from "../campaign/audits/history-audit.ts";
import { LogReader } from "../campaign/audits/log-audit.ts";
import { runClients } from "../linearizability/clients.ts";
import { NamePool } from "../linearizability/name-pool.ts";
import { Recorder } from "../linearizability/recorder.ts";
import { startCluster } from "../support/cluster.ts";
import { testTimings } from "../support/cluster-options.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { preloading } from "../support/preloads.ts";
import { upgradeMarkerFile } from "../support/upgrade-marker.ts";

const limitMs = 30_000;

test("Upgrade: five nodes are upgraded one by one; clients notice nothing, and the cluster then raises its level", async (t) => {
  const cluster = await startCluster(t, {
    nodes: 5,
    environment: preloading("older-release"),
    config: { repair: { ...testTimings.repair, graceMs: 3_000 } },
  });
  const level = async () => (await cluster.status())?.level;
  const client = await cluster.registerClient();
  assert.equal(await level(), firstLevel);
  const early = await client.deposit("n1", "folder/", "");
  assert.deepEqual([early.status, early.slug], [503, "no-quorum"], "the older release does not support this name");

  /** As with a load balancer, a node is taken out of this list before it is stopped. */
  const coordinators = cluster.members.map(({ id }) => id);
  const load = new DepositLoad({ client, nodes: coordinators, writers: 2, replicas: 3, sizeBytes: 500 });
  const recorder = new Recorder(client, limitMs);
  const names = new NamePool({ prefix: "shared", activeNames: 3, maxOperations: 300, maxUnknown: 12 });
  const end = new AbortController();
  const clients = runClients({
    recorder,
    names,
    tag: "u",
    count: 3,
    nodes: () => coordinators,
    seed: 1,
    end: end.signal,
  });
  for (const [at, member] of cluster.members.entries()) {
    assert.equal(await level(), firstLevel, "a node still runs the older release");
    coordinators.splice(coordinators.indexOf(member.id), 1);
    // Once a later deposit is acknowledged, the earlier requests to this node have reached it.
    const removedMs = performance.now();
    await cluster.eventually("deposits continue through the other nodes", async () => load.firstAfter(removedMs));
    await member.stop();
    writeFileSync(upgradeMarkerFile(cluster.configFile, member.id), "");
    member.start();
    await cluster.waitReady();
    await cluster.waitFullyReplicated();
    coordinators.push(member.id);
    const older = cluster.members.slice(at + 1).map(({ id }) => id);
    await cluster.eventually("the status lists the nodes that are not upgraded yet", async () => {
      const status = await cluster.status();
      const pending = status && problemsOf(status).find(({ code }) => code === "upgrade-pending");
      return status !== undefined && isDeepStrictEqual(pending?.values["nodes"] ?? [], older) ? true : undefined;
    });
  }
  await cluster.eventually("the cluster reaches the current level", async () =>
    (await level()) === currentLevel ? true : undefined,
  );
  end.abort();
  await Promise.all([clients, load.stop()]);

  t.diagnostic(`${load.acknowledged.size} deposits acknowledged, ${recorder.history.length} operations checked`);
  assert.equal(load.failed, 0, load.lastFailure ?? "");
  assert.deepEqual(recorder.unexpectedResponses, []);
  assert.deepEqual(auditHistory(recorder.history).violations, []);
  assert.deepEqual(new LogReader().violations(cluster.members), []);
  for (const { id } of cluster.members) assert.deepEqual(await load.lostFrom(id), []);
  assert.equal((await client.deposit("n1", "folder/", "")).status, 201);
});
