import assert from "node:assert/strict";
import { test } from "node:test";
import { NoSuchUploadError } from "../../../node/service/multipart/no-such-upload.ts";
import { abortAndRemove, pageOfUploads, uploadFileOf } from "../../../node/service/multipart/upload-store.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

test("an unreachable upload whose record names no target is neither hidden nor aborted for another object", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const [object, id] = [{ bucket: "bin", key: "a" }, "a".repeat(22)];
  const bytes = Buffer.from(JSON.stringify({ ...object, startedAt: 1 }));
  const { record } = await cluster.deposit(0, "upload", bytes, { name: uploadFileOf(object, id), replicas: 1 });
  const holder = cluster.ids.indexOf(record.holders[0]?.node ?? assert.fail());
  const uploads = { service: cluster.node(holder === 1 ? 2 : 1).service, context: { grant: cluster.grant } };
  const list = () => pageOfUploads(uploads, { prefix: "bin/", delimiter: undefined, after: undefined, limit: 10 });
  const abortOther = () => abortAndRemove(uploads, { ...object, key: "other" }, id);

  cluster.takeDown(holder);
  await assert.rejects(abortOther(), { code: "not-enough-nodes" });
  await assert.rejects(list(), { code: "not-enough-nodes" });
  cluster.bringUp(holder);
  await assert.rejects(abortOther(), NoSuchUploadError);
  assert.deepEqual((await list()).entries, [{ target: "bin/a", id }]);
});
