import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import type { S3RequestOptions } from "../support/s3-client.ts";
import { openWithUser } from "../support/users.ts";

useCheapKeyDerivation();

const { cluster, service, s3, owner, user, as } = await openWithUser();
const call = "/minio/admin/v3/trace";
await owner("PUT /photos");

async function trace(query: string, options: S3RequestOptions = {}) {
  const path = `${call}?${query}`;
  const sent = get({ host: "127.0.0.1", port: s3.port, path, headers: s3.sign("GET", path, options), agent: false });
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  assert.equal(response.statusCode, 200);
  const lines: string[] = [];
  createInterface({ input: response })
    .on("error", () => undefined)
    .on("line", (line) => lines.push(line));
  const next = async () => {
    await cluster.until(() => lines.length > 0, "the trace has an entry");
    return JSON.parse(lines.shift() ?? "");
  };
  return { response, next, [Symbol.dispose]: () => void sent.destroy() };
}

test("mc admin trace: a failure has MinIO's fields and its reason, and its name stays text", async () => {
  using stream = await trace("err=true&s3=true&storage=false&threshold=0s");
  await owner("PUT /photos/fine");
  const { headers } = await user("GET /photos/a%E2%80%AEb");
  const { type, funcname, path, error, http } = await stream.next();
  assert.deepEqual(
    [type, funcname, path, http.request.method, http.response.statuscode],
    [4, "s3.GetObject", "/photos/a\\u202eb", "GET", 403],
  );
  assert.deepEqual(http.response.headers, { "X-Amz-Request-Id": [headers["x-amz-request-id"]] });
  assert.match(error, /^AccessDenied: .*nothing allows it/);
  assert.equal(atob(http.response.body), error);
  await user("PUT /other");
  assert.equal((await stream.next()).funcname, "s3.PutBucket");
});

test("mc admin trace: the threshold is passed on, and gaps are entries of the stream", async (t) => {
  const page = { requests: [], missed: 7, cursor: "", silentNodes: ["n2"] };
  const live = t.mock.method(service.requests, "live", async () => page);
  using stream = await trace("threshold=1.5s&types=6");
  assert.equal(live.mock.calls.at(-1)?.arguments[1]?.minDurationMs, 1500);
  for (const gap of [/not shown: 7/, /node n2/, /not shown/, /not shown/]) assert.match((await stream.next()).msg, gap);
});

test("mc admin trace: what cannot be traced is refused, and so is a user", async () => {
  const statuses = { "s3=false&storage=true": 501, "types=2": 501, "threshold-ttfb=1s": 501, "threshold=soon": 400 };
  for (const [query, status] of Object.entries(statuses))
    assert.equal((await s3.request("GET", `${call}?${query}`)).status, status, query);
  assert.equal((await user(`GET ${call}`)).status, 403);
});

test("mc admin trace: the stream ends when its administrator is demoted or disabled", async () => {
  for (const change of [{ isAdministrator: false }, { isDisabled: true }]) {
    await service.users.set(cluster.grant, as.clientId, { isAdministrator: true });
    using stream = await trace("s3=true", { as });
    await service.users.set(cluster.grant, as.clientId, change);
    await cluster.until(() => stream.response.closed, "the trace has ended");
  }
});
