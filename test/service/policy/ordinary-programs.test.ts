/** What programs do with the usual policy: get, put, delete and list, and nothing about versions. */

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { admin } from "../../model/access/admin-operations.ts";
import { http, s3, xml } from "../../model/requests.ts";
import { type Credentials, type Request, startNodes } from "../../model/server.ts";
import { allow, deny, documentOf } from "./statements.ts";

const nodes = await startNodes();
after(() => nodes.close());

async function call(request: Request, as = nodes.owner) {
  const response = await nodes.sendAs(request, as);
  assert.ok(response.status < 300, `${request.method} ${request.path}: ${response.text}`);
  return response;
}

async function statuses(as: Credentials, requests: readonly Request[]) {
  const found = new Set<number>();
  for (const request of requests) found.add((await nodes.sendAs(request, as)).status);
  return [...found];
}

let userCount = 0;
async function userWith(...statements: readonly object[]) {
  const name = `user-${userCount++}`;
  await call(admin("PUT", `add-canned-policy?name=${name}`, documentOf(...statements)));
  await call(http("POST", "users", { name, password: "a long password", rights: [] }));
  await call(http("PATCH", `users/${name}`, { policies: [name] }));
  return { clientId: name, secret: "a long password" };
}

const usual = allow("GetObject PutObject DeleteObject ListBucket", "*");
await call(s3("PUT", "versioned"));
await call(s3("PUT", "versioned?versioning", {}, xml("VersioningConfiguration/Status", "Enabled")));

/** Stores a version, and returns the ways to read it by its id. */
async function readsOfNewVersion(name: string, headers = {}) {
  const byId = `${name}?versionId=${String((await call(s3("PUT", name, headers, "bytes"))).headers["x-amz-version-id"])}`;
  const { version } = JSON.parse((await call(http("GET", `records/${name}`))).text) as { version: number };
  return [
    s3("GET", byId),
    s3("HEAD", byId),
    s3("PUT", `${name}-copy`, { "x-amz-copy-source": byId }),
    http("GET", `files/${name}?version=${version}`),
  ];
}

test("Policies: GetObject reads a version by its id while that is current, and unless it is denied", async () => {
  const user = await userWith(usual);
  const reads = await readsOfNewVersion("versioned/report");
  assert.deepEqual(await statuses(user, reads), [200]);
  assert.deepEqual(await statuses(await userWith(usual, deny("GetObjectVersion", "*")), reads), [403]);
  const newer = await readsOfNewVersion("versioned/report");
  assert.deepEqual(await statuses(user, reads), [403]);
  await call(s3("DELETE", "versioned/report"));
  assert.deepEqual(await statuses(user, newer), [403]);
});

test("Policies: a condition on tags sees those of the current version, also by its id", async () => {
  const ifShared = { StringEquals: { "s3:ExistingObjectTag/shared": "yes" } };
  const user = await userWith(allow("PutObject", "*"), allow("GetObject", "*", ifShared));
  const hidden = await readsOfNewVersion("versioned/tagged");
  assert.deepEqual(await statuses(user, hidden), [403]);
  const shared = await readsOfNewVersion("versioned/tagged", { "x-amz-tagging": "shared=yes" });
  assert.deepEqual([await statuses(user, shared), await statuses(user, hidden)], [[200], [403]]);
});

test("Policies: DeleteObject does not delete the current version by its id", async () => {
  const { headers } = await call(s3("PUT", "versioned/kept", {}, "bytes"));
  const removal = s3("DELETE", `versioned/kept?versionId=${String(headers["x-amz-version-id"])}`);
  assert.deepEqual(await statuses(await userWith(usual), [removal]), [403]);
});

test("Policies: PutObject corrects a content type where old versions are kept, but overwrites no S3 version", async () => {
  const user = await userWith(usual);
  await call(s3("PUT", "trashed"));
  await call(http("PATCH", "rules", { folder: "trashed/", keepVersionsDays: 7 }));
  for (const name of ["trashed/page", "versioned/page"]) {
    await call(s3("PUT", name, {}, "bytes"));
    const ontoItself = { "x-amz-copy-source": name, "x-amz-metadata-directive": "REPLACE" };
    await call(s3("PUT", name, { ...ontoItself, "content-type": "text/html" }), user);
    assert.equal((await call(s3("HEAD", name))).headers["content-type"], "text/html");
  }
  const edit = (name: string) => statuses(user, [http("PATCH", `records/${name}`, { contentType: "text/css" })]);
  assert.deepEqual([await edit("trashed/page"), await edit("versioned/page")], [[200], [403]]);
});

test("Rights: the names on the way to a folder are missing, whether or not a file has one", async () => {
  await call(s3("PUT", "lake"));
  await call(s3("PUT", "lake/eu", {}, "private"));
  const probes = (method: string, ...keys: readonly string[]) => keys.map((key) => s3(method, `lake/${key}`));
  const inFolder = allow("GetObject", "lake/eu/sales/*");
  const [reader, lister] = [await userWith(inFolder), await userWith(inFolder, allow("ListBucket", "lake"))];
  for (const user of [reader, lister]) {
    assert.deepEqual(await statuses(user, probes("HEAD", "eu", "eu/", "eu/sales")), [404]);
    assert.deepEqual(await statuses(user, probes("HEAD", "e", "eu/sale", "eu/other", "us")), [403]);
  }
  assert.deepEqual(await statuses(reader, probes("GET", "eu", "eu/sales")), [404]);
  assert.deepEqual(await statuses(lister, probes("GET", "eu")), [403]);
  assert.deepEqual(await statuses(await userWith(inFolder, deny("*", "*")), probes("HEAD", "eu/sales")), [403]);
});
