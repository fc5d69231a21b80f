import assert from "node:assert/strict";
import { test } from "node:test";
import { newBlobId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { sizeOf } from "../../../node/catalog/model/seal.ts";
import { shownAttributes, shownSha256 } from "../../../node/encryption/digests.ts";
import { FileKey } from "../../../node/encryption/file-key.ts";
import { hasDigest } from "../../support/encoded-replica.ts";
import { collect, InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";
import { testKey, testKeys } from "../../support/test-keys.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });
const encryption = { kind: "s3", key: testKey } as const;
const retrievalOf = (name: string) => cluster.node(1).service.retrieve(cluster.grant, parseFileName(name));
const { signal } = new AbortController();

for (const sizeBytes of [0, 100, 65_536, 65_537, 2_500_000])
  for (const declaredBytes of [sizeBytes, undefined]) {
    test(`Encrypted deposit: ${sizeBytes} bytes, declared as ${declaredBytes}, come back through every node`, async () => {
      const [name, bytes] = [`file-${sizeBytes}-${declaredBytes}`, someBytes(sizeBytes)];
      const { record } = await cluster.deposit(0, name, bytes, { encryption, declaredBytes });
      assert.deepEqual([sizeOf(record), shownSha256(testKeys, record.blob)], [sizeBytes, sha256Of(bytes)]);
      for (const at of [0, 1, 2]) assert.ok((await cluster.retrieve(at, name)).equals(bytes));
      const stored = await collect(
        (await retrievalOf(name)).readBlob({ start: 0, end: record.blob.sizeBytes }, signal),
      );
      assert.ok(hasDigest(stored, record.blob.sha256));
      assert.ok(sizeBytes === 0 || !stored.includes(bytes.subarray(0, 32)));
    });
  }

test("Encrypted deposit: the record holds no digest of the plain bytes, and readers get them all", async () => {
  const bytes = someBytes(100);
  const attributes = {
    s3Tag: "0123456789abcdef0123456789abcdef-2",
    checksum: { algorithm: "crc32", value: "AAECAw==-2", of: "parts" },
    partChecksums: "BAUGBwgJCgs=",
  } as const;
  const { record } = await cluster.deposit(0, "digests", bytes, { encryption, attributes });
  for (const digest of [sha256Of(bytes).slice(0, 32), "0123456789abcdef", "AAECAw", "BAUGBwgJCgs"])
    assert.ok(!JSON.stringify(record).includes(digest), digest);
  assert.deepEqual(shownAttributes(testKeys, record), attributes);
});

test("Encrypted deposit: equal bytes are unchanged only if they are encrypted alike", async () => {
  const bytes = someBytes(100);
  const outcomes = [];
  for (const each of [undefined, encryption, encryption, { kind: "kms", key: testKey } as const, undefined])
    outcomes.push((await cluster.deposit(0, "again", bytes, { encryption: each })).outcome);
  assert.deepEqual(outcomes, ["created", "replaced", "unchanged", "replaced", "replaced"]);
});

test("Encrypted deposit: equal bytes with equal checksums are unchanged", async () => {
  const attributes = {
    checksum: { algorithm: "crc32", value: "AAECAw==", of: "bytes" },
    partChecksums: "BAUGBw==",
  } as const;
  const deposit = () => cluster.deposit(0, "checked", Buffer.from("same"), { encryption, attributes });
  assert.deepEqual([(await deposit()).outcome, (await deposit()).outcome], ["created", "unchanged"]);
});

test("Encrypted deposit: a wrong declared digest stores nothing", async () => {
  const request = { encryption, declaredSha256: sha256Of(someBytes(1)) };
  await assert.rejects(cluster.deposit(0, "wrong", someBytes(300_000), request), { code: "digest-mismatch" });
  await assert.rejects(cluster.record(0, "wrong"), { code: "file-not-found" });
});

test("Encrypted deposit: holders do not copy a plain source", async () => {
  const bytes = someBytes(300_000);
  const { record: copySource } = await cluster.deposit(0, "plain", bytes);
  const { record } = await cluster.deposit(0, "copy", bytes, { encryption, reusable: { copySource } });
  assert.notEqual(record.blob.sha256, copySource.blob.sha256);
  assert.ok((await cluster.retrieve(2, "copy")).equals(bytes));
});

test("Encrypted deposit: only the customer's key reads its file", async () => {
  const [key, bytes] = [new FileKey(Buffer.alloc(32, 7)), someBytes(100)];
  await cluster.deposit(0, "customer", bytes, { encryption: { kind: "customer", key } });
  await assert.rejects(cluster.retrieve(1, "customer"), { code: "customer-key-needed" });
  const retrieval = await retrievalOf("customer");
  assert.throws(() => retrieval.withKey(testKey), { code: "wrong-customer-key" });
  assert.ok((await collect(retrieval.withKey(key).read({ start: 0, end: 100 }, signal))).equals(bytes));
});

test("Encrypted deposit: if encryption is turned on meanwhile, a second attempt encrypts under another blob id", async () => {
  const own = await InProcessCluster.start({ nodes: 3 });
  const bytes = someBytes(100);
  async function* body() {
    await own.node(0).service.setStoreSettings({ encryption: "s3" }, {});
    yield bytes;
  }
  const blobId = newBlobId(systemRandom);
  const { record } = await own.deposit(1, "late", bytes, { body: body(), blobId, confirm: async () => undefined });
  assert.equal(record.blob.seal?.kind, "s3");
  assert.notEqual(record.blob.blobId, blobId, "a late write of the first attempt would replace a replica");
});
