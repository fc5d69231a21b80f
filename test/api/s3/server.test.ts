import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { signPolicy } from "../../../node/api/s3/auth/signature-v4.ts";
import { hiddenPrefix, parseFileName } from "../../../node/catalog/model/names.ts";
import { grantTo } from "../../support/grants.ts";
import { someBytes } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";
import { until } from "../../support/until.ts";
import { elements, uploadIdOf } from "./support/responses.ts";
import { S3Client, type S3Response } from "./support/s3-client.ts";
import { startS3Server } from "./support/start-server.ts";

const { cluster, s3 } = await startS3Server(3);
const s3Clients = [s3, await S3Client.open(cluster, 1), await S3Client.open(cluster, 2)] as const;
assert.equal((await send("PUT", "/photos")).status, 200);

/** Sends a request to the first node. */
function send(...input: Parameters<S3Client["request"]>): Promise<S3Response> {
  return s3.request(...input);
}

async function newClient() {
  const { client, secret } = await cluster.node(1).service.registerClient("another");
  return { clientId: client.clientId, secret };
}

const md5 = (text: string) => createHash("md5").update(text).digest("hex");

test("S3: objects and the files of the HTTP API are the same data, on every node", async () => {
  const put = await send("PUT", "/photos/2026/cat%20%231.txt", {
    body: "a cat",
    headers: { "content-type": "text/plain", "x-amz-meta-mood": "content", "cache-control": "no-store" },
  });
  assert.equal(put.headers.etag, `"${md5("a cat")}"`);
  assert.equal((await cluster.retrieve(1, "photos/2026/cat #1.txt")).toString(), "a cat");
  for (const each of s3Clients) {
    const got = await each.request("GET", "/photos/2026/cat%20%231.txt");
    const { etag, "x-amz-meta-mood": mood, "cache-control": cached, "content-type": type } = got.headers;
    assert.deepEqual([got.status, got.text], [200, "a cat"]);
    assert.deepEqual([etag, mood, cached, type], [`"${md5("a cat")}"`, "content", "no-store", "text/plain"]);
  }
  await cluster.deposit(2, "photos/dog", Buffer.from("a dog"));
  const dog = await send("GET", "/all-files/photos/dog", { headers: { range: "bytes=2-" } });
  assert.deepEqual([dog.status, dog.text, dog.headers["content-range"]], [206, "dog", "bytes 2-4/5"]);
  assert.match(String(dog.headers.etag), /^"[0-9a-f]{32}-1"$/, "the suffix shows that the ETag is not an MD5");
});

test("S3: a listing pages through a bucket's keys and common prefixes, and omits the bucket marker", async () => {
  assert.equal((await send("PUT", "/letters")).status, 200);
  for (const key of ["a", "b/1", "b/2", "c&d", "e"]) await send("PUT", `/letters/${key}`, { body: key });
  const all = await send("GET", "/letters?list-type=2&continuation-token=");
  assert.deepEqual(elements(all.text, "Key"), ["a", "b/1", "b/2", "c&amp;d", "e"]);
  const found: string[] = [];
  for (let token = "", pages = 0; ; pages += 1) {
    assert.ok(pages < 9);
    const more = token === "" ? "" : `&continuation-token=${token}`;
    const page = await send("GET", `/letters?list-type=2&delimiter=%2F&max-keys=1${more}`);
    found.push(...elements(page.text, "Key"), ...elements(page.text, "Prefix").filter((text) => text !== ""));
    [token = ""] = elements(page.text, "NextContinuationToken");
    if (token === "") break;
  }
  assert.deepEqual(found, ["a", "b/", "c&amp;d", "e"]);
  const buckets = await send("GET", "/");
  assert.deepEqual(elements(buckets.text, "Name"), ["letters", "photos"]);
});

test("S3: a listing that resumes inside a common prefix does not repeat that prefix", async () => {
  for (const key of ["a/1", "a/2", "b/1", "c"]) await send("PUT", `/photos/list/${key}`, { body: key });
  for (const query of [
    "list-type=2&start-after=list%2Fa%2F1",
    "marker=list%2Fa%2F1",
    "versions&key-marker=list%2Fa%2F1",
  ]) {
    const { text } = await send("GET", `/photos?${query}&prefix=list%2F&delimiter=%2F`);
    assert.deepEqual([elements(text, "Key"), elements(text, "Prefix")], [["list/c"], ["list/", "list/b/"]], query);
  }
});

test("S3: a folder created through the HTTP API is a bucket for as long as it contains a file", async () => {
  const put = async (key: string) => (await send("PUT", `/folder/${key}`, { body: key })).status;
  const remove = async (key: string) => (await send("DELETE", `/folder/${key}`)).status;
  assert.equal(await put("early"), 404);
  await cluster.deposit(0, "folder/first", Buffer.from("1"));
  assert.deepEqual([await put("second"), await remove("first"), await put("third")], [200, 204, 200]);
  assert.deepEqual([await remove("second"), await remove("third"), await put("late")], [204, 204, 404]);
});

test("S3: ListBuckets pages through each bucket once and omits all-files", async () => {
  const as = await newClient();
  for (const name of ["zoo/a", "all-files/b", "Not a bucket/c", "ant/d", "bee/e"])
    await send("PUT", `/all-files/${encodeURIComponent(name)}`, { as, body: name });
  const found: string[][] = [];
  for (let token = "", isLast = false; !isLast; isLast = token === "") {
    const { text } = await send("GET", `/?max-buckets=2${token && `&continuation-token=${token}`}`, { as });
    found.push(elements(text, "Name"));
    [token = ""] = elements(text, "ContinuationToken");
  }
  assert.deepEqual(found, [["ant", "bee"], ["zoo"]]);
  assert.deepEqual(elements((await send("GET", "/?prefix=a", { as })).text, "Name"), ["ant"]);
  assert.equal((await send("GET", "/?max-buckets=0", { as })).status, 400);
});

test("S3: ListBuckets without max-buckets has all buckets, however many reads that takes", async () => {
  const many = await startS3Server();
  const { service } = many.cluster.node(0);
  const names = Array.from({ length: 1001 }, (_, at) => `bucket-${1000 + at}`);
  for (const name of names) await service.buckets.create(many.cluster.grant, `${name}/`, {});
  const list = async (query: string) => (await many.s3.request("GET", `/${query}`)).text;
  const [whole, page] = [await list(""), await list("?max-buckets=1000")];
  assert.deepEqual([elements(whole, "Name"), elements(whole, "ContinuationToken")], [names, []]);
  assert.deepEqual([elements(page, "Name").length, elements(page, "ContinuationToken").length], [1000, 1]);
});

test("S3: a write with If-Match succeeds only while the ETag matches", async () => {
  const { headers } = await send("PUT", "/photos/seen", { body: "1" });
  const ifMatch = { "if-match": String(headers.etag) };
  assert.equal((await send("PUT", "/photos/seen", { body: "2", headers: ifMatch })).status, 200);
  assert.equal((await send("PUT", "/photos/seen", { body: "3", headers: ifMatch })).status, 412);
  assert.equal((await send("GET", "/photos/seen")).text, "2");
});

test("S3: a write with If-Match to a missing object returns NoSuchKey", async () => {
  const missing = await send("PUT", "/photos/never-seen", { body: "1", headers: { "if-match": `"${md5("0")}"` } });
  assert.deepEqual([missing.status, elements(missing.text, "Code")], [404, ["NoSuchKey"]]);
});

test("S3: a 304 response includes the ETag and Cache-Control", async () => {
  for (const cacheControl of [undefined, "no-cache"]) {
    const input = { body: "1", headers: cacheControl === undefined ? {} : { "cache-control": cacheControl } };
    const { headers } = await send("PUT", "/photos/cached", input);
    const response = await send("GET", "/photos/cached", { headers: { "if-none-match": String(headers.etag) } });
    const { etag, "cache-control": cached } = response.headers;
    assert.deepEqual([response.status, response.text, etag, cached], [304, "", headers.etag, cacheControl]);
  }
});

test("S3: metadata and tags round-trip, including non-ASCII text and unsorted tags", async () => {
  const title = Buffer.from("Férias 猫").toString("latin1");
  const headers = { "x-amz-meta-title": title, "content-encoding": "deflate, gzip", "x-amz-tagging": "b=2&a" };
  assert.equal((await send("PUT", "/photos/described", { body: "1", headers })).status, 200);
  const got = await send("HEAD", "/photos/described");
  assert.deepEqual([got.headers["x-amz-meta-title"], got.headers["content-encoding"]], [title, "deflate, gzip"]);
  assert.deepEqual(elements((await send("GET", "/photos/described?tagging")).text, "Key"), ["a", "b"]);
  await send("PUT", "/photos/described", { body: "1", headers: { "x-amz-tagging": `raw=${title}` } });
  assert.deepEqual(elements((await send("GET", "/photos/described?tagging")).text, "Value"), ["Férias 猫"]);
  const chunked = { "content-encoding": "gzip, aws-chunked" };
  await send("PUT", "/photos/described", { body: "1", headers: chunked });
  assert.equal((await send("HEAD", "/photos/described")).headers["content-encoding"], "gzip");
});

test("S3: a wrong expected bucket owner is refused, and the ACL names the owner in the format that clients parse", async () => {
  const headers = { "x-amz-expected-bucket-owner": "somebody else" };
  assert.equal((await send("PUT", "/photos/expected", { body: "1", headers })).status, 403);
  const own = { "x-amz-expected-bucket-owner": cluster.client };
  assert.equal((await send("PUT", "/photos/expected", { body: "1", headers: own })).status, 200);
  assert.match(
    (await send("GET", "/photos/expected?acl")).text,
    /<Grantee [^>]*xsi:type="CanonicalUser">.*<\/Grantee>/,
  );
});

test("S3: copying an object onto itself changes its replica count and metadata, but not its blob", async () => {
  await send("PUT", "/photos/counted", { body: "bytes", headers: { "x-amz-storage-class": "ONEZONE_IA" } });
  const name = parseFileName("photos/counted");
  const before = await cluster.node(0).service.record(cluster.grant, name);
  const headers = {
    "x-amz-copy-source": "/photos/counted",
    "x-amz-storage-class": "REPLICAS_3",
    "x-amz-metadata-directive": "REPLACE",
    "x-amz-meta-mtime": "1",
  };
  assert.equal((await send("PUT", "/photos/counted", { headers })).status, 200);
  const now = await cluster.node(0).service.record(cluster.grant, name);
  assert.deepEqual([before.replicas, now.replicas, now.attributes?.metadata], [1, 3, { mtime: "1" }]);
  assert.equal(now.blob.blobId, before.blob.blobId);
  cluster.clock.advance(2000);
  assert.equal((await send("PUT", "/photos/counted", { headers })).status, 200);
  const renewed = await cluster.node(0).service.record(cluster.grant, name);
  assert.equal(renewed.updatedAt, now.updatedAt + 2000, "programs use this to refresh an object's timestamp");
  const locked = await send("PUT", "/photos/counted", { headers: { ...headers, "if-none-match": "*" } });
  assert.equal(locked.status, 412);
  const seen = await send("PUT", "/photos/counted", { headers: { ...headers, "if-match": `"${md5("bytes")}"` } });
  assert.equal(seen.status, 200);
  const bare = await send("PUT", "/photos/counted", { headers: { "x-amz-copy-source": "/photos/counted" } });
  assert.equal(bare.status, 400);
});

test("S3: copying an object onto itself does not apply metadata to a concurrent overwrite", async () => {
  await send("PUT", "/photos/raced", { body: "old" });
  const { service } = cluster.node(0);
  const edit = service.edit.bind(service);
  service.edit = async (request) => {
    service.edit = edit;
    await send("PUT", "/photos/raced", { body: "new" });
    return await edit(request);
  };
  const headers = {
    "x-amz-copy-source": "/photos/raced",
    "x-amz-copy-source-if-match": `"${md5("old")}"`,
    "x-amz-metadata-directive": "REPLACE",
    "x-amz-meta-about": "the old bytes",
  };
  assert.equal((await send("PUT", "/photos/raced", { headers })).status, 412);
  assert.equal((await send("HEAD", "/photos/raced")).headers["x-amz-meta-about"], undefined);
});

test("S3: copying an object onto itself through all-files is refused, because a move would then delete it", async () => {
  await send("PUT", "/photos/only", { body: "the only one" });
  const id = uploadIdOf(await send("POST", "/photos/only?uploads"));
  const headers = { "x-amz-copy-source": "all-files/photos/only", "x-amz-metadata-directive": "REPLACE" };
  for (const url of ["/photos/only", `/photos/only?partNumber=1&uploadId=${id}`]) {
    const { status, text } = await send("PUT", url, { headers });
    assert.deepEqual([status, elements(text, "Code")], [400, ["InvalidRequest"]], url);
  }
  assert.equal((await send("DELETE", `/photos/only?uploadId=${id}`)).status, 204);
});

test("S3: a copy has the bytes and metadata of its source", async () => {
  await send("PUT", "/photos/original", { body: "bytes", headers: { "x-amz-meta-a": "1" } });
  for (const source of ["photos/original", "/photos/original", "photos%2Foriginal", "%2Fphotos%2Foriginal"]) {
    const copied = await send("PUT", "/photos/the%20copy", { headers: { "x-amz-copy-source": source } });
    assert.deepEqual(elements(copied.text, "ETag"), [`&quot;${md5("bytes")}&quot;`], source);
  }
  const got = await send("GET", "/photos/the%20copy");
  assert.deepEqual([got.text, got.headers["x-amz-meta-a"]], ["bytes", "1"]);
});

test("S3: a copy gets the requested checksum, even when an object is copied onto itself", async () => {
  const sha256 = createHash("sha256").update("summed").digest("base64");
  await send("PUT", "/photos/unsummed", { body: "summed", headers: { "x-amz-sdk-checksum-algorithm": "CRC32" } });
  for (const copy of ["/photos/summed-copy", "/photos/unsummed"]) {
    const headers = { "x-amz-copy-source": "photos/unsummed", "x-amz-checksum-algorithm": "SHA256" };
    const { text } = await send("PUT", copy, { headers });
    assert.deepEqual(elements(text, "ChecksumSHA256"), [sha256], text);
    const got = await send("GET", copy, { headers: { "x-amz-checksum-mode": "ENABLED" } });
    assert.deepEqual([got.text, got.headers["x-amz-checksum-sha256"]], ["summed", sha256]);
  }
});

test("S3: ListMultipartUploads pages through each upload and common prefix once, even while uploads are being aborted", async () => {
  await send("PUT", "/unfinished");
  for (const key of ["a", "b/1", "b/2", "c%20%2B", "c%20%2B", "c%20%2B", "%EF%BF%A6", "%F0%9F%98%80"])
    await send("POST", `/unfinished/${key}?uploads`);
  const pages = async (
    query: string,
    onPage: (key: string, id: string) => Promise<unknown> = async () => undefined,
  ) => {
    const found: string[] = [];
    for (let markers = "", isLast = false; !isLast;) {
      const { text } = await send("GET", `/unfinished?uploads&max-uploads=1&encoding-type=url${query}${markers}`);
      const returned = [...elements(text, "Key"), ...elements(text, "Prefix").slice(1)];
      assert.equal(returned.length, 1, text);
      found.push(...returned);
      await onPage(returned[0] ?? "", elements(text, "UploadId")[0] ?? "");
      const [key = ""] = elements(text, "NextKeyMarker");
      markers = `&key-marker=${key}&upload-id-marker=${elements(text, "NextUploadIdMarker")[0] ?? ""}`;
      isLast = elements(text, "IsTruncated")[0] === "false";
    }
    return found;
  };
  const [ends, same] = [["%EF%BF%A6", "%F0%9F%98%80"], Array.from({ length: 3 }, () => "c%20%2B")];
  assert.deepEqual(await pages("&delimiter=%2F"), ["a", "b/", ...same, ...ends]);
  const abort = async (key: string, id: string) => await send("DELETE", `/unfinished/${key}?uploadId=${id}`);
  assert.deepEqual(await pages("", abort), ["a", "b/1", "b/2", ...same, ...ends]);
  assert.deepEqual(elements((await send("GET", "/unfinished?uploads")).text, "Key"), []);
});

test("S3: responses carry the request id in x-amz-request-id, where SDKs expect it", async () => {
  await send("PUT", "/photos/asked", { body: "asked" });
  for (const [method, url] of [
    ["GET", "/photos/asked"],
    ["HEAD", "/photos/asked"],
    ["GET", "/photos"],
    ["DELETE", "/photos/asked"],
    ["GET", "/photos/asked"],
  ] as const) {
    const { headers } = await send(method, url);
    assert.equal(headers["x-amz-request-id"], headers["x-request-id"] ?? "", `${method} ${url}`);
  }
});

test("S3: a request to a missing bucket returns NoSuchBucket, not NoSuchKey", async () => {
  const headers = { "x-amz-object-attributes": "ETag" };
  for (const [method, url] of [
    ["GET", "/nowhere/a?tagging"],
    ["DELETE", "/nowhere/a?tagging"],
    ["GET", "/nowhere/a?attributes"],
    ["GET", "/nowhere/a?acl"],
    ["GET", "/nowhere/a"],
  ] as const)
    assert.deepEqual(elements((await send(method, url, { headers })).text, "Code"), ["NoSuchBucket"], url);
});

test("S3: completion joins the parts into one object, and a retry returns the same response", async () => {
  const created = await send("POST", "/photos/a%20film?uploads", { headers: { "content-type": "video/x" } });
  const id = uploadIdOf(created);
  const parts = [
    someBytes(5 * 1024 * 1024)
      .toString("base64")
      .slice(0, 5 * 1024 * 1024),
    "the end",
  ];
  const tags = await Promise.all(
    parts.map(async (body, at) => {
      const url = `/photos/a%20film?partNumber=${at + 1}&uploadId=${id}`;
      const { headers } = (await s3Clients[at]?.request("PUT", url, { body })) ?? { headers: { etag: undefined } };
      return headers.etag;
    }),
  );
  assert.deepEqual(elements((await send("GET", "/photos?uploads")).text, "UploadId"), [id]);
  assert.deepEqual(elements((await send("GET", `/photos/a%20film?uploadId=${id}`)).text, "PartNumber"), ["1", "2"]);
  const named = tags.map((tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${tag}</ETag></Part>`);
  const body = `<CompleteMultipartUpload>${named.join("")}</CompleteMultipartUpload>`;
  const short = await send("POST", `/photos/a%20film?uploadId=${id}`, {
    body,
    headers: { "x-amz-mp-object-size": "7" },
  });
  assert.deepEqual([short.status, elements(short.text, "Code")], [400, ["InvalidRequest"]]);
  const responses = [];
  for (const each of s3Clients) responses.push(await each.request("POST", `/photos/a%20film?uploadId=${id}`, { body }));
  for (const { status, text } of responses) {
    assert.equal(status, 200, text);
    assert.match(elements(text, "ETag")[0] ?? "", /^&quot;[0-9a-f]{32}-2&quot;$/);
    assert.match(elements(text, "Location")[0] ?? "", /^http:\/\/127\.0\.0\.1:\d+\/photos\/a%20film$/);
  }
  assert.equal((await cluster.retrieve(2, "photos/a film")).toString(), parts.join(""));
  const second = await send("GET", "/photos/a%20film?partNumber=2");
  assert.deepEqual([second.text, second.headers["x-amz-mp-parts-count"]], ["the end", "2"]);
  const input = { "x-amz-object-attributes": "ObjectParts", "x-amz-part-number-marker": "1" };
  const attributes = await send("GET", "/photos/a%20film?attributes", { headers: input });
  assert.deepEqual([elements(attributes.text, "PartsCount"), elements(attributes.text, "Size")], [["2"], ["7"]]);
  assert.deepEqual(elements((await send("GET", "/photos?uploads")).text, "UploadId"), []);
  assert.deepEqual(await hiddenNames(), [], "a completed upload leaves no hidden files");
});

async function hiddenNames(grant = cluster.grant): Promise<readonly string[]> {
  const request = { grant, prefix: hiddenPrefix, delimiter: undefined, after: undefined, limit: 1000 };
  return (await cluster.node(0).service.list({ ...request, withHidden: true })).records.map(({ name }) => name);
}

/** Starts an upload with one part, and returns the request that completes it. */
async function uploadPart(key: string, part: string): Promise<{ readonly url: string; readonly body: string }> {
  const id = uploadIdOf(await send("POST", `/photos/${key}?uploads`));
  const url = `/photos/${key}?uploadId=${id}`;
  const { headers } = await send("PUT", `${url}&partNumber=1`, { body: part });
  const named = `<Part><PartNumber>1</PartNumber><ETag>${headers.etag}</ETag></Part>`;
  return { url, body: `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>` };
}

test("S3: a completion that loses a race with its retry does not undo a later write", async (t) => {
  const { url, body } = await uploadPart("overtaken", "old");
  const { service } = cluster.node(0);
  const { deposit } = service;
  t.mock.method(service, "deposit", async (request: Parameters<typeof deposit>[0]) => {
    async function* overtaken() {
      yield* request.body;
      assert.equal((await s3Clients[1].request("POST", url, { body })).status, 200);
      assert.equal((await s3Clients[1].request("PUT", "/photos/overtaken", { body: "new" })).status, 200);
    }
    return deposit({ ...request, body: overtaken() });
  });
  const late = await send("POST", url, { body });
  assert.deepEqual(elements(late.text, "Code"), [], "it succeeds like the completion that won");
  assert.equal((await send("GET", "/photos/overtaken")).text, "new");
});

test("S3: re-uploading a part during completion does not make the completion fail", async (t) => {
  const { url, body } = await uploadPart("repeated", "a part");
  const { service } = cluster.node(0);
  const { deposit } = service;
  t.mock.method(service, "deposit", async (request: Parameters<typeof deposit>[0]) => {
    assert.equal((await s3Clients[1].request("PUT", `${url}&partNumber=1`, { body: "a part" })).status, 200);
    return deposit(request);
  });
  assert.deepEqual(elements((await send("POST", url, { body })).text, "Code"), []);
  assert.equal((await send("GET", "/photos/repeated")).text, "a part");
});

test("S3: a deletion with x-amz-if-match-size does not delete a concurrent overwrite", async (t) => {
  assert.equal((await send("PUT", "/photos/sized", { body: "small" })).status, 200);
  const { service } = cluster.node(0);
  const { remove } = service;
  t.mock.method(service, "remove", async (...input: Parameters<typeof remove>) => {
    assert.equal((await s3Clients[1].request("PUT", "/photos/sized", { body: "something larger" })).status, 200);
    return remove(...input);
  });
  const headers = { "if-match": "*", "x-amz-if-match-size": "5" };
  assert.equal((await send("DELETE", "/photos/sized", { headers })).status, 412);
  assert.equal((await send("GET", "/photos/sized")).text, "something larger");
});

test("S3: a part that arrives after its upload was aborted is refused and leaves nothing behind", async (t) => {
  const { url } = await uploadPart("ended", "first");
  const { service } = cluster.node(0);
  const { deposit } = service;
  t.mock.method(service, "deposit", async (request: Parameters<typeof deposit>[0]) => {
    assert.equal((await s3Clients[1].request("DELETE", url)).status, 204);
    return deposit(request);
  });
  assert.equal((await send("PUT", `${url}&partNumber=2`, { body: "late" })).status, 404);
  assert.deepEqual(await hiddenNames(), []);
});

test("S3: an upload can be completed only under its own key, and no listing shows its hidden files", async () => {
  const { url, body } = await uploadPart("own", "mine");
  assert.equal((await send("POST", url.replace("/own", "/other"), { body })).status, 404);
  for (const list of ["/all-files?prefix=%01", "/%01s3", "/%01s3?list-type=2&prefix=parts"])
    assert.deepEqual(elements((await send("GET", list)).text, "Key"), [], list);
  assert.equal((await send("DELETE", url)).status, 204);
});

test("S3: all-files lists every unfinished upload, and deleting a bucket aborts its uploads", async () => {
  const as = await newClient();
  await send("PUT", "/brief", { as });
  const ids = [];
  for (const url of ["/brief/a", "/all-files/brief/b"])
    ids.push(...elements((await send("POST", `${url}?uploads`, { as })).text, "UploadId"));
  await send("PUT", `/brief/b?partNumber=1&uploadId=${ids[1]}`, { as, body: "a part" });
  const listed = async (bucket: string) => elements((await send("GET", `/${bucket}?uploads`, { as })).text, "Key");
  assert.deepEqual(
    [await listed("brief"), await listed("all-files")],
    [
      ["a", "b"],
      ["brief/a", "brief/b"],
    ],
  );
  assert.equal((await send("DELETE", `/all-files/brief/a?uploadId=${ids[0]}`, { as })).status, 204);
  assert.equal((await send("DELETE", "/brief", { as })).status, 204);
  assert.deepEqual([await listed("all-files"), await hiddenNames(grantTo({ clientId: as.clientId }))], [[], []]);
});

test("S3: if a bucket has CORS rules, only the allowed origins can read its responses", async () => {
  await send("PUT", "/pages");
  await send("PUT", "/pages/a", { body: "a" });
  await send("PUT", "/pages?tagging", {
    body: "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>",
  });
  const readableBy = async (origin: string, method = "GET") => {
    const { status, headers } = await send(method, "/pages/a", { headers: { origin } });
    assert.equal(status, 200);
    return [headers["access-control-allow-origin"], headers["access-control-expose-headers"]];
  };
  assert.deepEqual((await readableBy("https://a.example.org"))[0], "*");
  assert.equal((await send("GET", "/pages?cors")).status, 404);
  const rule = "<AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://*.example.org</AllowedOrigin>";
  const body = `<CORSConfiguration><CORSRule>${rule}<ExposeHeader>ETag</ExposeHeader></CORSRule></CORSConfiguration>`;
  assert.equal((await send("PUT", "/pages?cors", { body })).status, 200);
  assert.ok((await send("GET", "/pages?cors")).text.includes(rule));
  assert.deepEqual(await readableBy("https://a.example.org"), ["https://a.example.org", "ETag"]);
  assert.deepEqual(await readableBy("https://a.example.org", "HEAD"), [undefined, undefined]);
  assert.deepEqual(await readableBy("https://example.com"), [undefined, undefined]);
  const shared = await send("GET", "/all-files/pages/a", { headers: { origin: "https://example.com" } });
  assert.deepEqual([shared.text, shared.headers["access-control-allow-origin"]], ["a", "*"]);
  for (const refused of ["<CORSConfiguration></CORSConfiguration>", body.replace("https", "*")])
    assert.equal((await send("PUT", "/pages?cors", { body: refused })).status, 400);
  assert.equal((await send("DELETE", "/pages?cors")).status, 204);
  assert.deepEqual((await readableBy("https://example.com"))[0], "*");
  assert.deepEqual(elements((await send("GET", "/pages?tagging")).text, "Value"), ["b"]);
  for (const rules of ["no JSON", '{"AllowedMethod":[]}', '[{"AllowedOrigin":1}]']) {
    await send("PUT", "/all-files/pages/", { headers: { "x-amz-meta-cors-rules": rules } });
    assert.deepEqual((await readableBy("https://example.com"))[0], "*", rules);
  }
});

test("S3: an ACL that grants only the owner full control is accepted, and other grants are refused", async () => {
  const { text: own } = await send("GET", "/photos?acl");
  assert.equal((await send("PUT", "/photos?acl", { body: own })).status, 200);
  const { clientId } = await newClient();
  const grants = own.replaceAll(`<ID>${cluster.client}</ID>`, `<ID>${clientId}</ID>`);
  for (const [body, status, code] of [
    [grants, 501, "NotImplemented"],
    [own.replace(/<Grant>.*<\/Grant>/, ""), 501, "NotImplemented"],
    [own.replace("FULL_CONTROL", "READ"), 501, "NotImplemented"],
    [own.replaceAll(cluster.client, "nobody"), 400, "InvalidArgument"],
    [own.replace(/<Grantee.*<\/Grantee>/, "<Grantee><EmailAddress>a@example.org</EmailAddress></Grantee>"), 400],
  ] as const) {
    const response = await send("PUT", "/photos?acl", { body });
    assert.deepEqual(
      [response.status, elements(response.text, "Code")],
      [status, [code ?? "UnresolvableGrantByEmailAddress"]],
    );
  }
  const { text } = await send("GET", "/photos?policyStatus");
  assert.deepEqual(elements(text, "IsPublic"), ["false"]);
});

test("S3: an object request with an empty bucket name is refused instead of listing buckets", async () => {
  for (const method of ["GET", "HEAD", "PUT"]) assert.equal((await send(method, "//2026/cat.jpg")).status, 400, method);
  assert.match((await send("PUT", "/My_photos")).text, /InvalidBucketName.*3 to 63/);
});

test("S3: an upload with an empty key is refused instead of being treated as CreateBucket", async () => {
  assert.match((await send("PUT", "/photos/", { body: "a photo" })).text, /MalformedXML/);
  const body =
    "<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint></CreateBucketConfiguration>";
  assert.equal((await send("PUT", "/photos", { body })).status, 200);
});

test("S3: an unsupported feature is refused instead of being treated as a plain read or write", async () => {
  await send("PUT", "/photos/kept", { body: "kept" });
  for (const [method, url] of [
    ["PUT", "/photos/kept?torrent"],
    ["DELETE", "/photos/kept?unheard-of"],
  ] as const)
    assert.equal((await send(method, url)).status, 501, `${method} ${url}`);
  const shared = await send("PUT", "/photos/kept", { body: "seen", headers: { "x-amz-acl": "public-read-write" } });
  assert.equal(shared.status, 501);
  for (const [name, value] of Object.entries({
    "x-amz-grant-read": "id=another",
    "x-amz-website-redirect-location": "/elsewhere",
    "x-amz-write-offset-bytes": "4",
    "x-amz-meta-snowball-auto-extract": "true",
  }))
    assert.equal((await send("PUT", "/photos/kept", { body: name, headers: { [name]: value } })).status, 501, name);
  const unlocked = {
    "x-amz-object-lock-legal-hold": "OFF",
    "x-amz-server-side-encryption-bucket-key-enabled": "false",
  };
  assert.equal((await send("PUT", "/photos/kept", { body: "kept", headers: unlocked })).status, 200);
  for (const name of ["x-minio-force-delete", "x-minio-source-replication-request"])
    assert.equal((await send("DELETE", "/photos/kept", { headers: { [name]: "true" } })).status, 501, name);
  assert.equal((await send("GET", "/photos/kept")).text, "kept");
  assert.equal((await send("PUT", "/photos?acl", { headers: { "x-amz-acl": "publik" } })).status, 400);
  for (const name of ["lifecycle", "policy", "publicAccessBlock", "ownershipControls"])
    assert.equal((await send("DELETE", `/photos?${name}`)).status, 204, name);
  const lifecycle = await send("GET", "/photos?lifecycle");
  assert.deepEqual([lifecycle.status, elements(lifecycle.text, "Code")], [404, ["NoSuchLifecycleConfiguration"]]);
});

test("S3: a body that does not match its signed hash or checksum is not stored", async () => {
  const wrong = sha256Of("other");
  const cases = [
    [{ "x-amz-content-sha256": wrong }, "XAmzContentSHA256Mismatch"],
    [{ "content-md5": createHash("md5").update("other").digest("base64") }, "BadDigest"],
    [{ "x-amz-checksum-crc32": "AAAAAA==" }, "BadDigest"],
    [{ "content-md5": "no digest" }, "InvalidDigest"],
    [{ "x-amz-checksum-xxhash64": "AAAAAAAAAAA=" }, "InvalidRequest"],
  ] as const;
  for (const [headers, code] of cases) {
    const response = await send("PUT", "/photos/damaged", { body: "body", headers });
    assert.deepEqual([response.status, elements(response.text, "Code")], [400, [code]]);
  }
  assert.equal((await send("HEAD", "/photos/damaged")).status, 404);
});

test("S3: a client cannot access another client's objects, and a replaced secret is refused", async () => {
  await send("PUT", "/photos/private", { body: "mine" });
  const as = await newClient();
  for (const url of ["/photos/private", "/all-files/photos/private"])
    assert.equal((await send("GET", url, { as })).status, 404);
  assert.equal(
    (await send("PUT", "/photos/copy", { as, headers: { "x-amz-copy-source": "photos/private" } })).status,
    404,
  );
  const { secret: newer } = await cluster.node(1).service.resetSecret(as.clientId);
  assert.equal((await send("GET", "/", { as })).status, 403);
  assert.equal((await send("GET", "/", { as: { ...as, secret: newer } })).status, 200);
});

test("S3: a client that predates S3 support is accepted after it has used its secret once with the HTTP API", async () => {
  const { service, replication } = cluster.node(0);
  const { client, secret } = await service.registerClient("older");
  const { clientId, secretHash } = client;
  await replication.propose({
    type: "seal-secret",
    clientId,
    secretHash,
    sealedSecret: Buffer.from("of another cluster"),
  });
  const as = { clientId, secret };
  const refused = await send("GET", "/", { as });
  assert.match(refused.text, /use it once with the HTTP API/);
  await service.authenticate({ clientId, secret });
  await until("the signature is accepted", async () => (await send("GET", "/", { as })).status === 200, {
    rethrows: true,
  });
});

test("S3: DeleteObjects deletes several objects, and a missing key is not an error", async () => {
  for (const key of ["x/1", "x/2"]) await send("PUT", `/photos/${key}`, { body: key });
  const objects = ["x/1", "x/2", "x/3"].map((key) => `<Object><Key>${key}</Key></Object>`).join("");
  const { text, status } = await send("POST", "/photos?delete", { body: `<Delete>${objects}</Delete>` });
  assert.equal(status, 200);
  assert.deepEqual(elements(text, "Key").toSorted(), ["x/1", "x/2", "x/3"]);
  assert.deepEqual(elements((await send("GET", "/photos?prefix=x%2F")).text, "Key"), []);
  const full = await send("DELETE", "/photos");
  assert.deepEqual([full.status, elements(full.text, "Code")], [409, ["BucketNotEmpty"]]);
});

test("S3: DeleteObject and DeleteObjects enforce conditions on ETag, size and modification time", async () => {
  const { headers } = await send("PUT", "/photos/seen", { body: "seen" });
  const changed = (await send("HEAD", "/photos/seen")).headers["last-modified"] ?? "";
  const old = "Thu, 01 Jan 2015 00:00:00 GMT";
  for (const condition of [
    { "if-match": "other" },
    { "x-amz-if-match-size": "5" },
    { "x-amz-if-match-last-modified-time": old },
  ])
    assert.equal((await send("DELETE", "/photos/seen", { headers: condition as Record<string, string> })).status, 412);
  const deleteIf = (condition: string) => {
    const body = `<Delete><Object><Key>seen</Key>${condition}</Object></Delete>`;
    return send("POST", "/photos?delete", { body });
  };
  for (const condition of ["<ETag>other</ETag>", "<Size>5</Size>", `<LastModifiedTime>${old}</LastModifiedTime>`])
    assert.deepEqual(elements((await deleteIf(condition)).text, "Code"), ["PreconditionFailed"]);
  const seen = `<ETag>${headers.etag}</ETag><Size>4</Size><LastModifiedTime>${changed}</LastModifiedTime>`;
  assert.deepEqual(elements((await deleteIf(seen)).text, "Key"), ["seen"]);
  assert.equal((await send("HEAD", "/photos/seen")).status, 404);
  assert.equal((await send("DELETE", "/photos/seen", { headers: { "if-match": "*" } })).status, 204);
});

test("S3: a deletion with an invalid version id or an empty key affects neither the object nor the bucket", async () => {
  await send("PUT", "/kept");
  await send("PUT", "/kept/only", { body: "only" });
  assert.equal((await send("DELETE", "/kept/only?versionId=older")).status, 400);
  const objects = "<Object><Key>only</Key><VersionId>older</VersionId></Object><Object><Key></Key></Object>";
  const { text } = await send("POST", "/kept?delete", { body: `<Delete>${objects}</Delete>` });
  assert.deepEqual(elements(text, "Code").toSorted(), ["InvalidArgument", "NoSuchVersion"]);
  assert.equal((await send("DELETE", "/kept/only?versionId=null")).status, 204);
  assert.equal((await send("HEAD", "/kept")).status, 200, "the empty bucket still exists");
});

test("S3: a download resumed with If-Range never mixes the bytes of two objects", async () => {
  const { headers } = await send("PUT", "/photos/resumed", { body: "the old bytes" });
  const resumed = { range: "bytes=4-", "if-range": String(headers.etag) };
  assert.equal((await send("GET", "/photos/resumed", { headers: resumed })).text, "old bytes");
  await send("PUT", "/photos/resumed", { body: "the new ones" });
  const whole = await send("GET", "/photos/resumed", { headers: resumed });
  assert.deepEqual([whole.status, whole.text], [200, "the new ones"]);
});

test("S3: response-content-disposition accepts a non-ASCII file name", async () => {
  await send("PUT", "/photos/named", { body: "named" });
  const disposition = 'attachment; filename="fér ias.txt"';
  const link = `/photos/named?response-content-disposition=${encodeURIComponent(disposition)}`;
  const { headers } = await send("GET", link);
  assert.equal(Buffer.from(String(headers["content-disposition"]), "latin1").toString(), disposition);
  assert.equal((await send("GET", "/photos/named?response-expires=a%0Ab")).status, 400);
});

test("S3: headers that an SDK moved into the query of a presigned link take effect", async () => {
  const link = "/photos/linked?x-amz-meta-title=%C3%A9&x-amz-checksum-crc32=AAAAAA%3D%3D";
  assert.equal((await send("PUT", link, { body: "linked" })).status, 200);
  const { headers } = await send("HEAD", "/photos/linked");
  assert.equal(Buffer.from(String(headers["x-amz-meta-title"]), "latin1").toString(), "é");
  assert.equal((await send("PUT", `${link}&x-amz-acl=public-read`, { body: "linked" })).status, 200);
  assert.match((await send("GET", "/photos/linked?acl")).text, /AllUsers/);
  assert.equal((await send("PUT", "/photos/copied?x-amz-copy-source=photos%2Flinked")).status, 200);
  assert.equal((await send("GET", "/photos/copied")).text, "linked");
});

test("S3: a checksum in a presigned link is verified, unless the SDK has added it by itself", async () => {
  const link = `/photos/promised?x-amz-checksum-md5=${encodeURIComponent(Buffer.from(md5("this"), "hex").toString("base64"))}`;
  assert.equal((await send("PUT", link, { body: "other" })).status, 400);
  assert.equal((await send("PUT", link, { body: "this" })).status, 200);
  assert.equal((await send("PUT", `${link}&x-amz-sdk-checksum-algorithm=MD5`, { body: "other" })).status, 200);
});

/** Uploads through a presigned link, adding headers that the link does not sign. */
async function putByLink(path: string, headers: Readonly<Record<string, string>>, more = ""): Promise<number> {
  const signedAt = new Date(cluster.clock.wallMs()).toISOString().replace(/[-:]|\.\d{3}/g, "");
  const scope = { date: signedAt.slice(0, 8), region: "us-east-1" };
  const credential = `${scope.date}/us-east-1/s3/aws4_request`;
  const query =
    `X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=${cluster.client}%2F${credential.replaceAll("/", "%2F")}` +
    `&X-Amz-Date=${signedAt}&X-Amz-Expires=60&X-Amz-SignedHeaders=host`;
  const host = `127.0.0.1:${s3.port}`;
  const signed = ["PUT", path, query, `host:${host}`, "", "host", "UNSIGNED-PAYLOAD"].join("\n");
  const text = ["AWS4-HMAC-SHA256", signedAt, credential, sha256Of(signed)].join("\n");
  const url = `http://${host}${path}?${query}&X-Amz-Signature=${signPolicy(cluster.secret, scope, text)}${more}`;
  const response = await fetch(url, { method: "PUT", headers, body: "by link" });
  await response.body?.cancel();
  return response.status;
}

test("S3: the user of a presigned upload link cannot add options that were not signed", async () => {
  const path = "/photos/by-link";
  for (const [name, value] of [
    ["deposito-replicas", "1"],
    ["x-amz-storage-class", "REPLICAS_1"],
    ["x-amz-tagging", "a=b"],
    ["x-amz-meta-a", "b"],
    ["x-amz-copy-source", "photos/linked"],
  ] as const) {
    assert.equal(await putByLink(path, { [name]: value }), 403, name);
    assert.ok((await putByLink(path, {}, `&${name}=${encodeURIComponent(value)}`)) >= 400, `${name} in the link`);
  }
  assert.equal((await send("HEAD", path)).status, 404);
  assert.equal(await putByLink(path, { "content-type": "text/x-link" }), 200);
  const { headers, text: bytes } = await send("GET", path);
  assert.deepEqual([bytes, headers["content-type"], headers["deposito-replicas"]], ["by link", "text/x-link", "2"]);
});

test("S3: a bucket keeps its own tags until they are deleted", async () => {
  const tagging = (value: string) =>
    `<Tagging><TagSet><Tag><Key>team</Key><Value>${value}</Value></Tag></TagSet></Tagging>`;
  await cluster.deposit(0, "tagged/file", Buffer.from("1"));
  const tags = async () => {
    const { status, text: xml } = await send("GET", "/tagged?tagging");
    return [status, ...elements(xml, "Code"), ...elements(xml, "Value")];
  };
  assert.deepEqual(await tags(), [404, "NoSuchTagSet"]);
  for (const value of ["a", "b"]) {
    assert.equal((await send("PUT", "/tagged?tagging", { body: tagging(value) })).status, 200);
    assert.equal((await send("PUT", "/tagged")).status, 200);
    assert.deepEqual(await tags(), [200, value]);
  }
  assert.equal((await send("DELETE", "/tagged?tagging")).status, 204);
  assert.deepEqual(await tags(), [404, "NoSuchTagSet"]);
  assert.deepEqual(elements((await send("GET", "/tagged?list-type=2")).text, "Key"), ["file"]);
  assert.equal((await send("PUT", "/nowhere?tagging", { body: tagging("a") })).status, 404);
  assert.equal((await send("PUT", "/all-files?tagging", { body: tagging("a") })).status, 400);
});

test("S3: a file with the name of a bucket's marker keeps its bytes", async () => {
  await cluster.deposit(0, "diary/", Buffer.from("a day"));
  const body = "<Tagging><TagSet><Tag><Key>team</Key><Value>a</Value></Tag></TagSet></Tagging>";
  assert.equal((await send("PUT", "/diary?tagging", { body })).status, 200);
  assert.deepEqual(elements((await send("GET", "/diary?tagging")).text, "Value"), ["a"]);
  assert.equal((await send("DELETE", "/diary?tagging")).status, 204);
  assert.equal((await send("DELETE", "/diary")).status, 409);
  assert.equal((await cluster.retrieve(0, "diary/")).toString(), "a day");
});

test("S3: the parts of an object keep the checksums that they were uploaded with", async () => {
  const headers = { "x-amz-checksum-algorithm": "SHA256" };
  const id = uploadIdOf(await send("POST", "/photos/summed?uploads", { headers }));
  const bodies = ["a".repeat(5 * 1024 * 1024), "the end"];
  const sums = bodies.map((body) => createHash("sha256").update(body).digest("base64"));
  const parts = [];
  for (const [at, body] of bodies.entries()) {
    const part = await send("PUT", `/photos/summed?partNumber=${at + 1}&uploadId=${id}`, { body });
    parts.push(`<Part><PartNumber>${at + 1}</PartNumber><ETag>${part.headers.etag}</ETag></Part>`);
  }
  const body = `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`;
  assert.equal((await send("POST", `/photos/summed?uploadId=${id}`, { body })).status, 200);
  const input = { "x-amz-object-attributes": "ObjectParts" };
  const attributes = await send("GET", "/photos/summed?attributes", { headers: input });
  assert.deepEqual(elements(attributes.text, "ChecksumSHA256"), sums);
  const wanted = { "x-amz-checksum-mode": "ENABLED" };
  const second = await send("GET", "/photos/summed?partNumber=2", { headers: wanted });
  const { "x-amz-checksum-sha256": sum, "x-amz-checksum-type": type } = second.headers;
  assert.deepEqual([second.text, sum, type], ["the end", sums[1], "COMPOSITE"]);
  assert.equal(
    (await send("PUT", "/photos/summed-copy", { headers: { "x-amz-copy-source": "photos/summed" } })).status,
    200,
  );
  const copy = await send("GET", "/photos/summed-copy?attributes", {
    headers: { "x-amz-object-attributes": "Checksum,ObjectParts" },
  });
  const whole = createHash("sha256").update(bodies.join("")).digest("base64");
  assert.deepEqual([copy.status, elements(copy.text, "ChecksumSHA256")], [200, [whole]], "the copy has no parts");
});

test("S3: both APIs refuse a disabled client", async () => {
  const { service, replication } = cluster.node(0);
  const { client, secret } = await service.registerClient("disabled");
  const as = { clientId: client.clientId, secret };
  assert.equal((await send("GET", "/", { as })).status, 200);
  const grant = await service.authenticate(as);
  await replication.propose({ type: "edit-client", clientId: client.clientId, isDisabled: true });
  assert.equal((await send("GET", "/", { as })).status, 403);
  assert.equal(service.isValid(grant), false, "its in-flight requests are aborted");
  await assert.rejects(service.authenticate(as), { code: "unauthenticated" });
});

test("S3: pipelined requests are executed in order", async () => {
  const input = [
    { method: "PUT", url: "/photos/in-turn", body: "first" },
    { method: "GET", url: "/photos/in-turn", body: "" },
  ];
  const texts = input.map(({ method, url, body }, at) => {
    const headers = { connection: at === 0 ? "keep-alive" : "close" };
    const fields = Object.entries(s3.sign(method, url, { body, headers })).map(([name, value]) => `${name}: ${value}`);
    return [`${method} ${url} HTTP/1.1`, ...fields, "", body].join("\r\n");
  });
  const socket = connect(s3.port, "127.0.0.1");
  socket.write(texts.join(""));
  const responses = await text(socket);
  assert.deepEqual(responses.match(/HTTP\/1\.1 \d+/g), ["HTTP/1.1 200", "HTTP/1.1 200"]);
  assert.match(responses, /first$/);
});

test("S3: a copied part is included in the full-object checksum", async () => {
  await send("PUT", "/photos/source", { body: "the source" });
  const headers = { "x-amz-checksum-algorithm": "CRC32", "x-amz-checksum-type": "FULL_OBJECT" };
  const misspelt = { headers: { ...headers, "x-amz-checksum-type": "FULL" } };
  assert.match((await send("POST", "/photos/misspelt?uploads", misspelt)).text, /must be FULL_OBJECT or COMPOSITE/);
  const id = uploadIdOf(await send("POST", "/photos/joined?uploads", { headers }));
  const url = `/photos/joined?uploadId=${id}`;
  const copied = await send("PUT", `${url}&partNumber=1`, {
    headers: { "x-amz-copy-source": "photos/source", "x-amz-copy-source-range": "bytes=4-9" },
  });
  const listed = await send("GET", url);
  const sum = Buffer.alloc(4);
  sum.writeUInt32BE(crc32("source"));
  for (const { text: xml } of [copied, listed])
    assert.deepEqual(elements(xml, "ChecksumCRC32"), [sum.toString("base64")]);
  const part = `<Part><PartNumber>1</PartNumber><ETag>${elements(copied.text, "ETag")[0]}</ETag></Part>`;
  const body = `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>`;
  const wrong = await send("POST", url, { body, headers: { "x-amz-checksum-crc32": "AAAAAA==" } });
  assert.deepEqual([wrong.status, elements(wrong.text, "Code")], [400, ["BadDigest"]]);
  const right = await send("POST", url, { body, headers: { "x-amz-checksum-crc32": sum.toString("base64") } });
  assert.deepEqual(elements(right.text, "ChecksumCRC32"), [sum.toString("base64")]);
  assert.equal((await send("GET", "/photos/joined")).text, "source");
});

const oddKeys = [
  "Icon\r",
  "a\tb",
  "a\nb",
  "\u0001",
  "a\u001b[31mb",
  "a\u007fb",
  "a\u0085b",
  "/lead",
  "a//b",
  " lead",
  "trail ",
];

test("S3: a key with unusual characters, such as macOS's Icon\\r, can be read, listed, copied and deleted", async () => {
  for (const key of oddKeys) {
    const path = `/photos/odd/${encodeURIComponent(key)}`;
    assert.equal((await send("PUT", path, { body: key })).status, 200, path);
    assert.equal((await send("GET", path)).text, key);
    const copied = await send("PUT", `${path}-copy`, { headers: { "x-amz-copy-source": path } });
    assert.equal(copied.status, 200, copied.text);
    const prefix = encodeURIComponent(`odd/${key}`);
    const listed = await send("GET", `/photos?list-type=2&encoding-type=url&prefix=${prefix}`);
    assert.deepEqual(elements(listed.text, "Key").map(decodeURIComponent), [`odd/${key}`, `odd/${key}-copy`]);
    assert.equal((await cluster.retrieve(1, `photos/odd/${key}`)).toString(), key);
    for (const each of [path, `${path}-copy`]) assert.equal((await send("DELETE", each)).status, 204);
    assert.equal((await send("HEAD", path)).status, 404);
  }
});

test("S3: a listing without encoding-type preserves Icon\\r and escapes other control characters as S3 does", async () => {
  for (const key of ["Icon%0D", "a%01b"]) await send("PUT", `/photos/plain/${key}`, { body: "1" });
  assert.deepEqual(
    elements((await send("GET", "/photos?prefix=plain/")).text, "Key"),
    ["plain/Icon&#xd;", "plain/a&#x1;b"].toSorted(),
  );
  const deletion = "<Delete><Object><Key>plain/Icon&#13;</Key></Object></Delete>";
  assert.equal((await send("POST", "/photos?delete", { body: deletion })).status, 200);
  assert.equal((await send("HEAD", "/photos/plain/Icon%0D")).status, 404);
  assert.equal((await send("DELETE", "/photos/plain/a%01b")).status, 204);
});

test("S3: an invalid key is treated as missing by reads and deletions, and only writes are refused", async () => {
  const names = [
    "/photos/a/../b",
    "/photos/./a",
    "/photos/a%00",
    "/photos/..",
    `/photos/${"x".repeat(1025)}`,
    "/all-files//a",
    "/all-files/%01s3/a",
  ];
  for (const path of names) {
    for (const [method, url] of [
      ["GET", path],
      ["HEAD", path],
      ["GET", `${path}?tagging`],
      ["GET", `${path}?acl`],
    ] as const)
      assert.equal((await send(method, url)).status, 404, `${method} ${url}`);
    assert.match((await send("GET", path)).text, /<Code>NoSuchKey</);
    assert.equal((await send("DELETE", path)).status, 204, path);
    assert.equal((await send("PUT", path, { body: "1" })).status, 400, path);
    const copy = { headers: { "x-amz-copy-source": path } };
    assert.equal((await send("PUT", "/photos/copied-from-nowhere", copy)).status, 404, path);
  }
  const body = "<Delete><Object><Key>a/../b</Key></Object></Delete>";
  assert.match((await send("POST", "/photos?delete", { body })).text, /<Deleted><Key>a\/..\/b</);
});

test("S3: a bucket setting that matches supported behavior is accepted, and one that needs more is refused", async () => {
  await send("PUT", "/settled");
  const block =
    "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>";
  const owner =
    "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>";
  for (const [name, body, returned] of [
    ["publicAccessBlock", block, "<BlockPublicAcls>true</BlockPublicAcls><IgnorePublicAcls>false</IgnorePublicAcls>"],
    ["ownershipControls", owner, "<Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule>"],
  ] as const) {
    assert.equal((await send("GET", `/settled?${name}`)).status, 404);
    assert.equal((await send("PUT", `/settled?${name}`, { body })).status, 200);
    assert.ok((await send("GET", `/settled?${name}`)).text.includes(returned), name);
  }
  assert.equal((await send("DELETE", "/settled?publicAccessBlock")).status, 204);
  assert.equal((await send("GET", "/settled?publicAccessBlock")).status, 404);
  assert.equal((await send("GET", "/settled?ownershipControls")).status, 200);
  for (const [name, body, status] of [
    ["notification", "<NotificationConfiguration/>", 200],
    ["logging", "<BucketLoggingStatus><LoggingEnabled/></BucketLoggingStatus>", 501],
    ["requestPayment", "<RequestPaymentConfiguration><Payer>BucketOwner</Payer></RequestPaymentConfiguration>", 200],
  ] as const)
    assert.equal((await send("PUT", `/settled?${name}`, { body })).status, status, body);
});

test("S3: each additional checksum, including MD5, is verified, stored and returned, from a header or a trailer", async () => {
  for (const algorithm of ["md5", "sha1", "sha256", "sha512"]) {
    const field = `x-amz-checksum-${algorithm}`;
    const value = createHash(algorithm).update("summed").digest("base64");
    const path = `/photos/by-${algorithm}`;
    const wrong = { [field]: createHash(algorithm).update("other").digest("base64") };
    assert.match((await send("PUT", path, { body: "summed", headers: wrong })).text, /<Code>BadDigest</);
    assert.equal((await send("PUT", path, { body: "summed", headers: { [field]: value } })).headers[field], value);
    const headers = { "x-amz-checksum-mode": "ENABLED" };
    assert.equal((await send("HEAD", path, { headers })).headers[field], value);
    assert.match(
      (await send("GET", `/photos?prefix=by-${algorithm}`)).text,
      new RegExp(`>${algorithm.toUpperCase()}<`),
    );
    const trailing = {
      "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
      "x-amz-decoded-content-length": "6",
      "x-amz-trailer": field,
    };
    const body = `6\r\nsummed\r\n0\r\n${field}:${value}\r\n\r\n`;
    assert.equal((await send("PUT", path, { body, headers: trailing })).headers[field], value);
  }
});

test("S3: a wildcard content type, which generated clients send, is not stored", async () => {
  const headers = { "content-type": "*/*" };
  await send("PUT", "/photos/untyped", { body: "1", headers });
  await send("PUT", "/photos/untyped-copy", {
    headers: { ...headers, "x-amz-copy-source": "/photos/untyped", "x-amz-metadata-directive": "REPLACE" },
  });
  for (const path of ["/photos/untyped", "/photos/untyped-copy"])
    assert.equal((await send("HEAD", path)).headers["content-type"], "binary/octet-stream", path);
});
