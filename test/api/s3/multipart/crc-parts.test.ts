import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { schemeOf } from "../../../../node/base/hash/blob-digest.ts";
import { partName, uploadName } from "../../../../node/catalog/model/multipart-names.ts";
import { shownSha256 } from "../../../../node/encryption/digests.ts";
import { checkReplica } from "../../../../node/maintenance/replica-check.ts";
import { damage } from "../../../support/disk-faults.ts";
import { InProcessCluster, someBytes } from "../../../support/in-process-cluster.ts";
import { locateBlob } from "../../../support/replicas-on-disk.ts";
import { sha256Of } from "../../../support/sha256.ts";
import { testKeys } from "../../../support/test-keys.ts";
import { codeOf, uploadIdOf } from "../support/responses.ts";
import { S3Client } from "../support/s3-client.ts";

const [first, last] = [someBytes(5 * 2 ** 20), someBytes(100_000)];

async function startUpload(headers: Readonly<Record<string, string>> = {}) {
  const cluster = await InProcessCluster.start({ nodes: 2, clusterSecret: "the secret of the cluster" });
  const s3 = await S3Client.open(cluster, 0);
  await s3.request("PUT", "/films");
  const id = uploadIdOf(await s3.request("POST", "/films/a?uploads", { headers }));
  const url = `/films/a?uploadId=${id}`;
  const parts: string[] = [];
  return {
    cluster,
    /** Returns the algorithms of the digests of the part's blob and of its plain bytes. */
    async put(number: number, body: Buffer, payload = "UNSIGNED-PAYLOAD") {
      const request = { body, headers: { "x-amz-content-sha256": payload } };
      const response = await s3.request("PUT", `${url}&partNumber=${number}`, request);
      assert.equal(response.status, 200, response.text);
      parts[number - 1] = `<Part><PartNumber>${number}</PartNumber><ETag>${response.headers.etag}</ETag></Part>`;
      const name = partName(uploadName({ id, target: "films/a" }), number);
      const { blob } = await cluster.node(0).service.record(cluster.grant, name);
      return [blob.sha256, shownSha256(testKeys, blob)].map((digest) => schemeOf(digest).algorithm);
    },
    async complete() {
      const body = `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`;
      return codeOf(await s3.request("POST", url, { body }));
    },
  };
}

for (const [kind, headers, algorithm] of [
  ["a plain", {}, "sha256"],
  ["an encrypted", { "x-amz-server-side-encryption": "AES256" }, "crc64nvme"],
] as const)
  test(`S3 parts: ${kind} upload completes with parts that have both kinds of digest`, async () => {
    const upload = await startUpload(headers);
    const { cluster } = upload;
    assert.deepEqual(await upload.put(1, first, sha256Of(first)), [algorithm, "sha256"]);
    assert.deepEqual(await upload.put(2, last), ["crc64nvme", "crc64nvme"]);
    assert.equal(await upload.complete(), undefined);
    const [{ blob }, whole] = [await cluster.record(0, "films/a"), Buffer.concat([first, last])];
    assert.deepEqual([schemeOf(blob.sha256).algorithm, shownSha256(testKeys, blob)], [algorithm, sha256Of(whole)]);
    assert.ok(whole.equals(await cluster.retrieve(1, "films/a")));
    for (const { holder } of cluster.nodes) assert.equal(await checkReplica(holder, blob, async () => true), "sound");
  });

test("S3 parts: a flipped byte in a linked encrypted blob is found and healed", async () => {
  const upload = await startUpload({ "x-amz-server-side-encryption": "AES256" });
  const { cluster } = upload;
  await upload.put(1, first);
  assert.equal(await upload.complete(), undefined);
  const { blob } = await cluster.record(0, "films/a");
  const { id, holder, dataDir } = cluster.node(0);
  const condition = () => checkReplica(holder, blob, async () => true);
  const links = `${(await locateBlob(dataDir, blob.blobId)).path}.links`;
  for (const link of readdirSync(links)) if (!link.endsWith(".end")) damage(join(links, link), 3_000_000);
  assert.equal(await condition(), "damaged");
  // A pull from the node itself ignores the blocks' checksums, so only the digest can refuse it.
  await assert.rejects(holder.pull(id, blob), { code: "blob-damaged" });
  await holder.pull(cluster.node(1).id, blob);
  assert.equal(await condition(), "sound");
  assert.ok(first.equals(await cluster.retrieve(0, "films/a")));
});

test("S3 parts: a signed part keeps its SHA-256", async () => {
  const upload = await startUpload();
  assert.deepEqual(await upload.put(1, last, sha256Of(last)), ["sha256", "sha256"]);
});

for (const [what, resent, code] of [
  ["the same bytes is used", last, undefined],
  ["other bytes is refused", someBytes(last.length), "InvalidPart"],
] as const)
  test(`S3 parts: a part that is sent again during the completion with ${what}`, async (t) => {
    const upload = await startUpload();
    const { service } = upload.cluster.node(0);
    await upload.put(1, last);
    const deposit = t.mock.method(service, "deposit", async (request: Parameters<typeof service.deposit>[0]) => {
      deposit.mock.restore();
      await upload.put(1, resent);
      return await service.deposit(request);
    });
    assert.equal(await upload.complete(), code);
  });
