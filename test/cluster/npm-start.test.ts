import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { localNodes } from "../../cli/local/cluster-file.ts";
import { RunningCluster } from "../../cli/local/running-cluster.ts";
import { apiUrl } from "../../cli/profile/api-url.ts";
import { OperatorClient } from "../../client/index.ts";
import { NodeProcess } from "../../node/server/node-process.ts";
import { freePorts } from "../support/free-ports.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { temporaryFolder } from "../support/serve.ts";

/** Returns two nodes, of which the first votes, and a function that starts any of them in the same folder. */
async function twoLocalNodes(t: TestContext) {
  const dataDir = temporaryFolder(t);
  const ports = await freePorts(4);
  const [n1, n2] = localNodes({
    count: 2,
    apiPort: (index) => ports[index] ?? 0,
    peerPort: (index) => ports[2 + index] ?? 0,
    dataDir: (id) => `./${id}`,
  });
  assert.ok(n1 !== undefined && n2 !== undefined);
  const start = async (...nodes: (typeof n1)[]) => {
    const configFile = join(dataDir, "cluster.json");
    const file = { cluster: "own", nodes };
    writeFileSync(configFile, JSON.stringify(file));
    const cluster = new RunningCluster({ configFile, dataDir, file });
    t.after(() => cluster.stop());
    await cluster.startAll("");
    return cluster;
  };
  return { n1, n2, start };
}

test("npm start: a node that is not a cluster member does not block the use of the others", async (t) => {
  const { n1, n2, start } = await twoLocalNodes(t);
  const alone = await start(n1);
  assert.equal(await alone.waitUntilUp(), "n1");
  const { credentials } = await alone.client("test");
  await alone.stop();
  const both = await start(n2, n1);
  assert.equal(await both.waitUntilUp(), "n1");
  assert.deepEqual(both.members, [n1]);
  assert.deepEqual(await both.client("test"), { credentials, isNew: false });
});

test("npm start: a removed node that still has its data directory exits without stopping the others", async (t) => {
  const { n1, n2, start } = await twoLocalNodes(t);
  const both = await start(n1, n2);
  await both.waitUntilUp();
  const { DEPOSITO_ADMIN_TOKEN: adminToken } = both.secrets;
  await new OperatorClient({ endpoints: [apiUrl(n1)], adminToken }).removeNode("n2");
  await both.processes[1]?.exited;
  await both.stop();
  const again = await start(n1, n2);
  await again.processes[1]?.exited;
  assert.equal(await again.waitUntilUp(), "n1");
  assert.deepEqual(again.members, [n1]);
});

test("npm start: waits for a node that takes minutes to convert an older release's data, as long as it makes progress", async (t) => {
  let readyChecks = 0;
  const server = createServer(({ url }, response) => {
    if (url === "/readyz") readyChecks += 1;
    response.writeHead(readyChecks < 6 ? 503 : 200, { "Content-Type": "application/json" });
    response.end(JSON.stringify({ reasons: [`${10 * readyChecks} % is done`], leader: "n1", nodes: [{ id: "n1" }] }));
  });
  const port = await listenOnFreePort(server);
  const apiPort = () => port;
  const dataDir = temporaryFolder(t);
  const nodes = localNodes({ count: 1, apiPort, peerPort: () => 1, dataDir: () => dataDir });
  const cluster = new RunningCluster({ configFile: "", dataDir, file: { cluster: "own", nodes } });
  t.mock.getter(NodeProcess.prototype, "isRunning", () => true);
  t.mock.method(performance, "now", () => 40_000 * readyChecks);
  assert.equal(await cluster.waitUntilUp(), "n1");
});
