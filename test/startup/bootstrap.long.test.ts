import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { type Network, systemNetwork } from "../../node/startup/network.ts";
import { InProcessServer } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

test("Join: blank nodes wait for a member instead of founding a cluster, and are added one after the other", async (t) => {
  const first = await InProcessServer.configured(t, "n1");
  const second = (await InProcessServer.configured(t, "n2", { join: [first.peer] })).serve();
  const third = (await InProcessServer.configured(t, "n3", { join: [second.peer, first.peer] })).serve();
  await third.until("it says why it waits", async () => {
    const text = await (await third.request("GET", "/readyz")).text();
    return /waiting for a member to add this node \(n2 has no cluster yet; .*ECONNREFUSED/.test(text);
  });

  first.serve();

  for (const node of [first, second, third]) await node.untilMembers(["n1", "n2", "n3"]);
  await first.stop();
  assert.match(readFileSync(join(first.folder, "audit.log"), "utf8"), /"change":"add-node","member":"n[23]"/);
});

test("Join: a founder with a damaged catalog fetches one from members that its configuration does not list", async (t) => {
  const first = (await InProcessServer.configured(t, "n1")).serve();
  for (const id of ["n2", "n3"]) (await InProcessServer.configured(t, id, { join: [first.peer] })).serve();
  await first.untilMembers(["n1", "n2", "n3"]);
  await first.stop();
  const { dataDir } = first.self;
  const catalog = join(dataDir, "catalog-1");
  for (const name of readdirSync(catalog))
    if (name.startsWith("MANIFEST")) writeFileSync(join(catalog, name), "damaged".repeat(100));

  first.serve();

  await first.untilMembers(["n1", "n2", "n3"]);
  assert.ok(first.log.some((line) => line.includes("no usable catalog")));
});

test("Join: writes go on while the second node has no catalog, and get their second replica once it is up", async (t) => {
  const first = (await InProcessServer.configured(t, "n1")).serve();
  await first.untilMembers(["n1"]);
  const connection = { endpoints: [first.apiUrl], retry: { timeoutMs: 0 } };
  const client = new DepositoClient({ ...connection, ...(await DepositoClient.register(connection)) });
  const snapshotChunk = () => Promise.reject(new DepositoError("peer-unreachable", "the transfer is held up"));
  const network: Network = {
    ...systemNetwork,
    peerClient: (options) => Object.assign(systemNetwork.peerClient(options), { snapshotChunk }),
  };
  const second = (await InProcessServer.configured(t, "n2", { join: [first.peer] })).serve({ network });
  await first.until("n2 is a member", async () => (await client.cluster()).nodes.length === 2);

  assert.equal((await client.put("meanwhile", "bytes")).replicas, 1);

  await second.stop();
  second.serve();
  await first.until("the count is raised", async () => (await client.stat("meanwhile")).replicas === 2);
  assert.equal((await client.put("afterwards", "bytes")).replicas, 2);
});
