import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { bundled } from "../../../support/node-bundle.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: an interrupted bench removes all its files", async () => {
  const { api, client, environment } = await startCliUser();
  const child = spawn(process.execPath, [bundled("main"), "bench", "--quiet", "--seconds", "600"], {
    env: { ...process.env, ...environment },
    stdio: ["ignore", "ignore", "inherit"],
  });
  const deposit = api.service.deposit.bind(api.service);
  let deposits = 0;
  api.service.deposit = async (request) => {
    const result = await deposit(request);
    if (++deposits === 100) child.kill("SIGINT");
    if (deposits >= 100) await delay(300); // the file is stored, but the response arrives after the signal
    return result;
  };
  assert.deepEqual(await once(child, "exit"), [130, null]);
  assert.deepEqual((await client.page()).records, []);
});
