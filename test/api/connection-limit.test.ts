import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { connect as connectSecurely } from "node:tls";
import { ConnectionLimit } from "../../node/api/server/connection-limit.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { until } from "../support/until.ts";

/** Answers each request at once, but leaves the response to `/busy` unfinished. */
async function startLimited(t: TestContext, server: Server, limit: number) {
  const turnedAway: string[] = [];
  const connections = new ConnectionLimit({
    limit,
    clock: new ManualClock(),
    onTurnedAway: (address) => turnedAway.push(address),
  });
  connections.watch(server);
  server.on("request", (request, response: ServerResponse) => {
    connections.noteRequest(request, Object.assign(response, { locals: {} }));
    if (request.url === "/busy") response.flushHeaders();
    else response.end();
  });
  /** Resolves to whether a response has started. */
  const ask = (socket: Socket, path: string): Promise<boolean> => {
    t.after(() => void socket.destroy());
    socket.on("error", () => undefined).write(`GET ${path} HTTP/1.1\r\nHost: n1\r\n\r\n`);
    return new Promise((resolve) => socket.on("data", () => resolve(true)).on("close", () => resolve(false)));
  };
  return { port: await listenOnFreePort(server), ask, turnedAway };
}

test("ConnectionLimit: an address whose connections are all busy leaves a tenth to other addresses", async (t) => {
  const server = createServer();
  const { port, ask, turnedAway } = await startLimited(t, server, 10);
  // Not every system has a second loopback address.
  const from = (value: string) => {
    server.prependOnceListener("connection", (socket) => Object.defineProperty(socket, "remoteAddress", { value }));
    return connect({ port, host: "127.0.0.1" });
  };
  const other = from("127.0.0.1");
  assert.equal(await ask(other, "/"), true);
  let busy = 0;
  while (await ask(from("127.0.0.2"), "/busy")) busy += 1;
  assert.deepEqual([busy, other.closed, turnedAway], [9, false, ["127.0.0.2"]]);
  assert.equal(await ask(from("127.0.0.1"), "/"), true);
});

test("ConnectionLimit: with TLS, an idle connection makes way and a busy one stays", {
  skip: lacksOpenssl,
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "deposito-connections-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const authority = new TestAuthority(folder);
  const { certificate, key } = authority.issue();
  const server = createSecureServer({ cert: readFileSync(certificate), key: readFileSync(key) });
  const { port, ask, turnedAway } = await startLimited(t, server, 2);
  const open = () => connectSecurely({ port, host: "127.0.0.1", ca: readFileSync(authority.caFile) });
  const busy = open();
  await ask(busy, "/busy");
  const idle = open();
  await ask(idle, "/");
  assert.equal(await ask(open(), "/busy"), true);
  await until("the idle connection is closed", () => idle.closed);
  assert.deepEqual([busy.closed, turnedAway], [false, []]);
  assert.equal(await ask(open(), "/"), false);
});
