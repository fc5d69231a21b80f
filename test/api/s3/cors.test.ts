/** The CORS cases that the table in `console/s3-cors.browser.ts` lacks: proxies, temporary keys and faults. */

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import aws4 from "aws4";
import { DepositoError } from "../../../node/base/errors.ts";
import { S3Client } from "./support/s3-client.ts";
import { startS3Nodes } from "./support/start-server.ts";

const [listed, ruled, other] = ["https://listed.test", "https://ruled.test", "http://other.test"];
const allowOrigin = "access-control-allow-origin";
const scriptOf = (origin: string) => ({ origin, "sec-fetch-site": "cross-site", "sec-fetch-mode": "cors" });
const proxied = { "x-forwarded-for": "127.0.0.2" };
const cluster = await startS3Nodes();
const s3 = await S3Client.openForOrigins(cluster, [listed]);
await s3.request("PUT", "/plain");
await s3.request("PUT", "/ruled");
await s3.request("PUT", "/ruled?cors", {
  body: `<CORSConfiguration><CORSRule><AllowedOrigin>${ruled}</AllowedOrigin><AllowedMethod>PUT</AllowedMethod></CORSRule></CORSConfiguration>`,
});

async function preflight(path: string) {
  const asked = { origin: ruled, "access-control-request-method": "PUT" };
  const { status, headers } = await s3.send("OPTIONS", path, { headers: asked });
  return [status, headers[allowOrigin]];
}

async function postForm(bucket: string, origin: string, signs = {}) {
  const policy = btoa(JSON.stringify({ expiration: "2999-01-01T00:00:00Z", conditions: [{ bucket }, { key: "a" }] }));
  const signature = createHmac("sha1", cluster.secret).update(policy).digest("base64");
  const body = new FormData();
  const fields = { key: "a", AWSAccessKeyId: cluster.client, policy, signature, file: new Blob(["a"]) };
  for (const [name, value] of Object.entries(fields)) body.set(name, value);
  const response = await fetch(`http://127.0.0.1:${s3.port}/${bucket}`, {
    method: "POST",
    body,
    headers: { ...scriptOf(origin), ...signs },
  });
  return [response.status, response.headers.get(allowOrigin)];
}

test("S3 CORS: the server's list allows a script's form, also where the bucket has rules", async () => {
  assert.deepEqual(await postForm("ruled", listed), [204, listed]);
  for (const bucket of ["ruled", "plain"]) assert.deepEqual(await postForm(bucket, other), [403, null]);
});

test("S3 CORS: a proxy may answer the preflights for a bucket without rules, or serve it under the page's origin", async () => {
  for (const headers of [scriptOf(other), { origin: other, "user-agent": "Mozilla/5.0" }])
    for (const [method, path] of [
      ["PUT", "a"],
      ["POST", "a?uploads"],
    ] as const) {
      const response = await s3.request(method, `/plain/${path}`, { headers });
      assert.deepEqual([response.status, response.headers[allowOrigin]], [200, undefined]);
      assert.equal((await s3.request(method, `/ruled/${path}`, { headers })).status, 403);
    }
});

test("S3 CORS: no change through a proxy is refused, and the proxy decides whether the page sees the response", async () => {
  for (const origin of [other, listed]) {
    const { status, headers } = await s3.request("PUT", "/ruled/a", { headers: { ...scriptOf(origin), ...proxied } });
    assert.deepEqual([status, headers[allowOrigin]], [200, undefined]);
  }
  for (const bucket of ["ruled", "plain"]) assert.deepEqual(await postForm(bucket, other, proxied), [204, null]);
});

test("S3 CORS: credentials are left to a proxy, unless s3.corsCredentials decides", async () => {
  for (const origin of ["*", listed])
    for (const [setting, expected] of [
      [undefined, ["true", undefined]],
      [true, ["true", "true"]],
      [false, [undefined, undefined]],
    ] as const) {
      const node = await S3Client.openForOrigins(cluster, [origin], setting);
      const put = async (signs: object) => {
        const { headers } = await node.request("PUT", "/plain/a", { headers: { ...scriptOf(listed), ...signs } });
        return headers["access-control-allow-credentials"];
      };
      assert.deepEqual([await put({}), await put(proxied)], expected, `${origin}, ${setting}`);
    }
});

test("S3 CORS: a refusal that rests on Host says what a proxy must forward", async () => {
  const headers = { origin: other, "user-agent": "Mozilla/5.0" };
  assert.match((await s3.request("PUT", "/ruled/a", { headers })).text, /forward Host/);
});

test("S3 CORS: a page gets a temporary key, whose links follow the rules of its own client", async () => {
  const { client, secret } = await cluster.node(0).service.registerClient(undefined);
  for (const [as, allowed] of [
    [{ clientId: cluster.client, secret: cluster.secret }, ruled],
    [{ clientId: client.clientId, secret }, undefined],
  ] as const) {
    const body = "Action=AssumeRole&Version=2011-06-15";
    const date = s3.sign("POST", "/")["x-amz-date"];
    const call = {
      host: `127.0.0.1:${s3.port}`,
      service: "sts",
      body,
      headers: { ...scriptOf(listed), "X-Amz-Date": date },
    };
    const signed = aws4.sign(call, { accessKeyId: as.clientId, secretAccessKey: as.secret });
    const { text, headers } = await s3.send("POST", "/", { body, headers: signed.headers as Record<string, string> });
    assert.equal(headers[allowOrigin], listed);
    const field = (name: string) =>
      encodeURIComponent(new RegExp(`<${name}>(.*?)<`).exec(text)?.[1] ?? assert.fail(text));
    const query = `X-Amz-Credential=${field("AccessKeyId")}&X-Amz-Security-Token=${field("SessionToken")}`;
    assert.deepEqual(await preflight(`/ruled/a?${query}&X-Amz-Signature=0`), [200, allowed]);
  }
});

test("S3 CORS: a link's preflight passes without a quorum, so that the page can read the 503", async (t) => {
  const cutOff = () => Promise.reject(new DepositoError("no-quorum", "the node was cut off"));
  t.mock.method(cluster.node(0).service.buckets, "catchUp", cutOff);
  assert.deepEqual(await preflight(`/ruled/a?X-Amz-Credential=${cluster.client}&X-Amz-Signature=0`), [200, ruled]);
});

test("S3 CORS: an origin does not change the error for a malformed bucket, key id or token", async () => {
  const long = "a".repeat(5000);
  const link = "/ruled/a?X-Amz-Signature=0&X-Amz-Credential=";
  for (const path of [`/${long}/a`, "/%00/a", "/%ff/a", "//a", link + long, `${link}a&X-Amz-Security-Token=%00`]) {
    const { status } = await s3.send("PUT", path);
    assert.equal((await s3.send("PUT", path, { headers: scriptOf(ruled) })).status, status);
    assert.ok(Number((await preflight(path))[0]) < 500);
  }
});
