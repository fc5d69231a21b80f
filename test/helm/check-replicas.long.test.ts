import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { temporaryFolder } from "../support/serve.ts";
import { chartFolder } from "./support/control-plane.ts";

test("Chart: the check of replicas passes while the Service still leads to a removed pod", async (t) => {
  const { code, output } = await checkForOnePod(t, await startService(t, [0]));
  assert.equal(code, 0, output);
  assert.doesNotMatch(output, /Going on/);
});

test("Chart: the check of replicas names a remaining member while the Service still leads to a removed pod", async (t) => {
  const { code, output } = await checkForOnePod(t, await startService(t, [0, 1]));
  assert.equal(code, 1, output);
  assert.match(output, /deposito node remove deposito-1\./);
});

/** A Service chooses a pod for each connection. This one gives the first four to a removed pod. Returns its address. */
async function startService(t: TestContext, members: readonly number[]): Promise<string> {
  const nodes = members.map((index) => ({ host: `deposito-${index}.deposito-pods.files.svc.cluster.local` }));
  const toRemovedPod = new Set<Socket>();
  const server = createServer(({ socket }, response) => {
    if (toRemovedPod.size < 4) toRemovedPod.add(socket);
    if (toRemovedPod.has(socket)) response.writeHead(503).end();
    else response.end(JSON.stringify({ nodes }));
  });
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function checkForOnePod(t: TestContext, address: string) {
  const env = {
    PATH: process.env["PATH"],
    MC_CONFIG_DIR: temporaryFolder(t),
    MC_INSECURE: "false",
    STORE_SCHEME: "http",
    DEPOSITO_ROOT_USER: "admin",
    DEPOSITO_ROOT_PASSWORD: "password",
  };
  const script = join(chartFolder, "files", "check-replicas.sh");
  const child = spawn("bash", [script, "files", "deposito", "1", address, address], { env });
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  return { code: child.exitCode, output: stdout + stderr };
}
