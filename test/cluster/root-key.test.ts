import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readiness } from "../../cli/local/cluster-api.ts";
import { localNodes, newSecrets } from "../../cli/local/cluster-file.ts";
import { freePorts } from "../support/free-ports.ts";
import { serve, temporaryFolder, writeConfig } from "../support/serve.ts";
import { until } from "../support/until.ts";

/** Returns a function that starts the node, signs in as operator with the password, and stops it. */
async function oneNode(t: TestContext) {
  const folder = temporaryFolder(t);
  const [api = 0, peer = 0] = await freePorts(2);
  const nodes = localNodes({ count: 1, apiPort: () => api, peerPort: () => peer, dataDir: (id) => join(folder, id) });
  const configFile = writeConfig(folder, nodes, newSecrets());
  const url = `http://127.0.0.1:${api}`;
  return async (environment: Readonly<Record<string, string>>, password: string) => {
    const node = serve(t, { id: "n1", configFile, environment });
    await until("it is ready", async () => !node.isRunning || (await readiness(url)).ready);
    assert.ok(node.isRunning, node.stderr);
    const { status } = await fetch(`${url}/v1/cluster`, {
      headers: { Authorization: `Basic ${btoa(`ana:${password}`)}` },
    });
    await node.stop();
    return { status, log: readFileSync(node.logFile, "utf8") };
  };
}

test("serve: the root key's variables are applied, and faulty ones are logged while the node keeps its key", async (t) => {
  const run = await oneNode(t);
  const password = "a long password";

  const first = await run({ MINIO_ROOT_USER: "ana", MINIO_ROOT_PASSWORD: password }, password);
  const second = await run({ DEPOSITO_ROOT_USER: "ana", DEPOSITO_ROOT_PASSWORD: "short" }, password);

  assert.deepEqual([first.status, second.status], [200, 200]);
  assert.match(first.log, /has made the key in the environment the root key/);
  assert.match(second.log, /the root key in the environment is not applied: DEPOSITO_ROOT_PASSWORD /);
});
