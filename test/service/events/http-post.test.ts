import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { createHttpPost } from "../../../node/service/events/http-post.ts";

async function receiver(t: TestContext, listener: RequestListener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  t.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  const postEvent = createHttpPost();
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return ({ token = undefined as string | undefined, user = "", signal = new AbortController().signal } = {}) =>
    postEvent({ url: `http://${user}${host}/in?a=1`, token, body: "{}" }, signal);
}

test("a token or the URL's user is sent as credentials, and a redirect is not followed", async (t) => {
  const seen: IncomingMessage[] = [];
  const post = await receiver(t, (request, response) => {
    seen.push(request);
    response.writeHead(307, { location: "/elsewhere" }).end();
  });
  for (const how of [{}, { token: "one" }, { token: "Splunk two", user: "a:b@" }, { user: "a:b%40%@" }])
    assert.deepEqual(await post(how), { status: 307 });
  assert.deepEqual(
    seen.map(({ url, headers }) => `${url} ${headers.authorization}`),
    ["undefined", "Bearer one", "Splunk two", `Basic ${btoa("a:b@%")}`].map((value) => `/in?a=1 ${value}`),
  );
});

test("an endless response counts by its status", async (t) => {
  const post = await receiver(t, (_, response) => response.write(Buffer.alloc(100_000)));
  assert.deepEqual(await post(), { status: 200 });
});

test("an abort closes the connection", async (t) => {
  const controller = new AbortController();
  const closed = Promise.withResolvers();
  const post = await receiver(t, ({ socket }) => {
    socket.once("close", closed.resolve);
    controller.abort(new Error("too late"));
  });
  await assert.rejects(post({ signal: controller.signal }), /too late/);
  await closed.promise;
});
