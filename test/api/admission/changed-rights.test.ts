import assert from "node:assert/strict";
import { test } from "node:test";
import { startS3Server } from "../s3/support/start-server.ts";

const { cluster, s3 } = await startS3Server(2);
const { users } = cluster.node(0).service;

test("Admission: a copy inside the cluster is aborted when its user's rights are taken away", async (t) => {
  await s3.request("PUT", "/docs");
  await s3.request("PUT", "/docs/source", { body: "other bytes" });
  await s3.request("PUT", "/docs/target", { body: "precious" });
  const as = { clientId: "copier", secret: "a long password" };
  const rights = [{ prefix: "", actions: ["get", "put"] }] as const;
  await users.add(cluster.grant, { name: as.clientId, password: as.secret, rights });
  const [isCopying, mayGoOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  t.mock.method(cluster, "before", () => {
    isCopying.resolve();
    return mayGoOn.promise;
  });
  const copy = s3.request("PUT", "/docs/target", { as, headers: { "x-amz-copy-source": "/docs/source" } });
  const aborted = assert.rejects(copy);
  await isCopying.promise;
  await users.set(cluster.grant, as.clientId, { rights: [] });
  await cluster.pass(1200);
  mayGoOn.resolve();
  await aborted;
  await cluster.settle();
  assert.equal(String(await cluster.retrieve(0, "docs/target")), "precious");
});
