import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { parseFileName } from "../../../../../node/catalog/model/names.ts";
import { FileKey } from "../../../../../node/encryption/file-key.ts";
import { collect, someBytes } from "../../../../support/in-process-cluster.ts";
import { sha256Of } from "../../../../support/sha256.ts";
import { missingKeys, testKey, testKeys } from "../../../../support/test-keys.ts";
import { startApi } from "../../../support/running-api.ts";

const keys = { ...testKeys };
const { cluster, client, port, service } = await startApi({ cluster: { clusterKeys: () => keys } });
await service.setStoreSettings({ encryption: "s3" }, {});

const send = (method: string, path: string, headers: object = {}, body: Uint8Array | string | null = null) =>
  fetch(`http://127.0.0.1:${port}/v1/${path}`, { method, headers: { authorization: client.basic, ...headers }, body });
const post = (path: string, json: object, headers: object = {}) =>
  send("POST", path, { "content-type": "application/json", ...headers }, JSON.stringify(json));
const jsonOf = async (response: Promise<Response>) => JSON.parse(await (await response).text());
const bytesOf = async (response: Response) => Buffer.from(await response.arrayBuffer());

const bytes = someBytes(70_000);
const sha256 = sha256Of(bytes);
const etag = `"${sha256}"`;

test("Encrypted files: records, listings, versions and usage have the plain size and digest", async () => {
  const deposited = await send("PUT", "files/shown/a", {}, bytes);
  assert.equal(deposited.headers.get("etag"), etag);
  const { records } = await jsonOf(send("GET", "records?prefix=shown/"));
  const { author: _, ...record } = await jsonOf(send("GET", "records/shown/a", { "if-match": etag }));
  assert.deepEqual([record.size, record.sha256, record.etag, record.encryption], [70_000, sha256, etag, "sse-s3"]);
  assert.deepEqual(records, [record]);
  const { versions } = await jsonOf(send("GET", "versions/shown/a"));
  assert.deepEqual([versions[0].size, versions[0].sha256], [70_000, sha256]);
  assert.equal((await jsonOf(send("GET", "usage?prefix=shown/"))).bytes, 70_000);
});

test("Encrypted files: downloads, ranges and archives have the plain bytes and their digest", async () => {
  await send("PUT", "files/read/a", {}, bytes);
  const whole = await send("GET", "files/read/a");
  assert.equal(whole.headers.get("repr-digest"), `sha-256=:${hash("sha256", bytes, "base64")}:`);
  assert.ok((await bytesOf(whole)).equals(bytes));
  const tail = await send("GET", "files/read/a", { range: "bytes=-5000", "if-range": etag });
  assert.equal(tail.headers.get("content-range"), "bytes 65000-69999/70000");
  assert.ok((await bytesOf(tail)).equals(bytes.subarray(65_000)));
  const archive = await bytesOf(await post("archive/selection?checked=true", { names: ["read/a"] }));
  assert.ok(archive.includes(bytes) && archive.includes(sha256));
});

test("Encrypted files: a retried batch finds its own deposit", async () => {
  await send("PUT", "files/batch", {}, bytes);
  const changes = [{ name: "batch", deposit: { sha256, size: bytes.length, description: "again" } }];
  const attempt = () => jsonOf(post("changes", { changes }, { "idempotency-key": "one batch" }));
  const first = await attempt();
  assert.equal(first.results[0].sha256, sha256);
  assert.deepEqual(await attempt(), first);
});

test("Encrypted files: one with a customer's key is listed and copied, but each read is refused", async () => {
  const key = new FileKey(Buffer.alloc(32, 7));
  await cluster.deposit(0, "customer/a", bytes, { encryption: { kind: "customer", key } });
  await cluster.deposit(0, "customer/empty", Buffer.alloc(0), { encryption: { kind: "customer", key } });
  const [listed] = (await jsonOf(send("GET", "records?prefix=customer/"))).records;
  assert.deepEqual([listed.size, listed.encryption], [70_000, "sse-c"]);
  for (const path of ["files/customer/a", "files/customer/empty", "archive?prefix=customer/"])
    assert.match((await jsonOf(send("GET", path))).type, /customer-key-needed$/, path);
  assert.equal((await send("HEAD", "files/customer/a")).status, 400);
  assert.equal((await post("copies/copied", { from: "customer/a", fromIfMatch: listed.etag })).status, 200);
  const copy = (await service.retrieve(cluster.grant, parseFileName("copied"))).withKey(key);
  assert.ok((await collect(copy.read({ start: 0, end: bytes.length }, new AbortController().signal))).equals(bytes));
});

test("Encrypted files: a copy has the blob and the seal of its source", async () => {
  const { record } = await cluster.deposit(0, "source", bytes, { encryption: { kind: "kms", key: testKey } });
  const copied = await jsonOf(post("copies/target", { from: "source", fromIfMatch: etag }));
  assert.deepEqual([copied.sha256, copied.encryption], [sha256, "sse-kms"]);
  assert.deepEqual((await cluster.record(0, "target")).blob.seal, record.blob.seal);
});

test("Encrypted files: S3's headers for encryption are refused, and nothing is stored", async () => {
  for (const suffix of ["", "-customer-key"]) {
    const refused = await jsonOf(
      send("PUT", "files/asked", { [`x-amz-server-side-encryption${suffix}`]: "AES256" }, "a"),
    );
    assert.match(String(refused.type), /invalid-header$/);
  }
  assert.equal((await send("HEAD", "files/asked")).status, 404);
});

test("Encrypted files: HEAD and records answer without the key, and have the digest again once it is back", async (t) => {
  await send("PUT", "files/keyless", {}, bytes);
  const returnKey = () => void Object.assign(keys, testKeys);
  t.after(returnKey);
  Object.assign(keys, missingKeys);
  const { status, headers } = await send("HEAD", "files/keyless");
  assert.deepEqual([status, headers.get("content-length"), headers.get("repr-digest")], [200, "70000", null]);
  const { author: _, ...record } = await jsonOf(send("GET", "records/keyless"));
  assert.deepEqual([record.masked, record.etag], [true, headers.get("etag")]);
  assert.deepEqual((await jsonOf(send("GET", "records?prefix=keyless"))).records, [record]);
  returnKey();
  assert.equal((await send("HEAD", "files/keyless")).headers.get("etag"), etag);
});
