import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import process from "node:process";
import { type TestContext, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { temporaryFolder } from "./support/serve.ts";

/** A fake npm that installs nothing, since the test project has no dependencies. */
const npm = `#!/bin/sh
mkdir -p node_modules && echo '{ "packages": {} }' > node_modules/.package-lock.json
`;
const script = `
process.on("SIGTERM", () => process.exit(7));
setInterval(() => undefined, 1000);
console.log("running");
`;

/** A fake npm that ignores SIGINT and SIGTERM, as npm does in the middle of an installation. */
const slowNpm = `#!/bin/sh
trap '' INT TERM
echo $$ > npm.pid.new && mv npm.pid.new npm.pid
exec sleep 600
`;

/** Starts a script in a temporary project whose packages the given fake `npm` has to install first. */
function start(t: TestContext, npm: string) {
  const root = temporaryFolder(t);
  for (const folder of ["bin", "scripts"]) mkdirSync(join(root, folder));
  for (const name of ["run.mjs", "install.mjs"])
    cpSync(join(import.meta.dirname, "..", "scripts", name), join(root, "scripts", name));
  writeFileSync(join(root, "scripts", "wait.ts"), script);
  writeFileSync(join(root, "package-lock.json"), '{ "packages": { "": {} } }');
  writeFileSync(join(root, "bin", "npm"), npm);
  chmodSync(join(root, "bin", "npm"), 0o755);
  const run = spawn(process.execPath, [join(root, "scripts", "run.mjs"), "wait"], {
    env: { ...process.env, PATH: [join(root, "bin"), process.env["PATH"]].join(delimiter) },
  });
  return { root, run, exited: once(run, "exit") };
}

test("Scripts: a script receives SIGTERM even if the same run installed the packages first", async (t) => {
  const { run, exited } = start(t, npm);
  await Promise.race([once(run.stdout, "data"), exited]);
  run.kill("SIGTERM");
  assert.deepEqual(await exited, [7, null]);
});

test("Scripts: Ctrl-C during the installation also kills npm, before the next start installs again", async (t) => {
  const { root, run, exited } = start(t, slowNpm);
  const file = join(root, "npm.pid");
  while (!existsSync(file) || readFileSync(file, "utf8") === "")
    await Promise.race([once(run.stderr, "data"), delay(20)]);
  const pid = Number(readFileSync(file, "utf8"));
  run.kill("SIGINT");
  const [code] = await exited;
  const isGone = !isRunning(pid);
  if (!isGone) process.kill(pid, "SIGKILL");
  assert.deepEqual({ code, isGone }, { code: 130, isGone: true });
});

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
