import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import dns from "node:dns";
import { once } from "node:events";
import { createServer, globalAgent, type IncomingHttpHeaders, type RequestListener } from "node:http";
import { createServer as createSocketServer } from "node:net";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { isOutcomeUnknown, isTlsError, networkError } from "../../../client/connection/classify-error.ts";
import { sendByNode } from "../../../client/transport/node-http.ts";
import { headersOf, type OutgoingRequest } from "../../../client/transport/request.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";

async function get(listener: RequestListener, headers = {}, signal = new AbortController().signal) {
  const url = `http://127.0.0.1:${await listenOnFreePort(createServer(listener))}/`;
  return await sendByNode({ method: "GET", url, headers, body: undefined, signal });
}

test("Node transport: it asks for compression and undoes it, but not for a range or against the caller's wish", async () => {
  const codings: IncomingHttpHeaders["accept-encoding"][] = [];
  const listener: RequestListener = ({ headers }, response) => {
    codings.push(headers["accept-encoding"]);
    if (headers["accept-encoding"] === "gzip") response.setHeader("content-encoding", "gzip").end(gzipSync("ação"));
    else response.end("ação");
  };

  for (const headers of [{}, { range: "bytes=0-" }, { "accept-encoding": "identity" }])
    assert.equal(await (await get(listener, headers)).text(), "ação");

  assert.deepEqual(codings, ["gzip", "identity", "identity"]);
});

test("Node transport: a body that breaks off fails, as text and as a stream", async () => {
  const cutOff: RequestListener = (_, response) => {
    response.write("begin", () => response.destroy());
  };
  const truncated: RequestListener = (_, response) => {
    response.setHeader("content-encoding", "gzip").end(gzipSync(randomBytes(1000)).subarray(0, 500));
  };

  for (const listener of [cutOff, truncated]) {
    await assert.rejects((await get(listener)).text());
    await assert.rejects(Array.fromAsync((await get(listener)).body ?? []));
  }
});

test("Node transport: a small body that nobody reads frees its connection, so that the process can end", async () => {
  const freed = once(globalAgent, "free");

  const { status } = await get((_, response) => response.end("unread"));

  await freed;
  assert.equal(status, 200);
});

test("Node transport: cancelling a body ends a pending read and closes the connection", async () => {
  const closed = Promise.withResolvers<void>();
  const { body } = await get((_, response) => response.on("close", closed.resolve).flushHeaders());
  const reader = body?.getReader();
  const read = reader?.read();

  await reader?.cancel();

  assert.equal((await read)?.done, true);
  await closed.promise;
});

test("Node transport: an abort ends the read of a body", async () => {
  const aborter = new AbortController();
  const text = (await get((_, response) => response.flushHeaders(), {}, aborter.signal)).text();

  aborter.abort();

  await assert.rejects(text);
});

/** One body for each way of sending. */
const bodies = (): readonly OutgoingRequest["body"][] => [
  undefined,
  "text",
  {
    chunks: ReadableStream.from([new Uint8Array(1)]),
    blob: undefined,
    onSent: () => undefined,
    close: () => undefined,
  },
];

/** Returns the error as the retry logic sees it. */
function failureOf(url: string, body: OutgoingRequest["body"]): Promise<Error> {
  const sent = sendByNode({ method: "PUT", url, headers: {}, body, signal: new AbortController().signal });
  return sent.then(() => assert.fail("the request succeeded"), networkError);
}

test("Node transport: https to a plain port is a TLS error with the code that `fetch` gives", async () => {
  const url = `https://127.0.0.1:${await listenOnFreePort(createServer())}/`;
  const { message } = await fetch(url).then(() => assert.fail("the request succeeded"), networkError);

  for (const body of bodies()) {
    const error = await failureOf(url, body);
    assert.deepEqual([error.message, isTlsError(error), isOutcomeUnknown(error)], [message, true, false]);
  }
});

test("Node transport: a request without a connection after 10 s fails as unsent", { timeout: 5000 }, async (t) => {
  const server = createSocketServer((socket) => t.after(() => socket.destroy()));
  const port = await listenOnFreePort(server);
  // A lookup without an answer leaves the socket connecting, like a host that drops packets.
  t.mock.method(dns, "lookup", () => undefined);
  t.mock.timers.enable({ apis: ["setTimeout"] });

  for (const url of [`http://localhost:${port}/`, `https://127.0.0.1:${port}/`])
    for (const body of bodies()) {
      const failure = failureOf(url, body);
      await (url.startsWith("https:") ? once(server, "connection") : new Promise(setImmediate));
      t.mock.timers.tick(10_000);
      const error = await failure;
      assert.deepEqual([error.message, isOutcomeUnknown(error)], ["UND_ERR_CONNECT_TIMEOUT", false]);
    }
});

test("Node transport: a response may take longer than a connection, on a new one and on a reused one", async (t) => {
  const server = createServer((_, response) => {
    t.mock.timers.tick(20_000);
    response.end("late");
  });
  const url = `http://127.0.0.1:${await listenOnFreePort(server)}/`;
  t.mock.timers.enable({ apis: ["setTimeout"] });

  for (const connection of ["new", "reused"]) {
    const freed = once(globalAgent, "free");
    const { signal } = new AbortController();
    const response = await sendByNode({ method: "GET", url, headers: {}, body: undefined, signal });
    assert.equal(await response.text(), "late", connection);
    await freed;
  }
});

test("Library: header fields are joined and refused as by `Headers`", () => {
  const fields = { Tag: " a\n", tag: "é", size: "1" };
  assert.deepEqual(headersOf({ ...fields, size: 1, absent: undefined }), Object.fromEntries(new Headers(fields)));
  for (const bad of [{ tag: "a\r\nb" }, { tag: "日" }, { "a b": "c" }, { "": "c" }])
    assert.throws(() => headersOf(bad), TypeError);
});
