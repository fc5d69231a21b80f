import assert from "node:assert/strict";
import { once } from "node:events";
import type { Socket } from "node:net";
import { afterEach, describe, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { hasCode } from "../../node/base/errors.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { assertProblem } from "./support/problem-assertions.ts";
import { head, RawConnection, rawRequest, waitForNoConnections } from "./support/raw-http.ts";
import { adminToken, newClient, startApi } from "./support/running-api.ts";

describe("connections that misbehave", async () => {
  const api = await startApi({
    uploadIdleMs: 200,
    maxFileBytes: 1_000_000,
    limits: { headersTimeoutMs: 300 },
  });
  const { service, port, client } = api;
  const put = (name: string, ...lines: readonly string[]) =>
    head(`PUT /v1/files/${name} HTTP/1.1`, "Host: x", `Authorization: ${client.basic}`, ...lines);

  afterEach(async () => {
    assert.equal((await rawRequest(port, head("GET /livez HTTP/1.1", "Host: x"))).status, 200, "the node lives");
    await waitForNoConnections(api.server);
    while (service.depositsInFlight > 0) await delay(1); // no deposit is left behind
    assert.equal(api.cluster.node(0).replication.totals().files, 0, "nothing is kept");
    assert.deepEqual(api.fatal, []);
  });

  test("slow header fields: 408 and closed", async () => {
    const connection = await RawConnection.open(port);
    connection.write("GET /livez HTTP/1.1\r\nHost: x\r\nX-Slow: ");
    assertProblem(await connection.reply(), "upload-timeout");
    assert.equal(await connection.closed(), "");
  });

  test("a body that stops coming: 408 and closed", async () => {
    const connection = await RawConnection.open(port);
    connection.write(`${put("slow", "Content-Length: 10")}abc`);
    assert.match(assertProblem(await connection.reply(), "upload-timeout"), /200 ms/);
    await connection.closed();
  });

  test("a body that was asked for and never comes: 408", async () => {
    const connection = await RawConnection.open(port);
    connection.write(put("slow", "Content-Length: 10", "Expect: 100-continue"));
    assert.equal((await connection.reply()).status, 100);
    assertProblem(await connection.reply(), "upload-timeout");
    connection.socket.destroy();
  });

  test("a JSON body that stops coming: 408", async () => {
    const connection = await RawConnection.open(port);
    connection.write(
      head("POST /v1/clients HTTP/1.1", "Host: x", "Content-Type: application/json", "Content-Length: 10"),
    );
    assertProblem(await connection.reply(), "upload-timeout");
    connection.socket.destroy();
  });

  test("a body that keeps coming, slowly, is waited for", async () => {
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

  test("a client that goes away in the middle: the deposit ends with upload-aborted", async () => {
    for (const fields of [["Content-Length: 10"], ["Transfer-Encoding: chunked"]]) {
      const connection = await RawConnection.open(port);
      connection.write(`${put("aborted", ...fields)}${fields[0]?.startsWith("C") ? "abc" : "3\r\nabc\r\n"}`);
      while (service.depositsInFlight === 0) await delay(1);
      connection.socket.destroy();
      await waitForNoConnections(api.server);
      while (service.depositsInFlight > 0) await delay(1);
      assert.ok(hasCode(service.depositErrors.at(-1), "upload-aborted"));
    }
  });

  test("a body shorter than declared: 400", async () => {
    const connection = await RawConnection.open(port, { allowHalfOpen: true });
    connection.socket.end(`${put("short", "Content-Length: 10")}abc`);
    assert.match(assertProblem(await connection.reply(), "invalid-request"), /ended in the middle/);
    await connection.closed();
  });

  test("a broken chunk: 400", async () => {
    const connection = await RawConnection.open(port);
    connection.write(`${put("chunks", "Transfer-Encoding: chunked")}3\r\nabc\r\nnonsense\r\n`);
    assertProblem(await connection.reply(), "invalid-request");
    await connection.closed();
  });

  test("a length over the limit is refused at once, and a client that sends on regardless sees the answer", async () => {
    const connection = await RawConnection.open(port);
    connection.write(put("large", "Content-Length: 50000000"));
    const sending = sendUntilClosed(connection, Buffer.alloc(64 * 1024));
    assertProblem(await connection.reply(), "file-too-large");
    await connection.closed();
    await sending;
  });

  test("a chunked body over the limit is refused when it is found out", async () => {
    const connection = await RawConnection.open(port);
    connection.write(put("large", "Transfer-Encoding: chunked"));
    const sending = sendUntilClosed(connection, Buffer.from(`10000\r\n${"x".repeat(65_536)}\r\n`));
    assertProblem(await connection.reply(), "file-too-large");
    await connection.closed();
    await sending;
    assert.ok(hasCode(service.depositErrors.at(-1), "file-too-large"));
  });

  test("a client that reads only after it has sent a body that was not wanted still finds the answer", async () => {
    const connection = await RawConnection.open(port);
    connection.socket.pause();
    connection.write(put("a%00", "Content-Length: 300000"));
    // Were the connection closed with the answer, the first part would be answered by a reset, and the second fail on it.
    for (let part = 0; part < 3; part++) {
      await delay(50);
      connection.write(Buffer.alloc(100_000));
    }
    await delay(50);
    connection.socket.resume();
    assertProblem(await connection.reply(), "invalid-name");
    await connection.closed();
  });

  test("a JSON body declared too long is refused before it is read", async () => {
    const connection = await RawConnection.open(port);
    const fields = ["Host: x", "Content-Type: application/json", "Content-Length: 65537"];
    connection.write(head("POST /v1/clients HTTP/1.1", ...fields));
    assertProblem(await connection.reply(), "invalid-body");
    connection.socket.destroy();
  });

  test("a small body that was not wanted leaves the connection usable", async () => {
    const connection = await RawConnection.open(port);
    connection.write(`${put("a%00", "Content-Length: 5")}bytes`);
    assertProblem(await connection.reply(), "invalid-name");
    connection.write(head("GET /livez HTTP/1.1", "Host: x"));
    assert.equal((await connection.reply()).status, 200);
    connection.socket.destroy();
  });

  const nonsense: readonly (readonly [string, string])[] = [
    ["no HTTP at all", "\x16\x03\x01\x02\x00\x01\x00"],
    ["an unknown method", head("DEPOSIT /v1/files/a HTTP/1.1", "Host: x")],
    ["an unknown version", head("GET / HTTP/9.9", "Host: x")],
    ["a path with a space", head("GET /v1/files/a b HTTP/1.1", "Host: x")],
    ["a bare line feed between fields", "GET / HTTP/1.1\r\nHost: x\r\nA: b\nC: d\r\n\r\n"],
    ["a target that is no path", head("GET nonsense HTTP/1.1", "Host: x")],
  ];
  for (const [title, text] of nonsense) {
    test(`${title}: 400 invalid-request and closed`, async () => {
      const connection = await RawConnection.open(port);
      connection.write(Buffer.from(text, "latin1"));
      assertProblem(await connection.reply(), "invalid-request");
      assert.equal(await connection.closed(), "");
    });
  }

  test("nonsense after an answered request: 400 invalid-request and closed", async () => {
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

  test("CONNECT is refused: this is no proxy", async () => {
    assertProblem(await rawRequest(port, head("CONNECT x:80 HTTP/1.1", "Host: x")), "no-such-route");
  });

  test("header fields beyond 16 KiB: 431 and closed", async () => {
    const connection = await RawConnection.open(port);
    connection.write(head("GET /livez HTTP/1.1", "Host: x", `X-Filler: ${"x".repeat(20 * 1024)}`));
    assertProblem(await connection.reply(), "headers-too-large");
    await connection.closed();
  });

  test("requests that are sent without waiting for answers take effect in their order", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    service.beforeDecision = promise;
    const connection = await RawConnection.open(port);
    const path = (method: string) =>
      head(`${method} /v1/files/a HTTP/1.1`, "Host: x", `Authorization: ${client.basic}`);
    connection.write(`${put("a", "Content-Length: 5")}bytes${path("GET")}${path("DELETE")}`);
    while (service.depositsInFlight === 0) await delay(1);
    await delay(20);
    resolve();
    const replies = [await connection.reply(), await connection.reply(), await connection.reply()];
    assert.deepEqual(
      replies.map(({ status }) => status),
      [201, 200, 204],
    );
    connection.socket.destroy();
  });

  test("a removal that its client gave up before its credentials were checked is not done", async () => {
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
    assert.equal((await rawRequest(port, remove)).status, 204, "it was there still");
  });

  test("garbage behind a whole request never overtakes its answer", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    service.beforeDecision = promise;
    const connection = await RawConnection.open(port);
    connection.write(`${put("first", "Content-Length: 5")}bytes and more than declared\r\n\r\n`);
    while (service.depositsInFlight === 0) await delay(1);
    connection.write("which goes on\r\n\r\n");
    await delay(20);
    resolve();
    assert.equal((await connection.reply()).status, 201);
    assertProblem(await connection.reply(), "invalid-request");
    await connection.closed();
    await rawRequest(port, head("DELETE /v1/files/first HTTP/1.1", "Host: x", `Authorization: ${client.basic}`));
  });
});

test("a JSON body that comes a byte now and then ends with the time that a client may be silent", async () => {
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
    while (socket.bytesRead < sent.length) await delay(1);
    // The door lets connections in first: a request begins some turns after it came.
    for (let turns = 0; turns < 10; turns++) await new Promise(setImmediate);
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

describe("more requests under way than the node takes", async () => {
  const api = await startApi({ limits: { requestsInFlight: 1 } });

  test("are answered 429 with Retry-After, and taken again afterwards", async () => {
    const connection = await RawConnection.open(api.port);
    connection.write(
      head("PUT /v1/files/a HTTP/1.1", "Host: x", `Authorization: ${api.client.basic}`, "Content-Length: 5"),
    );
    while (api.service.depositsInFlight === 0) await delay(1);
    const ask = (path: string, authorization = api.client.basic) =>
      rawRequest(api.port, head(`GET ${path} HTTP/1.1`, "Host: x", `Authorization: ${authorization}`));
    const refused = await ask("/v1/records");
    assertProblem(refused, "too-many-requests");
    assert.equal(refused.headers["retry-after"], "1");
    // A supervisor would restart a healthy node, and who is to help could not.
    for (const path of ["/livez", "/readyz", "/metrics"]) assert.equal((await ask(path)).status, 200, path);
    assert.equal((await ask("/v1/cluster", `Bearer ${adminToken}`)).status, 200);
    assertProblem(await ask("/v1/cluster", `Bearer ${adminToken}x`), "unauthenticated");
    connection.write("bytes");
    assert.equal((await connection.reply()).status, 201);
    assert.equal((await ask("/v1/records")).status, 200);
    connection.socket.destroy();
  });

  test("one address, and one client, has half of the places: others still find one", async () => {
    const { port, service, client } = await startApi({
      limits: { requestsInFlight: 4 },
      trustedProxies: ["loopback"],
    });
    const other = await newClient(service);
    const from = (address: string, { basic } = client) => [
      "Host: x",
      `Authorization: ${basic}`,
      `X-Forwarded-For: ${address}`,
    ];
    const list = (...asked: Parameters<typeof from>) =>
      rawRequest(port, head("GET /v1/records HTTP/1.1", ...from(...asked)));
    const held: RawConnection[] = [];
    const hold = async (...asked: Parameters<typeof from>): Promise<void> => {
      const connection = await RawConnection.open(port);
      held.push(connection);
      connection.write(head(`PUT /v1/files/${held.length} HTTP/1.1`, ...from(...asked), "Content-Length: 5"));
      while (service.depositsInFlight < held.length) await delay(1);
    };
    await hold("10.0.0.1");
    await hold("10.0.0.1", other);
    assert.match(assertProblem(await list("10.0.0.1"), "too-many-requests"), /address/);
    assert.equal((await list("10.0.0.2")).status, 200);
    held.pop()?.socket.destroy();
    while (service.depositsInFlight > 1) await delay(1);
    await hold("10.0.0.2");
    assert.match(assertProblem(await list("10.0.0.3"), "too-many-requests"), /client/);
    assert.equal((await list("10.0.0.3", other)).status, 200);
    for (const { socket } of held) socket.destroy();
  });

  test("where a request came from is what trusted proxies say, and no other client", async () => {
    for (const trustedProxies of [[], ["127.0.0.1"]]) {
      const { http } = await startApi({ limits: { registrationsPerMinute: 1 }, trustedProxies });
      const register = (address: string) => http.post("/v1/clients").set("X-Forwarded-For", address);
      assert.equal((await register("10.0.0.1")).status, 201);
      assert.equal((await register("10.0.0.2")).status, trustedProxies.length === 0 ? 429 : 201);
      assert.equal((await register("10.0.0.9, 10.0.0.1")).status, 429);
    }
  });

  test("who waits behind another request when the connection breaks is not counted for ever", async () => {
    const { port, service, client, server } = await startApi({ limits: { requestsInFlight: 3 } });
    const fields = ["Host: x", `Authorization: ${client.basic}`, "Content-Length: 5"];
    const page = head("GET /docs HTTP/1.1", "Host: x");
    // Bytes that are there already would be answered without the log, and not wait.
    for (const name of ["a", "b"]) {
      const put = head(`PUT /v1/files/${name} HTTP/1.1`, ...fields);
      const { promise, resolve } = Promise.withResolvers<void>();
      service.beforeDecision = promise;
      const connection = await RawConnection.open(port);
      connection.write(`${put}bytes${page}`);
      while (service.depositsInFlight === 0) await delay(1);
      connection.socket.destroy();
      await waitForNoConnections(server);
      resolve();
      while (service.depositsInFlight > 0) await delay(1);
    }
    assert.equal((await rawRequest(port, page)).status, 200);
  });

  test("a CONNECT behind others waits for its turn, and is not counted for ever", async () => {
    const page = head("GET /docs HTTP/1.1", "Host: x");
    const connection = await RawConnection.open(api.port);
    connection.write(page + page + head("CONNECT x:80 HTTP/1.1", "Host: x"));
    assert.equal((await connection.reply()).status, 200);
    connection.socket.destroy();
    await waitForNoConnections(api.server);
    assert.equal((await rawRequest(api.port, page)).status, 200);
  });
});

/** Sends the chunk over and over until the other side ends the connection; answers how many bytes were handed over. */
async function sendUntilClosed({ socket }: RawConnection, chunk: Uint8Array): Promise<number> {
  let sent = 0;
  while (!socket.destroyed && !socket.readableEnded && sent < 50_000_000) {
    sent += chunk.length;
    if (socket.write(chunk)) await new Promise(setImmediate);
    else
      await Promise.race([
        new Promise((go) => socket.once("drain", go)),
        new Promise((go) => socket.once("close", go)),
      ]);
  }
  return sent;
}
