import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { runPaced } from "../../bench/load/paced.ts";
import { stallTableOf } from "../../bench/slow-node.ts";
import { requestOf } from "../../bench/systems/system.ts";

async function sendTwentyRequests(t: TestContext, listener: RequestListener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const urls = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  return await runPaced({ urls, perSecond: 200, seconds: 0.1, request: (at) => requestOf("GET", `/${at}`, {}) });
}

test("Paced load: every request is sent although the server answers none before the last", async (t) => {
  const waiting: ServerResponse[] = [];

  const outcome = await sendTwentyRequests(t, (_, response) => {
    if (waiting.push(response) === 20) for (const each of waiting) each.end();
  });

  assert.equal(outcome.requests, 20);
  assert.deepEqual(outcome.failures, []);
});

test("Paced load: an error or a broken connection fails only its own request", async (t) => {
  const outcome = await sendTwentyRequests(t, (request, response) => {
    if (request.url === "/2") request.socket.destroy();
    else response.writeHead(request.url === "/4" ? 500 : 200, { "content-length": 0 }).end();
  });

  assert.equal(outcome.requests, 18);
  assert.deepEqual(new Set(outcome.failures.map(({ number }) => number)), new Set([2, 4]));
});

test("Benchmark: a slow node's ratio divides the medians of the same system's p99", () => {
  const outcome = (p99Ms: number) => ({
    requests: 1,
    perSecond: 1,
    p50Ms: 1,
    p90Ms: 2,
    p99Ms,
    maxMs: 99,
    failures: [],
  });
  const round = (system: string, healthyMs: number, slowMs: number) => ({
    title: "writes",
    system,
    healthy: outcome(healthyMs),
    slow: outcome(slowMs),
  });

  const table = stallTableOf([round("one", 10, 90), round("other", 4, 80), round("one", 9, 30), round("one", 20, 25)]);

  assert.deepEqual(table.split("\n").slice(2), [
    "| writes | one | 1 / 2 / 10 / 99 | 1 / 2 / 30 / 99 | 3 |  |",
    "|  | other | 1 / 2 / 4 / 99 | 1 / 2 / 80 / 99 | 20 |  |",
  ]);
});
