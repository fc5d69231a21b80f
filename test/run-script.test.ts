import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import process from "node:process";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { lacks } from "./support/needs.ts";
import { temporaryFolder } from "./support/serve.ts";
import { until } from "./support/until.ts";

const skip = lacks("mkdir", "mv", "sleep");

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
function start(t: TestContext, npm: string, env: NodeJS.ProcessEnv = {}) {
  const root = temporaryFolder(t);
  for (const folder of ["bin", "scripts"]) mkdirSync(join(root, folder));
  for (const name of ["run.mjs", "install.mjs"])
    cpSync(join(import.meta.dirname, "..", "scripts", name), join(root, "scripts", name));
  writeFileSync(join(root, "scripts", "wait.ts"), script);
  writeFileSync(join(root, "package-lock.json"), '{ "packages": { "": {} } }');
  writeFileSync(join(root, "bin", "npm"), npm);
  chmodSync(join(root, "bin", "npm"), 0o755);
  const run = spawn(process.execPath, [join(root, "scripts", "run.mjs"), "wait"], {
    env: { ...process.env, ...env, PATH: [join(root, "bin"), process.env["PATH"]].join(delimiter) },
  });
  return { root, run, exited: once(run, "exit") };
}

test("Scripts: a script receives SIGTERM even if the same run installed the packages first", { skip }, async (t) => {
  const { run, exited } = start(t, npm);
  await Promise.race([once(run.stdout, "data"), exited]);
  run.kill("SIGTERM");
  assert.deepEqual(await exited, [7, null]);
});

test("Scripts: Ctrl-C during the installation also kills npm, before the next start installs again", {
  skip,
}, async (t) => {
  const { root, run, exited } = start(t, slowNpm);
  const file = join(root, "npm.pid");
  await until("npm has started", () => readFileSync(file, "utf8") !== "");
  const pid = Number(readFileSync(file, "utf8"));
  run.kill("SIGINT");
  const [code] = await exited;
  const isGone = !isRunning(pid);
  if (!isGone) process.kill(pid, "SIGKILL");
  assert.deepEqual({ code, isGone }, { code: 130, isGone: true });
});

test("Scripts: npm ci installs everything into the checkout whatever the outer npm was told, from the same registry", {
  skip,
}, async (t) => {
  const recordingNpm = `${npm}echo "$@" "registry=$npm_config_registry" "allowed=$npm_config_allow_scripts" > called`;
  const env = { npm_config_registry: "http://127.0.0.1:1", npm_config_allow_scripts: "deposito" };
  const { root, run, exited } = start(t, recordingNpm, env);
  await Promise.race([once(run.stdout, "data"), exited]);
  run.kill("SIGTERM");
  await exited;
  const called = readFileSync(join(root, "called"), "utf8").split(/\s/);
  const overrides = ["--global=false", "--location=project", "--include=dev", "--include=optional", "--dry-run=false"];
  for (const word of [...overrides, "registry=http://127.0.0.1:1", "allowed="]) assert.ok(called.includes(word), word);
});

test("Scripts: an installation may take an hour", { skip }, async (t) => {
  // The hour passes on mocked timers, as soon as npm has been started.
  const clock = `
    import { subscribe } from "node:diagnostics_channel";
    import { mock } from "node:test";
    mock.timers.enable({ apis: ["setTimeout", "Date"] });
    subscribe("child_process", () => queueMicrotask(() => { mock.timers.tick(3_600_000); console.log("late"); }));`;
  const waitingNpm = `${npm}until [ -e finish ]; do sleep 0.05; done`;
  const { root, run, exited } = start(t, waitingNpm, {
    NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(clock)}`,
  });
  const printed = text(run.stderr);
  await Promise.race([once(run.stdout, "data"), exited]);
  writeFileSync(join(root, "finish"), "");
  await Promise.race([once(run.stdout, "data"), exited]);
  run.kill("SIGTERM");
  assert.match(await printed, /Installed in 3600 s/);
});

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
