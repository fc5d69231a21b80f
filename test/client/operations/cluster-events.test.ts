import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";
import { startFaultyProxy } from "../support/faulty-proxy.ts";

describe("Library: cluster events", async () => {
  const api = await startApi();
  const direct = `http://127.0.0.1:${api.port}`;

  test("when a stream ends, the client reports the disconnect and reconnects to another node, until it is aborted", async () => {
    const first = await startFaultyProxy(direct, {});
    const client = new DepositoClient({ endpoints: [first, direct], ...api.client });
    const stop = new AbortController();
    const events = client.events({ signal: stop.signal });
    /** Skips the `node` and `member` events that follow the leader event in each stream. */
    const next = async () => {
      for (;;) {
        const { value } = await events.next();
        if (value?.type !== "node" && value?.type !== "member") return value;
      }
    };
    const leader = { type: "leader", leader: "n1", term: 1 };

    assert.deepEqual(await next(), { type: "connected", endpoint: first });
    assert.deepEqual(await next(), leader);
    api.server.closeAllConnections();
    assert.deepEqual(await next(), { type: "disconnected", endpoint: first });
    assert.deepEqual(await next(), { type: "connected", endpoint: direct });
    assert.deepEqual(await next(), leader);
    const waiting = next();
    stop.abort();
    assert.equal(await waiting, undefined);
  });

  test("wrong credentials are refused", async () => {
    const wrongSecret = new DepositoClient({ endpoints: [direct], ...api.client, secret: "another" });
    await assert.rejects(wrongSecret.events().next(), { slug: "unauthenticated" });
  });
});
