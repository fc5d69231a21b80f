import assert from "node:assert/strict";
import { test } from "node:test";
import { announceKey } from "../../../support/key-holders.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: what-if lists the files that would be unavailable, and reports the result in its exit code", async () => {
  const { api, run, client } = await startCliUser();
  await client.put("cat.jpg", "a cat", { replicas: 1 });
  const holder = (await api.cluster.record(0, "cat.jpg")).holders[0]?.node ?? assert.fail("no holder");
  const [other = "", third = ""] = api.cluster.ids.filter((id) => id !== holder);
  const first = await run(["what-if", holder]);
  assert.equal(first.code, 8, first.stderr);
  assert.match(first.stdout, /^1 file would be unavailable.*\n[^]*\n {2}cat\.jpg\n$/);
  const second = await run(["what-if", other]);
  assert.deepEqual([second.code, second.stdout], [0, "every file would stay readable, and none would be at risk\n"]);
  const both = await run(["what-if", other, third]);
  assert.deepEqual([both.code, /would lose its quorum/.test(both.stdout)], [8, true]);
  assert.equal((await run(["what-if", "n9"])).code, 3);
});

test("Command line: what-if exits with 8 if writes would stop, and status --check with 6 once they have", async () => {
  const { api, run } = await startCliUser();
  api.cluster.statusOverrides.set(api.cluster.node(2).id, { takesBytes: false });
  const { code, stdout } = await run(["what-if", "n2"]);
  assert.deepEqual([code, /^writes would stop: .*\n$/.test(stdout)], [8, true]);
  api.cluster.statusOverrides.set(api.cluster.node(1).id, { takesBytes: false });
  const status = await run(["status", "--check"]);
  assert.deepEqual([status.code, /^critical: Writes fail: /m.test(status.stdout)], [6, true]);
});

test("Command line: what-if and status agree with /stopz that the only voter with the key may not stop", async (t) => {
  const { api, run } = await startCliUser({ cluster: { nodes: 4 } });
  const { cluster } = api;
  const [{ id, service, replication }, { id: learner }] = [cluster.node(0), cluster.node(3)];
  await announceKey(cluster, [id, learner]);
  const configuration = { ...replication.configuration(), voters: cluster.ids.slice(0, 3), learners: [learner] };
  for (const at of cluster.ids.keys())
    t.mock.method(cluster.node(at).replication, "configuration", () => configuration);

  assert.match((await service.forecastStop()).reasons.join(), /no node that can lead has the encryption key/);
  const { code, stdout } = await run(["what-if", id]);
  assert.deepEqual([code, stdout.startsWith("events and remotes would stop: ")], [8, true]);
  assert.equal((await run(["what-if", learner])).code, 0);
  assert.equal((await service.clusterStatus()).failureCost.disks[0]?.losesVoterWithKey, true);
});

test("Status: writes that lack the key are reported as blocked by the nodes", async () => {
  const { api, client } = await startCliUser();
  await announceKey(api.cluster, []);
  assert.deepEqual((await client.cluster()).writes, { blockedBy: "nodes", neededNodes: 2, usableNodes: 0 });
});
