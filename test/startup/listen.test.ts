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

/** A server whose answers a test gives, and a client that keeps its connection. */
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
  const ask = async () => {
    const asked = once(server, "asked");
    const sent = request({ port, host: "127.0.0.1", agent }).end();
    const answer = once(sent, "response");
    answer.catch(() => undefined);
    await asked;
    return { answer, response: responses.at(-1) as ServerResponse };
  };
  return { server, ask };
}

test("Closing a server: a request under way is finished, and its kept-alive connection does not hold the end up", async (t) => {
  const { server, ask } = await serving(t);
  const { answer, response } = await ask();
  const closed = closeServer(server, hourMs); // a connection that held it up would do so for an hour
  response.end("done");
  const [reply] = await answer;
  reply.resume();
  assert.equal(reply.statusCode, 200);
  await closed;
});

test("Closing a server: a request that does not end is cut off after its time", async (t) => {
  const { server, ask } = await serving(t);
  const { answer } = await ask();
  await closeServer(server, 50);
  await assert.rejects(answer, { code: "ECONNRESET" });
});

test("Closing a server: an upload that asks before it sends ends its kept-alive connection as well", async (t) => {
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

test("Listening: a connection that the system could not hand over ends nothing, and is told", async (t) => {
  const server = createServer();
  const { logger, messages } = recordingLogger("warn");
  // The port is the system's choice, which no configuration may ask for.
  await listen(server, { host: "127.0.0.1", port: 0 }, "the API port", logger);
  t.after(() => server.close());
  server.emit("error", new Error("accept ENOBUFS")); // as Node tells of it
  assert.deepEqual(messages, ["the API port could not take a connection"]);
});

test("Listening: at another machine's address, as when a node is started on the wrong one, says what to do", async (t) => {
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

test("Listening: where this machine's name means the machine itself, the log says that no other machine gets in", async (t) => {
  const { logger, messages } = recordingLogger("warn");
  // As /etc/hosts has it on many machines.
  const found = [{ address: "127.0.0.1", family: 4 }];
  t.mock.method(dns, "lookup", (_host: string, _options: unknown, answer: (...known: unknown[]) => void) =>
    answer(null, found),
  );
  for (const host of ["n1.test", "127.0.0.1", "localhost"]) {
    const server = createServer();
    await listen(server, { host, port: 0 }, "the peer port", logger);
    t.after(() => server.close());
  }
  assert.equal(messages.length, 1);
  assert.match(
    messages[0] ?? "",
    /^the peer port can be reached from this machine only: n1\.test is 127\.0\.0\.1 here/,
  );
});

const count = 1000;
/** What the system keeps at most, whatever a server asks for. */
const keptConnections = platform === "linux" ? Number(readFileSync("/proc/sys/net/core/somaxconn", "latin1")) : 0;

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

test("Listening: a node that is busy for a while loses none of a thousand connections", {
  skip: keptConnections < count,
}, async () => {
  const server = createServer();
  const { logger } = recordingLogger("warn");
  await listen(server, { host: "127.0.0.1", port: 0 }, "the API port", logger);
  const connected = new Int32Array(new SharedArrayBuffer(8));
  const { port } = server.address() as AddressInfo;
  const worker = new Worker(clients, { eval: true, workerData: { port, connected } });
  try {
    await once(worker, "online");
    // This thread takes none meanwhile.
    Atomics.wait(connected, 1, 0, 30_000);
    assert.equal(connected[0], count);
  } finally {
    await worker.terminate();
    server.close();
    await once(server, "close");
  }
});
