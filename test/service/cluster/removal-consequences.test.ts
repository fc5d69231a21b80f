import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { ConsentRequired, consentToken, parseConsent } from "../../../node/service/request/consent.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

/** One node on each of `hosts`, and a file for each of `counts`. `remove` removes the last node. */
async function start(t: TestContext, hosts: readonly string[], counts: readonly number[]) {
  const cluster = await InProcessCluster.start({ nodes: hosts.length, hosts }, t);
  for (const [at, replicas] of counts.entries()) await cluster.deposit(0, `f${at}`, Buffer.from("f"), { replicas });
  const { service, replication } = cluster.node(0);
  const { id } = cluster.node(hosts.length - 1);
  const remove = (token?: string, acceptLoss = false) => {
    const consent = token === undefined ? undefined : parseConsent(token);
    return service.removeMember(id, { acceptLoss, ...(consent && { consent }) }).then(
      () => [],
      (error: unknown) => (error instanceof ConsentRequired ? error.consequences : Promise.reject(error)),
    );
  };
  const asked = async () => Object.fromEntries((await remove()).map(({ code, values }) => [code, values]));
  return { cluster, service, id, remove, asked, state: () => replication.members().at(-1)?.state };
}

test("Removal: a node that the cluster can spare goes without a question", async (t) => {
  const { asked, state } = await start(t, ["a", "b", "c", "d"], [1, 3]);
  assert.deepEqual([await asked(), state()], [{}, "leaving"]);
});

test("Removal: the third machine goes only with consent, whether it runs or not", async (t) => {
  const { cluster, asked, state } = await start(t, ["a", "b", "c"], [1, 2, 3, 3]);
  const expected = { "files-stay-short": { files: 2, remaining: 2 }, "machines-needed": { machines: ["a", "b"] } };
  assert.deepEqual(await asked(), expected);
  cluster.takeDown(2);
  assert.deepEqual([await asked(), state()], [expected, "member"]);
});

test("Removal: consent outlasts further uploads, and a removal that has begun is not asked about again", async (t) => {
  const { cluster, remove, state } = await start(t, ["a", "b", "c"], [3]);
  const token = consentToken(await remove());
  await cluster.deposit(0, "new", Buffer.from("new"), { replicas: 3 });
  assert.deepEqual([await remove(token), state()], [[], "leaving"]);
  assert.deepEqual([await remove(undefined, true), state()], [[], "lost"]);
});

test("Removal: a machine that is down is no spare", async (t) => {
  const { cluster, asked } = await start(t, ["a", "b", "c", "d", "e"], []);
  cluster.takeDown(2);
  assert.deepEqual(await asked(), { "machines-needed": { machines: ["a", "b", "d"] } });
});

test("Removal: the replicas that a draining node had to keep are counted", async (t) => {
  const { service, id, asked } = await start(t, ["a", "a", "a"], [2, 3]);
  await service.drainMember(id, { cancel: false });
  assert.deepEqual(await asked(), { "files-stay-short": { files: 1, remaining: 2 } });
});

test("Removal: a refusal comes before the question", async (t) => {
  const { cluster, service, remove } = await start(t, ["a", "b", "c"], [3]);
  await service.removeMember(cluster.node(1).id, { acceptLoss: false, consent: "all" });
  await assert.rejects(remove(), { code: "node-busy" });
});
