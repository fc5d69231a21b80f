import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { exitCodes } from "../../node/process/exit-codes.ts";
import { startCliUser } from "../cli/support/cli-user.ts";
import { bundled } from "../support/node-bundle.ts";
import { temporaryFolder } from "../support/serve.ts";

test("Command line: a deposit without a terminal survives SIGHUP, as under `nohup`", async () => {
  const { api, client, environment } = await startCliUser();
  const put = spawn(process.execPath, [bundled("main"), "put", "-", "--name", "night.log"], {
    env: { ...process.env, ...environment },
  });
  const ended = once(put, "exit");
  const requested = once(api.server, "request");
  const line = "a line of a long night\n".repeat(10_000);
  put.stdin.write(line);
  await requested;
  put.kill("SIGHUP");
  put.stdin.end(line);
  assert.deepEqual(await ended, [0, null]);
  assert.equal(await (await client.get("night.log")).text(), line + line);
});

const isWindows = process.platform === "win32";

test("Command line: a hanging file operation neither keeps a node from exiting nor changes its exit code", {
  skip: isWindows && "NOT RUN: Windows has no signals",
}, async (t) => {
  // Opening a pipe without a writer blocks, like a call to a disk that is gone.
  const pipe = join(temporaryFolder(t), "pipe");
  execFileSync("mkfifo", [pipe]);
  const code = `
    import { open } from "node:fs";
    import { exitWithError } from "${import.meta.resolve("../../cli/node/exit-with-error.ts")}";
    import { DepositoError } from "${import.meta.resolve("../../node/base/errors.ts")}";
    open(${JSON.stringify(pipe)}, () => undefined);
    exitWithError(new DepositoError("not-a-member", "it was removed"));`;
  const node = spawn(process.execPath, ["--input-type=module", "--eval", code], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  t.after(() => node.kill("SIGKILL"));
  const [stderr, ended] = await Promise.all([node.stderr.toArray(), once(node, "exit")]);
  assert.equal(Buffer.concat(stderr).toString(), "deposito: it was removed\n");
  assert.deepEqual(ended, [exitCodes.removed.code, null]);
});
