import assert from "node:assert/strict";
import { test } from "node:test";
import { visitFolder } from "../../../client/base/folder-links.ts";
import { nodeOfUpload, type UploadId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import { grantOf } from "../../support/grants.ts";
import { chunksOf, InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });
const { service, replication } = cluster.node(0);
const wanted = { kind: "upload", folder: "inbox/", expiresInSeconds: 86_400, limitBytes: 30_000 } as const;
const [pauseMs, abandonMs] = [10_000, 120_000];
const [busy, gone] = [{ code: "too-many-requests" }, { code: "upload-not-found" }];

/** Makes a link, and returns a function that begins an upload through it. */
async function newLink() {
  const { keyId: clientId, secretHash } = (await service.folderLinks.create(cluster.grant, wanted)).link;
  const uploads = cluster.uploadsAt(0);
  return async (sizeBytes = 24_000) => {
    const name = parseFileName(`${visitFolder("inbox/")}film`);
    const file = { name, sizeBytes, sha256: undefined, contentType: undefined };
    const terms = { replicas: undefined, preconditions: noPreconditions, metadata: "" };
    const { uploadId } = await uploads.create({ clientId, owner: cluster.client, ...file, ...terms });
    const key = { clientId, uploadId: uploadId as UploadId };
    const stream = (offset: number, bytes: AsyncIterable<Uint8Array>) =>
      uploads.append(key, { offset, checksum: undefined, bytes, provenBy: secretFingerprint(secretHash) });
    const send = (from: number, to = sizeBytes) => stream(from, chunksOf(Buffer.alloc(to - from)));
    const grant = grantOf(replication.catalog, clientId);
    // All resumable uploads of a link are on one node, and only that node knows their claims.
    const at = cluster.nodes.findIndex(({ id }) => id === nodeOfUpload(key.uploadId));
    const sendWhole = () => cluster.deposit(at, name, Buffer.alloc(sizeBytes), { grant, replicas: undefined });
    return { stream, send, sendWhole, offset: async () => (await uploads.status(key)).offset };
  };
}

test("Link uploads: an abandoned upload is deleted only when a live one needs its room", async () => {
  const begin = await newLink();
  const abandoned = await begin();
  await abandoned.send(0, 19_000);
  cluster.clock.advance(abandonMs);
  await (await begin(5000)).send(0);
  assert.equal(await abandoned.offset(), 19_000);
  assert.equal((await (await begin()).send(0)).end?.type, "deposited");
  await assert.rejects(abandoned.offset(), gone);
});

test("Link uploads: a paused upload loses its turn, but keeps its bytes", async () => {
  const begin = await newLink();
  const [first, second] = [await begin(), await begin()];
  await first.send(0, 19_000);
  await assert.rejects(second.send(0, 1000), busy);
  cluster.clock.advance(pauseMs);
  await second.send(0, 1000);
  await assert.rejects(first.send(19_000), busy);
  cluster.clock.advance(pauseMs);
  assert.equal((await first.send(19_000)).end?.type, "deposited");
  await assert.rejects(second.send(1000), { code: "not-enough-space" });
});

test("Link uploads: neither a slow upload nor one that waits for its turn is deleted for another", async () => {
  const begin = await newLink();
  const [waiting, slow, other] = [await begin(), await begin(), await begin()];
  await waiting.send(0, 19_000);
  cluster.clock.advance(pauseMs);
  const [started, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* stalled() {
    yield Buffer.alloc(1000);
    started.resolve();
    await resumed.promise;
  }
  const sent = slow.stream(0, stalled());
  await started.promise;
  cluster.clock.advance(abandonMs);
  await assert.rejects(waiting.send(19_000), busy);
  await assert.rejects(other.send(0), busy);
  await assert.rejects(other.sendWhole(), busy);
  resumed.resolve();
  await sent;
  assert.equal((await slow.send(1000)).end?.type, "deposited");
  assert.equal(await waiting.offset(), 19_000);
});

test("Link uploads: paused uploads cannot pile up beyond twice the limit", async () => {
  const begin = await newLink();
  for (let count = 0; count < 2; count++) {
    await (await begin()).send(0, 23_000);
    cluster.clock.advance(pauseMs);
  }
  const third = await begin();
  await assert.rejects(third.send(0), busy);
  cluster.clock.advance(abandonMs);
  assert.equal((await third.send(0)).end?.type, "deposited");
});

test("Link uploads: nor can those that wait for their turn, and the one that is refused for them lets them pass", async () => {
  const begin = await newLink();
  const [first, second, third, small] = [await begin(), await begin(), await begin(), await begin(7000)];
  for (const upload of [first, second]) {
    await upload.send(0, 23_000);
    cluster.clock.advance(pauseMs);
  }
  await small.send(0, 1);
  cluster.clock.advance(pauseMs / 2);
  await assert.rejects(third.send(0, 23_000), busy);
  for (const upload of [first, second]) await assert.rejects(upload.send(23_000), busy);
  cluster.clock.advance(pauseMs / 2);
  await assert.rejects(third.send(0, 23_000), busy);
  assert.equal((await first.send(23_000)).end?.type, "deposited");
});
