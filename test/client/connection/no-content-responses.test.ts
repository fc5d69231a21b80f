import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";

describe("Library: a removal, whose response has no body", async () => {
  const api = await startApi();
  const requests: string[] = [];
  const clientWith = (change: (response: Response) => Response) =>
    new DepositoClient({
      endpoints: [`http://127.0.0.1:${api.port}`],
      ...api.client,
      fetch: async (url, init) => {
        requests.push(`${init?.method} ${new URL(url instanceof Request ? url.url : url).pathname}`);
        return change(await fetch(url, init));
      },
    });

  test("takes one request if the response has a node's headers", async () => {
    const client = clientWith((response) => response);
    await client.put("old", "bytes");
    requests.splice(0);
    await client.remove("old");
    assert.deepEqual(requests, ["DELETE /v1/files/old"]);
  });

  test("is accepted without those headers, once the same address returns the client's account", async () => {
    const client = clientWith((response) => (response.status === 204 ? new Response(null, { status: 204 }) : response));
    await client.put("old", "bytes");
    requests.splice(0);
    await client.remove("old");
    assert.deepEqual(requests, ["DELETE /v1/files/old", "GET /v1/clients/me"]);
  });
});
