/** Upgrades the nodes of a real cluster one by one under load, and checks that clients notice nothing. */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { currentLevel } from "../../node/catalog/model/level.ts";
import { auditHistory } from "../campaign/audits/history-audit.ts";
import { LogReader } from "../campaign/audits/log-audit.ts";
import { runClients } from "../linearizability/clients.ts";
import { NamePool } from "../linearizability/name-pool.ts";
import { Recorder } from "../linearizability/recorder.ts";
import type { ApiClient } from "./api-client.ts";
import type { Cluster } from "./cluster.ts";
import type { ClusterMember } from "./cluster-member.ts";
import { testTimings } from "./cluster-options.ts";
import { DepositLoad } from "./deposit-load.ts";

export interface OtherLoad {
  /** Resolves when a round of requests that began after this call has succeeded. */
  nextRound(): Promise<void>;
  stop(): Promise<void>;
}

interface RollingUpgrade {
  readonly cluster: Cluster;
  readonly client: ApiClient;
  readonly fromLevel: number;
  /** Gives a stopped node the new release. */
  readonly install: (member: ClusterMember) => void;
  /** `coordinators` changes during the upgrade: it always lists the nodes that may get requests. */
  readonly startOtherLoad?: (coordinators: readonly string[]) => OtherLoad;
}

/** The leader raises the level after ten times `graceMs`. */
export const upgradeConfig = { repair: { ...testTimings.repair, graceMs: 3_000 } };
const limitMs = 30_000;

/** Ends at the current level. Fails if a write fails or is lost, or if the history is not linearizable. */
export async function upgradeUnderLoad(t: TestContext, upgrade: RollingUpgrade): Promise<void> {
  const { cluster, client, fromLevel, install, startOtherLoad } = upgrade;
  const level = async () => (await cluster.status())?.level;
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
  t.after(() => end.abort());
  const otherLoad = startOtherLoad?.(coordinators);
  for (const [at, member] of cluster.members.entries()) {
    assert.equal(await level(), fromLevel, "a node still runs the older release");
    coordinators.splice(coordinators.indexOf(member.id), 1);
    // Once a later deposit is acknowledged, the earlier requests to this node have reached it.
    const removedMs = performance.now();
    await cluster.eventually("deposits continue through the other nodes", async () => load.firstAfter(removedMs));
    await otherLoad?.nextRound();
    await member.stop();
    install(member);
    member.start();
    await cluster.waitReady();
    await cluster.waitFullyReplicated();
    coordinators.push(member.id);
    await otherLoad?.nextRound();
    const older = cluster.members.slice(at + 1).map(({ id }) => id);
    await cluster.eventually("the status lists the nodes that are not upgraded yet", async () => {
      const status = await cluster.statusOf(member);
      const pending = status?.problems.find(({ code }) => code === "upgrade-pending");
      return status !== undefined && isDeepStrictEqual(pending?.values["nodes"] ?? [], older) ? true : undefined;
    });
  }
  await cluster.eventually("the cluster reaches the current level", async () =>
    (await level()) === currentLevel ? true : undefined,
  );
  const raisedMs = performance.now();
  await cluster.eventually("deposits continue at that level", async () => load.firstAfter(raisedMs));
  await otherLoad?.nextRound();
  end.abort();
  await Promise.all([clients, load.stop(), otherLoad?.stop()]);

  t.diagnostic(`${load.acknowledged.size} deposits acknowledged, ${recorder.history.length} operations checked`);
  assert.equal(load.failed, 0, load.lastFailure ?? "");
  assert.deepEqual(recorder.unexpectedResponses, []);
  assert.deepEqual(auditHistory(recorder.history).violations, []);
  assert.deepEqual(new LogReader().violations(cluster.members), []);
  for (const { id } of cluster.members) assert.deepEqual(await load.lostFrom(id), []);
}
