import assert from "node:assert/strict";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { jsonArray, jsonChunks, jsonObject } from "../../../node/api/transfer/long-json.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { documentAllowing } from "../../../node/service/access/policies.ts";
import { openWithUser } from "../s3/support/users.ts";

test("Long JSON: a list is read only as far as its chunks are taken", async () => {
  let readCount = 0;
  const items = Array.from({ length: 3000 }, (_, at) => `"é${at}`.padEnd(1000));
  const counted = (item: string): string => {
    readCount += 1;
    return item;
  };
  const fields = jsonObject(["a", '"'], (name) => [name, 1]);
  const document = { items: jsonArray(items, counted), none: undefined, fields, count: () => readCount };
  const chunks = jsonChunks(systemClock, document);
  const first = (await chunks.next()).value as Buffer;
  assert.ok(readCount < 600, `${readCount} items`);
  const text = String(Buffer.concat([first, ...(await Array.fromAsync(chunks))]));
  assert.equal(text, JSON.stringify({ items, fields: { a: 1, '"': 1 }, count: 3000 }));
});

test("Long JSON: both APIs stream a list of several chunks, and the HTTP API compresses it on request", async () => {
  const { cluster, service, owner, api } = await openWithUser();
  const document = documentAllowing(["s3:GetObject"]).replace("{", `{"Id":"${"x".repeat(19_000)}",`);
  for (let at = 0; at < 60; at += 1) await service.policies.set(cluster.grant, { name: `p${at}`, document });
  const own = await owner("GET /v1/policies");
  const minio = await owner("GET /minio/admin/v3/list-canned-policies");
  assert.equal((JSON.parse(own.text) as { policies: unknown[] }).policies.length, 64);
  assert.equal(Object.keys(JSON.parse(minio.text) as object).length, 64);
  for (const { headers } of [own, minio]) assert.equal(headers["transfer-encoding"], "chunked");
  const { headers, bytes } = await api.request("GET", "/v1/policies", { headers: { "accept-encoding": "gzip, br" } });
  assert.deepEqual([own.headers["content-encoding"], headers["content-encoding"]], [undefined, "gzip"]);
  assert.match(String(headers["vary"]), /Accept-Encoding/);
  assert.equal(String(gunzipSync(bytes)), own.text);
});
