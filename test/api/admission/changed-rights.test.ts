import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { test } from "node:test";
import { FairSharePool } from "../../../node/base/flow/fair-share-pool.ts";
import { checkNewBucket } from "../../../node/service/request/implied-actions.ts";
import { listsWhole } from "../../../node/service/request/scan-scope.ts";
import { deny, documentOf } from "../../service/policy/statements.ts";
import { openBuckets } from "../s3/support/buckets.ts";

const { cluster, s3, api } = await openBuckets(undefined, 2);
const { service } = cluster.node(0);
const { users } = service;

const rights = [{ prefix: "", actions: ["list", "get", "put"] }] as const;
await s3.request("PUT", "/docs");
await s3.request("PUT", "/docs/source", { body: "other bytes" });

async function newUser(name: string) {
  const as = { clientId: name, secret: "a long password" };
  await users.add(cluster.grant, { name, password: as.secret, rights });
  return as;
}

type Key = Awaited<ReturnType<typeof newUser>>;

/** Each prepares a request that replaces docs/target and has no body left to read while it works. */
const replacements = {
  copy: async (as: Key) => () =>
    s3.request("PUT", "/docs/target", { as, headers: { "x-amz-copy-source": "/docs/source" } }),
  async completion(as: Key) {
    const created = await s3.request("POST", "/docs/target?uploads", { as });
    const uploadId = /<UploadId>(.*?)</.exec(created.text)?.[1];
    const part = await s3.request("PUT", `/docs/target?partNumber=1&uploadId=${uploadId}`, { as, body: "other bytes" });
    const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${part.headers["etag"]}</ETag></Part></CompleteMultipartUpload>`;
    return () => s3.request("POST", `/docs/target?uploadId=${uploadId}`, { as, body });
  },
};

for (const [kind, prepare] of Object.entries(replacements))
  test(`Admission: a ${kind} is aborted when its user's rights are taken away`, async (t) => {
    await s3.request("PUT", "/docs/target", { body: "precious" });
    const send = await prepare(await newUser(kind));
    const [isWorking, mayGoOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    t.mock.method(cluster, "before", () => {
      isWorking.resolve();
      return mayGoOn.promise;
    });
    const aborted = assert.rejects(send());
    await isWorking.promise;
    await users.set(cluster.grant, kind, { rights: [] });
    await cluster.pass(1200);
    mayGoOn.resolve();
    await aborted;
    await cluster.pass(500);
    assert.equal(String(await cluster.retrieve(0, "docs/target")), "precious");
  });

const denials = [
  ["uploads of other names", deny("PutObject", "docs/other/*"), 200],
  ["reading and deleting", deny("GetObject DeleteObject", "docs/*"), 200],
  ["other addresses", deny("PutObject", "docs/*", { NotIpAddress: { "aws:SourceIp": "127.0.0.0/8" } }), 200],
  ["plain HTTP", deny("PutObject", "docs/*", { Bool: { "aws:SecureTransport": "false" } }), 403],
  ["its name", deny("PutObject", "docs/slow"), 403],
] as const;

for (const [what, statement, status] of denials)
  test(`Admission: a running upload gets ${status}, like a new one, once a bucket policy denies ${what}`, async (t) => {
    t.after(() => s3.request("DELETE", "/docs?policy"));
    const [path, body] = ["/docs/slow", what];
    const headers = s3.sign("PUT", path, { body, headers: { expect: "100-continue" } });
    const sent = request({ host: "127.0.0.1", port: s3.port, method: "PUT", path, headers, agent: false });
    await once(sent, "continue");
    const policy = JSON.stringify(documentOf({ ...statement, Principal: "*" }));
    assert.equal((await s3.request("PUT", "/docs?policy", { body: policy })).status, 204);
    const [response] = await once(sent.end(body), "response");
    assert.deepEqual(
      [response.resume().statusCode, (await s3.request("PUT", path, { body })).status],
      [status, status],
    );
  });

const setPolicy = async (bucket: string, ...statements: ReturnType<typeof deny>[]) => {
  const body = JSON.stringify(documentOf(...statements.map((each) => ({ ...each, Principal: "*" }))));
  assert.equal((await s3.request("PUT", `/${bucket}?policy`, { body })).status, 204);
};

/** Sends the head of a request to the HTTP API. The returned function sends the body. */
async function begin(method: string, path: string, fields = {}) {
  const [headers, auth] = [{ ...fields, expect: "100-continue" }, `${cluster.client}:${cluster.secret}`];
  const sent = request({ host: "127.0.0.1", port: api.port, method, path, headers, auth, agent: false });
  await once(sent, "continue");
  return async (body: string) => {
    const [response] = await once(sent.end(body), "response");
    return { status: response.statusCode, text: (await response.toArray()).join("") };
  };
}

test("Admission: an upload that loses the right to delete destroys no older version", async (t) => {
  t.after(() => s3.request("DELETE", "/kept?policy"));
  await s3.request("PUT", "/kept");
  for (const status of ["Enabled", "Suspended"]) {
    await s3.request("PUT", "/kept/a", { body: `before ${status}` });
    const body = `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;
    await s3.request("PUT", "/kept?versioning", { body });
  }
  const finish = await begin("PUT", "/v1/files/kept/a");
  await setPolicy("kept", deny("DeleteObject DeleteObjectVersion", "kept/*"));
  assert.equal((await finish("new")).status, 200);
  assert.match((await s3.request("GET", "/kept?versions")).text, /<Size>14</);
});

test("Admission: an upload that loses the right to read does not learn that the file had the same bytes", async (t) => {
  t.after(() => s3.request("DELETE", "/docs?policy"));
  const { version } = JSON.parse((await api.request("PUT", "/v1/files/docs/guessed", { body: "1234" })).text);
  const finish = await begin("PUT", "/v1/files/docs/guessed");
  await setPolicy("docs", deny("GetObject", "docs/*"));
  const answer = JSON.parse((await finish("1234")).text);
  assert.deepEqual([answer.outcome, answer.version > version], ["replaced", true]);
});

test("Admission: the first bucket policy stops a resumable upload whose connection it denies", async (t) => {
  t.after(() => s3.request("DELETE", "/docs?policy"));
  const tus = { "tus-resumable": "1.0.0" };
  const headers = { ...tus, "upload-length": "4", "upload-metadata": `filename ${btoa("docs/resumed")}` };
  const created = await api.request("POST", "/v1/uploads", { headers });
  const part = { ...tus, "upload-offset": 0, "content-length": 4, "content-type": "application/offset+octet-stream" };
  const finish = await begin("PATCH", String(created.headers["location"]), part);
  await setPolicy("docs", deny("PutObject", "docs/*", { Bool: { "aws:SecureTransport": "false" } }));
  assert.equal((await finish("1234")).status, 403);
  assert.equal((await s3.request("GET", "/docs/resumed")).status, 404);
});

const many = Array.from({ length: 2000 }, (_, index) => `docs/${index}/a`);

test("Admission: a request about many files relies on each of them, and on no other bucket or action", async (t) => {
  t.after(() => Promise.all(["docs", "other"].map((bucket) => s3.request("DELETE", `/${bucket}?policy`))));
  const grant = await service.authenticate(await newUser("archiver"));
  assert.ok(many.every((name) => grant.may("get", name) && grant.mayAnywhere("add")));
  await s3.request("PUT", "/other");
  await setPolicy("other", deny("GetObject", "other/*"));
  await setPolicy("docs", deny("DeleteObject", "docs/*"));
  assert.equal(service.isValid(grant), true);
  await setPolicy("docs", deny("GetObject", "docs/1000/a"));
  assert.equal(service.isValid(grant), false);
});

test("Admission: a request with more checks than it can keep ends when its rights change", async (t) => {
  t.after(() => s3.request("DELETE", "/docs?policy"));
  await setPolicy("docs", deny("GetObject", "docs/*.key"));
  const grant = await service.authenticate(await newUser("picker"));
  assert.ok(many.every((name) => grant.may("get", name)));
  await setPolicy("docs", deny("GetObject", "docs/*.key"));
  await users.set(cluster.grant, "picker", { rights });
  assert.equal(service.isValid(grant), true);
  await setPolicy("docs", deny("GetObject", "docs/1000/a"));
  assert.equal(service.isValid(grant), false);
});

test("Admission: a request with more checks than it can keep outlasts the policies that say nothing new to it", async (t) => {
  t.after(() => Promise.all(["docs", "other"].map((bucket) => s3.request("DELETE", `/${bucket}?policy`))));
  await s3.request("PUT", "/other");
  const grant = await service.authenticate(await newUser("tenant"));
  await newUser("neighbour");
  const denyTo = (name: string, resource: string) => ({ ...deny("GetObject", resource), Principal: { AWS: name } });
  const set = async (bucket: string, ...statements: object[]) => {
    const body = JSON.stringify(documentOf(...statements));
    assert.equal((await s3.request("PUT", `/${bucket}?policy`, { body })).status, 204);
    return service.isValid(grant);
  };
  const own = denyTo("tenant", "docs/*.key");
  await set("docs", own);
  assert.ok(many.every((name) => grant.may("get", name)) && grant.mayAnywhere("add"));

  const outcomes = [
    await set("other", { ...deny("*", "other/*"), Principal: "*" }),
    await set("other", denyTo("tenant", "other/*")),
    await set("docs", denyTo("neighbour", "docs/*"), own),
    await set("docs", own, denyTo("tenant", "docs/1000/a")),
  ];

  assert.deepEqual(outcomes, [true, true, true, false]);
});

test("Admission: a listing stays partial if its key gains the rest after the scan", async () => {
  const as = await newUser("lister");
  await users.set(cluster.grant, as.clientId, { rights: [{ prefix: "docs/", actions: ["list"] }] });
  const grant = await service.authenticate(as);
  await service.list({ grant, prefix: "", delimiter: undefined, after: undefined, limit: 10 });
  await users.set(cluster.grant, as.clientId, { rights });
  assert.deepEqual([service.isValid(grant), listsWhole(grant, "")], [true, false]);
});

test("Admission: a write into a missing bucket ends when its user's first policy denies creating one", async () => {
  const as = await newUser("founder");
  const grant = await service.authenticate(as);
  await checkNewBucket(cluster.node(0), grant, "missing/a");
  const body = JSON.stringify(documentOf(deny("CreateBucket", "*")));
  assert.equal((await s3.request("PUT", "/minio/admin/v3/add-canned-policy?name=settled", { body })).status, 200);
  await users.set(cluster.grant, as.clientId, { policies: ["settled"] });
  assert.equal(service.isValid(grant), false);
});

test("Admission: a request about another key's upload ends when only its own are left to it", async () => {
  const as = await newUser("cleaner");
  await users.set(cluster.grant, as.clientId, { policies: ["readwrite"] });
  const grant = await service.authenticate(as);
  grant.includeOthersUploads("docs/a");
  await users.set(cluster.grant, as.clientId, { policies: [] });
  assert.equal(service.isValid(grant), false);
});

test("Admission: a user's requests take nothing from the owner's share of any pool", async (t) => {
  const as = await newUser("sharer");
  const charge = t.mock.method(FairSharePool.prototype, "charge");
  await s3.request("PUT", "/docs/large", { as, body: "x".repeat(1 << 20) });
  await s3.request("PUT", "/docs/small", { as, body: "x" });
  await s3.request("GET", "/docs", { as });
  await (await replacements.completion(as))();
  const groups = new Set(
    charge.mock.calls.map(({ arguments: [owner] }) => (typeof owner === "string" ? owner : owner.names[0])),
  );
  assert.deepEqual([groups.has(cluster.client), groups.has(`users of ${cluster.client}`)], [false, true]);
});
