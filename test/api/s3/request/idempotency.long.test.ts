import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { DepositoError } from "../../../../node/base/errors.ts";
import { allPartsPrefix } from "../../../../node/catalog/model/multipart-names.ts";
import { codeOf, uploadIdOf } from "../support/responses.ts";
import { S3Client } from "../support/s3-client.ts";
import { startS3Nodes } from "../support/start-server.ts";

const cluster = await startS3Nodes(3);
const s3Clients = [await S3Client.open(cluster, 0), await S3Client.open(cluster, 1)] as const;
await s3Clients[0].request("PUT", "/photos");

async function requestOk(at: 0 | 1, ...request: Parameters<S3Client["request"]>) {
  const response = await s3Clients[at].request(...request);
  assert.equal(response.status, 200, response.text);
  return response;
}

/** Marks a request as a second attempt, as an SDK does. */
function retried<T extends { readonly headers: Readonly<Record<string, string>> }>(request: T): T {
  return { ...request, headers: { ...request.headers, "amz-sdk-request": "ttl=20261220T101500Z; attempt=2; max=3" } };
}

for (const [size, bytes] of [
  ["small", "first"],
  ["large", "first ".repeat(20_000)],
] as const)
  test(`S3: an SDK retry of a ${size} PutObject after a lost response does not undo a later write`, async () => {
    const headers = { "amz-sdk-invocation-id": randomUUID(), "x-amz-checksum-algorithm": "CRC32" };
    const first = await requestOk(0, "PUT", `/photos/${size}`, { headers, body: bytes });
    await requestOk(0, "PUT", `/photos/${size}`, { body: "newer" });
    const again = await requestOk(1, "PUT", `/photos/${size}`, retried({ headers, body: bytes }));
    for (const field of ["etag", "x-amz-checksum-crc32"]) assert.equal(again.headers[field], first.headers[field]);
    assert.equal((await requestOk(1, "GET", `/photos/${size}`)).text, "newer");
  });

test("S3: an SDK retry of CopyObject does not undo a later write", async () => {
  await requestOk(0, "PUT", "/photos/source", { body: "source" });
  const headers = { "amz-sdk-invocation-id": randomUUID(), "x-amz-copy-source": "/photos/source" };
  await requestOk(0, "PUT", "/photos/copy", { headers });
  await requestOk(0, "PUT", "/photos/copy", { body: "newer" });
  await requestOk(1, "PUT", "/photos/copy", retried({ headers }));
  assert.equal((await requestOk(1, "GET", "/photos/copy")).text, "newer");
});

test("S3: an SDK retry of DeleteObject does not delete a later write", async () => {
  const request = { headers: { "amz-sdk-invocation-id": randomUUID() } };
  await requestOk(0, "PUT", "/photos/gone", { body: "first" });
  assert.equal((await s3Clients[0].request("DELETE", "/photos/gone", request)).status, 204);
  await requestOk(0, "PUT", "/photos/gone", { body: "newer" });
  assert.equal((await s3Clients[1].request("DELETE", "/photos/gone", retried(request))).status, 204);
  assert.equal((await requestOk(1, "GET", "/photos/gone")).text, "newer");
});

test("S3: an SDK retry of CopyObject keeps the first copy, even if the source has changed", async () => {
  await requestOk(0, "PUT", "/photos/changing", { body: "source" });
  const headers = { "amz-sdk-invocation-id": randomUUID(), "x-amz-copy-source": "/photos/changing" };
  await requestOk(0, "PUT", "/photos/early-copy", { headers });
  await requestOk(0, "PUT", "/photos/changing", { body: "other bytes" });
  await requestOk(1, "PUT", "/photos/early-copy", retried({ headers }));
  assert.equal((await requestOk(1, "GET", "/photos/early-copy")).text, "source");
});

test("S3: a retried PutObject returns the stored response, even if the object and its bucket are gone", async () => {
  await cluster.deposit(0, "queue/first", Buffer.from("first"));
  const request = { headers: { "amz-sdk-invocation-id": randomUUID() }, body: "job" };
  const first = await requestOk(0, "PUT", "/queue/job", request);
  for (const key of ["first", "job"]) assert.equal((await s3Clients[0].request("DELETE", `/queue/${key}`)).status, 204);
  assert.equal((await requestOk(1, "PUT", "/queue/job", retried(request))).headers.etag, first.headers.etag);
  assert.equal(
    (await s3Clients[1].request("PUT", "/queue/job", { body: "job" })).status,
    404,
    "the bucket does not exist",
  );
});

test("S3: deleting a bucket's last object can be retried", async () => {
  const body = "<Delete><Object><Key>last</Key></Object></Delete>";
  for (const [method, url, status] of [
    ["DELETE", "/unmarked/last", 204],
    ["POST", "/unmarked?delete", 200],
  ] as const) {
    await cluster.deposit(0, "unmarked/last", Buffer.from("last"));
    const request = { headers: { "amz-sdk-invocation-id": randomUUID() }, ...(method === "POST" ? { body } : {}) };
    for (const [at, each] of [request, retried(request)].entries())
      assert.equal((await s3Clients[at]?.request(method, url, each))?.status, status, method);
    const fresh = await s3Clients[1].request(method, url, method === "POST" ? { body } : {});
    assert.equal(fresh?.status, 404, "the bucket does not exist");
  }
});

for (const condition of [{}, { "if-none-match": "*" }] as readonly Record<string, string>[])
  test(`S3: a completion that failed after storing the object is idempotent (${JSON.stringify(condition)})`, async (t) => {
    const url = `/photos/parts${Object.keys(condition).length}`;
    const id = uploadIdOf(await requestOk(0, "POST", `${url}?uploads`));
    const part = await requestOk(0, "PUT", `${url}?partNumber=1&uploadId=${id}`, { body: "part" });
    const named = `<Part><PartNumber>1</PartNumber><ETag>${part.headers.etag}</ETag></Part>`;
    const body = `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>`;
    const complete = (at: 0 | 1) =>
      s3Clients[at].request("POST", `${url}?uploadId=${id}`, { headers: condition, body });
    const removal = t.mock.method(cluster.node(0).service, "changeBatch", () =>
      Promise.reject(new DepositoError("no-quorum", "the node was cut off")),
    );
    assert.equal((await complete(0))?.status, 503);
    removal.mock.restore();
    await requestOk(0, "PUT", url, { body: "newer" });
    for (let attempt = 1; attempt <= 2; attempt++) assert.equal((await complete(1))?.status, 200);
    assert.equal((await requestOk(1, "GET", url)).text, "newer");
    assert.doesNotMatch((await requestOk(1, "GET", "/photos?uploads")).text, /<UploadId>./);
  });

test("S3: a completion refused because of an existing object succeeds once that object is deleted", async () => {
  const id = uploadIdOf(await requestOk(0, "POST", "/photos/refused?uploads"));
  const part = await requestOk(0, "PUT", `/photos/refused?partNumber=1&uploadId=${id}`, { body: "part" });
  const named = `<Part><PartNumber>1</PartNumber><ETag>${part.headers.etag}</ETag></Part>`;
  const body = `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>`;
  const complete = () =>
    s3Clients[0].request("POST", `/photos/refused?uploadId=${id}`, { headers: { "if-none-match": "*" }, body });
  await requestOk(0, "PUT", "/photos/refused", { body: "other" });
  assert.equal((await complete())?.status, 412);
  await s3Clients[0].request("DELETE", "/photos/refused");
  assert.equal((await complete())?.status, 200);
  assert.equal((await requestOk(1, "GET", "/photos/refused")).text, "part");
});

// Forked processes generate the same invocation ids, because they inherit the AWS SDK for C++'s generator state.

/** No header identifies the body, which is how SDKs send it over TLS. */
const unsigned = { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
const sizes = [10, 100_000];

for (const attempt of [{}, { "amz-sdk-request": "attempt=1" }] as readonly Record<string, string>[])
  for (const sent of [{}, unsigned] as readonly Record<string, string>[])
    test(`S3: a write by another process with the same invocation id takes effect (${JSON.stringify({ ...attempt, ...sent })})`, async () => {
      const headers = { "amz-sdk-invocation-id": randomUUID(), ...attempt, ...sent };
      for (const size of sizes)
        for (const body of ["a", "b", "a"].map((letter) => letter.repeat(size))) {
          await requestOk(0, "PUT", "/photos/state", { headers, body });
          assert.equal((await requestOk(1, "GET", "/photos/state")).text, body);
        }
    });

for (const sizeBytes of sizes)
  test(`S3: a different body takes effect even if it is marked as a retry (${sizeBytes} bytes)`, async () => {
    for (const sent of [{}, unsigned] as readonly Record<string, string>[]) {
      const headers = { "amz-sdk-invocation-id": randomUUID(), ...sent };
      await requestOk(0, "PUT", "/photos/later", { headers, body: "a".repeat(sizeBytes) });
      const body = "b".repeat(sizeBytes);
      await requestOk(1, "PUT", "/photos/later", retried({ headers, body }));
      assert.equal((await requestOk(0, "GET", "/photos/later")).text, body);
    }
  });

for (const sizeBytes of sizes)
  test(`S3: a retry with an unsigned payload is recognized by its content (${sizeBytes} bytes)`, async () => {
    const headers = { "amz-sdk-invocation-id": randomUUID(), ...unsigned, "if-none-match": "*" };
    const request = { headers, body: "a".repeat(sizeBytes) };
    const first = await requestOk(0, "PUT", `/photos/unsigned-${sizeBytes}`, request);
    const again = await requestOk(1, "PUT", `/photos/unsigned-${sizeBytes}`, retried(request));
    assert.equal(again.headers.etag, first.headers.etag);
    await requestOk(0, "PUT", `/photos/unsigned-${sizeBytes}`, { body: "newer" });
    await requestOk(1, "PUT", `/photos/unsigned-${sizeBytes}`, retried(request));
    assert.equal((await requestOk(0, "GET", `/photos/unsigned-${sizeBytes}`)).text, "newer");
    const other = retried({ headers, body: "b".repeat(sizeBytes) });
    assert.equal((await s3Clients[1].request("PUT", `/photos/unsigned-${sizeBytes}`, other)).status, 412);
  });

test("S3: deletions, copies and tags by another process with the same invocation id take effect", async () => {
  const headers = { "amz-sdk-invocation-id": randomUUID(), "amz-sdk-request": "attempt=1" };
  const body = "<Delete><Object><Key>lock</Key></Object></Delete>";
  for (const [method, url, request] of [
    ["DELETE", "/photos/lock", { headers }],
    ["POST", "/photos?delete", { headers, body }],
  ] as const)
    for (const content of ["first", "second", "third"]) {
      await requestOk(0, "PUT", "/photos/lock", { body: content });
      await s3Clients[1].request(method, url, request);
      assert.equal((await s3Clients[0].request("GET", "/photos/lock")).status, 404, `${method} of the ${content}`);
    }
  for (const content of ["first", "second"]) {
    await requestOk(0, "PUT", "/photos/original", { body: content });
    await requestOk(1, "PUT", "/photos/copied", { headers: { ...headers, "x-amz-copy-source": "/photos/original" } });
    assert.equal((await requestOk(0, "GET", "/photos/copied")).text, content);
  }
  for (const value of ["1", "2", "1"]) {
    const tags = `<Tagging><TagSet><Tag><Key>at</Key><Value>${value}</Value></Tag></TagSet></Tagging>`;
    await requestOk(0, "PUT", "/photos/original?tagging", { headers, body: tags });
    assert.match((await requestOk(1, "GET", "/photos/original?tagging")).text, new RegExp(`<Value>${value}</Value>`));
  }
});

test("S3: each of 70 identical deletions takes effect, although they share one invocation id", async () => {
  const request = { headers: { "amz-sdk-invocation-id": "of a program that never changes it" } };
  for (let at = 0; at < 70; at++) {
    await requestOk(0, "PUT", "/photos/same", { body: String(at) });
    await s3Clients[0].request("DELETE", "/photos/same", request);
    assert.equal((await s3Clients[1].request("GET", "/photos/same")).status, 404, String(at));
  }
});

test("S3: a completion that lists different parts is not treated as a retry", async () => {
  const url = "/photos/other-parts";
  const id = uploadIdOf(await requestOk(0, "POST", `${url}?uploads`));
  const put = (number: number) =>
    requestOk(0, "PUT", `${url}?partNumber=${number}&uploadId=${id}`, { body: `${number}` });
  const tags = [(await put(1)).headers.etag, (await put(2)).headers.etag];
  const complete = (number: number) => {
    const named = `<Part><PartNumber>${number}</PartNumber><ETag>${tags[number - 1]}</ETag></Part>`;
    const body = `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>`;
    return s3Clients[0].request("POST", `${url}?uploadId=${id}`, { body });
  };
  assert.deepEqual([(await complete(1))?.status, (await complete(1))?.status], [200, 200]);
  const other = await complete(2);
  assert.deepEqual([other.status, codeOf(other)], [404, "NoSuchUpload"]);
});

test("S3: a part that arrives after its upload was aborted leaves nothing behind, even if its node then loses quorum", async (t) => {
  const id = uploadIdOf(await requestOk(0, "POST", "/photos/aborted?uploads"));
  const [arrived, resume] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  cluster.onCall = async ({ type }) => {
    if (type !== "store") return;
    arrived.resolve();
    await resume.promise;
  };
  const sent = s3Clients[0].request("PUT", `/photos/aborted?partNumber=1&uploadId=${id}`, { body: "late" });
  await arrived.promise;
  assert.equal((await s3Clients[1].request("DELETE", `/photos/aborted?uploadId=${id}`)).status, 204);
  const cutOff = () => Promise.reject(new DepositoError("no-quorum", "the node was cut off"));
  const removal = t.mock.method(cluster.node(0).service, "changeBatch", cutOff);
  resume.resolve();
  const response = await sent;
  removal.mock.restore();
  cluster.onCall = () => undefined;
  assert.deepEqual([response.status, codeOf(response)], [404, "NoSuchUpload"]);
  const all = {
    grant: cluster.grant,
    prefix: allPartsPrefix,
    delimiter: undefined,
    after: undefined,
    limit: 1000,
    withHidden: true,
  };
  assert.deepEqual(
    (await cluster.node(1).service.list(all)).records.filter(({ name }) => name.includes(id)),
    [],
  );
});

test("S3: an SDK retry of a version's legal hold or tags does not undo a later change", async () => {
  await requestOk(0, "PUT", "/locked", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const made = await requestOk(0, "PUT", "/locked/file", { body: "held" });
  const version = `/locked/file?versionId=${String(made.headers["x-amz-version-id"])}`;
  const hold = (status: string) => `<LegalHold><Status>${status}</Status></LegalHold>`;
  const tags = (value: string) => `<Tagging><TagSet><Tag><Key>is</Key><Value>${value}</Value></Tag></TagSet></Tagging>`;
  for (const [path, first, newer, expected] of [
    [`${version}&legal-hold`, hold("OFF"), hold("ON"), "<Status>ON<"],
    [`${version}&tagging`, tags("old"), tags("new"), "<Value>new<"],
  ] as const) {
    const request = { headers: { "amz-sdk-invocation-id": randomUUID() }, body: first };
    await requestOk(0, "PUT", path, request);
    await requestOk(0, "PUT", path, { body: newer });
    await requestOk(1, "PUT", path, retried(request));
    assert.ok((await requestOk(1, "GET", path)).text.includes(expected), path);
  }
});

test("S3: an SDK retry of a bucket setting does not undo a later change", async () => {
  const versioning = (status: string) =>
    `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;
  const days = (count: number) =>
    `<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration><Days>${count}</Days></Expiration></Rule></LifecycleConfiguration>`;
  const acl = (canned: string) => ({ headers: { "x-amz-acl": canned } });
  await requestOk(0, "PUT", "/settled");
  await requestOk(0, "PUT", "/settled?versioning", { body: versioning("Enabled") });
  for (const [query, first, newer] of [
    ["versioning", { body: versioning("Suspended") }, { body: versioning("Enabled") }],
    ["lifecycle", { body: days(1) }, { body: days(30) }],
    ["acl", acl("public-read"), acl("private")],
  ] as const) {
    const url = `/settled?${query}`;
    const request = {
      ...first,
      headers: { "amz-sdk-invocation-id": randomUUID(), ...("headers" in first && first.headers) },
    };
    await requestOk(0, "PUT", url, request);
    await requestOk(0, "PUT", url, newer);
    const expected = (await requestOk(1, "GET", url)).text;
    await requestOk(1, "PUT", url, retried(request));
    assert.equal((await requestOk(1, "GET", url)).text, expected, query);
  }
});

test("S3: an SDK retry of DeleteBucket does not delete a recreated bucket", async () => {
  const request = { headers: { "amz-sdk-invocation-id": randomUUID() } };
  await requestOk(0, "PUT", "/again");
  assert.equal((await s3Clients[0].request("DELETE", "/again", request)).status, 204);
  await requestOk(0, "PUT", "/again");
  assert.equal((await s3Clients[1].request("DELETE", "/again", retried(request))).status, 204);
  await requestOk(1, "HEAD", "/again");
});
