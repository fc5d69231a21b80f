/** Searches real nodes' disks and logs for what encryption must keep from them, after deposits by every path. */
import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { relative } from "node:path";
import { test } from "node:test";
import { request } from "undici";
import { DepositoClient } from "../../client/index.ts";
import { paddingOf } from "../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../client/tar/write.ts";
import { signPolicy } from "../../node/api/s3/auth/signature-v4.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { text as elementOf } from "../model/listings.ts";
import { xml } from "../model/requests.ts";
import { startCluster } from "../support/cluster.ts";
import { Needles, readAll } from "../support/disk-search.ts";
import { freePorts } from "../support/free-ports.ts";
import { chunksOf } from "../support/in-process-cluster.ts";
import { tusUpload } from "../support/tus-upload.ts";

type Headers = Readonly<Record<string, string>>;

/** Small bodies go to a segment, and large ones to a file of their own. */
const sizes = { small: 2000, large: 1_200_000 };
const minPartBytes = 5 << 20;

test("Encryption: no disk or log has the bytes, digests or keys of encrypted files, however they arrived", async (t) => {
  const [secret, plain] = [new Needles(), new Needles()];
  const [operatorKey, customerKey] = [randomBytes(32), randomBytes(32)];
  secret.addSpellings("the operator's key", operatorKey);
  secret.addSpellings("the customer's key", customerKey);
  secret.addDigests("the customer's key", customerKey);
  const ports = await freePorts(3);
  const cluster = await startCluster(t, {
    nodes: 3,
    config: { trustedProxies: ["127.0.0.1"] },
    environment: { DEPOSITO_ENCRYPTION_KEY: `test:${operatorKey.toString("base64")}` },
    mapNodes: (nodes) => nodes.map((node, at) => ({ ...node, s3: { host: "127.0.0.1", port: ports[at] ?? 0 } })),
  });
  const client = await cluster.registerClient();
  const { credentials } = client;
  const { api } = cluster.node(0);

  let requests = 0;
  /** Requests go to each node in turn. */
  async function s3(method: string, url: string, headers: Headers = {}, body: Buffer | string = "") {
    const port = ports[requests++ % ports.length] ?? 0;
    const signed = signRequest({ ...credentials, method, url, headers, body, port, nowMs: Date.now() });
    const options = { method, headers: { ...signed, "x-forwarded-proto": "https" }, body, reset: true };
    const response = await request(`http://127.0.0.1:${port}${url}`, options);
    const text = await response.body.text();
    assert.ok(response.statusCode < 300 && !text.includes("<Error>"), `${method} ${url}: ${text}`);
    return { text, etag: String(response.headers["etag"]) };
  }
  async function http(...input: Parameters<typeof client.send> extends [string, ...infer Rest] ? Rest : never) {
    const reply = await client.send("n1", ...input);
    assert.ok(reply.status < 300, reply.bytes.toString());
    return reply;
  }
  /** Each finished file, with the headers that read it. */
  const files = new Map<string, readonly [Buffer, Headers]>();
  const fileOf = (name: string, sizeBytes: number, headers: Headers = {}) => {
    const bytes = secret.marked(name, sizeBytes);
    files.set(name, [bytes, headers]);
    return bytes;
  };
  async function uploadInParts(name: string, parts: readonly Buffer[], first: Headers, each: Headers, ends: boolean) {
    const url = `/${name}?uploadId=${elementOf((await s3("POST", `/${name}?uploads`, first)).text, "UploadId")}`;
    const listed = [];
    for (const [at, part] of parts.entries()) {
      const { etag } = await s3("PUT", `${url}&partNumber=${at + 1}`, each, part);
      listed.push(xml("Part", xml("PartNumber", at + 1), xml("ETag", etag)));
    }
    if (!ends) return;
    await s3("POST", url, each, xml("CompleteMultipartUpload", ...listed));
    files.set(name, [Buffer.concat(parts), each]);
    secret.addDigests(name, Buffer.concat(parts));
    secret.addDigests(`the parts of ${name}`, Buffer.concat(parts.map((part) => hash("md5", part, "buffer"))));
  }

  for (const bucket of ["ruled", "free"]) await s3("PUT", `/${bucket}`);
  const byDefault = "ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm";
  await s3("PUT", "/ruled?encryption", {}, xml(byDefault, "AES256"));
  const withCustomerKey = (prefix: string) => ({
    [`x-amz-${prefix}server-side-encryption-customer-algorithm`]: "AES256",
    [`x-amz-${prefix}server-side-encryption-customer-key`]: customerKey.toString("base64"),
    [`x-amz-${prefix}server-side-encryption-customer-key-md5`]: hash("md5", customerKey, "base64"),
  });
  const ways: readonly (readonly [prefix: string, first: Headers, each: Headers])[] = [
    ["ruled/s3", {}, {}],
    ["free/sse-s3", { "x-amz-server-side-encryption": "AES256" }, {}],
    ["free/sse-kms", { "x-amz-server-side-encryption": "aws:kms" }, {}],
    ["free/sse-c", withCustomerKey(""), withCustomerKey("")],
  ];

  for (const [size, sizeBytes] of Object.entries(sizes)) {
    for (const [prefix, first, each] of ways) {
      const name = `${prefix}-${size}`;
      const bytes = fileOf(name, sizeBytes, each);
      const digests = {
        "content-md5": hash("md5", bytes, "base64"),
        "x-amz-checksum-sha256": hash("sha256", bytes, "base64"),
      };
      await s3("PUT", `/${name}`, { ...first, ...digests, "amz-sdk-invocation-id": crypto.randomUUID() }, bytes);
      const source = { "x-amz-copy-source": name, ...(prefix === "free/sse-c" && withCustomerKey("copy-source-")) };
      await s3("PUT", `/${name}-copy`, { ...first, ...source });
      files.set(`${name}-copy`, [bytes, each]);
      await uploadInParts(`${name}-unfinished`, [secret.marked(`a part of ${name}`, sizeBytes)], first, each, false);
    }

    const name = (path: string) => `ruled/${path}-${size}`;
    const bytes = fileOf(name("put"), sizeBytes);
    const headers = { "repr-digest": `sha-256=:${hash("sha256", bytes, "base64")}:`, "idempotency-key": `"${size}"` };
    await http("PUT", `/v1/files/${name("put")}`, { headers, body: bytes });
    await http("PUT", `/v1/files/${name("chunked")}`, { body: chunksOf(fileOf(name("chunked"), sizeBytes), 50_000) });

    const head = tarHead({ name: name("archive"), sizeBytes, modifiedMs: 0, mode: 0o600, records: new Map() });
    await http("POST", "/v1/archive", {
      headers: { "content-type": "application/x-tar" },
      body: Buffer.concat([head, fileOf(name("archive"), sizeBytes), Buffer.alloc(paddingOf(sizeBytes)), tarEnd]),
    });
    const batch = [1, 2, 3]
      .map((at) => name(`batch-${at}`))
      .map((each) => ({ name: each, source: fileOf(each, sizeBytes) }));
    await Array.fromAsync(new DepositoClient({ endpoints: [api], ...credentials }).putMany(batch));

    const authorization = `Basic ${btoa(`${credentials.clientId}:${credentials.secret}`)}`;
    const tus = { api, authorization, metadata: { name: name("tus") }, partBytes: sizeBytes * 0.4 };
    await tusUpload(fileOf(name("tus"), sizeBytes), tus);
    const half = secret.marked(name("unfinished-tus"), sizeBytes);
    const metadata = `name ${btoa(name("unfinished-tus"))},sha256 ${btoa(hash("sha256", half))}`;
    const created = await http("POST", "/v1/uploads", {
      headers: { "tus-resumable": "1.0.0", "upload-length": String(sizeBytes), "upload-metadata": metadata },
    });
    await http("PATCH", new URL(String(created.header("location")), api).pathname, {
      headers: { "tus-resumable": "1.0.0", "upload-offset": "0", "content-type": "application/offset+octet-stream" },
      body: half.subarray(0, sizeBytes / 2),
    });

    const scope = { date: new Date().toISOString().slice(0, 10).replaceAll("-", ""), region: "us-east-1" };
    const fields = {
      key: `form-${size}`,
      "x-amz-credential": `${credentials.clientId}/${scope.date}/${scope.region}/s3/aws4_request`,
    };
    const conditions = [{ bucket: "ruled" }, ...Object.entries(fields).map(([field, value]) => ({ [field]: value }))];
    const policy = btoa(JSON.stringify({ expiration: "2999-01-01T00:00:00Z", conditions }));
    const form = new FormData();
    const signature = { policy, "x-amz-signature": signPolicy(credentials.secret, scope, policy) };
    for (const [field, value] of Object.entries({ ...fields, ...signature })) form.set(field, value);
    form.set("file", new Blob([new Uint8Array(fileOf(name("form"), sizeBytes))]));
    assert.equal((await fetch(`http://127.0.0.1:${ports[1]}/ruled`, { method: "POST", body: form })).status, 204);

    await s3("PUT", `/free/plain-${size}`, {}, plain.marked(`plain-${size}`, sizeBytes));
  }
  for (const [prefix, first, each] of ways) {
    const parts = [minPartBytes, sizes.small].map((size, at) => secret.marked(`part ${at} of ${prefix}`, size));
    await uploadInParts(`${prefix}-parts`, parts, first, each, true);
  }

  // The plain source of a copy is on one disk, so its mark must be in exactly one file.
  const twin = new Needles();
  const twinBytes = twin.marked("the twin", sizes.large);
  await client.deposit("n1", "free/twin", twinBytes, { replicas: 1 });
  await s3("PUT", "/ruled/s3-twin", { "x-amz-copy-source": "free/twin" });
  await http("POST", "/v1/copies/ruled/twin", {
    headers: { "content-type": "application/json" },
    body: '{"from":"free/twin"}',
  });
  for (const name of ["ruled/s3-twin", "ruled/twin"]) files.set(name, [twinBytes, {}]);

  // Reads fill the caches, and show that the deposits have stored something.
  for (const [name, [bytes, headers]] of files)
    assert.ok((await s3("GET", `/${name}`, headers)).text === bytes.toString(), name);
  await cluster.waitFullyReplicated();
  // A clean stop might tidy up.
  await Promise.all(cluster.members.map((member) => member.kill()));

  const places = await readAll(cluster.folder);
  for (const { id, logFile, stderr } of cluster.members) {
    assert.ok(places.has(relative(cluster.folder, logFile)));
    places.set(`the standard error of ${id}`, Buffer.from(stderr));
  }
  assert.deepEqual(secret.findIn(places), []);
  assert.equal(twin.findIn(places).filter((found) => found.startsWith("the mark")).length, 1);
  const found = plain.findIn(places).join("\n");
  for (const size of Object.keys(sizes)) {
    assert.match(found, new RegExp(`the mark of plain-${size}`));
    for (const digest of ["SHA-256", "MD5"])
      assert.match(found, new RegExp(`${digest} of plain-${size}.*: the rows of`));
  }
});
