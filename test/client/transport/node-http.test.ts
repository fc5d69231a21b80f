import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, globalAgent, type IncomingHttpHeaders, type RequestListener } from "node:http";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { sendByNode } from "../../../client/transport/node-http.ts";
import { headersOf } from "../../../client/transport/request.ts";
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

test("Library: header fields are joined and refused as by `Headers`", () => {
  const fields = { Tag: " a\n", tag: "é", size: "1" };
  assert.deepEqual(headersOf({ ...fields, size: 1, absent: undefined }), Object.fromEntries(new Headers(fields)));
  for (const bad of [{ tag: "a\r\nb" }, { tag: "日" }, { "a b": "c" }, { "": "c" }])
    assert.throws(() => headersOf(bad), TypeError);
});
