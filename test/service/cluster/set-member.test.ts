import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { type NodeId } from "../../../node/base/ids.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const [n1, n2, n3, n4] = ["n1", "n2", "n3", "n4"] as NodeId[] as [NodeId, NodeId, NodeId, NodeId];

test("Changing a node: a retry does not undo a later change", async (t) => {
  const { service, replication } = (await InProcessCluster.start({ nodes: 3 }, t)).node(0);
  const key = randomUUID();
  await service.setMember(n2, { zone: "cellar" }, { key });
  await service.setMember(n2, { zone: "attic" });
  await service.setMember(n2, { zone: "cellar" }, { key });
  assert.equal(replication.members()[1]?.zone, "attic");
});

test("Changing a node: a role is refused if it leaves no reachable majority, but a zone is not", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const { service } = cluster.node(0);
  cluster.takeDown(2);
  await assert.rejects(service.setMember(n2, { role: "storage" }), {
    code: "node-unreachable",
    message: /^with n2 as storage no majority of voters could be reached: bring n3 back/,
  });
  await service.setMember(n3, { zone: "cellar" });
  await service.setMember(n3, { role: "storage" });
  await service.setMember(n2, { role: "storage" });
  await assert.rejects(service.setMember(n1, { role: "storage" }), { code: "last-voter" });
  await assert.rejects(service.setMember(n3, { role: "voter" }), { code: "node-unreachable", message: /n3 is down/ });
  await assert.rejects(service.setMember(n4, { role: "auto" }), { code: "node-not-found" });
});
