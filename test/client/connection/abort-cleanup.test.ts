import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, type RetryOptions } from "../../../client/index.ts";
import { hangTimeoutMs } from "../../support/cluster-options.ts";

// An aborted or abandoned call ends at once and leaks no connection. Scripted responses stand in for a node.

type Body = NonNullable<RequestInit["body"]>;
type Responder = (request: {
  readonly method: string;
  readonly path: string;
  readonly signal: AbortSignal;
  readonly body: Body;
}) => unknown;

function clientOf(respond: Responder, retry: RetryOptions = {}): DepositoClient {
  const fetch = async (url: unknown, { method = "GET", signal, body }: RequestInit = {}) =>
    (await respond({
      method,
      path: new URL(String(url)).pathname,
      signal: signal as AbortSignal,
      body: body as Body,
    })) as Response;
  return new DepositoClient({ endpoints: ["http://one"], clientId: "id", secret: "secret", fetch, retry });
}

/** A body that sends `text` and then stalls. `isCancelled` resolves when the body is cancelled. */
function openBody(text: string) {
  const { promise: isCancelled, resolve } = Promise.withResolvers<boolean>();
  const start = (controller: ReadableStreamDefaultController<Uint8Array>) =>
    controller.enqueue(new TextEncoder().encode(text));
  return { body: new ReadableStream({ start, cancel: () => resolve(true) }), isCancelled };
}

/** Longer than any test, so a wait of this length is a hang. */
const hourMs = 3_600_000;
const tooLate = async () => await delay(hangTimeoutMs, false, { ref: false });

test("Library: an abort from onRetry skips the backoff", async () => {
  const stop = new AbortController();
  const reason = new Error("enough");
  const busy = () => new Response(null, { status: 503, headers: { "retry-after": "3600" } });
  const client = clientOf(busy, { timeoutMs: 2 * hourMs, onRetry: () => stop.abort(reason) });
  const ended = client.account({ signal: stop.signal }).catch((error: unknown) => error);
  assert.equal(await Promise.race([ended, tooLate()]), reason);
});

test("Library: leaving the event stream at its first event releases the connection", async () => {
  const { body, isCancelled } = openBody("");
  const headers = { "content-type": "text/event-stream" };
  for await (const { type } of clientOf(() => new Response(body, { headers })).events())
    if (type === "connected") break;
  assert.ok(await Promise.race([isCancelled, tooLate()]));
});

test("Library: cancelling a download while it is being resumed releases the new response", async () => {
  const ofFile = { "deposito-version": "1", "repr-digest": `sha-256=:${"A".repeat(43)}=:` };
  const headers = { "content-length": "10", ...ofFile };
  const rest = openBody("6789");
  const { promise: requested, resolve: markRequested } = Promise.withResolvers<void>();
  const { promise: responded, resolve: sendResponse } = Promise.withResolvers<void>();
  let requests = 0;
  const client = clientOf(async () => {
    if (requests++ === 0) return new Response("012345", { headers });
    markRequested();
    await responded;
    return new Response(rest.body, { status: 206, headers: { "content-range": "bytes 6-9/10", ...ofFile } });
  });
  const reader = (await client.get("file")).stream.getReader();
  await reader.read();
  const more = reader.read();
  await requested;
  await reader.cancel();
  sendResponse();
  await more;
  assert.ok(await Promise.race([rest.isCancelled, tooLate()]));
});

test("Library: an aborted resumable upload does not wait for an unresponsive node", async () => {
  const stop = new AbortController();
  const reason = new Error("enough");
  const client = clientOf(
    ({ method, signal }) => {
      if (method === "POST") return new Response(null, { status: 201, headers: { location: "/v1/uploads/1" } });
      if (method === "PATCH") setImmediate(() => stop.abort(reason));
      return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    },
    { idleTimeoutMs: hourMs },
  );
  const ended = client
    .put("file", new Blob(["bytes"]), { resumable: true, signal: stop.signal })
    .catch((error: unknown) => error);
  assert.equal(await Promise.race([ended, tooLate()]), reason);
});

test("Library: a resumable upload that is lost with its node succeeds if the file has the uploaded bytes", async () => {
  const sha256 = "277089d91c0bdf4f2e6862ba7e4a07605119431f5d13f726dd352b06f1b206a9"; // of "bytes"
  let creations = 0;
  const problem = (status: number, slug: string) =>
    Response.json(
      { type: `/problems/${slug}`, title: slug, detail: "" },
      { status, headers: { "content-type": "application/problem+json" } },
    );
  const client = clientOf(async ({ method, path, body }) => {
    if (path === "/v1/records/file") return Response.json({ name: "file", sha256, state: "safe" });
    if (path === "/v1/uploads")
      return creations++ === 0
        ? new Response(null, { status: 201, headers: { location: "/v1/uploads/1" } })
        : problem(412, "precondition-failed");
    if (method === "PATCH") {
      await new Response(body).bytes();
      throw new TypeError("fetch failed");
    }
    return problem(404, "upload-not-found");
  });
  const put = (bytes: string) => client.put("file", new Blob([bytes]), { resumable: true, ifNoneMatch: "*" });
  assert.equal((await put("bytes")).outcome, "created");
  creations = 0;
  await assert.rejects(put("others"), { slug: "precondition-failed" });
  await assert.rejects(put("bytes"), { slug: "precondition-failed" }, "no attempt was lost");
});

test("Library: an upload that is aborted while its source opens closes the source", { timeout: 10_000 }, async () => {
  const controller = new AbortController();
  const [aborted, closed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* source() {
    try {
      controller.abort();
      await aborted.promise;
      for (;;) yield new Uint8Array(100_000);
    } finally {
      closed.resolve();
    }
  }
  const fetch = () => assert.fail("the request was sent");
  const client = new DepositoClient({ endpoints: ["http://127.0.0.1"], clientId: "id", secret: "secret", fetch });
  await assert.rejects(client.put("a", source, { signal: controller.signal }), { name: "AbortError" });
  aborted.resolve();
  await closed.promise;
});
