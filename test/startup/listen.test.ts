import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { platform } from "node:process";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { Worker } from "node:worker_threads";
import { closeServer, listen } from "../../node/startup/listen.ts";
import { recordingLogger } from "../support/recording-logger.ts";

const hourMs = 3_600_000;

/** Starts a server whose responses the test sends, and a keep-alive client. */
async function serving(t: TestContext) {
  const responses: ServerResponse[] = [];
  const server = createServer((_request, response) => {
    responses.push(response);
    server.emit("asked");
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  t.after(() => agent.destroy());
  const { port } = server.address() as AddressInfo;
  const send = async () => {
    const received = once(server, "asked");
    const sent = request({ port, host: "127.0.0.1", agent }).end();
    const responded = once(sent, "response");
    responded.catch(() => undefined);
    await received;
    return { responded, response: responses.at(-1) as ServerResponse };
  };
  return { server, send };
}

test("Closing a server: an in-flight request finishes, and its keep-alive connection does not delay the shutdown", async (t) => {
  const { server, send } = await serving(t);
  const { responded, response } = await send();
  const closed = closeServer(server, hourMs); // a lingering connection would block this for an hour
  response.end("done");
  const [reply] = await responded;
  reply.resume();
  assert.equal(reply.statusCode, 200);
  await closed;
});

test("Closing a server: a request that does not finish is cut off at the timeout", async (t) => {
  const { server, send } = await serving(t);
  const { responded } = await send();
  await closeServer(server, 50);
  await assert.rejects(responded, { code: "ECONNRESET" });
});

test("Closing a server: a request with Expect: 100-continue also closes its keep-alive connection", async (t) => {
  const server = createServer();
  server.on("checkContinue", (_request: IncomingMessage, response: ServerResponse) => {
    response.writeContinue();
    response.end("done");
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  t.after(() => socket.destroy());
  const first = once(server, "request") as Promise<[IncomingMessage, ServerResponse]>;
  socket.write("GET /first HTTP/1.1\r\nHost: n1\r\n\r\n");
  const [, response] = await first;
  const closed = closeServer(server, hourMs);
  const next = once(server, "checkContinue");
  socket.write("PUT /next HTTP/1.1\r\nHost: n1\r\nExpect: 100-continue\r\nContent-Length: 0\r\n\r\n");
  await next;
  response.end("done");
  assert.match(await text(socket), /Connection: keep-alive.*100 Continue.*Connection: close/s);
  await closed;
});

test("Listening: a failed accept is logged, and does not stop the server", async (t) => {
  const server = createServer();
  const { logger, messages } = recordingLogger("warn");
  // Port 0 lets the system choose. A configuration does not allow it.
  await listen(server, { host: "127.0.0.1", port: 0 }, "the API port", logger);
  t.after(() => server.close());
  server.emit("error", new Error("accept ENOBUFS")); // as Node reports it
  assert.deepEqual(messages, ["the API port could not accept a connection"]);
});

test("Listening: another machine's address, as when a node is started on the wrong machine, fails with advice", async (t) => {
  const server = createServer();
  t.mock.method(server, "listen", () =>
    process.nextTick(() => server.emit("error", Object.assign(new Error("listen"), { code: "EADDRNOTAVAIL" }))),
  );
  const { logger } = recordingLogger("warn");
  await assert.rejects(listen(server, { host: "n2.test", port: 4001 }, "the API port", logger), {
    code: "config-invalid",
    message:
      /^the API port n2\.test:4001 is not an address of this machine: start the node that is configured for this/,
  });
});

test("Listening: a host name that resolves to loopback logs a warning that other machines cannot connect", async (t) => {
  const { logger, messages } = recordingLogger("warn");
  // Many machines have such an entry in /etc/hosts.
  const found = [{ address: "127.0.0.1", family: 4 }];
  t.mock.method(dns, "lookup", (_host: string, _options: unknown, callback: (...known: unknown[]) => void) =>
    callback(null, found),
  );
  for (const host of ["n1.test", "127.0.0.1", "localhost"]) {
    const server = createServer();
    await listen(server, { host, port: 0 }, "the peer port", logger);
    t.after(() => server.close());
  }
  assert.equal(messages.length, 1);
  assert.match(
    messages[0] ?? "",
    /^the peer port can be reached from this machine only: n1\.test resolves to 127\.0\.0\.1;/,
  );
});

const count = 1000;
/** The system's limit on the listen backlog, whatever a server requests. */
const maxBacklog = platform === "linux" ? Number(readFileSync("/proc/sys/net/core/somaxconn", "latin1")) : 0;

const clients = `
  const { connect } = require("node:net");
  const { workerData: { port, connected } } = require("node:worker_threads");
  for (let at = 0; at < ${count}; at++)
    connect({ port, host: "127.0.0.1" }, () => {
      if (Atomics.add(connected, 0, 1) < ${count} - 1) return;
      Atomics.store(connected, 1, 1);
      Atomics.notify(connected, 1);
    });
`;

test("Listening: a briefly blocked node loses none of 1,000 connections", {
  skip: maxBacklog < count && `NOT RUN: needs Linux with a somaxconn of at least ${count}`,
}, async () => {
  const server = createServer();
  const { logger } = recordingLogger("warn");
  await listen(server, { host: "127.0.0.1", port: 0 }, "the API port", logger);
  const connected = new Int32Array(new SharedArrayBuffer(8));
  const { port } = server.address() as AddressInfo;
  const worker = new Worker(clients, { eval: true, workerData: { port, connected } });
  try {
    await once(worker, "online");
    // Blocks this thread, so that it accepts no connections.
    Atomics.wait(connected, 1, 0, 30_000);
    assert.equal(connected[0], count);
  } finally {
    await worker.terminate();
    server.close();
    await once(server, "close");
  }
});
