import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { run } from "../../bench/load/run.ts";
import { requestOf } from "../../bench/systems/system.ts";
import { tableOf } from "../../bench/table.ts";

test("Load generator: errors and broken connections are counted and reported, and the run continues", async (t) => {
  const server = createServer((request, response) => {
    if (request.url === "/2") request.socket.destroy();
    else response.writeHead(request.url === "/4" ? 500 : 200, { "content-length": 0 }).end();
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const urls = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const request = (number: number) => requestOf("GET", `/${number}`, {});

  const outcome = await run({ urls, clients: 1, seconds: Infinity, maxRequests: 8, request });

  assert.equal(outcome.requests, 6);
  assert.deepEqual(
    outcome.failures.map(({ number }) => number),
    [2, 4],
  );
  const round = { ...outcome, cpuMs: 1, peakBytes: 1 };
  assert.match(tableOf([{ title: "get", system: { name: "peer" }, rounds: [round, round] }]), /2 × status 500 \|$/);
});
