// The response to a membership change is lost, and another operator acts before the client library retries the change
// on another node.

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../../../../client/index.ts";
import { type NodeId, newIncarnation } from "../../../../../node/base/ids.ts";
import { blankHello } from "../../../../../node/consensus/membership/founding.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient, operatorToken } from "../../../s3/support/http-client.ts";

const [n1, n2, n3, n4] = ["n1", "n2", "n3", "n4"] as NodeId[] as [NodeId, NodeId, NodeId, NodeId];
const peer = { host: "127.0.0.1", port: 4104 };

async function openCluster(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const coordinators = [await HttpClient.open(cluster, 0), await HttpClient.open(cluster, 1)];
  const endpoints = coordinators.map(({ port }) => `http://127.0.0.1:${port}`);
  const { service, replication } = cluster.node(0);
  const blank = blankHello({ id: n4, incarnation: newIncarnation(), role: "voter", zone: "d", api: peer, peer });
  cluster.onHello = () => blank;
  const memberOf = (node: NodeId) => replication.members().find(({ id }) => id === node);
  return {
    service,
    endpoints,
    stateOf: (node: NodeId) => memberOf(node)?.state,
    /** Completes a removal, as the leader would. */
    async forget(node: NodeId) {
      const { membershipEpoch } = memberOf(node) ?? assert.fail("the node is not a member");
      assert.equal((await replication.propose({ type: "forget-member", node, membershipEpoch })).type, "done");
    },
    /** Returns an operator client that loses its first response. The callback runs before the client retries. */
    losing(beforeRetry: () => Promise<unknown>): OperatorClient {
      let isLost = false;
      const losingFirst: typeof fetch = async (...args) => {
        const response = await fetch(...args);
        if (isLost) return response;
        isLost = true;
        await response.arrayBuffer();
        await beforeRetry();
        throw new TypeError("fetch failed", { cause: Object.assign(new Error("reset"), { code: "ECONNRESET" }) });
      };
      return new OperatorClient({ endpoints, adminToken: operatorToken, fetch: losingFirst });
    },
  };
}

test("Retries: a retried drain or cancellation does not undo another operator's later change", async (t) => {
  const { service, losing, stateOf } = await openCluster(t);
  await losing(() => service.drainMember(n3, { cancel: true })).drain(n3);
  assert.equal(stateOf(n3), "member");
  await losing(() => service.drainMember(n3, { cancel: false })).cancelDrain(n3);
  assert.equal(stateOf(n3), "draining");
});

test("Retries: a retried removal does not remove a node that was added again in the meantime", async (t) => {
  const { service, losing, stateOf, forget } = await openCluster(t);
  await service.addMember(n4, peer);
  const addAgain = () => forget(n4).then(() => service.addMember(n4, peer));
  await losing(addAgain).removeNode(n4, { acceptDataLoss: true });
  assert.equal(stateOf(n4), "member");
  assert.equal((await losing(() => forget(n4)).removeNode(n4)).membership, "removed");
});

test("Retries: a retried addition does not bring back a node that was removed in the meantime", async (t) => {
  const { service, losing, stateOf, forget } = await openCluster(t);
  const remove = () => service.removeMember(n4, { acceptLoss: false }).then(() => forget(n4));
  await losing(remove).addNode({ id: n4, peer });
  assert.equal(stateOf(n4), undefined);
});

test("Retries: a refused membership change is evaluated again", async (t) => {
  const { service, losing, stateOf } = await openCluster(t);
  for (const node of [n1, n2]) await service.drainMember(node, { cancel: false });
  await assert.rejects(losing(async () => undefined).drain(n3), { slug: "node-busy" });
  await losing(() => service.drainMember(n1, { cancel: true })).drain(n3);
  assert.equal(stateOf(n3), "draining");
});

test("Retries: a script with fixed idempotency keys, which earlier releases ignored, can replace a node twice", async (t) => {
  const { endpoints, stateOf, forget } = await openCluster(t);
  const step = async (key: string, path: string, init: RequestInit) => {
    const headers = {
      authorization: `Bearer ${operatorToken}`,
      "content-type": "application/json",
      "idempotency-key": key,
    };
    await (await fetch(`${endpoints[0]}/v1/cluster/nodes${path}`, { ...init, headers })).arrayBuffer();
  };
  for (const time of ["first", "second"]) {
    await step("add-n4", "", { method: "POST", body: JSON.stringify({ id: n4, peer }) });
    assert.equal(stateOf(n4), "member", time);
    await step("remove-n4", "/n4?accept-data-loss", { method: "DELETE" });
    assert.equal(stateOf(n4), "lost", time);
    await forget(n4);
  }
});
