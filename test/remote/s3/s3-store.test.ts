import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import http, { type IncomingMessage, type ServerResponse } from "node:http";
import https from "node:https";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { bucketUrl, defaultS3Tuning } from "../../../node/remote/s3/connection.ts";
import { failureOf } from "../../../node/remote/s3/failures.ts";
import { S3Store } from "../../../node/remote/s3/s3-store.ts";
import type { RemoteStoreSettings } from "../../../node/remote/types.ts";
import { lacksOpenssl, TestAuthority } from "../../support/certificates.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { lacksLinux } from "../../support/needs.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { until } from "../../support/until.ts";
import { bytesOf, noiseBytes } from "../support/bytes.ts";
import { settingsFor } from "../support/real-stores.ts";

type Reply = (response: ServerResponse, request: IncomingMessage) => void;

const { signal } = new AbortController();
const small = Buffer.from("bytes");
const reply =
  (status: number, body: string | Buffer = "", headers = {}): Reply =>
  (response) =>
    response.writeHead(status, headers).end(body);
const errorXml = (code: string, more = "") => `<Error><Code>${code}</Code>${more}</Error>`;
const listing = (keys: readonly string[], more = "") =>
  reply(
    200,
    `<ListBucketResult>${keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`).join("")}${more}</ListBucketResult>`,
  );

/** Its deadlines pass only when the test advances the clock, and it retries without a pause. */
function openStore(t: TestContext, url: string, changes: Partial<RemoteStoreSettings> = {}) {
  const clock = new ManualClock();
  const store = new S3Store({ ...settingsFor(url), clock, random: () => 0, ...changes });
  t.after(() => store.close());
  return { store, clock };
}

/** Starts a store that gives these replies in order, and repeats the last one. */
async function scripted(t: TestContext, ...replies: Reply[]) {
  const requests: IncomingMessage[] = [];
  const server = http.createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const next = replies[Math.min(requests.push(request), replies.length) - 1];
    response.sendDate = false; // the store's clock is the test's
    request.resume().on("end", () => next?.(response, request));
  });
  const url = `http://127.0.0.1:${await listenOnFreePort(server)}`;
  return { ...openStore(t, url), url, requests, server };
}

test("S3 client: a limited body arrives piece by piece, and the waits between them use up no deadline", async (t) => {
  const { url, server } = await scripted(t, reply(200));
  let arrivedBytes = 0;
  server.on("request", (request) => request.on("data", (chunk: Buffer) => (arrivedBytes += chunk.length)));
  let admittedBytes = 0;
  const admitPiece = async (sizeBytes: number) => {
    await until("the earlier pieces have arrived", () => arrivedBytes === admittedBytes);
    clock.advance(2 * defaultS3Tuning.stallMs.PUT);
    assert.equal(sizeBytes, 1000);
    admittedBytes += sizeBytes;
  };
  const { store, clock } = openStore(t, url, { rateLimit: { pieceBytes: 1000, admitPiece } });

  await store.put("a", Buffer.alloc(3000), signal);

  assert.deepEqual([admittedBytes, arrivedBytes], [3000, 3000]);
});

test("S3 client: each error has its meaning, and only transient ones are retried", async (t) => {
  const { maxAttempts } = defaultS3Tuning;
  for (const [status, code, meaning, attempts] of [
    [500, "InternalError", "remote-unreachable", maxAttempts],
    [503, "SlowDown", "remote-unreachable", maxAttempts],
    [400, "RequestTimeout", "remote-unreachable", maxAttempts],
    [400, "BadDigest", "remote-unreachable", maxAttempts],
    [409, "ConditionalRequestConflict", "remote-unreachable", maxAttempts],
    [502, "", "remote-unreachable", maxAttempts],
    [404, "", "remote-unreachable", 1],
    [404, "NoSuchKey", "remote-not-found", 1],
    [404, "NoSuchBucket", "remote-refused", 1],
    [400, "ExpiredToken", "remote-refused", 1],
    [403, "InvalidObjectState", "remote-damaged", 1],
    [501, "NotImplemented", "remote-refused", 1],
    [403, "QuotaExceeded", "remote-full", 1],
    [507, "XMinioStorageFull", "remote-full", 1],
  ] as const) {
    const { store, requests } = await scripted(t, reply(status, code === "" ? "<html>a proxy" : errorXml(code)));
    await assert.rejects(store.put("a", small, signal), { code: meaning, message: new RegExp(`${status}.*${code}`) });
    await assert.rejects(bytesOf(store.get("a", undefined, signal)), { code: meaning });
    assert.equal(requests.length, 2 * attempts, `${status} ${code}`);
  }
});

test("S3 client: a 429 is retried after a second, or after its Retry-After if that is longer", async (t) => {
  const { store, url } = await scripted(t, reply(429, "<html>a proxy"), reply(200));
  await store.put("a", small, signal);
  const pauses = [undefined, "0", "Mon, 04 Jan 2027 00:00:00 GMT", "7"].map((value) => {
    const answer = { status: 429, headers: { "retry-after": value }, body: "", isListing: false };
    return failureOf({ ...answer, address: settingsFor(url), method: "PUT", nowMs: 0, route: "" }, undefined);
  });
  assert.deepEqual(
    pauses.map(({ retryAfterSeconds }) => retryAfterSeconds),
    [1, 1, 1, 7],
  );
});

test("S3 client: a 403 means a full store only if a write meets a limit on storage", async (t) => {
  for (const [message, code] of [
    ["Forbidden: Bucket size quota is reached, maximum total size of objects for this bucket: 1000.", "remote-full"],
    ["Forbidden: Object quota is reached", "remote-full"],
    ["Cannot upload files, storage cap exceeded.", "remote-full"],
    ["Cannot download file, download bandwidth or transaction (Class B) cap exceeded.", "remote-refused"],
    ["Transaction quota exceeded", "remote-refused"],
    ["Access Denied", "remote-refused"],
  ] as const) {
    const { store } = await scripted(t, reply(403, errorXml("AccessDenied", `<Message>${message}</Message>`)));
    await assert.rejects(store.put("a", small, signal), { code }, message);
    await assert.rejects(store.list("", undefined, signal), { code: "remote-refused" }, message);
  }
});

test("S3 client: a request that is too large names the size limit, and not the URL", async (t) => {
  for (const refusal of [reply(413, "<html>nginx</html>"), reply(400, errorXml("EntityTooLarge"))]) {
    const { store } = await scripted(t, refusal);
    await assert.rejects(store.put("a", small, signal), { code: "remote-refused", message: /raise the size limit/ });
  }
});

test("S3 client: a wrong clock is named, also by a store that has no code for it", async (t) => {
  const date = new Date(new ManualClock().wallMs() + 120 * 60_000).toUTCString();
  for (const [refusal, message] of [
    [reply(403, errorXml("RequestTimeTooSkewed")), /clock is too far from the store's/],
    [reply(400, errorXml("InvalidRequest"), { date }), /clock is 120 minutes behind the store's/],
  ] as const) {
    const { store } = await scripted(t, refusal);
    await assert.rejects(store.put("a", small, signal), { code: "remote-refused", message });
  }
});

test("S3 client: a 403 means a missing object only if a listing shows that it is absent", async (t) => {
  const denied = reply(403, errorXml("AccessDenied"));
  for (const [listed, code] of [
    [listing([]), "remote-not-found"],
    [listing(["ab"]), "remote-not-found"],
    [listing(["a", "ab"]), "remote-refused"],
    [denied, "remote-refused"],
    [reply(503), "remote-unreachable"],
  ] as const) {
    const { store } = await scripted(t, denied, listed);
    await assert.rejects(bytesOf(store.get("a", undefined, signal)), { code });
  }
});

test("S3 client: an object in an archive tier is marked in listings, and reading it says why it fails", async (t) => {
  const contents = ["DEEP_ARCHIVE", "GLACIER", "GLACIER_IR", "STANDARD"].map(
    (name) => `<Contents><Key>${name}</Key><Size>1</Size><StorageClass>${name}</StorageClass></Contents>`,
  );
  const { store } = await scripted(t, listing([], contents.join("")), reply(403, errorXml("InvalidObjectState")));
  const { objects } = await store.list("", undefined, signal);
  assert.deepEqual(
    objects.map(({ isArchived }) => isArchived),
    [true, true, undefined, undefined],
  );
  await assert.rejects(bytesOf(store.get("GLACIER", undefined, signal)), { message: /archive tier/ });
});

test("S3 client: without DeleteObjects, objects are deleted one by one from then on", async (t) => {
  for (const unsupported of [
    reply(400, errorXml("NotImplemented")),
    reply(400, errorXml("InvalidArgument")),
    reply(405),
    reply(501),
  ]) {
    const { store, requests } = await scripted(t, unsupported, reply(404, errorXml("NoSuchKey")), reply(204));
    await store.delete(["a", "b"], signal);
    await store.delete(["c"], signal);
    assert.deepEqual(requests.map(({ method, url }) => `${method} ${url}`).sort(), [
      "DELETE /replicas/a",
      "DELETE /replicas/b",
      "DELETE /replicas/c",
      "POST /replicas?delete=",
    ]);
  }
  const { store } = await scripted(t, reply(501), reply(403, errorXml("AccessDenied")));
  await assert.rejects(store.delete(["a"], signal), { code: "remote-refused" });
});

test("S3 client: a delete marker shows that the bucket keeps versions, and a version id does not", async (t) => {
  const deleted = (more: string) => reply(200, `<DeleteResult><Deleted><Key>a</Key>${more}</Deleted></DeleteResult>`);
  for (const [keepsVersions, ...replies] of [
    [true, deleted("<DeleteMarker>true</DeleteMarker>")],
    [false, deleted("<VersionId>1</VersionId><DeleteMarkerVersionId>2</DeleteMarkerVersionId>")],
    [true, reply(501), reply(204, "", { "x-amz-delete-marker": "true" })],
    [false, reply(501), reply(204, "", { "x-amz-version-id": "1" })],
  ] as const) {
    const { store } = await scripted(t, ...replies);
    assert.deepEqual(await store.delete(["a"], signal), { keepsVersions });
  }
});

test("S3 client: a request succeeds after throttling and a broken connection", async (t) => {
  const cut: Reply = (response) => response.destroy();
  const { store, requests } = await scripted(t, reply(503, errorXml("SlowDown")), cut, reply(200));
  assert.equal(await store.put("a", small, signal), true);
  assert.equal(requests.length, 3);
});

test("S3 client: a Retry-After beyond the deadline fails the call, and is passed on", async (t) => {
  const { store, requests } = await scripted(t, reply(503, errorXml("SlowDown"), { "retry-after": "3600" }));
  await assert.rejects(store.put("a", small, signal), { code: "remote-unreachable", retryAfterSeconds: 3600 });
  assert.equal(requests.length, 1);
});

test("S3 client: a command outlasts a minute of SlowDown, and waits only once for a store that stays so", async (t) => {
  let slowUntilMs = 0;
  const { url, requests } = await scripted(t, (response, request) => {
    clock.advance(5000);
    (clock.monotonicMs() <= slowUntilMs ? reply(503, errorXml("SlowDown")) : reply(200, small))(response, request);
  });
  const onThrottled = t.mock.fn();
  const { store, clock } = openStore(t, url, { onThrottled });
  const read = () => bytesOf(store.get("a", undefined, signal));
  for (let round = 1; round <= 4; round++) {
    slowUntilMs = clock.monotonicMs() + 60_000;
    assert.deepEqual([await read(), onThrottled.mock.callCount()], [small, round]);
  }
  slowUntilMs = Number.POSITIVE_INFINITY;
  await assert.rejects(read(), { code: "remote-unreachable", message: /SlowDown/ });
  const before = requests.length;
  await assert.rejects(read(), { message: /SlowDown/ });
  assert.equal(requests.length, before + 1);
});

test("S3 client: a wrong key, bucket, region or scheme is named first", async (t) => {
  const malformed = (more: string) => reply(400, errorXml("AuthorizationHeaderMalformed", more));
  const region = "<Region>eu-west-1</Region>";
  for (const [refusal, message] of [
    [reply(403, errorXml("SignatureDoesNotMatch", region)), /^the secret key is wrong/],
    [reply(403, errorXml("InvalidAccessKeyId")), /^the store does not know this access key/],
    [reply(404, errorXml("NoSuchBucket")), /^the store has no bucket named replicas/],
    [reply(200, "<ListAllMyBucketsResult/>"), /^the address names a store, but no bucket/],
    [malformed(`<Message>the region is wrong</Message>${region}`), /^the region us-east-1 is wrong.*, eu-west-1/],
    [malformed("<Message>unexpected scope</Message>"), /^the region us-east-1 is wrong/],
    [reply(400, errorXml("InvalidArgument", region)), /^the remote answered 400 InvalidArgument$/],
    [reply(400, "Client sent an HTTP request to an HTTPS server."), /^the store expects HTTPS/],
    [reply(308, "", { location: "https://store.test/" }), /^the store expects HTTPS/],
    [(response: ServerResponse) => void response.destroy(), /if it expects HTTPS/],
  ] as const) {
    const { store } = await scripted(t, refusal);
    await assert.rejects(store.list("", undefined, signal), { message });
  }
  const { store } = openStore(t, (await scripted(t)).url.replace("http:", "https:"));
  await assert.rejects(store.list("", undefined, signal), { message: /^the store does not speak HTTPS/ });
});

test("S3 client: a listing that is taken for an object shows that the bucket is in the host name", async (t) => {
  const proxyVariables = { HTTP_PROXY: (await scripted(t, reply(404, errorXml("NoSuchKey")))).url };
  for (const [bucket, message] of [
    ["attic", /^the bucket is in the host name: .* http:..s3.test.attic \(/],
    ["folder", /^the bucket is in the host name: .* http:..s3.test.attic.folder \(/],
  ] as const) {
    const { store } = openStore(t, "http://attic.s3.test", { bucket, proxyVariables });
    await assert.rejects(store.list("", undefined, signal), { code: "remote-refused", message });
  }
});

test("S3 client: an error inside a 200 response is an error", async (t) => {
  const completed = reply(200, "  \n<CompleteMultipartUploadResult/>");
  const denied = reply(200, `<DeleteResult>${errorXml("AccessDenied")}</DeleteResult>`);
  const { store, requests } = await scripted(t, reply(200, `  ${errorXml("InternalError")}`), completed, denied);

  await store.completeUpload("a", "id", [{ number: 1, etag: '"e"' }], signal);
  assert.equal(requests.length, 2);
  await assert.rejects(store.delete(["a"], signal), { code: "remote-refused" });
});

test("S3 client: a redirect is not followed, and its message names the bucket's region", async (t) => {
  const headers = { location: "/elsewhere", "x-amz-bucket-region": "eu-west-1" };
  const { store, requests } = await scripted(t, reply(301, errorXml("PermanentRedirect"), headers));
  await assert.rejects(store.put("a", small, signal), { code: "remote-refused", message: /region eu-west-1/ });
  assert.equal(requests.length, 1);
});

test("S3 client: a store's message is shortened, and has no control characters", async (t) => {
  const { store } = await scripted(
    t,
    reply(403, errorXml("AccessDenied", `<Message>${"a\n\u009b".repeat(999)}</Message>`)),
  );
  await assert.rejects(store.put("a", small, signal), { message: /^[ -~]{1,250}$/ });
});

test("S3 client: a download that breaks is resumed where it stopped", async (t) => {
  const bytes = noiseBytes(3000);
  let cut = () => {};
  const half: Reply = (response) => {
    response.writeHead(206, { "content-range": "bytes 100-2099/3000", "content-length": 2000 });
    response.write(bytes.subarray(100, 1100));
    cut = () => response.destroy();
  };
  const rest = reply(206, bytes.subarray(1100, 2100), { "content-range": "bytes 1100-2099/3000" });
  const { store, requests } = await scripted(t, half, rest);

  let received = Buffer.alloc(0);
  for await (const chunk of store.get("a", { offset: 100, length: 2000 }, signal)) {
    received = Buffer.concat([received, chunk]);
    if (received.length === 1000) cut();
  }

  assert.deepEqual(received, bytes.subarray(100, 2100));
  assert.deepEqual(
    requests.map(({ headers }) => headers.range),
    ["bytes=100-2099", "bytes=1100-2099"],
  );
});

test("S3 client: a response with another range is not taken for the requested one, nor for damage", async (t) => {
  for (const [wrong, code] of [
    [reply(200, "0123456789"), "remote-refused"],
    [reply(206, "01", { "content-range": "bytes 0-1/10" }), "remote-refused"],
    [reply(206, "23456789", { "content-range": "bytes 2-9/10" }), "remote-unreachable"],
  ] as const) {
    const { store } = await scripted(t, wrong);
    await assert.rejects(bytesOf(store.get("a", { offset: 2, length: 2 }, signal)), { code });
  }
});

test("S3 client: a store that never responds is given up, and an abort ends the wait", async (t) => {
  const stop = new AbortController();
  const { store, clock } = await scripted(
    t,
    () => stop.abort(new Error("stop")),
    () => clock.advance(defaultS3Tuning.stallMs.GET),
  );
  await assert.rejects(store.list("", undefined, stop.signal), /stop/);
  await assert.rejects(store.list("", undefined, signal), { code: "remote-unreachable", message: /does not respond/ });
});

test("S3 client: the time that a reader takes does not count against the store", async (t) => {
  const bytes = noiseBytes(500_000);
  const { store, clock, requests } = await scripted(t, reply(200, bytes));
  const chunks = [];
  for await (const chunk of store.get("a", undefined, signal)) {
    chunks.push(chunk);
    clock.advance(3_600_000);
  }
  assert.ok(bytes.equals(Buffer.concat(chunks)));
  assert.equal(requests.length, 1);
});

test("S3 client: a refused part is not sent, and the store's reason is reported", async (t) => {
  const { store, server, requests } = await scripted(t, reply(200));
  server.on("checkContinue", (request, response) => reply(507, errorXml("StorageFull"))(response, request));
  await assert.rejects(store.putPart("a", "id", 1, Buffer.alloc(5 << 20), signal), { code: "remote-full" });
  assert.equal(requests.length, 0);
});

test("S3 client: a listing skips empty pages", async (t) => {
  const more = "<IsTruncated>true</IsTruncated><NextContinuationToken>t+1</NextContinuationToken>";
  const { store, requests } = await scripted(t, listing([], more), listing(["data/a"]));
  assert.deepEqual((await store.list("data/", undefined, signal)).objects, [{ key: "data/a", sizeBytes: 1 }]);
  assert.match(requests[1]?.url ?? "", /continuation-token=t%2B1/);
});

test("S3 client: a listing that is malformed, too large or endless is refused", async (t) => {
  for (const [wrong, message] of [
    [listing(["data/b", "data/a"]), /out of order/],
    [listing(["other/a"]), /not requested/],
    [listing([], "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"), /does not end/],
    [listing([], "<a/>".repeat(30_000)), /other than a ListBucketResult/],
    [reply(200, "<!DOCTYPE html><html></html>"), /URL is that of an S3 API/],
    [reply(200, Buffer.alloc(5 << 20, " ")), /more than \d+ bytes/],
  ] as const) {
    const { store } = await scripted(t, wrong);
    await assert.rejects(store.list("data/", undefined, signal), { code: "remote-unreachable", message });
  }
});

test("S3 client: without conditional writes, a listing decides whether the object exists", async (t) => {
  const unsupported = reply(501, errorXml("NotImplemented"));
  const { store, requests } = await scripted(t, unsupported, listing(["owner"]), unsupported, listing([]), reply(200));
  assert.equal(await store.put("owner", small, signal, { ifAbsent: true }), false);
  assert.equal(await store.put("owner", small, signal, { ifAbsent: true }), true);
  assert.equal(requests.length, 5);
});

test("S3 client: a private certificate is trusted only with its authority", { skip: lacksOpenssl }, async (t) => {
  const authority = new TestAuthority(temporaryFolder(t));
  const files = authority.issue();
  const options = { cert: readFileSync(files.certificate), key: readFileSync(files.key) };
  const server = https.createServer(options, (_request, response) => response.end("bytes"));
  const url = `https://127.0.0.1:${await listenOnFreePort(server)}`;
  const read = (caCertificate?: string) =>
    bytesOf(openStore(t, url, { caCertificate }).store.get("a", undefined, signal));

  await assert.rejects(read(), { code: "remote-refused", message: /certificate is not trusted.*--store-ca/ });
  assert.deepEqual(await read(readFileSync(authority.caFile, "utf8")), small);

  // A process reads the system's authorities once, so this needs another one.
  const script = `
    import { S3Store } from ${JSON.stringify(import.meta.resolve("../../../node/remote/s3/s3-store.ts"))};
    import { systemClock as clock } from ${JSON.stringify(import.meta.resolve("../../../node/base/clock.ts"))};
    const store = new S3Store({ ...${JSON.stringify(settingsFor(url))}, clock, random: Math.random });
    for await (const chunk of store.get("a", undefined, new AbortController().signal)) process.stdout.write(chunk);
    await store.close();`;
  await t.test("the system trusts it", { skip: lacksLinux("a trust store that a variable can replace") }, async () => {
    const env = { SSL_CERT_FILE: authority.caFile };
    const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", script], { env });
    assert.equal(stdout, "bytes");
  });
});

test("S3 client: the bucket is named in the host for Amazon, and in the path elsewhere", () => {
  const urlOf = (url: string, bucket: string, addressing?: "virtual-host") =>
    bucketUrl({ url, bucket, prefix: "", region: "", addressing }).href;
  assert.equal(urlOf("https://s3.eu-west-1.amazonaws.com", "b"), "https://b.s3.eu-west-1.amazonaws.com/");
  assert.equal(urlOf("https://s3.amazonaws.com", "a.b"), "https://s3.amazonaws.com/a.b/");
  assert.equal(urlOf("http://store.test:9000", "b"), "http://store.test:9000/b/");
  assert.equal(urlOf("http://store.test:9000", "b", "virtual-host"), "http://b.store.test:9000/");
});
