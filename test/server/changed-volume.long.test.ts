import assert from "node:assert/strict";
import { readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { runServer } from "../../node/server/run-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { fullDisk } from "../support/full-disk.ts";
import { InProcessServer, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

async function stoppedServer(t: TestContext, body: string): Promise<InProcessServer> {
  const server = await InProcessServer.create(t);
  await server.start();
  assert.equal((await server.s3("PUT", "/docs")).status, 200);
  assert.equal((await server.s3("PUT", "/docs/file", { body })).status, 200);
  await server.stop();
  return server;
}

test("Server: on a disk that another program has filled, it starts, serves and deletes, and its 507 names the reserve", async (t) => {
  const server = await stoppedServer(t, "kept");
  const { disk } = fullDisk(server.directory);
  await server.run(
    () => server.open(rootVariables()),
    (opened, options) => runServer(opened, { ...options, environment: { ...options.environment, disk } }),
  );
  assert.equal(await (await server.s3("GET", "/docs/file")).text(), "kept");
  const refused = await server.s3("PUT", "/docs/other", { body: "new" });
  assert.equal(refused.status, 507);
  assert.match(await refused.text(), /reserve of 256 MiB .*limits\.minFreeBytes/);
  assert.equal((await server.s3("DELETE", "/docs/file")).status, 204);
});

for (const [kind, body] of [
  ["small", "x"],
  ["large", "x".repeat(300_000)],
] as const)
  test(`Server: a copy without empty folders starts, if it has only a ${kind} file`, async (t) => {
    const server = await stoppedServer(t, body);
    const folders = readdirSync(server.directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ parentPath, name }) => join(parentPath, name));
    for (const path of folders.sort().reverse()) if (readdirSync(path).length === 0) rmdirSync(path);
    await server.start();
    assert.equal(await (await server.s3("GET", "/docs/file")).text(), body);
  });
