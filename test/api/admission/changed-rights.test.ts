import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { test } from "node:test";
import { FairSharePool } from "../../../node/base/flow/fair-share-pool.ts";
import { deny, documentOf } from "../../service/policy/statements.ts";
import { startS3Server } from "../s3/support/start-server.ts";

const { cluster, s3 } = await startS3Server(2);
const { users } = cluster.node(0).service;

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

test("Admission: a request about many files keeps relying on its first and its latest checks", async () => {
  const { service } = cluster.node(0);
  const as = await newUser("archiver");
  const reading = (...prefixes: string[]) =>
    users.set(cluster.grant, as.clientId, { rights: prefixes.map((prefix) => ({ prefix, actions: ["get"] })) });
  const grant = await service.authenticate(as);
  const many = Array.from({ length: 20_000 }, (_, index) => `many/${index}`);
  assert.ok(["first/a", ...many, "last/a"].every((name) => grant.may("get", name)));
  for (const kept of [["first/"], ["last/"], ["first/", "last/"]]) {
    await reading("many/", ...kept);
    assert.equal(service.isValid(grant), kept.length === 2);
  }
});

test("Admission: a user's requests take nothing from the owner's share of any pool", async (t) => {
  const as = await newUser("sharer");
  const charge = t.mock.method(FairSharePool.prototype, "charge");
  await s3.request("PUT", "/docs/large", { as, body: "x".repeat(1 << 20) });
  await s3.request("PUT", "/docs/small", { as, body: "x" });
  await s3.request("GET", "/docs", { as });
  await (await replacements.completion(as))();
  const owners = new Set(charge.mock.calls.map((call) => call.arguments[0]));
  assert.deepEqual([owners.has(cluster.client), owners.has(`users of ${cluster.client}`)], [false, true]);
});
