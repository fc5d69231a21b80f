import assert from "node:assert/strict";
import { test } from "node:test";
import { signRequest } from "../s3/support/sign-request.ts";
import { startS3Server } from "../s3/support/start-server.ts";
import { head, RawConnection } from "../support/raw-http.ts";
import { adminToken, startApi } from "../support/running-api.ts";

/** Declares a body of two bytes, and sends it whole or breaks off after one. Returns the final status. */
async function send(port: number, lines: readonly string[], body: "{}" | "{"): Promise<number> {
  const connection = await RawConnection.open(port, { allowHalfOpen: true });
  connection.write(head(...lines, "Expect: 100-continue"));
  assert.equal((await connection.reply()).status, 100, "the node waits for the body");
  if (body === "{}") connection.write(body);
  else connection.socket.end(body);
  return (await connection.reply()).status;
}

test("A change that needs no body waits for a declared one, and does nothing if it breaks off", async () => {
  const { http, port, client } = await startApi();
  await http.put("/v1/files/a").set("Authorization", client.basic).send("bytes");
  const read = async () => (await http.get("/v1/files/a").set("Authorization", client.basic)).status;
  for (const [line, authorization, accepted, readAfter] of [
    ["DELETE /v1/files/a", client.basic, 204, 404],
    [`POST /v1/clients/${client.clientId}/secret`, `Bearer ${adminToken}`, 200, 401],
  ] as const) {
    const lines = [`${line} HTTP/1.1`, "Host: a", `Authorization: ${authorization}`, "Content-Length: 2"];
    const readBefore = await read();
    assert.deepEqual([await send(port, lines, "{"), await read()], [400, readBefore]);
    assert.deepEqual([await send(port, lines, "{}"), await read()], [accepted, readAfter]);
  }
});

test("S3: a copy and a deletion wait for a declared body, and do nothing if it breaks off", async () => {
  const { cluster, s3 } = await startS3Server();
  await s3.request("PUT", "/photos");
  await s3.request("PUT", "/photos/a", { body: "bytes" });
  const read = async () => (await s3.request("GET", "/photos/b")).status;
  for (const [method, headers, accepted, readAfter] of [
    ["PUT", { "x-amz-copy-source": "/photos/a" }, 200, 200],
    ["DELETE", {}, 204, 404],
  ] as const) {
    const key = { clientId: cluster.client, secret: cluster.secret, nowMs: cluster.clock.wallMs() };
    const signed = signRequest({ ...key, method, url: "/photos/b", headers, body: "{}", port: s3.port });
    const lines = [`${method} /photos/b HTTP/1.1`, ...Object.entries(signed).map((field) => field.join(": "))];
    const readBefore = await read();
    assert.deepEqual([await send(s3.port, lines, "{"), await read()], [400, readBefore]);
    assert.deepEqual([await send(s3.port, lines, "{}"), await read()], [accepted, readAfter]);
  }
});
