import assert from "node:assert/strict";
import { test } from "node:test";
import { crcScheme, digestOf, matchesDigest, schemeOf } from "../../../node/base/hash/blob-digest.ts";
import { type BlobId, newBlobId } from "../../../node/base/ids.ts";
import { partName, uploadName } from "../../../node/catalog/model/multipart-names.ts";
import { FileKey } from "../../../node/encryption/file-key.ts";
import { checkReplica } from "../../../node/maintenance/replica-check.ts";
import { headerBytes } from "../../support/encoded-replica.ts";
import { collect, InProcessCluster, someBytes, type TestDeposit } from "../../support/in-process-cluster.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";
import { sha256Of } from "../../support/sha256.ts";
import { testKey } from "../../support/test-keys.ts";

const cluster = await InProcessCluster.start({ nodes: 2 });
const encryption = { kind: "s3", key: testKey } as const;
const upload = uploadName({ id: "a".repeat(22), target: "films/a" });
await cluster.deposit(0, "unused", Buffer.from("{}"), { name: upload });
const asPart: TestDeposit = {
  name: partName(upload, 1),
  completes: { name: upload, partsBytes: 0 },
  version: { isNew: true },
};
const store = async (bytes: Buffer, request: TestDeposit) =>
  (await cluster.deposit(0, "a", bytes, request)).record.blob;

test("CRC digest: its stored form is the marker, the hash of the blob id, and the CRC-64/NVME", () => {
  const blobId = "00000000-0000-4000-8000-000000000000" as BlobId;
  const expected = `6465706f7369746f3a637263${sha256Of(Buffer.from(blobId)).slice(0, 24)}ae8b14860a799888`;
  assert.equal(digestOf(Buffer.from("123456789"), crcScheme(blobId)), expected);
});

// In a segment, in a file that is pulled whole, and in one that is streamed.
for (const [kind, request] of [
  ["a part", asPart],
  ["an encrypted part", { ...asPart, encryption }],
  ["an encrypted file", { encryption }],
] as const)
  for (const sizeBytes of [100_000, 300_000, 2_200_000])
    test(`CRC digest: a flipped byte in ${kind} of ${sizeBytes} bytes is found and healed`, async () => {
      const blob = await store(someBytes(sizeBytes), request);
      const { id, holder, dataDir } = cluster.node(0);
      const condition = () => checkReplica(holder, blob, async () => true);
      assert.deepEqual([schemeOf(blob.sha256).algorithm, await condition()], ["crc64nvme", "sound"]);
      flipReplicaByte(await locateBlob(dataDir, blob.blobId), headerBytes + 70_000);
      assert.equal(await condition(), "damaged");
      // A pull from the node itself ignores the blocks' checksums, so only the digest can refuse it.
      await assert.rejects(holder.pull(id, blob), { code: "blob-damaged" });
      await holder.pull(cluster.node(1).id, blob);
      assert.equal(await condition(), "sound");
    });

test("CRC digest: a part is replaced by other bytes with the same CRC", async () => {
  const [one, other] = [Buffer.alloc(100_000), Buffer.alloc(100_000)];
  other.write("6b9397585326d93401", "hex"); // the CRC's polynomial
  const [before, after] = [await store(one, asPart), await store(other, asPart)];
  assert.ok(matchesDigest(other, before.sha256));
  assert.notEqual(after.sha256, before.sha256);
  assert.ok(other.equals(await collect(await cluster.node(0).holder.read(after.blobId, { start: 0, end: 100_000 }))));
});

test("CRC digest: a client cannot declare one", async () => {
  const bytes = someBytes(100_000);
  const declaredSha256 = digestOf(bytes, crcScheme(newBlobId()));
  for (const request of [{}, asPart, { encryption }])
    await assert.rejects(store(bytes, { ...request, declaredSha256 }), { code: "digest-mismatch" });
});

test("CRC digest: a copy that passes through the coordinator keeps it", async () => {
  const { blobId, sizeBytes, sha256, seal } = await store(someBytes(100_000), { encryption });
  const sealed = await collect(await cluster.node(0).holder.read(blobId, { start: 0, end: sizeBytes }));
  const { record } = await cluster.deposit(0, "copy", sealed, { seal, declaredSha256: sha256 });
  assert.equal(record.blob.sha256, sha256);
});

test("CRC digest: a part under a customer's key keeps the SHA-256 from which its object's digest is derived", async () => {
  const [key, bytes] = [new FileKey(Buffer.alloc(32, 7)), someBytes(100_000)];
  const { seal } = await store(bytes, { ...asPart, encryption: { kind: "customer", key } });
  assert.equal(seal?.sha256, key.mask(sha256Of(bytes)));
});
