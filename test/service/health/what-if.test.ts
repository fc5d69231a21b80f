import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });

const whatIf = (nodes: readonly NodeId[], grant?: Grant) =>
  cluster.node(0).service.whatIf({ grant, nodes, isAborted: () => false });

test("What if: files with no holder left are unreadable, files with one left are at risk, and a client sees only its own", async () => {
  const [n1, n2, n3] = cluster.ids as [NodeId, NodeId, NodeId];
  const holdersOf = async (name: string, replicas: number) => {
    const { record } = await cluster.deposit(0, name, Buffer.from(name), { replicas });
    return record.holders.map(({ node }) => node);
  };
  const [single = n1] = await holdersOf("photos/single", 1);
  await holdersOf("photos/all", 3);
  await holdersOf("all", 3);
  const { client } = await cluster.node(0).service.registerClient("another");
  const others = cluster.ids.filter((id) => id !== single);

  const own = await whatIf([single], cluster.grant);
  assert.deepEqual([own.hasMajority, own.names], [true, ["photos/single"]]);
  assert.deepEqual(own.files, { short: 3, colocated: 0, atRisk: 0, unreadable: 1, lost: 0 });
  assert.deepEqual(own.folders.get("photos/"), { short: 2, colocated: 0, atRisk: 0, unreadable: 1, lost: 0 });

  const two = await whatIf(others, cluster.grant);
  assert.deepEqual([two.hasMajority, two.names], [false, []]);
  assert.deepEqual(two.files, { short: 2, colocated: 0, atRisk: 2, unreadable: 0, lost: 0 });
  assert.deepEqual(await whatIf(others), {
    harm: "majority",
    hostedRemotes: [],
    hasMajority: false,
    hasKey: true,
    hasVoterWithKey: true,
    hasSpace: false,
    servesReads: false,
    acceptsWrites: false,
    files: two.files,
    folders: new Map(),
    names: [],
  });
  assert.equal((await whatIf([n1, n2, n3])).files.unreadable, 3);
  assert.equal((await whatIf([n1, n2, n3], grantTo(client))).files.short, 0);
  await assert.rejects(whatIf(["n9" as NodeId]), { code: "node-not-found" });
});
