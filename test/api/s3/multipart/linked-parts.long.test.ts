import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { truncateSync } from "node:fs";
import { afterEach, test } from "node:test";
import { DepositoError } from "../../../../node/base/errors.ts";
import { type NodeId, newBlobId, type ReplicaCount } from "../../../../node/base/ids.ts";
import { partName, uploadName } from "../../../../node/catalog/model/multipart-names.ts";
import type { FileRecord } from "../../../../node/catalog/model/types.ts";
import { maxIdleMs } from "../../../../node/maintenance/disk/assembly.ts";
import { type ChecksumAlgorithm, createChecksum } from "../../../../node/s3-format/object/checksums.ts";
import { damage } from "../../../support/disk-faults.ts";
import { InProcessCluster, minFreeBytes } from "../../../support/in-process-cluster.ts";
import { locateBlob, replicaFilesIn, replicasIn } from "../../../support/replicas-on-disk.ts";
import { sha256Of } from "../../../support/sha256.ts";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";
import { S3Client, type S3Response } from "../support/s3-client.ts";

type Headers = Readonly<Record<string, string>>;

const clusterSecret = "the secret of the cluster";
const cluster = await InProcessCluster.start({ nodes: 4, clusterSecret });
const s3Clients = await Promise.all([0, 1, 2, 3].map((at) => S3Client.open(cluster, at)));
const s3 = s3Clients[0]!;
await s3.request("PUT", "/films");
afterEach(() => {
  cluster.onCall = () => undefined;
  cluster.freeBytes.clear();
  for (const at of [0, 1, 2, 3]) cluster.bringUp(at);
});

const textOf = (sizeBytes: number) => randomBytes(sizeBytes).toString("base64").slice(0, sizeBytes);
const [first, second, last] = [textOf(5 * 2 ** 20 + 1), textOf(5 * 2 ** 20 + 70_000), textOf(1000)];

/** A multipart upload that sends its parts to the nodes round-robin. */
class Upload {
  readonly key: string;
  readonly id: string;
  readonly #clients: readonly S3Client[];
  readonly #tags = new Map<number, string>();

  private constructor(key: string, id: string, through: readonly S3Client[]) {
    this.key = key;
    this.id = id;
    this.#clients = through;
  }

  static async start(
    key: string,
    parts: readonly string[],
    headers: Headers = {},
    through = s3Clients,
  ): Promise<Upload> {
    const id = uploadIdOf(await through[0]!.request("POST", `/films/${key}?uploads`, { headers }));
    const upload = new Upload(key, id, through);
    for (const [at, body] of parts.entries()) await upload.put(at + 1, { body });
    return upload;
  }

  get url(): string {
    return `/films/${this.key}?uploadId=${this.id}`;
  }

  async put(number: number, request: { readonly body?: string; readonly headers?: Headers }): Promise<void> {
    const through = this.#clients[number % this.#clients.length]!;
    const response = await through.request("PUT", `${this.url}&partNumber=${number}`, request);
    assert.equal(response.status, 200, response.text);
    this.#tags.set(number, response.headers.etag ?? elements(response.text, "ETag")[0] ?? "");
  }

  complete(headers: Headers = {}, numbers = [...this.#tags.keys()]): Promise<S3Response> {
    const parts = numbers.map((n) => `<Part><PartNumber>${n}</PartNumber><ETag>${this.#tags.get(n)}</ETag></Part>`);
    const body = `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`;
    cluster.calls.length = 0;
    return this.#clients.at(-1)!.request("POST", this.url, { headers, body });
  }

  part(number: number): Promise<FileRecord> {
    const upload = uploadName({ id: this.id, target: this.url.slice(1, this.url.indexOf("?")) });
    return cluster.node(0).service.record(cluster.grant, partName(upload, number));
  }
}

const dataDirOf = (node: NodeId) => cluster.nodes.find(({ id }) => id === node)!.dataDir;
const didSendBytes = () => cluster.calls.some(({ type }) => type === "write" || type === "pull");

/** Asserts that the object has these bytes and their SHA-256, and that every holder has an intact replica. */
async function assertStored(key: string, text: string, replicas = 2): Promise<void> {
  const { blob, holders } = await cluster.record(0, `films/${key}`);
  assert.equal(blob.sha256, sha256Of(Buffer.from(text)));
  assert.equal(holders.filter(({ state }) => state === "present").length, replicas);
  for (const { node } of holders) {
    const { path } = await locateBlob(dataDirOf(node), blob.blobId);
    const chunks = await cluster.holder(node).read(blob.blobId, { start: 0, end: blob.sizeBytes });
    assert.ok(Buffer.concat(await Array.fromAsync(chunks)).toString() === text, path);
  }
}

async function linkFolders(): Promise<ReadonlySet<string>> {
  const files = await Promise.all(cluster.nodes.map(({ dataDir }) => replicaFilesIn(dataDir)));
  return new Set(files.flat().flatMap((path) => /^.*\.links/.exec(path) ?? []));
}

test("S3 parts: completion transfers no bytes and needs no extra space, whichever nodes received the parts", async () => {
  const upload = await Upload.start("linked", [first, last, "omitted", last]);
  await upload.put(2, { body: second });
  for (const id of cluster.ids) cluster.freeBytes.set(id, minFreeBytes + 100_000);
  const completed = await upload.complete({}, [1, 2, 4]);
  assert.equal(codeOf(completed), undefined);
  assert.equal(didSendBytes(), false);
  await assertStored("linked", first + second + last);
  assert.ok((await s3.request("GET", "/films/linked?partNumber=2")).text === second);
  const across = { range: `bytes=${first.length - 2}-${first.length + 1}` };
  assert.equal(
    (await s3.request("GET", "/films/linked", { headers: across })).text,
    first.slice(-2) + second.slice(0, 2),
  );
  assert.deepEqual(elements((await upload.complete({}, [1, 2, 4])).text, "ETag"), elements(completed.text, "ETag"));
  for (const { dataDir } of cluster.nodes) assert.ok((await replicasIn(dataDir)).every(({ intact }) => intact));
});

test("S3 parts: a linked object can be copied, and pulled by another node", async () => {
  await (await Upload.start("source", [first, last])).complete();
  await s3.request("PUT", "/films/copy", { headers: { "x-amz-copy-source": "films/source" } });
  await assertStored("copy", first + last);
  const { blob, holders } = await cluster.record(0, "films/source");
  const other = cluster.nodes.find(({ id }) => holders.every(({ node }) => node !== id))!;
  await other.holder.pull(holders[0]!.node, blob);
  assert.ok((await replicasIn(other.dataDir)).some(({ blobId, intact }) => blobId === blob.blobId && intact));
});

test("S3 parts: parts copied from ranges are linked too", async () => {
  await s3Clients[2]!.request("PUT", "/films/whole", { body: first });
  const upload = await Upload.start("of-copies", []);
  const source = { "x-amz-copy-source": "films/whole" };
  await upload.put(1, { headers: { ...source, "x-amz-copy-source-range": `bytes=1-${first.length - 1}` } });
  await upload.put(2, { headers: { ...source, "x-amz-copy-source-range": "bytes=0-9" } });
  await upload.complete();
  assert.equal(didSendBytes(), false);
  await assertStored("of-copies", first.slice(1) + first.slice(0, 10));
});

test("S3 parts: a part copied from a whole object on that object's holders is joined with parts on other nodes", async () => {
  await s3Clients[2]!.request("PUT", "/films/single", {
    body: first,
    headers: { "x-amz-storage-class": "REPLICAS_1" },
  });
  const upload = await Upload.start("of-whole", []);
  await upload.put(1, { headers: { "x-amz-copy-source": "films/single" } });
  await upload.put(2, { body: last });
  await upload.complete();
  await assertStored("of-whole", first + last);
});

for (const replicas of [1, 3])
  test(`S3 parts: an object with a replica count of ${replicas} is linked`, async () => {
    const upload = await Upload.start(`count-${replicas}`, [first, last], {
      "x-amz-storage-class": `REPLICAS_${replicas}`,
    });
    await upload.complete();
    assert.equal(didSendBytes(), false);
    await assertStored(upload.key, first + last, replicas);
  });

test("S3 parts: an object whose replica count comes from a folder rule is linked", async () => {
  await cluster.node(0).service.rules.set(cluster.grant, "films/valuable/", { replicas: 3 as ReplicaCount });
  await (await Upload.start("valuable/film", [first, last])).complete();
  assert.equal(didSendBytes(), false);
  await assertStored("valuable/film", first + last, 3);
});

function checksumOf(algorithm: ChecksumAlgorithm, text: string): string {
  const running = createChecksum(algorithm);
  running.update(Buffer.from(text));
  return running.digest().toString("base64");
}

for (const algorithm of ["crc32", "crc32c", "crc64nvme"] as const)
  test(`S3 parts: the full-object ${algorithm} is derived from the part checksums, and a wrong one is refused`, async () => {
    const headers = { "x-amz-checksum-algorithm": algorithm, "x-amz-checksum-type": "FULL_OBJECT" };
    const upload = await Upload.start(algorithm, [first, last], headers);
    const field = `x-amz-checksum-${algorithm}`;
    assert.equal(codeOf(await upload.complete({ [field]: checksumOf(algorithm, first) })), "BadDigest");
    const { text } = await upload.complete({ [field]: checksumOf(algorithm, first + last) });
    assert.deepEqual(elements(text, `Checksum${algorithm.toUpperCase()}`), [checksumOf(algorithm, first + last)]);
    assert.equal(didSendBytes(), false);
  });

test("S3 parts: a checksum that is first specified at completion is computed from the bytes", async () => {
  const upload = await Upload.start("late-checksum", [first, last]);
  assert.equal(codeOf(await upload.complete({ "x-amz-checksum-crc32": checksumOf("crc32", first) })), "BadDigest");
  assert.equal(codeOf(await upload.complete({ "x-amz-checksum-crc32": checksumOf("crc32", first + last) })), undefined);
  await assertStored("late-checksum", first + last);
});

for (const which of [0, 1])
  test(`S3 parts: if holder ${which} has a damaged part that lay for long, every replica is written from the intact copy`, async () => {
    const before = await linkFolders();
    const upload = await Upload.start(`damaged-${which}`, [first, last]);
    const { blob, holders } = await upload.part(1);
    await cluster.settle();
    cluster.clock.advance(maxIdleMs);
    damage((await locateBlob(dataDirOf(holders[which]!.node), blob.blobId)).path, 3_000_000);
    assert.equal(codeOf(await upload.complete()), undefined);
    await assertStored(upload.key, first + last);
    assert.deepEqual(await linkFolders(), before);
  });

test("S3 parts: a part whose file was truncated after its assembly is not linked", async () => {
  const upload = await Upload.start("truncated", [first, last]);
  const { blob, holders } = await upload.part(1);
  const { node } = holders[0]!;
  // Linking once waits for the holder's assembly.
  const request = { blobId: newBlobId(), parts: [blob, (await upload.part(2)).blob], hashes: false };
  await (await cluster.holder(node).linkParts(request, new AbortController().signal)).abort();
  truncateSync((await locateBlob(dataDirOf(node), blob.blobId)).path, 3_000_000);
  assert.equal(codeOf(await upload.complete()), undefined);
  await assertStored(upload.key, first + last);
});

test("S3 parts: if a holder was down for one part, the object still gets its full replica count", async () => {
  const upload = await Upload.start("interrupted", [first], {}, [s3]);
  const { holders } = await upload.part(1);
  const down = cluster.ids.indexOf(holders.find(({ node }) => node !== cluster.ids[0])!.node);
  cluster.takeDown(down);
  await upload.put(2, { body: last });
  cluster.bringUp(down);
  await upload.complete();
  await assertStored("interrupted", first + last);
});

test("S3 parts: if a holder fails to commit, another node pulls the object", async () => {
  const upload = await Upload.start("failed-commit", [first, last]);
  const { holders } = await upload.part(1);
  cluster.onCall = ({ type, to }) => {
    if (type === "commit" && to === holders[0]?.node) throw new DepositoError("peer-unreachable", "it is gone");
  };
  assert.equal(codeOf(await upload.complete()), undefined);
  await assertStored("failed-commit", first + last);
});

test("S3 parts: an abort during completion leaves no object and no links", async () => {
  const before = await linkFolders();
  const upload = await Upload.start("aborted", [first, last]);
  let aborted: Promise<S3Response> | undefined;
  cluster.onCall = async ({ type }) => {
    if (type === "commit") await (aborted ??= s3.request("DELETE", upload.url));
  };
  assert.equal(codeOf(await upload.complete()), "NoSuchUpload");
  assert.equal((await s3.request("HEAD", "/films/aborted")).status, 404);
  assert.deepEqual(await linkFolders(), before);
});
