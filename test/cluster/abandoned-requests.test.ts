import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startCluster } from "../support/cluster.ts";

test("A request that a client abandoned at a paused node and retried elsewhere has no effect when the node resumes", async (t) => {
  const cluster = await startCluster(t);
  const leader = await cluster.waitForLeader();
  const paused = cluster.members.find((member) => member !== leader);
  assert.ok(paused);
  const credentials = await DepositoClient.register({ endpoints: [leader.api] });
  const clientOf = (...endpoints: readonly string[]) => new DepositoClient({ endpoints, ...credentials });
  const elsewhere = clientOf(leader.api);
  const names = ["small", "large", "removed"];
  for (const name of names) await elsewhere.put(name, "first");
  paused.pause();
  await Promise.all([
    clientOf(paused.api, leader.api).put("small", "second"),
    clientOf(paused.api, leader.api).put("large", "second".repeat(20_000)),
    clientOf(paused.api, leader.api).remove("removed"),
  ]);
  for (const name of names) await elsewhere.put(name, "third");
  paused.resume();
  // The node accepts connections in order, and exits only after it has handled their requests.
  await clientOf(paused.api).put("afterwards", "taken");
  await paused.stop();
  for (const name of names) assert.equal(await (await elsewhere.get(name)).text(), "third", name);
});
