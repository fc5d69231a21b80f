import assert from "node:assert/strict";
import { test } from "node:test";
import { allFilesRange } from "../../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../../node/catalog/tables/read-rows.ts";
import { openBuckets } from "../support/buckets.ts";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";

/** Begins an upload of `/docs/big` whose file is lost, or whose holders are all down. */
async function unreadableUpload(kind: string, state: string) {
  const context = await openBuckets(undefined, 5);
  const { cluster, requestOk, replication } = context;
  const stored = async () =>
    (await replication.catalog.range({ ...allFilesRange(undefined), limit: 9 })).map(fileOfRow);
  await requestOk("PUT", "/docs");
  // The coordinator must stay up, so it is given no replica.
  await context.service.drainMember(cluster.node(0).id, { cancel: false });
  const headers = { "x-amz-storage-class": "REPLICAS_2" };
  const id =
    kind === "sorted"
      ? uploadIdOf(await requestOk("POST", "/docs/big?uploads", { headers }))
      : await context.beginUnsorted("docs", "big", 2);
  const [file = assert.fail("no file")] = await stored();
  if (state === "lost") await cluster.loseReplicas(file);
  else for (const { node } of file.holders) cluster.takeDown(cluster.ids.indexOf(node));
  const listed = async () => elements((await requestOk("GET", "/docs?uploads")).text, "UploadId");
  return { ...context, id, listed };
}

for (const kind of ["unsorted", "sorted"])
  for (const state of ["unreachable", "lost"])
    test(`Uploads: one that is ${state} is listed, can be aborted, and is no lost file (${kind})`, async () => {
      const { service, s3, status, id, listed } = await unreadableUpload(kind, state);

      assert.deepEqual(await listed(), [id]);
      assert.equal((await service.clusterStatus()).risk.lost, 0);
      const part = await s3.request("PUT", `/docs/big?uploadId=${id}&partNumber=1`, { body: "part" });
      assert.equal(codeOf(part), state === "lost" ? "NoSuchUpload" : "ServiceUnavailable");
      assert.equal(await status("DELETE", `/docs/other?uploadId=${id}`), 404);
      assert.equal(await status("DELETE", `/docs/big?uploadId=${id}`), 204);
      assert.deepEqual(await listed(), []);
    });
