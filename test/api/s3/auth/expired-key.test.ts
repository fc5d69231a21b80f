import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { test } from "node:test";
import { signPolicy } from "../../../../node/api/s3/auth/signature-v4.ts";
import { HttpClient } from "../support/http-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3 } = await startS3Server();
const api = await HttpClient.open(cluster, 0);
await s3.request("PUT", "/photos");

const keyLifetimeMs = 500;

async function shortLivedKey(): Promise<{ readonly clientId: string; readonly secret: string }> {
  const body = JSON.stringify({ can: "write", endsAt: new Date(cluster.clock.wallMs() + keyLifetimeMs).toISOString() });
  const { text } = await api.request("POST", "/v1/keys", { headers: { "content-type": "application/json" }, body });
  const { keyId, secret } = JSON.parse(text) as { keyId: string; secret: string };
  return { clientId: keyId, secret };
}

/** Sends the last bytes of a body only after the access key has expired. */
async function postSlowly(path: string, headers: Readonly<Record<string, string>>, body: string): Promise<number> {
  const fields = { ...headers, "content-length": body.length, expect: "100-continue" };
  const sent = request({ host: "127.0.0.1", port: s3.port, method: "POST", path, headers: fields, agent: false });
  await once(sent, "continue");
  sent.write(body.slice(0, -20));
  // Once a later request has completed, the node has admitted this one.
  await s3.request("PUT", "/photos/later", { body: "later" });
  cluster.clock.advance(keyLifetimeMs);
  sent.end(body.slice(-20));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return response.resume().statusCode ?? 0;
}

test("S3: DeleteObjects deletes nothing if the access key expires while the body is being sent", async () => {
  await s3.request("PUT", "/photos/kept", { body: "kept" });
  const body = "<Delete><Object><Key>kept</Key></Object></Delete>";
  const headers = s3.sign("POST", "/photos?delete", { as: await shortLivedKey(), body });
  assert.equal(await postSlowly("/photos?delete", headers, body), 403);
  assert.equal((await s3.request("HEAD", "/photos/kept")).status, 200);
});

test("S3: a form upload stores nothing if the access key expires while the body is being sent", async () => {
  const { clientId, secret } = await shortLivedKey();
  const now = new Date(cluster.clock.wallMs());
  const scope = { date: now.toISOString().slice(0, 10).replaceAll("-", ""), region: "us-east-1" };
  const given = { key: "late", "x-amz-credential": `${clientId}/${scope.date}/${scope.region}/s3/aws4_request` };
  const conditions = [{ bucket: "photos" }, ...Object.entries(given).map(([name, value]) => ({ [name]: value }))];
  const policy = btoa(JSON.stringify({ expiration: new Date(now.getTime() + 60_000).toISOString(), conditions }));
  const fields = { ...given, policy, "x-amz-signature": signPolicy(secret, scope, policy), file: "a cat".repeat(20) };
  const parts = Object.entries(fields).map(
    ([name, value]) => `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`,
  );
  const headers = { "content-type": "multipart/form-data; boundary=b" };
  assert.equal(await postSlowly("/photos", headers, `${parts.join("")}--b--\r\n`), 403);
  assert.equal((await s3.request("HEAD", "/photos/late")).status, 404);
});
