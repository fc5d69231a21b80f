import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { freePorts } from "../support/free-ports.ts";
import { bundled } from "../support/node-bundle.ts";
import { temporaryFolder } from "../support/serve.ts";
import { until } from "../support/until.ts";

/** `isClosed` turns true when both processes have ended, because they share their output. */
function startOnOldNode(t: TestContext, home: string, args: readonly string[]) {
  const pretend = '--import=data:text/javascript,Object.defineProperty(process, "version", { value: "v20.19.0" })';
  const launcher = spawn(process.execPath, [pretend, bundled("main"), ...args], {
    env: { HOME: home },
    detached: true,
  });
  const state = { launcher, isClosed: false, output: "" };
  for (const stream of [launcher.stdout, launcher.stderr]) stream.on("data", (text) => (state.output += text));
  launcher.on("close", () => (state.isClosed = true));
  t.after(() => state.isClosed || process.kill(-(launcher.pid ?? assert.fail()), "SIGKILL"));
  return state;
}

test("Re-exec: a server ends when the process that the user started is killed", async (t) => {
  const [home, ports] = [temporaryFolder(t), await freePorts(3)];
  const flags = ["", "console-", "peer-"].map((name, index) => `--${name}address=127.0.0.1:${ports[index]}`);
  const server = startOnOldNode(t, home, ["server", join(home, "data"), ...flags]);
  await until("the server is ready", () => server.output.includes("is ready"));
  server.launcher.kill("SIGKILL");
  await until("the server has ended", () => server.isClosed);
});

test("Re-exec: a command still ends by itself", async (t) => {
  const { launcher } = startOnOldNode(t, temporaryFolder(t), ["mc", "--", "--help"]);
  assert.deepEqual(await once(launcher, "close"), [0, null]);
});
