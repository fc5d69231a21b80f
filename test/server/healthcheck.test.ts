import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { type TestContext, test } from "node:test";
import { serverLayout } from "../../node/server/directory/server-directory.ts";
import { healthcheck, waitUntilStoppable } from "../../node/server/healthcheck.ts";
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

const stoppable: Responses = { "/stopz": [200, { stoppable: true, reasons: [], waitingMayHelp: false }] };
const needed = (waitingMayHelp: boolean): Responses => ({
  "/stopz": [412, { stoppable: false, reasons: ["a", "b"], waitingMayHelp }],
});

test("healthcheck: waits until the server is stoppable", async (t) => {
  let asked = 0;
  const { directory } = await serverDirectory(t, (request, response) => {
    if (request.url === "/stopz") asked += 1;
    answering(asked < 2 ? needed(true) : stoppable)(request, response);
  });
  assert.match((await waitUntilStoppable(directory, hangTimeoutMs)).join(), /^stoppable: http/);
  assert.equal(asked, 2);
});

for (const [status, ending] of [
  [204, /See deposito status$/],
  [404, /were not told of this wait: \S+ answers with status 404$/],
] as const)
  test(`healthcheck: announces its wait with the admin token, and still waits after status ${status}`, async (t) => {
    const sent: string[] = [];
    const { directory } = await serverDirectory(t, (request, response) => {
      const { method, url, headers } = request;
      if (headers.authorization !== undefined) sent.push(`${method} ${url} ${headers.authorization}`);
      answering({ ...needed(true), "/v1/cluster/planned-stop": [status, ""] })(request, response);
    });
    writeFileSync(serverLayout(directory).secrets, "DEPOSITO_ADMIN_TOKEN=token\n");
    await assert.rejects(waitUntilStoppable(directory, 0, hangTimeoutMs), ending);
    assert.deepEqual(sent, ["POST /v1/cluster/planned-stop Bearer token"]);
  });

test("healthcheck: does not wait for a stop if that cannot help", async (t) => {
  const outcome = async (directory: string) => (await waitUntilStoppable(directory, 0, hangTimeoutMs)).join();
  const { directory, server } = await serverDirectory(t, answering(needed(false)));
  assert.equal(await outcome(directory), "waiting cannot help: a; b");
  await once(server.close(), "close");
  assert.match(await outcome(directory), /^not waiting: nothing listens/);
  const unready = await serverDirectory(t, answering({ ...needed(true), "/readyz": [503, { reasons: ["c"] }] }));
  assert.match(await outcome(unready.directory), /^not waiting: \S+ is not ready: c$/);
  assert.equal(await outcome(temporaryFolder(t)), "not waiting: no server has started");
});

test("healthcheck: a server that gives no answer about a stop is not stoppable", async (t) => {
  const silent = await serverDirectory(t, () => undefined);
  await assert.rejects(waitUntilStoppable(silent.directory, 0, 100), /not stoppable after 0 s: \S+ did not answer/);
  const older = await serverDirectory(t, answering({}));
  await assert.rejects(waitUntilStoppable(older.directory, 0, hangTimeoutMs), /stopz answers with status 404/);
});

test("healthcheck: the command exits with 1 and the reason when the time to wait for a stop is over", async (t) => {
  const { directory } = await serverDirectory(t, answering(needed(true)));
  const run = (seconds: string) => runDeposito(["healthcheck", directory, "--wait-until-stoppable", seconds], {});
  const [late, wrong] = await Promise.all([run("0"), run("5m")]);
  assert.deepEqual([late.code, wrong.code], [1, 2]);
  assert.match(late.stderr, /^deposito: not stoppable after 0 s: a; b\. See deposito status/);
});
