import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import type { Config } from "../../node/config/config.ts";
import { InProcessServer, secrets } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

/** Starts an automatic node on its own machine. It joins through `first`, or founds the cluster. */
async function startNode(t: TestContext, id: string, first?: InProcessServer): Promise<InProcessServer> {
  const node = await InProcessServer.configured(t, id, first === undefined ? {} : { join: [first.peer] });
  const settings: Partial<Config> = {
    nodes: [{ ...node.self, role: "auto", machine: `machine of ${id}` }],
    repair: { ...node.config.repair, graceMs: 500 },
  };
  return node.serve({}, settings);
}

function operatorOf({ apiUrl }: InProcessServer): OperatorClient {
  return new OperatorClient({ endpoints: [apiUrl], adminToken: secrets.adminToken });
}

/** Waits until the node reports these members, with a `*` after each voter. */
function untilRoles(node: InProcessServer, expected: string): Promise<void> {
  return node.until(expected, async () => {
    const { nodes } = await operatorOf(node).cluster();
    const isSettled = nodes.every(({ role, membership }) => (role === "voter") === (membership === "voter"));
    return isSettled && nodes.map(({ id, role }) => (role === "voter" ? `${id}*` : id)).join(" ") === expected;
  });
}

function untilWritable(node: InProcessServer): Promise<void> {
  return node.until("a change commits", async () => (await node.request("POST", "/v1/clients", {})).ok);
}

test("Automatic roles: one machine grows to three, survives the first, and gives its vote to a fourth", async (t) => {
  const first = await startNode(t, "n1");
  await untilRoles(first, "n1*");
  const second = await startNode(t, "n2", first);
  await untilRoles(second, "n1* n2");
  const third = await startNode(t, "n3", first);
  await untilRoles(third, "n1* n2* n3*");

  await first.stop();

  await untilWritable(third);
  await untilRoles(await startNode(t, "n4", second), "n1 n2* n3* n4*");
});

test("Automatic roles: the only voter hands its vote and the leadership over when its role changes, or it is removed", async (t) => {
  const first = await startNode(t, "n1");
  const second = await startNode(t, "n2", first);
  await untilRoles(second, "n1* n2");
  const operator = operatorOf(first);

  await operator.editNode("n1", { role: "storage", zone: "cellar" });
  await untilRoles(first, "n1 n2*");
  await untilWritable(first);
  assert.equal((await operator.cluster()).nodes[0]?.zone, "cellar");
  await assert.rejects(operator.removeNode("n2"), { slug: "last-voter" });

  await operator.editNode("n1", { role: "auto" });
  await operator.removeNode("n2");
  await untilRoles(first, "n1*");
  await untilWritable(first);
});
