import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { uploadFileOf } from "../../../../node/service/multipart/upload-store.ts";
import { collect, InProcessCluster } from "../../../support/in-process-cluster.ts";
import { missingKeys, testKey, testKeys } from "../../../support/test-keys.ts";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";
import { S3Client, type S3Response } from "../support/s3-client.ts";
import { startS3Nodes } from "../support/start-server.ts";

type Headers = Readonly<Record<string, string>>;

const cluster = await startS3Nodes(2);
const s3 = await S3Client.openAsProxy(cluster, 0);
const sse = "x-amz-server-side-encryption";
const send = (method: string, url: string, headers: Headers = {}, body = "") =>
  s3.request(method, url, { headers: { "x-forwarded-proto": "https", ...headers }, body });
await send("PUT", "/vault");

function customerKey(fill: number, prefix = sse): Headers {
  const key = Buffer.alloc(32, fill);
  return {
    [`${prefix}-customer-algorithm`]: "AES256",
    [`${prefix}-customer-key`]: key.toString("base64"),
    [`${prefix}-customer-key-md5`]: hash("md5", key, "base64"),
  };
}

function crcOf(text: string): string {
  return Buffer.from(crc32(text).toString(16).padStart(8, "0"), "hex").toString("base64");
}

function reported({ headers }: S3Response): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => name.startsWith(sse)));
}

const key = customerKey(1);
const { [`${sse}-customer-key`]: _, ...keyReport } = key;
const sourceKey = customerKey(1, "x-amz-copy-source-server-side-encryption");
const kinds = [
  { name: "plain", write: {}, read: {}, source: {}, report: {}, hasMd5: true },
  { name: "s3", write: { [sse]: "AES256" }, read: {}, source: {}, report: { [sse]: "AES256" }, hasMd5: true },
  {
    name: "kms",
    write: { [sse]: "aws:kms", [`${sse}-aws-kms-key-id`]: "test-key" },
    read: {},
    source: {},
    report: { [sse]: "aws:kms", [`${sse}-aws-kms-key-id`]: "arn:aws:kms:test-key" },
    hasMd5: true,
  },
  { name: "c", write: key, read: key, source: sourceKey, report: keyReport, hasMd5: false },
] as const;
const withChecksum = { "x-amz-checksum-mode": "ENABLED" };
const body = randomBytes(70_000).toString("hex");
const md5Tag = `"${hash("md5", body)}"`;

function completion(tags: readonly (string | undefined)[]): string {
  const parts = tags.map((tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${tag}</ETag></Part>`);
  return `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`;
}

for (const { name, write, read, source, report, hasMd5 } of kinds) {
  test(`S3 encryption (${name}): every response has the size, ETag and checksum of the plain bytes`, async () => {
    const url = `/vault/one-${name}`;
    const put = await send("PUT", url, { ...write, "x-amz-checksum-crc32": crcOf(body) }, body);
    const { etag = "" } = put.headers;
    assert.deepEqual([put.status, reported(put), put.headers["x-amz-checksum-crc32"]], [200, report, crcOf(body)]);
    assert.match(etag, /^"[0-9a-f]{32}"$/);
    assert.equal(etag === md5Tag, hasMd5);
    const got = await send("GET", url, { ...read, ...withChecksum, "if-match": etag });
    assert.deepEqual([got.text, reported(got), got.headers["x-amz-checksum-crc32"]], [body, report, crcOf(body)]);
    const { headers: head } = await send("HEAD", url, read);
    assert.deepEqual([head.etag, head["content-length"]], [etag, "140000"]);
    const tail = await send("GET", url, { ...read, range: "bytes=-9", "if-range": etag });
    assert.deepEqual([tail.text, tail.headers["content-range"]], [body.slice(-9), "bytes 139991-139999/140000"]);
    assert.equal((await send("GET", url, { ...read, "if-none-match": etag })).status, 304);
    const wanted = { ...read, "x-amz-object-attributes": "ETag,Checksum,ObjectSize" };
    const { text } = await send("GET", `${url}?attributes`, wanted);
    const described = ["ETag", "ChecksumCRC32", "ObjectSize"].flatMap((element) => elements(text, element));
    assert.deepEqual(described, [etag.slice(1, -1), crcOf(body), "140000"]);
    for (const listing of ["list-type=2", "versions"]) {
      const listed = (await send("GET", `/vault?${listing}&prefix=one-${name}`)).text.replaceAll("&quot;", '"');
      assert.deepEqual([elements(listed, "ETag"), elements(listed, "Size")], [[etag], ["140000"]]);
    }
    const object = `<Key>one-${name}</Key><ETag>${etag}</ETag><Size>140000</Size>`;
    await send("POST", "/vault?delete", {}, `<Delete><Object>${object}</Object></Delete>`);
    assert.equal((await send("HEAD", url)).status, 404);
  });

  test(`S3 encryption (${name}): a copy gets the encryption that it asks for, also in place`, async () => {
    const from = `/vault/from-${name}`;
    for (const target of kinds)
      for (const url of target.name === "plain" ? ["/vault/to"] : ["/vault/to", from]) {
        await send("PUT", from, { ...write, "x-amz-checksum-crc32": crcOf(body) }, body);
        const copied = await send("PUT", url, { "x-amz-copy-source": from, ...source, ...target.write });
        assert.deepEqual([reported(copied), elements(copied.text, "ChecksumCRC32")], [target.report, [crcOf(body)]]);
        const got = await send("GET", url, { ...target.read, ...withChecksum });
        assert.deepEqual(
          [got.text === body, reported(got), got.headers.etag === md5Tag, got.headers["x-amz-checksum-crc32"]],
          [true, target.report, target.hasMd5, crcOf(body)],
        );
      }
  });

  test(`S3 encryption (${name}): parts, uploaded or copied, are encrypted as the first request says`, async () => {
    const [url, first] = [`/vault/parts-${name}`, body.repeat(38)];
    await send("PUT", "/vault/part", key, body);
    const checksum = { "x-amz-checksum-algorithm": "CRC32", "x-amz-checksum-type": "FULL_OBJECT" };
    const created = await send("POST", `${url}?uploads`, { ...write, ...checksum });
    const upload = `${url}?uploadId=${uploadIdOf(created)}`;
    const put = await send("PUT", `${upload}&partNumber=1`, read, first);
    const copied = await send("PUT", `${upload}&partNumber=2`, {
      ...read,
      ...sourceKey,
      "x-amz-copy-source": "vault/part",
    });
    const listed = (await send("GET", upload, read)).text;
    assert.deepEqual(elements(listed, "Size"), [String(first.length), "140000"]);
    assert.deepEqual(elements(listed, "ChecksumCRC32"), [crcOf(first), crcOf(body)]);
    const document = completion([put.headers.etag, ...elements(copied.text, "ETag")]);
    const completed = await send("POST", upload, read, document);
    assert.deepEqual([created, put, copied, completed].map(reported), [report, report, report, report]);
    assert.deepEqual(elements(completed.text, "ChecksumCRC32"), [crcOf(first + body)]);
    assert.equal((await send("POST", upload, read, document)).text, completed.text);
    const got = await send("GET", url, read);
    const digest = name === "c" ? undefined : `sha-256=:${hash("sha256", first + body, "base64")}:`;
    assert.deepEqual([got.text === first + body, got.headers["repr-digest"]], [true, digest]);
    const part = await send("GET", `${url}?partNumber=2`, { ...read, ...withChecksum });
    assert.deepEqual([part.text, part.headers["x-amz-checksum-crc32"]], [body, crcOf(body)]);
  });
}

test("S3 encryption: a completion needs the customer's key only for checksums", async () => {
  const start = async (headers: Headers) => {
    const upload = `/vault/small?uploadId=${uploadIdOf(await send("POST", "/vault/small?uploads", headers))}`;
    for (const wrong of [{}, customerKey(2), { [sse]: "AES256" }])
      assert.equal(codeOf(await send("PUT", `${upload}&partNumber=1`, wrong, body)), "InvalidRequest");
    const document = completion([(await send("PUT", `${upload}&partNumber=1`, key, body)).headers.etag]);
    return (withKey: Headers) => send("POST", upload, withKey, document);
  };
  assert.equal((await (await start(key))({})).status, 200);
  assert.equal((await send("GET", "/vault/small", key)).text, body);
  assert.equal(codeOf(await (await start({ ...key, "x-amz-checksum-algorithm": "CRC32" }))({})), "InvalidRequest");
  const complete = await start(key);
  assert.equal(codeOf(await complete({ ...key, "x-amz-checksum-sha1": hash("sha1", "", "base64") })), "BadDigest");
  assert.equal((await complete({ ...key, "x-amz-checksum-sha1": hash("sha1", body, "base64") })).status, 200);
});

test("S3 encryption: an upload keeps its If-Match, but not the digest in it", async () => {
  const [url, write] = ["/vault/guarded", { [sse]: "AES256" }];
  await send("PUT", url, write, body);
  const start = async () => {
    const id = uploadIdOf(await send("POST", `${url}?uploads`, { ...write, "if-match": md5Tag }));
    const file = await cluster
      .node(0)
      .service.retrieve(cluster.grant, uploadFileOf({ bucket: "vault", key: "guarded" }, id));
    const stored = await collect(
      file.read({ start: 0, end: file.record.blob.sizeBytes }, new AbortController().signal),
    );
    assert.ok(!stored.includes(hash("md5", body)), String(stored));
    const { etag } = (await send("PUT", `${url}?uploadId=${id}&partNumber=1`, {}, "new")).headers;
    return () => send("POST", `${url}?uploadId=${id}`, {}, completion([etag]));
  };
  const [first, second] = [await start(), await start()];
  assert.deepEqual([(await first()).status, (await second()).status], [200, 412]);
});

test("S3 encryption: requests that cannot be honoured are refused", async () => {
  await send("PUT", "/vault/mine", key, "");
  await send("PUT", "/vault/open", {}, "text");
  const cases: readonly (readonly [string, string, Headers, string])[] = [
    ["PUT", "new", { ...key, "x-forwarded-proto": "http" }, "InvalidRequest"],
    ["PUT", "new", { ...key, [sse]: "AES256" }, "InvalidArgument"],
    ["PUT", "new", { ...key, [`${sse}-customer-algorithm`]: "AES128" }, "InvalidArgument"],
    ["PUT", "new", { ...key, [`${sse}-customer-key`]: "c2hvcnQ=" }, "InvalidArgument"],
    ["PUT", "new", { ...key, [`${sse}-customer-key-md5`]: hash("md5", "", "base64") }, "InvalidArgument"],
    ["PUT", "new", sourceKey, "InvalidArgument"],
    ["PUT", "new", { [sse]: "aws:kms:dsse" }, "InvalidArgument"],
    ["PUT", "new", { [`${sse}-aws-kms-key-id`]: "test-key" }, "InvalidArgument"],
    ["PUT", "new", { [sse]: "aws:kms", [`${sse}-aws-kms-key-id`]: "other" }, "KMS.NotFoundException"],
    ["PUT", "new", { [sse]: "aws:kms", [`${sse}-context`]: btoa('{"a":"b"}') }, "NotImplemented"],
    ["PUT", "new", { [sse]: "aws:kms", [`${sse}-bucket-key-enabled`]: "yes" }, "InvalidArgument"],
    ["PUT", "new", { "x-amz-copy-source": "vault/mine" }, "InvalidRequest"],
    ["PUT", "new", { "x-amz-copy-source": "vault/open", ...sourceKey }, "InvalidRequest"],
    ["GET", "mine", {}, "InvalidRequest"],
    ["GET", "mine", customerKey(2), "InvalidRequest"],
    ["GET", "mine?attributes", { "x-amz-object-attributes": "ETag" }, "InvalidRequest"],
    ["GET", "mine?partNumber=2", {}, "InvalidPart"],
    ["GET", "open", key, "InvalidRequest"],
    ["GET", "mine", { ...key, [sse]: "AES256" }, "InvalidArgument"],
  ];
  for (const [method, name, headers, code] of cases)
    assert.equal(codeOf(await send(method, `/vault/${name}`, headers)), code, JSON.stringify([name, headers]));
  assert.equal((await send("HEAD", "/vault/mine")).status, 400);
  assert.equal((await send("HEAD", "/vault/new")).status, 404);
  const direct = await S3Client.open(cluster, 1);
  const claimed = await direct.request("GET", "/vault/mine", { headers: { ...key, "x-forwarded-proto": "https" } });
  assert.match(claimed.text, /must be sent over HTTPS/);
});

test("S3 encryption: replacing an object's metadata leaves it encrypted", async () => {
  await send("PUT", "/vault/touched", { [sse]: "AES256" }, body);
  const replace = { "x-amz-metadata-directive": "REPLACE", "x-amz-meta-mtime": "1" };
  await send("PUT", "/vault/touched", { "x-amz-copy-source": "vault/touched", ...replace });
  const { headers } = await send("HEAD", "/vault/touched");
  assert.deepEqual([headers[sse], headers.etag, headers["x-amz-meta-mtime"]], ["AES256", md5Tag, "1"]);
});

test("S3 encryption: a copy onto itself that takes off the customer's key is public only if it asks to be", async () => {
  await send("PUT", "/shared");
  const publicRead = { "x-amz-acl": "public-read" };
  for (const [acl, status] of [
    [{}, 403],
    [publicRead, 200],
  ] as const) {
    await send("PUT", "/shared/a", { ...key, ...publicRead }, body);
    await send("PUT", "/shared/a", { "x-amz-copy-source": "shared/a", ...sourceKey, ...acl });
    assert.deepEqual(
      [(await send("GET", "/shared/a")).text, (await s3.send("GET", "/shared/a")).status],
      [body, status],
    );
  }
});

test("S3 encryption: a bucket's default applies to new objects, also to an upload that has begun", async () => {
  await send("PUT", "/default");
  const upload = `/default/begun?uploadId=${uploadIdOf(await send("POST", "/default/begun?uploads"))}`;
  const part = await send("PUT", `${upload}&partNumber=1`, {}, body);
  const configure = (fields: string) => {
    const rule = `<Rule><ApplyServerSideEncryptionByDefault>${fields}</ApplyServerSideEncryptionByDefault></Rule>`;
    const root = "ServerSideEncryptionConfiguration";
    return send("PUT", "/default?encryption", {}, `<${root}>${rule}</${root}>`);
  };
  assert.equal(codeOf(await configure("")), "MalformedXML");
  assert.equal((await configure("<SSEAlgorithm>aws:kms</SSEAlgorithm>")).status, 200);
  assert.deepEqual(elements((await send("GET", "/default?encryption")).text, "KMSMasterKeyID"), ["test-key"]);
  const responses = [
    await send("POST", upload, {}, completion([part.headers.etag])),
    await send("PUT", "/default/new", {}, body),
    await send("PUT", "/default/copy", { "x-amz-copy-source": "default/begun" }),
    await send("POST", "/default/later?uploads"),
  ];
  for (const response of responses) assert.deepEqual(reported(response), kinds[2].report);
  assert.equal((await send("GET", "/default/copy")).text, body);
  assert.equal((await send("DELETE", "/default?encryption")).status, 204);
  assert.equal((await send("GET", "/default?encryption")).status, 404);
  assert.deepEqual(reported(await send("PUT", "/default/new", {}, body)), {});
});

test("S3 encryption: a policy can demand it of uploads, parts and forms, and everyone can read the result", async () => {
  await send("PUT", "/drop");
  const statement = { Principal: "*", Resource: "arn:aws:s3:::drop/*" };
  const Statement = [
    { ...statement, Effect: "Allow", Action: ["s3:PutObject", "s3:GetObject"] },
    { ...statement, Effect: "Deny", Action: "s3:PutObject", Condition: { Null: { [`s3:${sse}`]: "true" } } },
  ];
  const policy = await send("PUT", "/drop?policy", {}, JSON.stringify({ Version: "2012-10-17", Statement }));
  assert.equal(policy.status, 204, policy.text);
  const post = (fields: Headers) => {
    const parts = Object.entries({ key: "form", ...fields, file: body }).map(
      ([name, value]) => `--edge\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`,
    );
    const headers = { "content-type": "multipart/form-data; boundary=edge" };
    return s3.send("POST", "/drop", { headers, body: `${parts.join("")}--edge--\r\n` });
  };
  for (const headers of [{}, { [sse]: "" }]) {
    assert.equal((await s3.send("PUT", "/drop/a", { headers, body })).status, 403);
    assert.equal((await s3.send("POST", "/drop/a?uploads", { headers })).status, 403);
    assert.equal((await post(headers)).status, 403);
  }
  const { write, report } = kinds[1];
  const id = uploadIdOf(await s3.send("POST", "/drop/a?uploads", { headers: write }));
  assert.deepEqual(reported(await s3.send("PUT", `/drop/a?uploadId=${id}&partNumber=1`, { body })), report);
  const posted = await post(write);
  assert.deepEqual([reported(posted), posted.headers.etag], [report, md5Tag]);
  const got = await s3.send("GET", "/drop/form");
  assert.deepEqual([got.text, got.headers.etag], [body, md5Tag]);
});

test("S3 encryption: an SSE-KMS object that was stored with an opaque ETag keeps it, also in conditions", async () => {
  const s3Tag = testKey.opaqueTag(hash("md5", body));
  const encryption = { kind: "kms", key: testKey } as const;
  await cluster.deposit(0, "vault/opaque", Buffer.from(body), { encryption, computedAttributes: () => ({ s3Tag }) });
  const ifMatch = { "if-match": `"${s3Tag}"` };
  assert.equal((await send("GET", "/vault/opaque", ifMatch)).headers.etag, `"${s3Tag}"`);
  assert.equal((await send("PUT", "/vault/opaque", ifMatch, "new")).status, 200);
});

test("S3 encryption: without the cluster's key HEAD has no digest, and is refused only if it compares ETags", async () => {
  const keys = { ...testKeys };
  const node = await InProcessCluster.start({
    nodes: 1,
    clusterSecret: "the secret of the cluster",
    clusterKeys: () => keys,
  });
  const client = await S3Client.open(node, 0);
  await client.request("PUT", "/vault");
  const stored = { [sse]: "AES256", "x-amz-meta-mtime": "1", "x-amz-checksum-crc32": crcOf(body) };
  await client.request("PUT", "/vault/a", { headers: stored, body });
  Object.assign(keys, missingKeys);

  const { status, headers } = await client.request("HEAD", "/vault/a", { headers: withChecksum });
  assert.deepEqual([status, headers["content-length"], headers["x-amz-meta-mtime"]], [200, "140000", "1"]);
  assert.deepEqual([headers["repr-digest"], headers["x-amz-checksum-crc32"]], [undefined, undefined]);
  assert.match(String(headers.etag), /-1"$/);
  assert.ok((await client.request("GET", "/vault")).text.includes(String(headers.etag).slice(1, -1)));
  for (const condition of ["if-match", "if-none-match"])
    assert.equal((await client.request("HEAD", "/vault/a", { headers: { [condition]: md5Tag } })).status, 503);
  const copy = { "x-amz-copy-source": "vault/a", "x-amz-copy-source-if-match": md5Tag };
  assert.equal((await client.request("PUT", "/vault/b", { headers: copy })).status, 503);
  assert.equal((await client.request("GET", "/vault/a")).status, 503);
});
