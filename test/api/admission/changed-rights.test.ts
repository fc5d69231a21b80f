import assert from "node:assert/strict";
import { test } from "node:test";
import { FairSharePool } from "../../../node/base/flow/fair-share-pool.ts";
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
