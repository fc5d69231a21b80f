import assert from "node:assert/strict";
import { test } from "node:test";
import { someBytes } from "../../../../support/in-process-cluster.ts";
import { S3Client } from "../../support/s3-client.ts";
import { startS3Nodes } from "../../support/start-server.ts";

test("S3: HEAD and GET return the same status for a lost object", async () => {
  const cluster = await startS3Nodes(3);
  const { record } = await cluster.deposit(0, "only", someBytes(400_000), { replicas: 1 });
  const holder = cluster.ids.indexOf(record.holders[0]?.node ?? assert.fail("no holder"));
  const at = holder === 0 ? 1 : 0;
  const s3 = await S3Client.open(cluster, at);
  const statuses = async () => [
    (await s3.request("HEAD", "/all-files/only")).status,
    (await s3.request("GET", "/all-files/only")).status,
  ];
  assert.deepEqual(await statuses(), [200, 200]);
  cluster.takeDown(holder);
  await cluster.node(at).service.removeMember(cluster.node(holder).id, { acceptLoss: true, consent: "all" });
  assert.deepEqual(await statuses(), [403, 403]);
});
