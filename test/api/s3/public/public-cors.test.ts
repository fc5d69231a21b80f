import assert from "node:assert/strict";
import { test } from "node:test";
import { startS3Server } from "../support/start-server.ts";

test("Public access: a preflight for a public bucket follows the bucket's CORS rules", async () => {
  const { s3 } = await startS3Server();
  const page = "https://shop.example";
  /** Sends a preflight and returns the allowed origin, or undefined if the preflight is refused. */
  const allowed = async (origin: string, method: string, fields = "x-trace", path = "/media/a.png") => {
    const preflight = { "access-control-request-method": method, "access-control-request-headers": fields };
    const response = await fetch(`http://127.0.0.1:${s3.port}${path}`, {
      method: "OPTIONS",
      headers: { origin, ...preflight },
    });
    return response.ok ? response.headers.get("access-control-allow-origin") : undefined;
  };
  const headers = { "x-amz-acl": "public-read" };
  assert.equal((await s3.request("PUT", "/media", { headers })).status, 200);
  assert.equal((await s3.request("PUT", "/media/a.png", { body: "png", headers })).status, 200);
  assert.equal(await allowed(page, "GET"), "*", "without rules, every origin is allowed");

  const rule = `<AllowedMethod>GET</AllowedMethod><AllowedOrigin>${page}</AllowedOrigin><AllowedHeader>X-Trace*</AllowedHeader>`;
  const body = `<CORSConfiguration><CORSRule>${rule}</CORSRule></CORSConfiguration>`;
  assert.equal((await s3.request("PUT", "/media?cors", { body })).status, 200);
  assert.equal(await allowed(page, "GET"), page);
  assert.equal(await allowed("https://other.example", "GET"), undefined);
  assert.equal(await allowed(page, "HEAD"), undefined);
  assert.equal(await allowed(page, "GET", "x-trace, x-other"), undefined);
  // A signed request may be for another client's bucket with the same name.
  assert.equal(await allowed("https://other.example", "PUT", "authorization"), "*");
  assert.equal(await allowed("https://other.example", "GET", "authorization"), "*");
  assert.equal(await allowed("https://other.example", "GET", "", "/media/a.png?X-Amz-Signature=1"), "*");
  assert.equal(await allowed("https://other.example", "GET", "", "/unknown/a.png"), "*");
});
