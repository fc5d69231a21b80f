import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";

describe("Library: behind a proxy that removes Content-Length", async () => {
  const api = await startApi();
  const endpoints = [`http://127.0.0.1:${api.port}`];

  /** Returns a client behind the proxy. */
  function clientBehind(): DepositoClient {
    const withoutLength: typeof fetch = async (input, init) => {
      const response = await fetch(input, init);
      const headers = new Headers(response.headers);
      headers.delete("content-length");
      return new Response(response.body, { status: response.status, headers });
    };
    return new DepositoClient({ endpoints, ...api.client, fetch: withoutLength });
  }

  for (const [title, text] of Object.entries({ "a file": "hello", "an empty file": "" })) {
    test(`${title} is downloaded intact, with its size`, async () => {
      const client = clientBehind();
      await client.put(title, text);
      const got = await client.get(title);
      assert.deepEqual([got.size, got.range], [text.length, { start: 0, end: text.length }]);
      assert.equal(await got.text(), text);
    });
  }

  test("a range reports the size of the whole file", async () => {
    const client = clientBehind();
    await client.put("part", "hello");
    const got = await client.get("part", { range: { start: 1, end: 3 } });
    assert.deepEqual([got.size, await got.text()], [5, "el"]);
  });
});
