import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { test } from "node:test";
import { request } from "undici";
import { basic } from "../../client/base/headers.ts";
import { DepositoClient } from "../../client/index.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { startCluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { lacksNginx, startNginx } from "../support/nginx.ts";

test("Proxies: everyday requests work through nginx as the manual configures it", { skip: lacksNginx }, async (t) => {
  const [s3Port = 0] = await freePorts(1);
  const cluster = await startCluster(t, {
    nodes: 1,
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, s3: { host: "127.0.0.1", port: s3Port } })),
  });
  const apiPort = Number(new URL(cluster.node("n1").api).port);
  const { urls } = await startNginx(
    t,
    [apiPort, s3Port].map((upstreamPort) => ({ upstreamPort, isPlain: true })),
  );
  const [url = "", s3Url = ""] = urls;
  const s3 = Number(new URL(s3Url).port);
  const { credentials } = await cluster.registerClient();
  const client = new DepositoClient({ endpoints: [url], ...credentials });
  const authorization = basic(credentials.clientId, credentials.secret);
  const bytes = randomBytes(20 << 20);

  await t.test("a stream of unknown length is deposited and retrieved", async () => {
    const pieces = async function* () {
      for (let at = 0; at < bytes.length; at += 1 << 20) yield bytes.subarray(at, at + (1 << 20));
    };
    assert.equal((await client.put("films/#1 100%?.mov", pieces())).size, bytes.length);
    assert.ok(Buffer.from(await (await client.get("films/#1 100%?.mov")).bytes()).equals(bytes));
  });

  await t.test("an upload in parts", async () => {
    const { sha256 } = await client.put("films/parts.mov", new Blob([bytes]), { resumable: true });
    assert.equal(sha256, createHash("sha256").update(bytes).digest("hex"));
  });

  await t.test("a request body is not buffered, so a refusal arrives before the body ends", async () => {
    const rest = Promise.withResolvers<void>();
    const body = async function* () {
      yield bytes.subarray(0, 100_000);
      await rest.promise;
    };
    const headers = { authorization, "if-none-match": "*" };
    const path = `/v1/files/films/${encodeURIComponent("#1 100%?.mov")}`;
    const refused = await request(`${url}${path}`, { method: "PUT", headers, body: Readable.from(body()) });
    assert.equal(refused.statusCode, 412);
    rest.resolve();
    await refused.body.dump();
  });

  await t.test("events arrive as they happen", async () => {
    const { statusCode, body } = await request(`${url}/v1/cluster/events`, { headers: { authorization } });
    assert.equal(statusCode, 200);
    for await (const piece of body) {
      assert.match(String(piece), /^retry: /);
      break;
    }
  });

  await t.test("share links lead to the proxy, and without it to the S3 port", async () => {
    await client.put("shared", "text");
    const link = await client.share("shared", { seconds: 60 });
    assert.deepEqual([new URL(link).origin, await (await request(link)).body.text()], [url, "text"]);
    const direct = new DepositoClient({ endpoints: [cluster.node("n1").api], ...credentials });
    assert.equal(new URL(await direct.share("shared", { seconds: 60 })).port, String(s3Port));
  });

  await t.test("S3 signatures stay valid", async () => {
    const objectRequest = {
      method: "PUT",
      url: "/day/a%20file%20%231",
      body: "by S3",
      port: s3,
      ...credentials,
      nowMs: Date.now(),
    };
    const bucket = { ...objectRequest, url: "/day", body: "" };
    for (const each of [bucket, objectRequest]) {
      const response = await request(`http://127.0.0.1:${s3}${each.url}`, {
        method: "PUT",
        headers: signRequest(each),
        body: each.body,
      });
      assert.equal(response.statusCode, 200, await response.body.text());
    }
  });
});
