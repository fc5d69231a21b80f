import assert from "node:assert/strict";
import { once } from "node:events";
import type { Socket } from "node:net";
import { afterEach, describe, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { hasCode } from "../../node/base/errors.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { until } from "../support/until.ts";
import { assertProblem } from "./support/problem-assertions.ts";
import { head, RawConnection, rawRequest, waitForNoConnections } from "./support/raw-http.ts";
import { adminToken, newClient, startApi } from "./support/running-api.ts";

describe("misbehaving connections", async () => {
  const api = await startApi({
    uploadIdleMs: 200,
    maxFileBytes: 1_000_000,
    limits: { headersTimeoutMs: 300 },
  });
  const { service, port, client } = api;
  const put = (name: string, ...lines: readonly string[]) =>
    head(`PUT /v1/files/${name} HTTP/1.1`, "Host: x", `Authorization: ${client.basic}`, ...lines);

  afterEach(async () => {
    assert.equal((await rawRequest(port, head("GET /livez HTTP/1.1", "Host: x"))).status, 200, "the node is alive");
    await waitForNoConnections(api.server);
    await until("no deposit is in flight", () => service.depositsInFlight === 0);
    assert.equal(api.cluster.node(0).replication.totals().files, 0, "nothing is stored");
    assert.deepEqual(api.fatal, []);
  });

  test("slow headers: 408, and the connection is closed", async () => {
    const connection = await RawConnection.open(port);
    connection.write("GET /livez HTTP/1.1\r\nHost: x\r\nX-Slow: ");
    assertProblem(await connection.reply(), "upload-timeout");
    assert.equal(await connection.closed(), "");
  });

  test("a body that stalls: 408, and the connection is closed", async () => {
    const connection = await RawConnection.open(port);
    connection.write(`${put("slow", "Content-Length: 10")}abc`);
    assert.match(assertProblem(await connection.reply(), "upload-timeout"), /200 ms/);
    await connection.closed();
  });

  test("a body that never arrives after 100 Continue: 408", async () => {
    const connection = await RawConnection.open(port);
    connection.write(put("slow", "Content-Length: 10", "Expect: 100-continue"));
    assert.equal((await connection.reply()).status, 100);
    assertProblem(await connection.reply(), "upload-timeout");
    connection.socket.destroy();
  });

  test("a JSON body that stalls: 408", async () => {
    const connection = await RawConnection.open(port);
    connection.write(
      head("POST /v1/clients HTTP/1.1", "Host: x", "Content-Type: application/json", "Content-Length: 10"),
    );
    assertProblem(await connection.reply(), "upload-timeout");
    connection.socket.destroy();
  });

  test("a slow body that keeps arriving does not time out", async () => {
    const connection = await RawConnection.open(port);
    connection.write(put("dribble", "Content-Length: 6"));
    for (const byte of "dribbl") {
      await delay(100);
      connection.write(byte);
    }
    assert.equal((await connection.reply()).status, 201);
    connection.socket.destroy();
    await rawRequest(port, head("DELETE /v1/files/dribble HTTP/1.1", "Host: x", `Authorization: ${client.basic}`));
  });

  test("a client that disconnects mid-body: the deposit fails with upload-aborted", async () => {
    for (const fields of [["Content-Length: 10"], ["Transfer-Encoding: chunked"]]) {
      const connection = await RawConnection.open(port);
      connection.write(`${put("aborted", ...fields)}${fields[0]?.startsWith("C") ? "abc" : "3\r\nabc\r\n"}`);
      await until("the deposit starts", () => service.depositsInFlight > 0);
      connection.socket.destroy();
      await waitForNoConnections(api.server);
      await until("no deposit is in flight", () => service.depositsInFlight === 0);
      assert.ok(hasCode(service.depositErrors.at(-1), "upload-aborted"));
    }
  });

  test("a body shorter than declared: 400", async () => {
    const connection = await RawConnection.open(port, { allowHalfOpen: true });
    connection.socket.end(`${put("short", "Content-Length: 10")}abc`);
    assert.match(assertProblem(await connection.reply(), "invalid-request"), /closed in the middle/);
    await connection.closed();
  });

  test("a malformed chunk: 400", async () => {
    const connection = await RawConnection.open(port);
    connection.write(`${put("chunks", "Transfer-Encoding: chunked")}3\r\nabc\r\nnonsense\r\n`);
    assertProblem(await connection.reply(), "invalid-request");
    await connection.closed();
  });

  test("a length over the limit is refused at once, and a client that keeps sending receives the response", async () => {
    const connection = await RawConnection.open(port);
    connection.write(put("large", "Content-Length: 50000000"));
    const sending = sendUntilClosed(connection, Buffer.alloc(64 * 1024));
    assertProblem(await connection.reply(), "file-too-large");
    await connection.closed();
    await sending;
  });

  test("a chunked body is refused as soon as it exceeds the limit", async () => {
    const connection = await RawConnection.open(port);
    connection.write(put("large", "Transfer-Encoding: chunked"));
    const sending = sendUntilClosed(connection, Buffer.from(`10000\r\n${"x".repeat(65_536)}\r\n`));
    assertProblem(await connection.reply(), "file-too-large");
    await connection.closed();
    await sending;
    assert.ok(hasCode(service.depositErrors.at(-1), "file-too-large"));
  });

  test("a client that reads only after sending a refused body still receives the response", async () => {
    const connection = await RawConnection.open(port);
    connection.socket.pause();
    connection.write(put("a%00", "Content-Length: 300000"));
    // If the node closed the connection after its response, the first part would cause a reset and the second would
    // fail.
    for (let part = 0; part < 3; part++) {
      await delay(50);
      connection.write(Buffer.alloc(100_000));
    }
    await delay(50);
    connection.socket.resume();
    assertProblem(await connection.reply(), "invalid-name");
    await connection.closed();
  });

  test("a JSON body with a Content-Length over the limit is refused before it is read", async () => {
    const connection = await RawConnection.open(port);
    const fields = ["Host: x", "Content-Type: application/json", "Content-Length: 65537"];
    connection.write(head("POST /v1/clients HTTP/1.1", ...fields));
    assertProblem(await connection.reply(), "invalid-body");
    connection.socket.destroy();
  });

  test("the connection stays usable after a small refused body", async () => {
    const connection = await RawConnection.open(port);
    connection.write(`${put("a%00", "Content-Length: 5")}bytes`);
    assertProblem(await connection.reply(), "invalid-name");
    connection.write(head("GET /livez HTTP/1.1", "Host: x"));
    assert.equal((await connection.reply()).status, 200);
    connection.socket.destroy();
  });

  const malformed: readonly (readonly [string, string])[] = [
    ["bytes that are not HTTP", "\x16\x03\x01\x02\x00\x01\x00"],
    ["an unknown method", head("DEPOSIT /v1/files/a HTTP/1.1", "Host: x")],
    ["an unknown version", head("GET / HTTP/9.9", "Host: x")],
    ["a path with a space", head("GET /v1/files/a b HTTP/1.1", "Host: x")],
    ["a bare line feed between fields", "GET / HTTP/1.1\r\nHost: x\r\nA: b\nC: d\r\n\r\n"],
    ["a target that is not a path", head("GET nonsense HTTP/1.1", "Host: x")],
  ];
  for (const [title, text] of malformed) {
    test(`${title}: 400 invalid-request, and the connection is closed`, async () => {
      const connection = await RawConnection.open(port);
      connection.write(Buffer.from(text, "latin1"));
      assertProblem(await connection.reply(), "invalid-request");
      assert.equal(await connection.closed(), "");
    });
  }

  test("garbage after a completed request: 400 invalid-request, and the connection is closed", async () => {
    const connection = await RawConnection.open(port);
    connection.write(head("GET /livez HTTP/1.1", "Host: x"));
    assert.equal((await connection.reply()).status, 200);
    connection.write("nonsense\r\n\r\n");
    assertProblem(await connection.reply(), "invalid-request");
    await connection.closed();
  });

  test("targets that Express cannot parse still get a problem document", async () => {
    for (const target of ["http://[::1", "*", "//", "/%", "/problems/%zz", "http://x:y:z/"]) {
      const reply = await rawRequest(port, head(`GET ${target} HTTP/1.1`, "Host: x"));
      assert.ok(reply.status === 404 || reply.status === 400, `${target}: ${reply.status}`);
      assertProblem(reply, reply.status === 404 ? "no-such-route" : "invalid-request");
    }
  });

  test("CONNECT is refused, because a node is not a proxy", async () => {
    assertProblem(await rawRequest(port, head("CONNECT x:80 HTTP/1.1", "Host: x")), "no-such-route");
  });

  test("headers over 16 KiB: 431, and the connection is closed", async () => {
    const connection = await RawConnection.open(port);
    connection.write(head("GET /livez HTTP/1.1", "Host: x", `X-Filler: ${"x".repeat(20 * 1024)}`));
    assertProblem(await connection.reply(), "headers-too-large");
    await connection.closed();
  });

  test("pipelined requests take effect in order", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    service.beforeDecision = promise;
    const connection = await RawConnection.open(port);
    const path = (method: string) =>
      head(`${method} /v1/files/a HTTP/1.1`, "Host: x", `Authorization: ${client.basic}`);
    connection.write(`${put("a", "Content-Length: 5")}bytes${path("GET")}${path("DELETE")}`);
    await until("the deposit starts", () => service.depositsInFlight > 0);
    await delay(20);
    resolve();
    const replies = [await connection.reply(), await connection.reply(), await connection.reply()];
    assert.deepEqual(
      replies.map(({ status }) => status),
      [201, 200, 204],
    );
    connection.socket.destroy();
  });

  test("a DELETE is not executed if its client disconnects before authentication completes", async () => {
    const authorization = `Authorization: ${client.basic}`;
    const remove = head("DELETE /v1/files/kept HTTP/1.1", "Host: x", authorization);
    await rawRequest(port, `${put("kept", "Content-Length: 5")}bytes`);
    const { promise, resolve } = Promise.withResolvers<void>();
    service.beforeCredentials = promise;
    const connection = await RawConnection.open(port);
    connection.write(remove);
    await delay(20);
    connection.socket.destroy();
    await waitForNoConnections(api.server);
    resolve();
    await delay(20);
    assert.equal((await rawRequest(port, remove)).status, 204, "the file still existed");
  });

  test("the error for garbage after a complete request is sent after the response to that request", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    service.beforeDecision = promise;
    const connection = await RawConnection.open(port);
    connection.write(`${put("first", "Content-Length: 5")}bytes and more than declared\r\n\r\n`);
    await until("the deposit starts", () => service.depositsInFlight > 0);
    connection.write("which goes on\r\n\r\n");
    await delay(20);
    resolve();
    assert.equal((await connection.reply()).status, 201);
    assertProblem(await connection.reply(), "invalid-request");
    await connection.closed();
    await rawRequest(port, head("DELETE /v1/files/first HTTP/1.1", "Host: x", `Authorization: ${client.basic}`));
  });
});

test("a JSON body that trickles in must be complete within the idle timeout", async () => {
  const clock = new ManualClock();
  const { port, server } = await startApi({ clock, uploadIdleMs: 1000 });
  const accepted = once(server, "connection");
  const connection = await RawConnection.open(port);
  const [socket] = (await accepted) as [Socket];
  const isJson = "Content-Type: application/json";
  let sent = "";
  const send = async (text: string): Promise<void> => {
    sent += text;
    connection.write(text);
    await until("the server has read the bytes", () => socket.bytesRead >= sent.length);
    // The node accepts connections first, so a request starts a few ticks after it arrives.
    for (let ticks = 0; ticks < 10; ticks++) await new Promise(setImmediate);
  };
  await send(head("POST /v1/clients HTTP/1.1", "Host: x", isJson, "Content-Length: 60000"));
  for (const byte of ["{", " "]) {
    clock.advance(400);
    await send(byte);
  }
  clock.advance(400);
  assertProblem(await connection.reply(), "upload-timeout");
  connection.socket.destroy();
});

describe("more requests in flight than the node allows, with no memory to wait in", async () => {
  const api = await startApi({ limits: { requestsInFlight: 1, waitingBytes: 0 } });

  test("get 429 with Retry-After, and are accepted again once a slot is free", async () => {
    const connection = await RawConnection.open(api.port);
    connection.write(
      head("PUT /v1/files/a HTTP/1.1", "Host: x", `Authorization: ${api.client.basic}`, "Content-Length: 5"),
    );
    await until("the deposit starts", () => api.service.depositsInFlight > 0);
    const get = (path: string, authorization = api.client.basic) =>
      rawRequest(api.port, head(`GET ${path} HTTP/1.1`, "Host: x", `Authorization: ${authorization}`));
    const refused = await get("/v1/records");
    assertProblem(refused, "too-many-requests");
    assert.equal(refused.headers["retry-after"], "1");
    // These are exempt. Otherwise a supervisor would restart a healthy node, and an operator could not intervene.
    for (const path of ["/livez", "/readyz", "/metrics"]) assert.equal((await get(path)).status, 200, path);
    assert.equal((await get("/v1/cluster", `Bearer ${adminToken}`)).status, 200);
    assertProblem(await get("/v1/cluster", `Bearer ${adminToken}x`), "unauthenticated");
    connection.write("bytes");
    assert.equal((await connection.reply()).status, 201);
    assert.equal((await get("/v1/records")).status, 200);
    connection.socket.destroy();
  });

  test("a client gets half of the slots, so others are still served, also at its address", async () => {
    const { port, service, client } = await startApi({
      limits: { requestsInFlight: 4, waitingBytes: 0 },
      trustedProxies: ["loopback"],
    });
    const other = await newClient(service);
    const from = (address: string, { basic } = client) => [
      "Host: x",
      `Authorization: ${basic}`,
      `X-Forwarded-For: ${address}`,
    ];
    const list = (...args: Parameters<typeof from>) =>
      rawRequest(port, head("GET /v1/records HTTP/1.1", ...from(...args)));
    const held: RawConnection[] = [];
    const hold = async (...args: Parameters<typeof from>): Promise<void> => {
      const connection = await RawConnection.open(port);
      held.push(connection);
      connection.write(head(`PUT /v1/files/${held.length} HTTP/1.1`, ...from(...args), "Content-Length: 5"));
      await until("the deposit starts", () => service.depositsInFlight >= held.length);
    };
    await hold("10.0.0.1");
    await hold("10.0.0.1");
    for (const address of ["10.0.0.1", "10.0.0.2"]) {
      assertProblem(await list(address), "too-many-requests");
      assert.equal((await list(address, other)).status, 200);
    }
    for (const { socket } of held) socket.destroy();
  });

  test("X-Forwarded-For sets the client address only if it comes from a trusted proxy", async () => {
    for (const trustedProxies of [[], ["127.0.0.1"]]) {
      const { http } = await startApi({ limits: { registrationsPerMinute: 1 }, trustedProxies });
      const register = (address: string) => http.post("/v1/clients").set("X-Forwarded-For", address);
      assert.equal((await register("10.0.0.1")).status, 201);
      assert.equal((await register("10.0.0.2")).status, trustedProxies.length === 0 ? 429 : 201);
      assert.equal((await register("10.0.0.9, 10.0.0.1")).status, 429);
    }
  });

  test("a pipelined request does not leak its slot when the connection breaks", async () => {
    const { port, service, client, server } = await startApi({ limits: { requestsInFlight: 3, waitingBytes: 0 } });
    const fields = ["Host: x", `Authorization: ${client.basic}`, "Content-Length: 5"];
    const page = head("GET /docs HTTP/1.1", "Host: x");
    // Use a new name each time: an unchanged file would be acknowledged without the log, and would not wait.
    for (const name of ["a", "b"]) {
      const put = head(`PUT /v1/files/${name} HTTP/1.1`, ...fields);
      const { promise, resolve } = Promise.withResolvers<void>();
      service.beforeDecision = promise;
      const connection = await RawConnection.open(port);
      connection.write(`${put}bytes${page}`);
      await until("the deposit starts", () => service.depositsInFlight > 0);
      connection.socket.destroy();
      await waitForNoConnections(server);
      resolve();
      await until("no deposit is in flight", () => service.depositsInFlight === 0);
    }
    assert.equal((await rawRequest(port, page)).status, 200);
  });

  test("a pipelined CONNECT waits for the earlier requests, and does not leak its slot", async () => {
    const page = head("GET /docs HTTP/1.1", "Host: x");
    const connection = await RawConnection.open(api.port);
    connection.write(page + page + head("CONNECT x:80 HTTP/1.1", "Host: x"));
    assert.equal((await connection.reply()).status, 200);
    connection.socket.destroy();
    await waitForNoConnections(api.server);
    assert.equal((await rawRequest(api.port, page)).status, 200);
  });
});

/** Sends the chunk repeatedly until the other side closes the connection. Returns the number of bytes written. */
async function sendUntilClosed({ socket }: RawConnection, chunk: Uint8Array): Promise<number> {
  let sent = 0;
  while (!socket.destroyed && !socket.readableEnded && sent < 50_000_000) {
    sent += chunk.length;
    if (socket.write(chunk)) await new Promise(setImmediate);
    else
      await Promise.race([
        new Promise((resolve) => socket.once("drain", resolve)),
        new Promise((resolve) => socket.once("close", resolve)),
      ]);
  }
  return sent;
}
