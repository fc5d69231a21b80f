import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { lacksLinux } from "./support/needs.ts";
import { temporaryFolder } from "./support/serve.ts";

const root = join(import.meta.dirname, "..");
const script = readFileSync(join(root, ".ci/run"), "utf8");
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

/** The calls of npm in a run that passes. */
function callsOf(t: TestContext, ...args: string[]): string[] {
  const { status, stdout } = runCi(t, { "bin/npm": 'echo "npm $*"' }, args);
  assert.equal(status, 0, stdout);
  return (stdout.match(/^npm .*/gm) ?? []).map((line) => line.replace(" --silent", ""));
}

function partsOf(t: TestContext, set: string): string[] {
  return runCi(t, {}, ["--list", set]).stdout.trim().split("\n");
}

/** Asks the real test scripts which files these calls would run. */
function filesOf(calls: readonly string[]): string[] {
  const scripts: Record<string, string> = { "npm test": "test", "npm run test:console": "test-console" };
  const files = calls.flatMap((call) => {
    const [command = "", options] = call.split(" -- ");
    if (scripts[command] === undefined) return [];
    const args = [`scripts/${scripts[command]}.ts`, "--list", ...(options?.split(" ") ?? [])];
    return execFileSync(process.execPath, args, { cwd: root, encoding: "utf8" }).trim().split("\n");
  });
  return files.sort();
}

test("CI: the gate runs its steps, and its parts run the same files", { skip }, (t) => {
  const quick = ["npm run check", "npm test", "npm run packed"];
  const gate = callsOf(t);
  assert.deepEqual(gate, [...quick, "npm test -- --gate", "npm run test:console -- --gate"]);
  const inParts = partsOf(t, "gate").flatMap((part) => callsOf(t, part));
  assert.deepEqual(inParts.slice(0, quick.length), quick);
  assert.deepEqual(filesOf(inParts), filesOf(gate));
});

test("CI: --all runs every listed part, and their shards cover each test file once", { skip }, (t) => {
  const calls = partsOf(t, "all").flatMap((part) => callsOf(t, part));
  assert.deepEqual(callsOf(t, "--all"), calls);
  assert.deepEqual(filesOf(calls), globSync("test/**/*.{test,browser}.ts", { cwd: root }).sort());
});

test("CI: the scheduled parts run coverage, the planted bugs and each full comparison with a release", {
  skip,
}, (t) => {
  const calls = partsOf(t, "scheduled").flatMap((part) => callsOf(t, part));
  const comparisons = globSync("test/**/*.test.ts", { cwd: root }).filter((file) =>
    /^import \{ comparedRelease\b/m.test(readFileSync(join(root, file), "utf8")),
  );
  assert.deepEqual(filesOf(calls), comparisons.sort());
  assert.deepEqual(calls.slice(-2), ["npm run coverage", "npm run simulate -- --mutants"]);
  for (const part of ["older-release", "older-deployments"])
    assert.match(runCi(t, { "bin/npm": "printenv DEPOSITO_TEST_RELEASE" }, [part]).stdout, /^(older|[\d.]+)$/m);
});

test("CI: an unknown part, an invalid shard and an empty shard are errors", { skip }, (t) => {
  for (const args of [["--al"], ["gate-9"], ["gate-1", "gate-2"], ["--list"]])
    assert.equal(runCi(t, {}, args).status, 2);
  for (const name of ["test", "test-console"])
    for (const shard of ["0/2", "3/2", "1", "999/999"]) {
      const args = [`scripts/${name}.ts`, "--list", "--shard", shard];
      const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
      assert.deepEqual([status, stderr.startsWith("--shard ")], [1, true], stderr);
    }
});

test("CI: a missing program stops --all or a part before the first check", { skip }, (t) => {
  for (const [installer, selection] of [
    [".ci/programs", "--all"],
    [".ci/programs", "quick"],
    [".ci/chromium", "console-1"],
  ] as const) {
    const { status, stdout } = runCi(t, { [installer]: "exit 1", "bin/npm": 'echo "npm $*"' }, [selection]);
    assert.equal(status, 1);
    assert.match(stdout, /Failed: programs\n$/);
    assert.doesNotMatch(stdout, /^npm /m);
  }
});

test("CI: the gate installs only its own programs", { skip }, (t) => {
  const tierOf = (...args: string[]) =>
    /^tier (.*)/m.exec(runCi(t, { ".ci/programs": 'echo "tier $2"' }, args).stdout)?.[1];
  assert.deepEqual(
    [tierOf(), tierOf("gate-1"), tierOf("nightly-1"), tierOf("--all")],
    ["gate", "gate", "nightly", "nightly"],
  );
});

test("CI: a step that hangs is killed, and no more steps start after the time limit", { skip }, (t) => {
  const npm = 'case "$*" in *check | *packed) exec sleep 600 ;; esac';
  const { status, stdout } = runCi(t, { "bin/npm": npm }, [], script.replace(/limit=\d+/, "limit=2"));
  assert.equal(status, 1);
  // Skip the first two steps. On a slow machine the install may already time out, and no other steps follow.
  const others = (stdout.match(/^[✔✖] .*$/gm) ?? []).slice(2);
  assert.ok(
    others.every((line) => / was not started: |the package, installed and used was stopped: /.test(line)),
    stdout,
  );
});

test("CI: the failed tests of an early step are repeated at the end", { skip }, (t) => {
  const failure = 'echo "✔ good"; echo "✖ failing tests:"; echo "✖ bad"; echo "    at stack"; exit 1';
  const { status, stdout } = runCi(t, { "bin/npm": `if [ "$*" = "test --silent" ]; then ${failure}; fi` });
  assert.equal(status, 1, stdout);
  assert.match(stdout, /━━ Failed in: tests\n✖ failing tests:\n✖ bad\n\nFailed: tests\n$/);
});

test("CI: the package runs beside the other steps, and its failure fails the run", { skip }, (t) => {
  const npm = `case "$*" in
    *packed) until [ -e tested ]; do sleep 0.1; done; echo "no archive"; exit 1 ;;
    "test --silent") touch tested ;;
  esac`;
  const { status, stdout } = runCi(t, { "bin/npm": npm }, ["quick"], script.replace(/limit=\d+/, "limit=120"));
  assert.equal(status, 1, stdout);
  assert.match(stdout, /━━ Failed in: the package.*\nno archive\n\nFailed: the package, installed and used\n$/);
});

test("CI: installed programs are on the PATH; tests that lack one are listed, and the gate passes", { skip }, (t) => {
  const { status, stdout } = runCi(t, {
    ".ci/chromium": "exit 1",
    ".ci/programs": 'ln -sf /bin/true "$1/provided"; exit 1',
    "bin/npm": '[ "$1" != test ] || { provided && echo "  ﹣ a backup (0.5ms) # NOT RUN: there is no rclone"; }',
  });
  assert.equal(status, 0, stdout);
  assert.match(
    stdout,
    /Could not run here\na backup # NOT RUN: there is no rclone\nconsole # NOT RUN: .*\n\nAll passed/,
  );
});

test("CI: a test that could not run fails --all or a part", { skip }, (t) => {
  for (const selection of ["--all", "gate-1"]) {
    const { status, stdout } = runCi(t, { "bin/npm": 'echo "a mount # NOT RUN: needs root"' }, [selection]);
    assert.equal(status, 1);
    assert.match(stdout, /a mount # NOT RUN: needs root\n\nFailed: tests that could not run\n$/);
  }
});
