import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { BodyHash } from "../../../../node/base/hash/body-hash.ts";
import { allPartsPrefix, partName, uploadName } from "../../../../node/catalog/model/multipart-names.ts";
import { shownSha256 } from "../../../../node/encryption/digests.ts";
import { maxIdleMs } from "../../../../node/maintenance/disk/assembly.ts";
import { listParts } from "../../../../node/service/multipart/upload-store.ts";
import { damage } from "../../../support/disk-faults.ts";
import { countHashedBytes } from "../../../support/hashed-bytes.ts";
import { examples } from "../../../support/long-form.ts";
import { locateBlob, replicasIn } from "../../../support/replicas-on-disk.ts";
import { sha256Of } from "../../../support/sha256.ts";
import { testKeys } from "../../../support/test-keys.ts";
import { codeOf, uploadIdOf } from "../support/responses.ts";
import { S3Client } from "../support/s3-client.ts";
import { startS3Nodes } from "../support/start-server.ts";

const cluster = await startS3Nodes(2);
const [s3, otherNode] = [await S3Client.open(cluster, 0), await S3Client.open(cluster, 1)];
await s3.request("PUT", "/films");
const partBytes = 5 * 2 ** 20 + 1;
const source = Buffer.alloc(partBytes, "source");
await s3.request("PUT", "/films/source", { body: source });
let serial = 0;

const ways = ["sent", "elsewhere", "failed", "repeated", "copied", "omitted"] as const;

async function startUpload(headers: Readonly<Record<string, string>>) {
  const name = `films/${serial++}`;
  const id = uploadIdOf(await s3.request("POST", `/${name}?uploads`, { headers }));
  const url = `/${name}?uploadId=${id}`;
  const parts = new Map<number, { readonly body: Buffer; readonly tag: string }>();
  const listed = () => [...parts].sort(([one], [other]) => one - other);
  /** Asking for the digest waits for the hashing thread too, unlike `settle`. */
  async function assembled(): Promise<void> {
    const file = uploadName({ id, target: name });
    const stored = await listParts({ service: cluster.node(0).service, context: { grant: cluster.grant } }, file);
    const partIds = stored.map(({ blob }) => blob.blobId);
    for (const { service } of cluster.nodes)
      await service.follower.maskedSha256({ clientId: cluster.client, name: file }, partIds);
  }
  return {
    assembled,
    name,
    url,
    async put(number: number, way: (typeof ways)[number] = "sent", sizeBytes = partBytes): Promise<void> {
      const given = way === "repeated" ? parts.get(number)?.body : undefined;
      const body = way === "copied" ? source : (given ?? Buffer.alloc(sizeBytes, `part ${serial++} `));
      const wrongMd5 = way === "failed" ? { "content-md5": Buffer.alloc(16).toString("base64") } : {};
      const request =
        way === "copied" ? { headers: { "x-amz-copy-source": "films/source" } } : { body, headers: wrongMd5 };
      const response = await (way === "elsewhere" ? otherNode : s3).request(
        "PUT",
        `${url}&partNumber=${number}`,
        request,
      );
      assert.equal(codeOf(response), way === "failed" ? "BadDigest" : undefined);
      if (way !== "failed") parts.set(number, { body, tag: hash("md5", body) });
      if (way === "omitted" && parts.size > 1) parts.delete(number);
    },
    async complete(through = s3) {
      const elements = listed().map(([n, { tag }]) => `<Part><PartNumber>${n}</PartNumber><ETag>${tag}</ETag></Part>`);
      const body = `<CompleteMultipartUpload>${elements.join("")}</CompleteMultipartUpload>`;
      return codeOf(await through.request("POST", url, { body }));
    },
    async damageFirstPart(at: number): Promise<void> {
      const { service, dataDir } = cluster.node(at);
      const { blob } = await service.record(cluster.grant, partName(uploadName({ id, target: name }), 1));
      await assembled();
      cluster.clock.advance(maxIdleMs);
      damage((await locateBlob(dataDir, blob.blobId)).path, 3_000_000);
    },
    async assertStored(): Promise<void> {
      const bytes = Buffer.concat(listed().map(([, { body }]) => body));
      assert.equal(shownSha256(testKeys, (await cluster.record(0, name)).blob), sha256Of(bytes));
      assert.ok((await cluster.retrieve(0, name)).equals(bytes));
    },
  };
}

for (const [kind, headers] of Object.entries({ plain: {}, encrypted: { "x-amz-server-side-encryption": "AES256" } })) {
  for (const lastBytes of [0, 1000, 200_000])
    test(`S3 file digest, ${kind}: parts in order, the last of ${lastBytes} bytes, are not hashed again`, async (t) => {
      const upload = await startUpload(headers);
      await upload.put(1);
      await upload.put(2, "sent", lastBytes);
      await upload.assembled();
      const { service } = cluster.node(0);
      const retrieve = t.mock.method(service, "retrieve");
      const add = t.mock.method(BodyHash.prototype, "add");
      assert.equal(await upload.complete(), undefined);
      assert.ok(!retrieve.mock.calls.some(({ arguments: [, name] }) => name.startsWith(allPartsPrefix)));
      assert.equal(add.mock.callCount(), 0);
      await upload.assertStored();
    });

  test(`S3 file digest, ${kind}: parts that have lain for long are hashed off the event loop`, async (t) => {
    const upload = await startUpload(headers);
    await upload.put(1);
    await upload.assembled();
    cluster.clock.advance(maxIdleMs);
    const hashedBytes = countHashedBytes(t);
    assert.equal(await upload.complete(otherNode), undefined);
    assert.ok(hashedBytes() < 10_000, `${hashedBytes()} bytes`);
    await upload.assertStored();
  });

  test(`S3 file digest, ${kind}: a part that rots while it lies for long is taken from its intact replica`, async () => {
    const upload = await startUpload(headers);
    await upload.put(1);
    await upload.damageFirstPart(0);
    assert.equal(await upload.complete(), undefined);
    const { blob } = await cluster.record(0, upload.name);
    const replicas = await replicasIn(cluster.node(0).dataDir);
    assert.ok(replicas.some(({ blobId, intact }) => blobId === blob.blobId && intact));
    await upload.assertStored();
  });

  test(`S3 file digest, ${kind}: the completion fails if a part has lain for long and rotted on all holders`, async () => {
    const upload = await startUpload(headers);
    await upload.put(1);
    for (const at of [0, 1]) await upload.damageFirstPart(at);
    assert.notEqual(await upload.complete(), undefined);
    assert.equal((await s3.request("HEAD", `/${upload.name}`)).status, 404);
  });

  test(`S3 file digest, ${kind}: it is the SHA-256 of the listed parts, in whatever order and way they came`, async () => {
    const step = fc.tuple(fc.integer({ min: 1, max: 3 }), fc.constantFrom(...ways));
    const order = fc.oneof(fc.constant([1]), fc.constant([1, 2]), fc.shuffledSubarray([1, 2, 3], { minLength: 2 }));
    const property = fc.property(order, fc.array(step, { maxLength: 2 }), async (numbers, steps) => {
      const upload = await startUpload(headers);
      for (const number of numbers) await upload.put(number);
      for (const [number, way] of steps) await upload.put(number, way);
      assert.equal(await upload.complete(), undefined);
      await upload.assertStored();
    });
    await fc.assert(property, {
      numRuns: examples(10, 30),
      examples: [
        [[1], [[1, "elsewhere"]]],
        [[1], [[2, "copied"]]],
        [[1], [[2, "omitted"]]],
      ],
    });
  });
}

test("S3 file digest: an abort releases the upload's hash", async (t) => {
  const upload = await startUpload({});
  await upload.put(1);
  const drop = t.mock.method(BodyHash.prototype, "drop");
  await s3.request("DELETE", upload.url);
  assert.equal(drop.mock.callCount(), 1);
});
