import assert from "node:assert/strict";
import { test } from "node:test";
import { type Buckets, lifecycle, openBuckets, publicRead } from "../../support/buckets.ts";

const dayMs = 86_400_000;
const send = ({ api }: Buckets, method: string, path: string, body: object) =>
  api.request(method, path, { headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
const unpublish = async ({ api }: Buckets, folder: string) =>
  (await api.request("DELETE", `/v1/public-folders/${folder}`)).status;

/** A bucket `mixed` with one public object, and the time just after that. */
async function openMixed() {
  const context = await openBuckets();
  const { service, cluster, requestOk } = context;
  await service.rules.set(cluster.grant, "", { restorableMs: dayMs });
  await requestOk("PUT", "/mixed");
  await requestOk("PUT", "/mixed/staff/wages", { headers: publicRead, body: "x" });
  const to = new Date(cluster.clock.wallMs() + 1).toISOString();
  cluster.clock.advance(10);
  return { ...context, to };
}

test("Side effects: a copy onto itself does not publish an object that is made private or deleted meanwhile", async () => {
  for (const [method, query] of [
    ["PUT", "?acl"],
    ["DELETE", ""],
  ] as const) {
    const { requestOk, anonymousStatus, replication } = await openMixed();
    replication.intercept = async (command, propose) => {
      if (command.type === "deposit")
        await requestOk(method, `/mixed/staff/wages${query}`, { headers: query ? { "x-amz-acl": "private" } : {} });
      return propose();
    };
    const headers = { "x-amz-copy-source": "mixed/staff/wages", "x-amz-checksum-algorithm": "SHA1" };
    await requestOk("PUT", "/mixed/staff/wages", { headers });
    assert.equal(await anonymousStatus("/mixed/staff/wages"), 403, method);
  }
});

test("Side effects: without an epoch for a subfolder, it is unpublished only if nothing in it can become public", async () => {
  const context = await openMixed();
  for (let at = 0; at < 256; at++) await unpublish(context, `mixed/${at}/`);
  await context.requestOk("DELETE", "/mixed/staff/wages");
  await context.requestOk("POST", "/mixed/upload/large?uploads", { headers: publicRead });
  await send(context, "PUT", "/v1/public-folders/mixed/shared/", { name: "shared" });
  const statuses = [];
  for (const folder of ["staff/", "upload/", "shared/"]) statuses.push(await unpublish(context, `mixed/${folder}`));
  assert.deepEqual(statuses, [403, 403, 204]);
});

test("Side effects: a folder's own rule outlives a lifecycle configuration with the same period", async () => {
  const { service, cluster, requestOk } = await openBuckets();
  await requestOk("PUT", "/mixed");
  const action = "<NoncurrentVersionExpiration><NoncurrentDays>30</NoncurrentDays></NoncurrentVersionExpiration>";
  await requestOk("PUT", "/mixed?lifecycle", { body: lifecycle(action) });
  for (const restorableMs of [null, 30 * dayMs])
    await service.rules.set(cluster.grant, "mixed/logs/", { restorableMs });
  await requestOk("DELETE", "/mixed?lifecycle");
  assert.deepEqual(await service.rules.changeable(cluster.grant), [{ folder: "mixed/logs/", trashMs: 30 * dayMs }]);
});
