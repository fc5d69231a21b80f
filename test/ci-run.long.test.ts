import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { lacksLinux } from "./support/needs.ts";
import { temporaryFolder } from "./support/serve.ts";

const script = readFileSync(join(import.meta.dirname, "..", ".ci/run"), "utf8");
const skip = lacksLinux("the timeout command");

/** Runs a copy of `.ci/run`. What it calls does nothing, unless `scripts` has a shell script for it. */
function runCi(t: TestContext, scripts: Readonly<Record<string, string>>, args: string[] = [], copy = script) {
  const folder = temporaryFolder(t);
  for (const name of [".ci", "bin"]) mkdirSync(join(folder, name));
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o700 });
  write(".ci/run", copy);
  for (const name of [".ci/chromium", ".ci/programs", "bin/node", "bin/npm"])
    write(name, `#!/bin/sh\n${scripts[name] ?? ""}\n`);
  const env = { ...process.env, PATH: `${join(folder, "bin")}:${process.env["PATH"]}` };
  return spawnSync(join(folder, ".ci/run"), args, { encoding: "utf8", env });
}

test("CI: the gate runs its steps, and --all adds the nightly tier", { skip }, (t) => {
  const callsOf = (args: string[]) => {
    const { status, stdout } = runCi(t, { "bin/npm": 'echo "npm $*"', ".ci/programs": 'echo "install $2"' }, args);
    assert.equal(status, 0, stdout);
    return stdout.match(/^(npm|install) .*/gm)?.map((line) => line.replace(" --silent", ""));
  };
  const tier = (name: string) => [`npm test -- --${name}`, `npm run test:console -- --${name}`];
  const gate = ["install gate", "npm test", "npm run check", "npm run packed", ...tier("gate")];
  assert.deepEqual(callsOf([]), gate);
  assert.deepEqual(callsOf(["--all"]), [...gate, "install nightly", ...tier("nightly")]);
  assert.equal(runCi(t, {}, ["--al"]).status, 2);
});

test("CI: a step that hangs is killed, and no more steps start after the time limit", { skip }, (t) => {
  const npm = 'if [ "$*" = "test --silent" ]; then exec sleep 600; fi';
  const { status, stdout } = runCi(t, { "bin/npm": npm }, [], script.replace(/limit=\d+/, "limit=2"));
  assert.equal(status, 1);
  // Skip the install and test steps. On a slow machine the install may already time out, and no other steps follow.
  const others = (stdout.match(/^[✔✖] .*$/gm) ?? []).slice(2);
  assert.ok(
    others.every((line) => line.includes(" was not started: ")),
    stdout,
  );
});

test("CI: the failed tests of an early step are repeated at the end", { skip }, (t) => {
  const failure = 'echo "✔ good"; echo "✖ failing tests:"; echo "✖ bad"; echo "    at stack"; exit 1';
  const { status, stdout } = runCi(t, { "bin/npm": `if [ "$*" = "test --silent" ]; then ${failure}; fi` });
  assert.equal(status, 1, stdout);
  assert.match(stdout, /━━ Failed in: tests\n✖ failing tests:\n✖ bad\n\nFailed: tests\n$/);
});

test("CI: installed programs are on the PATH; tests that lack one are listed, and fail only --all", { skip }, (t) => {
  const scripts = {
    ".ci/chromium": "exit 1",
    ".ci/programs": 'ln -sf /bin/true "$1/provided"; exit 1',
    "bin/npm": 'provided && echo "  ﹣ a backup (0.5ms) # NOT RUN: there is no rclone"',
  };
  const listed = "Could not run here\na backup # NOT RUN: there is no rclone\nconsole # NOT RUN: .*\n\n";
  const [gate, all] = [runCi(t, scripts), runCi(t, scripts, ["--all"])];
  assert.deepEqual([gate.status, all.status], [0, 1]);
  assert.match(gate.stdout, new RegExp(`${listed}All passed`));
  assert.match(all.stdout, new RegExp(`${listed}Failed: tests that could not run\n$`));
});
