import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { DepositoClient, type FileRecordJson } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { preloading } from "../support/preloads.ts";

/** Use 10,000 for the long run. */
const count = Number(process.env["DEPOSITO_TEST_RULED_FILES"] ?? 600);
/** The age in days of the files in each folder. */
const ages = { old: 60, middle: 30, young: 0 };
const perAge = Math.floor(count / Object.keys(ages).length);

test(`Rules: the dry run's plan for ${count} files is applied exactly once, although a node is down and the leader is killed`, async (t) => {
  // On a busy machine, thousands of changes keep nodes silent for longer than the usual test timeouts allow.
  const config = { defaultReplicas: 3, raft: { heartbeatMs: 250, electionTimeoutMs: 2500 } };
  const cluster = await startCluster(t, { nodes: 3, environment: preloading("moved-clock"), config });
  const endpoints = cluster.members.map(({ api }) => api);
  const { clientId, secret } = await DepositoClient.register({ endpoints });
  const client = new DepositoClient({ endpoints, clientId, secret, retry: { timeoutMs: hangTimeoutMs } });
  const records = () => Array.fromAsync(client.list({ prefix: "kept/" }));
  const bytesIn = (files: readonly FileRecordJson[]) => files.reduce((sum, { size }) => sum + size, 0);

  for (const [age, days] of Object.entries(ages)) {
    writeFileSync(`${cluster.configFile}.days-ahead`, String(ages.old - days));
    await Promise.all(cluster.members.map((member) => member.stop()));
    await cluster.start();
    const files = Array.from({ length: perAge }, (_, at) => ({ name: `kept/${age}/${at}`, source: `${age} ${at}` }));
    for await (const result of client.putMany(files, { checkExisting: false }))
      if ("error" in result) throw result.error;
  }
  await cluster.waitFullyReplicated();
  const before = await records();
  const of = (age: keyof typeof ages) => before.filter(({ name }) => name.startsWith(`kept/${age}/`));

  const rule = { folder: "kept/", deleteAfterDays: 45, later: { afterDays: 15, replicas: 2 }, keepVersionsDays: 7 };
  const plan = await client.rules.plan(rule);
  const bytesToFree = of("middle").reduce((sum, { size, replicas }) => sum + (replicas - 2) * size, 0);
  assert.deepEqual(plan, {
    files: 3 * perAge,
    deleted: { files: perAge, bytes: bytesIn(of("old")) },
    recounted: { files: perAge, bytesToCopy: 0, bytesToFree },
    kept: 0,
    versions: { deleted: 0, bytes: 0, shortened: 0 },
    uploads: 0,
  });

  t.diagnostic(`the dry run: ${JSON.stringify(plan)}`);
  const leader = await cluster.waitForLeader();
  const down = cluster.members.find((member) => member !== leader) ?? leader;
  await down.kill();
  const startMs = performance.now();
  await client.rules.set(rule);
  await cluster.eventually("the rule is being applied", async () => {
    return (await records()).length < before.length ? true : undefined;
  });
  await leader.restart();
  await cluster.waitReady([leader]);
  const isDone = ({ name, replicas }: FileRecordJson) =>
    !name.startsWith("kept/old/") && (!name.startsWith("kept/middle/") || replicas === 2);
  const findDone = async () => {
    const now = await records();
    return now.every(isDone) ? now : undefined;
  };
  const after = await cluster.eventually("the rule is fully applied", findDone, undefined, hangTimeoutMs + 100 * count);
  t.diagnostic(`applied within ${Math.round((performance.now() - startMs) / 1000)} s`);
  down.start();
  await cluster.waitReady();
  await cluster.waitFullyReplicated();

  const contentOf = ({ name, sha256 }: FileRecordJson) => `${name} ${sha256}`;
  const changeOf = ({ name, version, replicas }: FileRecordJson) => `${name} ${version} ${replicas}`;
  assert.deepEqual((await records()).map(changeOf), after.map(changeOf), "nothing is done twice");
  assert.deepEqual(after.map(contentOf), [...of("middle"), ...of("young")].map(contentOf));
  assert.deepEqual(after.slice(perAge).map(changeOf), of("young").map(changeOf), "the young files are unchanged");
  const ended = await Array.fromAsync(client.versions.list({ prefix: "kept/" }));
  assert.deepEqual(
    ended.map(({ name, ended: how }) => `${name} ${how}`),
    of("old").map(({ name }) => `${name} deleted`),
  );
});
