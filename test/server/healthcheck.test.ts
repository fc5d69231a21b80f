import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { type TestContext, test } from "node:test";
import { serverLayout } from "../../node/server/directory/server-directory.ts";
import { healthcheck } from "../../node/server/healthcheck.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";

// test/image/ checks real servers, with TLS and without a named directory.

type Responses = Readonly<Record<string, readonly [status: number, body: unknown]>>;

const ready: Responses = {
  "/livez": [200, { live: true, node: "n1" }],
  "/readyz": [200, { ready: true, reasons: [] }],
  "/minio/health/ready": [200, ""],
};

const answering =
  (changes: Responses): RequestListener =>
  ({ url = "" }, response) => {
    const [status, body] = { ...ready, ...changes }[url] ?? [404, ""];
    response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
  };

/** A directory whose latest start was at the port of `listener`. */
async function serverDirectory(
  t: TestContext,
  listener: RequestListener,
): Promise<{ directory: string; server: Server }> {
  const server = createServer(listener);
  const address = { host: "127.0.0.1", port: await listenOnFreePort(server) };
  const layout = serverLayout(temporaryFolder(t));
  const disks = [{ nodeId: "n2", path: "/another/disk", peerPort: 2 }];
  mkdirSync(layout.state);
  writeFileSync(layout.manifest, JSON.stringify({ cluster: "c", nodeId: "n1", machine: "m", peerPort: 1, disks }));
  writeFileSync(layout.lastStart, JSON.stringify({ api: address, s3: address }));
  return { directory: layout.root, server };
}

for (const node of ["n1", "n2"])
  test(`healthcheck: passes if ${node}, the node of one of the server's disks, is ready`, async (t) => {
    const { directory } = await serverDirectory(t, answering({ "/livez": [200, { live: true, node }] }));
    assert.match((await healthcheck(directory, hangTimeoutMs)).join("\n"), /^ready: http:\S+, S3 at http:\S+$/);
  });

const endless: RequestListener = (_request, response) => {
  const write = () => void response.write("x".repeat(100_000), (error) => error ?? write());
  write();
};

for (const [situation, listener, reason] of [
  ["the node is not ready", answering({ "/readyz": [503, { reasons: ["a", "b"] }] }), /is not ready: a; b$/],
  ["the response is not the node's", answering({ "/readyz": [502, "<html>"] }), /is not ready: status 502$/],
  ["S3 is not ready", answering({ "/minio/health/ready": [503, ""] }), /S3 at \S+ is not ready: status 503$/],
  ["another node has the port", answering({ "/livez": [200, { node: "n9" }] }), /another program answers/],
  ["another program sends without end", endless, /another program answers/],
] as const)
  test(`healthcheck: fails with the reason if ${situation}`, async (t) => {
    const { directory } = await serverDirectory(t, listener);
    await assert.rejects(healthcheck(directory, hangTimeoutMs), reason);
  });

for (const [situation, listener] of [
  ["never answers", () => undefined],
  ["stops in the middle of a response", (_request, response) => void response.write("{")],
] satisfies [string, RequestListener][])
  test(`healthcheck: gives up on a server that ${situation}`, async (t) => {
    const { directory } = await serverDirectory(t, listener);
    await assert.rejects(healthcheck(directory, 100), /did not answer within 0.1 s/);
  });

test("healthcheck: fails if the server has stopped", async (t) => {
  const { directory, server } = await serverDirectory(t, answering({}));
  await once(server.close(), "close");
  await assert.rejects(healthcheck(directory, hangTimeoutMs), /nothing listens at http:\/\/127\.0\.0\.1:\d+/);
});

test("healthcheck: the command exits with 1 and the reason for a directory without a server", async (t) => {
  const { code, stdout, stderr } = await runDeposito(["healthcheck", temporaryFolder(t)], {});
  assert.deepEqual([code, stdout], [1, ""]);
  assert.match(stderr, /^deposito: no server has started on /);
});
