import assert from "node:assert/strict";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { describe, test } from "node:test";
import { gzipSync } from "node:zlib";
import { DepositoClient } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";

describe("Library: behind a proxy that compresses pages, as nginx does", async () => {
  const api = await startApi();
  const page = "<p>hello</p>".repeat(1000);
  const direct = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client });
  await direct.put("index.html", page, { contentType: "text/html" });

  let compressed = 0;
  const pass = async ({ url, headers: incoming }: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { authorization = "", range } = incoming;
    const passed = { authorization, "accept-encoding": "identity", ...(range === undefined ? {} : { range }) };
    const upstream = await fetch(`http://127.0.0.1:${api.port}${url}`, { headers: passed });
    const bytes = Buffer.from(await upstream.arrayBuffer());
    const headers = Object.fromEntries(upstream.headers);
    if (upstream.status !== 200 || !/gzip/.test(String(incoming["accept-encoding"])))
      return void response.writeHead(upstream.status, headers).end(bytes);
    compressed++;
    const { "content-length": _, ...others } = headers;
    const coded = { ...others, "content-encoding": "gzip", etag: `W/${headers["etag"]}` };
    response.writeHead(200, coded).end(gzipSync(bytes));
  };
  const proxy = createServer((...incoming) => void pass(...incoming));
  const endpoints = [`http://127.0.0.1:${await listenOnFreePort(proxy)}`];

  test("a page is downloaded intact, with its original size and entity tag", async () => {
    const got = await new DepositoClient({ endpoints, ...api.client }).get("index.html");
    assert.deepEqual([got.size, got.etag], [page.length, (await direct.stat("index.html")).etag]);
    assert.equal(await got.text(), page);
    assert.equal(compressed, 0);
  });

  test("the same holds in a browser, which always accepts compression", async () => {
    const asBrowser: typeof fetch = async (input, init) => {
      const headers = new Headers(init?.headers);
      headers.set("accept-encoding", headers.has("range") ? "identity" : "gzip, br");
      return await fetch(input, { ...init, headers });
    };
    const got = await new DepositoClient({ endpoints, ...api.client, fetch: asBrowser }).get("index.html");
    assert.deepEqual([got.size, got.etag], [page.length, (await direct.stat("index.html")).etag]);
    assert.equal(await got.text(), page);
    assert.equal(compressed, 1);
  });
});
