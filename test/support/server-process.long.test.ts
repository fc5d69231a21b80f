import assert from "node:assert/strict";
import { test } from "node:test";
import { temporaryFolder } from "./serve.ts";
import { ServerProcess } from "./server-process.ts";

test("Server process: it restarts on one directory after a kill or a stop, with that start's output and code", async (t) => {
  const server = await ServerProcess.create(t);
  const directory = temporaryFolder(t);
  for (const signal of ["SIGKILL", "SIGTERM", "SIGKILL"] as const) {
    await server.start([directory]);
    assert.throws(() => server.launch([directory]), /still running/);
    assert.equal((await fetch(`${server.apiUrl}/livez`, { headers: { connection: "close" } })).status, 200);
    assert.equal(await server.stop(signal), signal === "SIGTERM" ? 0 : null);
    assert.equal(server.stdout.match(/ is ready/g)?.length, 1);
  }
});

test("Server process: a start that fails reports what the server has printed", async (t) => {
  const server = await ServerProcess.create(t);
  await assert.rejects(server.start([temporaryFolder(t), "--existing"]), /the process ended.*deposito: .*--existing/s);
  assert.equal(await server.exited(), 1);
});
