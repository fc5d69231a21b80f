/** Replica counts that exceed the number of nodes by the folder's remote. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { count } from "../../catalog/support/fixture.ts";
import { PlacedFiles } from "../../remote/support/placed-files.ts";
import { openBuckets } from "./support/buckets.ts";
import { elements, uploadIdOf } from "./support/responses.ts";

async function start(nodes: number) {
  const buckets = await openBuckets(undefined, nodes);
  await buckets.requestOk("PUT", "/photos");
  await PlacedFiles.addRemote(buckets.cluster);
  return buckets;
}

for (const nodes of [1, 3])
  test(`Counts: a multipart upload to ${nodes} node(s) may have one more replica, by its class or by a rule`, async () => {
    const { cluster, requestOk } = await start(nodes);
    const upload = async (name: string, headers: Record<string, string>) => {
      const uploadId = uploadIdOf(await requestOk("POST", `/${name}?uploads`, { headers }));
      await requestOk("PUT", `/${name}?partNumber=1&uploadId=${uploadId}`, { body: name });
      const [tag] = elements((await requestOk("GET", `/${name}?uploadId=${uploadId}`)).text, "ETag");
      const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${tag}</ETag></Part></CompleteMultipartUpload>`;
      await requestOk("POST", `/${name}?uploadId=${uploadId}`, { body });
      const { replicas, holders, remote } = await cluster.record(0, name);
      assert.deepEqual([replicas, holders.length, remote?.state], [nodes + 1, nodes, "missing"]);
    };
    await upload("photos/by-class", { "x-amz-storage-class": `REPLICAS_${nodes + 1}` });
    await cluster.node(0).service.rules.set(cluster.grant, "photos/", { replicas: count(nodes + 1) });
    await upload("photos/by-rule", {});
    await assert.rejects(upload("photos/too-many", { "x-amz-storage-class": `REPLICAS_${nodes + 2}` }));
  });

test("Counts: a copy outside the remote's folder gets as much of an explicit count as the nodes can hold", async () => {
  const { cluster, api } = await start(3);
  await cluster.deposit(0, "photos/a", Buffer.from("a"), { replicas: 4 });
  for (const [name, replicas] of [
    ["photos/b", 4],
    ["other", 3],
  ] as const) {
    const request = { headers: { "content-type": "application/json" }, body: JSON.stringify({ from: "photos/a" }) };
    assert.equal((await api.request("POST", `/v1/copies/${name}`, request)).status, 200);
    assert.equal((await cluster.record(0, name)).replicas, replicas);
  }
});
