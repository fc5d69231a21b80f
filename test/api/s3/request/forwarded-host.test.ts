import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { S3Client } from "../support/s3-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3: untrusted } = await startS3Server();
const proxy = await S3Client.openAsProxy(cluster, 0);

const publicPage = { "x-amz-acl": "public-read", "content-type": "text/html" };
for (const bucket of ["/site", "/other"]) await untrusted.request("PUT", bucket);
await untrusted.request("PUT", "/site/page", { body: "of site", headers: publicPage });
await untrusted.request("PUT", "/other/site/page", { body: "of other", headers: publicPage });
const forwarded = { "x-forwarded-host": "other.s3.test" };

test("Forwarded host: an untrusted peer cannot choose which site a URL serves", async () => {
  const { text, headers } = await untrusted.send("GET", "/site/page", { headers: forwarded });
  assert.equal(text, "of site");
  assert.match(String(headers["content-security-policy"]), /^sandbox /);
});

test("Forwarded host: an untrusted peer cannot choose the CORS rules of a preflight", async () => {
  const rule = "<AllowedOrigin>https://a.example</AllowedOrigin><AllowedMethod>GET</AllowedMethod>";
  const body = `<CORSConfiguration><CORSRule>${rule}</CORSRule></CORSConfiguration>`;
  assert.equal((await untrusted.request("PUT", "/other?cors", { body })).status, 200);
  const headers = { ...forwarded, origin: "https://b.example", "access-control-request-method": "GET" };
  assert.equal((await untrusted.send("OPTIONS", "/site/page", { headers })).status, 200);
  assert.equal((await proxy.send("OPTIONS", "/site/page", { headers })).status, 403);
});

test("Forwarded host: a trusted proxy chooses the site, and responses vary by X-Forwarded-Host", async () => {
  const named = await proxy.send("GET", "/site/page", { headers: forwarded });
  assert.deepEqual([named.text, named.headers["content-security-policy"]], ["of other", undefined]);
  const plain = await proxy.send("GET", "/site/page");
  for (const { headers } of [named, plain]) assert.match(String(headers.vary), /X-Forwarded-Host/);
});

test("Forwarded host: a signed host is honored even behind an untrusted proxy", async () => {
  const signed = untrusted.sign("GET", "/site/page", { headers: { host: "other.s3.test" } });
  const headers = { ...signed, ...forwarded, host: "10.0.0.7:4201" };
  assert.equal((await untrusted.send("GET", "/site/page", { headers })).text, "of other");
});

test("Forwarded headers: the code reads them only through Express, which knows the trusted proxies", () => {
  const exceptions = [
    "admission/attempt-limit.ts", // only to detect that the cached address is stale
    "admission/untrusted-proxies.ts", // only to report a proxy that is not trusted
    "headers/request-origin.ts", // a page cannot set the header without a preflight
    "proxy-signs.ts", // only to word a refusal
    "s3/request/address.ts", // the signature covers the host
  ];
  const folder = new URL("../../../../node/api/", import.meta.url);
  const readers = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts"))
    .filter((name) => /"(?:x-forwarded-|x-real-ip|forwarded")/.test(readFileSync(new URL(name, folder), "utf8")));
  assert.deepEqual(readers.toSorted(), exceptions);
});
