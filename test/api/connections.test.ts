import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { RequestQueue } from "../../node/api/admission/request-queue.ts";
import { recordingLogger } from "../support/recording-logger.ts";
import { until } from "../support/until.ts";
import { startApi } from "./support/running-api.ts";

const sockets: Socket[] = [];
after(() => {
  for (const socket of sockets) socket.destroy();
});

/** Starts an API with four connections, at which one client may run four requests. */
async function startSmallApi() {
  const { logger, lines } = recordingLogger("warn");
  const api = await startApi({ logger, limits: { connections: 4, requestsInFlight: 8 } });
  /** Sends a request on a new connection, and leaves it open. `status` is "closed" if no response comes. */
  const open = (target = "GET /livez", fields = "") => {
    const socket = connect({ port: api.port, host: "127.0.0.1" }).on("error", () => undefined);
    sockets.push(socket);
    socket.write(`${target} HTTP/1.1\r\nHost: n1\r\n${fields}\r\n`);
    const status = new Promise<string>((resolve) =>
      socket.on("data", (data: Buffer) => resolve(data.toString("latin1", 9, 12))).on("close", () => resolve("closed")),
    );
    return { socket, status };
  };
  /** Starts a deposit whose body has yet to come. */
  const put = (name: string) =>
    open(`PUT /v1/files/${name}`, `Authorization: ${api.client.basic}\r\nContent-Length: 1\r\n`);
  const running = (count: number) => until("the deposits start", () => api.service.depositsInFlight === count);
  return { lines, open, put, running };
}

test("Connections: the oldest idle connection makes way for a new one, and a busy one stays", async () => {
  const { lines, open, put, running } = await startSmallApi();
  const busy = put("a");
  await running(1);
  const idle: Socket[] = [];
  for (let count = 0; count < 6; count++) {
    const { socket, status } = open();
    assert.equal(await status, "200");
    idle.push(socket);
  }
  await until("three connections are closed", () => idle.filter(({ closed }) => closed).length === 3);
  assert.deepEqual(
    idle.map(({ closed }) => closed),
    [true, true, true, false, false, false],
  );
  busy.socket.write("x");
  assert.equal(await busy.status, "201");
  assert.deepEqual(lines, []);
});

test("Connections: a new connection is closed and logged if all are being served", async () => {
  const { lines, open, put, running } = await startSmallApi();
  for (const name of ["a", "b", "c", "d"]) put(name);
  await running(4);
  assert.equal(await open().status, "closed");
  assert.match(lines.join(""), /127\.0\.0\.1.*the port's 4 connections are in use/);
});

test("Connections: a request that only waits makes way if no connection is idle", async (t) => {
  const api = await startApi({ limits: { connections: 2, requestsInFlight: 2 } });
  const { mock } = t.mock.method(RequestQueue.prototype, "acquire");
  const put = (name: string) => {
    const socket = connect({ port: api.port, host: "127.0.0.1" }).on("error", () => undefined);
    sockets.push(socket.resume());
    socket.write(
      `PUT /v1/files/${name} HTTP/1.1\r\nHost: n1\r\nAuthorization: ${api.client.basic}\r\nContent-Length: 1\r\n\r\n`,
    );
    return socket;
  };
  const running = put("a");
  await until("the deposit starts", () => api.service.depositsInFlight === 1);
  const waiting = put("b");
  await until("the request waits", () => mock.callCount() === 1);
  await api.http.get("/livez").expect(200);
  await until("the waiting request is closed", () => waiting.closed);
  assert.equal(running.closed, false);
});

test("Connections: a client that sends all of a large refused file before it reads still receives the error", async () => {
  const { port, client, http } = await startApi();
  await http.put("/v1/files/there").set("Authorization", client.basic).send("x");
  const socket = connect({ port, host: "127.0.0.1" });
  sockets.push(socket);
  const [piece, pieces] = [Buffer.alloc(1024 * 1024), 32];
  const fields = [`Authorization: ${client.basic}`, "If-None-Match: *", `Content-Length: ${piece.length * pieces}`];
  socket.write(["PUT /v1/files/there HTTP/1.1", "Host: n1", ...fields, "", ""].join("\r\n"));
  for (let sent = 0; sent < pieces; sent++) if (!socket.write(piece)) await once(socket, "drain");
  assert.match(await text(socket), /^HTTP\/1\.1 412 [^]*precondition-failed/);
});

test("Connections: a download may pause for ten minutes", async () => {
  const { server, port, client, service, http } = await startApi();
  const bytes = Buffer.alloc(32 * 1024 * 1024);
  await http.put("/v1/files/dump").set("Authorization", client.basic).send("x");
  service.sizeScript = bytes.length;
  service.readScript = async function* () {
    yield bytes;
  };
  const accepted = once(server, "connection") as Promise<[Socket]>;
  const reader = connect({ port, host: "127.0.0.1" });
  sockets.push(reader);
  reader.write(`GET /v1/files/dump HTTP/1.1\r\nHost: n1\r\nAuthorization: ${client.basic}\r\n\r\n`);
  const [socket] = await accepted;
  await once(reader, "readable");
  assert.equal(socket.timeout, 600_000);
});
