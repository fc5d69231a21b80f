import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { recordingLogger } from "../support/recording-logger.ts";
import { startApi } from "./support/running-api.ts";

const sockets: Socket[] = [];
after(() => {
  for (const socket of sockets) socket.destroy();
});

test("Connections: one address can open at most half of the connections", async () => {
  const { logger, lines } = recordingLogger("warn");
  const api = await startApi({ logger, limits: { connections: 8 } });
  /** Returns the status of a health check on a new connection, and leaves the connection open. */
  const checkHealth = async (): Promise<string> => {
    const socket = connect({ port: api.port, host: "127.0.0.1" });
    sockets.push(socket);
    socket.on("error", () => undefined);
    socket.write("GET /livez HTTP/1.1\r\nHost: n1\r\n\r\n");
    const [data] = (await Promise.race([once(socket, "data"), once(socket, "close")])) as [unknown];
    return Buffer.isBuffer(data) ? data.toString("latin1", 9, 12) : "closed";
  };
  const statuses: string[] = [];
  for (let count = 0; count < 6; count++) statuses.push(await checkHealth());
  assert.deepEqual(statuses, ["200", "200", "200", "200", "closed", "closed"]);
  assert.match(lines.join(""), /127\.0\.0\.1.*share of the port's 8 connections/);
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
