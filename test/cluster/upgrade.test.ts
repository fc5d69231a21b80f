import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { outdatedNodes } from "../../client/display/outdated-nodes.ts";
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

test("Upgrade: five nodes get a newer release one by one; clients notice nothing, and the group follows its rules", async (t) => {
  const cluster = await startCluster(t, {
    nodes: 5,
    environment: preloading("older-release"),
    config: { repair: { ...testTimings.repair, graceMs: 3_000 } },
  });
  const level = async () => (await cluster.status())?.level;
  const client = await cluster.registerClient();
  assert.equal(await level(), firstLevel);
  const early = await client.deposit("n1", "folder/", "");
  assert.deepEqual([early.status, early.slug], [503, "no-quorum"], "a name that the older release does not know");

  /** As a load balancer has them: a node is taken out before it is stopped. */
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
    assert.equal(await level(), firstLevel, "one of the older release is left");
    coordinators.splice(coordinators.indexOf(member.id), 1);
    // What was sent to it before has reached it when a later deposit is answered.
    const removedMs = performance.now();
    await cluster.eventually("deposits go on through the others", async () => load.firstAfter(removedMs));
    await member.stop();
    writeFileSync(upgradeMarkerFile(cluster.configFile, member.id), "");
    member.start();
    await cluster.waitReady();
    await cluster.waitFullyReplicated();
    coordinators.push(member.id);
    const older = cluster.members.slice(at + 1).map(({ id }) => id);
    await cluster.eventually("the status names those that hold the group up", async () => {
      const status = await cluster.status();
      return status !== undefined && isDeepStrictEqual(outdatedNodes(status), older) ? true : undefined;
    });
  }
  await cluster.eventually("the group follows the newer rules", async () =>
    (await level()) === currentLevel ? true : undefined,
  );
  end.abort();
  await Promise.all([clients, load.stop()]);

  t.diagnostic(`${load.acknowledged.size} deposits acknowledged, ${recorder.history.length} operations judged`);
  assert.equal(load.failed, 0, load.lastFailure ?? "");
  assert.deepEqual(recorder.unexpectedResponses, []);
  assert.deepEqual(auditHistory(recorder.history).violations, []);
  assert.deepEqual(new LogReader().violations(cluster.members), []);
  for (const { id } of cluster.members) assert.deepEqual(await load.lostFrom(id), []);
  assert.equal((await client.deposit("n1", "folder/", "")).status, 201);
});
