import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { documents, publicRead } from "../support/buckets.ts";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";
import { openWithUser } from "../support/users.ts";

useCheapKeyDerivation();

/** The bucket `app` has MinIO's keys, and `std` has not. */
async function setUp() {
  const opened = await openWithUser();
  const { owner, service, cluster, s3 } = opened;
  for (const bucket of ["app", "std"]) await owner(`PUT /${bucket}`);
  await service.buckets.set(cluster.grant, "app/", { hasMinioKeys: true });
  const keys = async (path = "/app") => elements((await owner(`GET ${path}`)).text, "Key");
  const unsigned = (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${s3.port}${path}`, init);
  const setPolicy = (...statements: readonly (readonly [string, string, string])[]) => {
    const Statement = statements.map(([Effect, action, resource]) => ({
      Effect,
      Principal: "*",
      Action: `s3:${action}`,
      Resource: `arn:aws:s3:::app/${resource}`,
    }));
    return owner("PUT /app?policy", { body: JSON.stringify({ Version: "2012-10-17", Statement }) });
  };
  return { ...opened, keys, unsigned, setPolicy };
}

const copyOf = (source: string) => ({ headers: { "x-amz-copy-source": source } });
const deletionOf = (...keys: readonly string[]) => ({
  body: `<Delete>${keys.map((key) => `<Object><Key>${key}</Key></Object>`).join("")}</Delete>`,
});

function formOf(fields: Readonly<Record<string, string>>): RequestInit {
  const body = new FormData();
  for (const [name, value] of Object.entries(fields)) body.set(name, value);
  body.set("file", new Blob(["from a form"]), "file.txt");
  return { method: "POST", body };
}

test("MinIO's keys: leading slashes are dropped in paths, copy sources and deletions, by each bucket's own setting", async () => {
  const { owner, keys } = await setUp();
  for (const path of ["app//a", "app////b", "app/%2Fc", "app//d//e", "std//a"])
    await owner(`PUT /${path}`, { body: path });
  await owner("PUT /std//copy", copyOf("app///a"));
  await owner("PUT /app//copy", copyOf("/std//a"));
  assert.deepEqual(await keys(), ["a", "b", "c", "copy", "d//e"]);
  assert.deepEqual(await keys("/std"), ["/a", "/copy"]);
  assert.deepEqual([(await owner("GET /app//copy")).text, (await owner("GET /std//copy")).text], ["std//a", "app//a"]);

  await owner("DELETE /app//a");
  const { text } = await owner("POST /app?delete", deletionOf("/b", "/", "//c"));
  assert.deepEqual([elements(text, "Key"), elements(text, "Code")], [["b", "c", "/"], ["InvalidArgument"]]);
  assert.deepEqual(await keys(), ["copy", "d//e"]);
});

test("MinIO's keys: every spelling of a key reaches the same multipart upload", async () => {
  const { owner, keys } = await setUp();
  const begun = await owner("POST /app//big?uploads");
  const upload = `uploadId=${uploadIdOf(begun)}`;
  const { etag } = (await owner(`PUT /app/big?partNumber=1&${upload}`, { body: "a part" })).headers;
  const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${etag}</ETag></Part></CompleteMultipartUpload>`;
  await owner(`POST /app///big?${upload}`, { body });
  assert.deepEqual([elements(begun.text, "Key"), await keys()], [["big"], ["big"]]);
});

test("MinIO's keys: a program finds its upload under the key that it gave, unless a policy denies that key", async () => {
  const { owner, user, allow, keys } = await setUp();
  const first = uploadIdOf(await owner("POST /app//big?uploads"));
  await owner("POST /app/bigger?uploads");
  assert.deepEqual(await keys("/app?uploads&prefix=/big"), ["/big", "/bigger"]);
  assert.deepEqual(await keys(`/app?uploads&prefix=/big&key-marker=/big&upload-id-marker=${first}`), ["/bigger"]);
  assert.deepEqual(await keys("/app?uploads&prefix=/"), []);

  await allow({ "app/": ["list", "put"] });
  assert.equal((await user("GET /app?uploads&prefix=/big")).status, 200);
  const denial = {
    Effect: "Deny",
    Principal: "*",
    Action: "s3:ListBucketMultipartUploads",
    Resource: "arn:aws:s3:::app",
  };
  const Statement = [{ ...denial, Condition: { StringLike: { "s3:prefix": "big*" } } }];
  await owner("PUT /app?policy", { body: JSON.stringify({ Version: "2012-10-17", Statement }) });
  assert.equal((await user("GET /app?uploads&prefix=/big")).status, 403);
});

test("MinIO's keys: a key of only slashes does not address the bucket, and a listing's prefix is literal", async () => {
  const { owner, s3, keys } = await setUp();
  assert.equal(codeOf(await s3.request("DELETE", "/app//")), "InvalidArgument");
  await owner("PUT /app/a");
  for (const query of ["prefix=/", "prefix=/a&list-type=2", "prefix=/a&versions"])
    assert.deepEqual(await keys(`/app?${query}`), []);
  assert.deepEqual(await keys("/app?marker=/b"), ["a"]);
});

test("MinIO's keys: rights and a Deny are judged on the key that is reached", async () => {
  const { owner, user, allow, setPolicy, keys } = await setUp();
  await allow({ "app/mine/": ["get", "put", "delete"], "app//": ["get", "put", "delete"] });
  for (const key of ["mine/secret", "other"]) await owner(`PUT /app/${key}`, { body: "private" });
  await setPolicy(["Deny", "*", "mine/secret"]);

  assert.equal((await user("PUT /app//mine/a")).status, 200);
  for (const key of ["/mine/secret", "/other"]) {
    for (const method of ["GET", "PUT", "DELETE"]) assert.equal((await user(`${method} /app/${key}`)).status, 403);
    assert.equal((await user("PUT /app/mine/copy", copyOf(`app/${key}`))).status, 403);
    assert.equal(codeOf(await user("POST /app?delete", deletionOf(key))), "AccessDenied");
  }
  assert.deepEqual(await keys(), ["mine/a", "mine/secret", "other"]);
});

test("MinIO's keys: anonymous reads, uploads and forms reach the same objects, under the same policy", async () => {
  const { owner, unsigned, setPolicy, keys } = await setUp();
  for (const key of ["open", "secret"]) await owner(`PUT /app/${key}`, { body: key });
  await setPolicy(["Allow", "GetObject", "*"], ["Allow", "PutObject", "*"], ["Deny", "*", "secret"]);

  assert.equal(await (await unsigned("/app///open")).text(), "open");
  assert.equal((await unsigned("/app//put", { method: "PUT", body: "x" })).status, 200);
  assert.equal((await unsigned("/app", formOf({ key: "/posted" }))).status, 204);
  assert.equal((await unsigned("/app//secret")).status, 403);
  assert.equal((await unsigned("/app//secret", { method: "PUT", body: "x" })).status, 403);
  assert.equal((await unsigned("/app", formOf({ key: "/secret" }))).status, 403);
  assert.deepEqual(await keys(), ["open", "posted", "put", "secret"]);
});

test("Ignored ACLs: an upload with a public one needs no further right, and stays private when the block is removed", async () => {
  const { owner, user, allow, anonymousStatus, s3 } = await setUp();
  await allow({ "std/": ["get", "put"] });
  await owner("PUT /std/earlier", { headers: publicRead });
  await owner("PUT /std?publicAccessBlock", { body: documents.publicAccessBlock });
  const everyone = { "x-amz-grant-read": 'uri="http://acs.amazonaws.com/groups/global/AllUsers"' };

  for (const send of [user, owner])
    for (const headers of [publicRead, { "x-amz-acl": "public-read-write" }, everyone]) {
      assert.equal((await send("PUT /std/put", { headers })).status, 200);
      assert.equal(
        (await send("PUT /std/copy", { headers: { ...headers, ...copyOf("std/put").headers } })).status,
        200,
      );
      assert.equal((await send("POST /std/big?uploads", { headers })).status, 200);
    }
  await owner("PUT /std/last", { headers: publicRead });
  await owner("DELETE /std?publicAccessBlock");
  const statuses = ["earlier", "put", "copy", "last"].map((key) => anonymousStatus(`/std/${key}`));
  assert.deepEqual(await Promise.all(statuses), [200, 403, 403, 403]);

  const blocking = documents.publicAccessBlock.replace("<Ignore", "<BlockPublicAcls>true</BlockPublicAcls><Ignore");
  await owner("PUT /std?publicAccessBlock", { body: blocking });
  assert.equal((await s3.request("PUT", "/std/put", { headers: publicRead })).status, 403);
});
