import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { type NodeHttp, NodeUpload, sendBytes } from "../../../client/transport/node-upload.ts";
import { platformTransport } from "../../../client/transport/platform.ts";

/** Sends 150,000 bytes to a node that does `onWrite` with each piece; it tells what happened, and its answer. */
async function sendTo(
  status: number,
  onWrite: (answer: () => void, onTaken: () => void) => void,
): Promise<{ readonly events: readonly string[]; readonly status: number }> {
  const events: string[] = [];
  const response = { statusCode: status, headers: {}, setEncoding: () => response, toArray: async () => ["said"] };
  let answer: () => void = () => undefined;
  const request = {
    on: () => request,
    once: (_: string, listener: (given: typeof response) => void) => {
      answer = () => listener(response);
      return request;
    },
    write: (bytes: Uint8Array, onTaken: () => void) => {
      events.push(`${bytes.length} bytes`);
      onWrite(answer, onTaken);
      return false;
    },
    end: () => answer(),
    destroy: () => events.push("destroyed"),
  };
  const http = { request: () => request } as unknown as NodeHttp;
  const { signal } = new AbortController();
  const asked = { method: "POST", url: "", headers: new Headers(), signal, onActivity: () => events.push("moved") };
  const sent = await sendBytes(http, asked, new Uint8Array(150_000));
  assert.equal(await sent.text(), "said");
  return { events, status: sent.status };
}

test("Library: of bytes in memory each piece that leaves tells that the node is not silent", async () => {
  // A slow line takes the next piece only then.
  const { events } = await sendTo(200, (_, onTaken) => setImmediate(onTaken));
  assert.deepEqual(events, ["65536 bytes", "moved", "65536 bytes", "moved", "18928 bytes", "moved"]);
});

test("Library: bytes in memory that a node has refused are not sent to their end", async () => {
  const { events, status } = await sendTo(413, (answer) => answer());
  assert.equal(status, 413);
  assert.deepEqual(events, ["65536 bytes", "destroyed"]);
});

test("Library: a `100 Continue` tells that the node is not silent, however late it comes", () => {
  const request = new EventEmitter();
  const http = { request: () => request } as unknown as NodeHttp;
  const { signal } = new AbortController();
  let moves = 0;
  void new NodeUpload(http, { method: "PUT", url: "", headers: new Headers(), signal, onActivity: () => (moves += 1) });
  request.emit("continue");
  assert.equal(moves, 1);
});

test("Library: small files in memory are sent by the `fetch` that a program has put in its place", async (t) => {
  const sent: number[] = [];
  t.mock.method(globalThis, "fetch", async (_: string, { body }: { readonly body: Uint8Array }) => {
    sent.push(body.length);
    return new Response();
  });
  const send = platformTransport();
  const { signal } = new AbortController();
  for (const size of [1, 256 * 1024])
    await send({ method: "PUT", url: "http://n1.invalid", headers: new Headers(), signal, body: new Uint8Array(size) });
  assert.deepEqual(sent, [1, 256 * 1024]);
});
