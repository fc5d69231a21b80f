import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { Readable } from "node:stream";
import { test } from "node:test";
import { type NodeHttp, NodeUpload, sendBytes } from "../../../client/transport/node-http.ts";
import { platformTransport } from "../../../client/transport/platform.ts";

/**
 * Sends 150,000 bytes to a fake node that calls `onWrite` for each chunk. Returns the events and the response status.
 */
async function sendTo(
  status: number,
  onWrite: (respond: () => void, onTaken: () => void) => void,
): Promise<{ readonly events: readonly string[]; readonly status: number }> {
  const events: string[] = [];
  const response = Object.assign(Readable.from([Buffer.from("said")]), { statusCode: status, headers: {} });
  let respond: () => void = () => undefined;
  const request = {
    on: () => request,
    once: (_: string, listener: (given: typeof response) => void) => {
      respond = () => listener(response);
      return request;
    },
    write: (bytes: Uint8Array, onTaken: () => void) => {
      events.push(`${bytes.length} bytes`);
      onWrite(respond, onTaken);
      return false;
    },
    end: () => respond(),
    destroy: () => events.push("destroyed"),
  };
  const http = { request: () => request } as unknown as NodeHttp;
  const { signal } = new AbortController();
  const outgoing = { method: "POST", url: "", headers: {}, signal, onActivity: () => events.push("moved") };
  const sent = await sendBytes(http, outgoing, new Uint8Array(150_000));
  assert.equal(await sent.text(), "said");
  return { events, status: sent.status };
}

test("Library: each sent chunk of an in-memory body counts as activity", async () => {
  // A slow connection accepts the next chunk only on a later tick.
  const { events } = await sendTo(200, (_, onTaken) => setImmediate(onTaken));
  assert.deepEqual(events, ["65536 bytes", "moved", "65536 bytes", "moved", "18928 bytes", "moved"]);
});

test("Library: the rest of an in-memory body is not sent after the node refuses it", async () => {
  const { events, status } = await sendTo(413, (respond) => respond());
  assert.equal(status, 413);
  assert.deepEqual(events, ["65536 bytes", "destroyed"]);
});

test("Library: a `100 Continue` counts as activity, however late it arrives", () => {
  const request = new EventEmitter();
  const http = { request: () => request } as unknown as NodeHttp;
  const { signal } = new AbortController();
  let activityCount = 0;
  void new NodeUpload(http, {
    method: "PUT",
    url: "",
    headers: {},
    signal,
    onActivity: () => (activityCount += 1),
  });
  request.emit("continue");
  assert.equal(activityCount, 1);
});

test("Library: small in-memory files are sent through a replaced global `fetch`", async (t) => {
  const sent: number[] = [];
  t.mock.method(globalThis, "fetch", async (_: string, { body }: { readonly body: Uint8Array }) => {
    sent.push(body.length);
    return new Response();
  });
  const send = platformTransport();
  const { signal } = new AbortController();
  for (const size of [1, 256 * 1024])
    await send({ method: "PUT", url: "http://n1.invalid", headers: {}, signal, body: new Uint8Array(size) });
  assert.deepEqual(sent, [1, 256 * 1024]);
});
