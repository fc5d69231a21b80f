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

/** A committed copy of `.ci/run`. What it calls does nothing, unless `scripts` has a shell script for it. */
function checkout(t: TestContext, scripts: Readonly<Record<string, string>>, copy = script) {
  const [folder, machine] = [temporaryFolder(t), temporaryFolder(t)];
  mkdirSync(join(folder, ".ci"));
  mkdirSync(join(machine, "bin"));
  const write = (name: string, text: string) =>
    writeFileSync(join(name.startsWith("bin/") ? machine : folder, name), text, { mode: 0o700 });
  const fake = (name: string, text = "") => write(name, `#!/bin/sh\n${text}\n`);
  write(".ci/run", copy);
  write(".gitignore", "ci-passed/\n");
  for (const name of [".ci/chromium", ".ci/programs", "bin/node", "bin/npm"]) fake(name, scripts[name]);
  const env = { PATH: `${join(machine, "bin")}:${process.env["PATH"]}`, HOME: machine };
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], { cwd: folder, env });
  const commit = () => {
    git("add", ".");
    git("commit", "--quiet", "--allow-empty", "--message", "change");
  };
  git("init", "--quiet", "--initial-branch", "main");
  commit();
  const run = (args: string[], variables = {}) =>
    spawnSync(join(folder, ".ci/run"), args, { encoding: "utf8", env: { ...env, ...variables } });
  const missing = () => run(["--list", "missing"]).stdout.split("\n").slice(0, -1);
  return { fake, write, commit, run, missing };
}

function runCi(t: TestContext, scripts: Readonly<Record<string, string>>, args: string[] = [], copy = script) {
  return checkout(t, scripts, copy).run(args);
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

/** Asks the real test script which files these calls would run. */
function filesOf(calls: readonly string[]): string[] {
  const files = calls.flatMap((call) => {
    const [command = "", options] = call.split(" -- ");
    if (command !== "npm test") return [];
    const args = ["scripts/test.ts", "--list", ...(options?.split(" ") ?? [])];
    return execFileSync(process.execPath, args, { cwd: root, encoding: "utf8" }).trim().split("\n");
  });
  return files.sort();
}

test("CI: the gate runs the checks, the package, and each test of its tiers once", { skip }, (t) => {
  const calls = callsOf(t);
  assert.deepEqual(calls.slice(0, 3), ["npm run check", "npm test", "npm run packed"]);
  assert.deepEqual(filesOf(calls), filesOf(["npm test", "npm test -- --gate", "npm test -- --console --gate"]));
});

test("CI: --all runs every listed part, and their shards cover each test file once", { skip }, (t) => {
  const calls = partsOf(t, "all").flatMap((part) => callsOf(t, part));
  assert.deepEqual(callsOf(t, "--all"), calls);
  assert.deepEqual(filesOf(calls), globSync("test/**/*.{test,browser}.ts", { cwd: root }).sort());
});

test("CI: the scheduled parts run coverage and the planted bugs", { skip }, (t) => {
  const calls = partsOf(t, "scheduled").flatMap((part) => callsOf(t, part));
  assert.deepEqual(calls, ["npm run coverage", "npm run simulate -- --mutants"]);
});

test("CI: an unknown part, an invalid shard and an empty shard are errors", { skip }, (t) => {
  for (const args of [["--al"], ["gate-9"], ["gate-1", "gate-2"], ["--list"], ["--since"]])
    assert.equal(runCi(t, {}, args).status, 2);
  for (const shard of ["0/2", "3/2", "1", "999/999"]) {
    const args = ["scripts/test.ts", "--list", "--shard", shard];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
    assert.deepEqual([status, stderr.startsWith("--shard ")], [1, true], stderr);
  }
});

test("CI: a missing program ends the run before the first test", { skip }, (t) => {
  for (const [installer, selection] of [
    [".ci/programs", []],
    [".ci/programs", ["--all"]],
    [".ci/programs", ["gate-1"]],
    [".ci/chromium", []],
    [".ci/chromium", ["--since", "main"]],
  ] as const) {
    const { status, stdout } = runCi(t, { [installer]: "exit 1", "bin/npm": 'echo "npm $*"' }, [...selection]);
    assert.equal(status, 1);
    assert.match(stdout, /Failed: programs\n$/);
    assert.doesNotMatch(stdout, /^npm test/m);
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

test("CI: a step that hangs is killed, and no more steps of its part start", { skip }, (t) => {
  const npm = 'case "$*" in *check | *packed) exec sleep 600 ;; esac';
  const { status, stdout } = runCi(t, { "bin/npm": npm }, ["quick"], script.replace(/limit=\d+/, "limit=2"));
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
    *packed) until [ -e ~/tested ]; do sleep 0.1; done; echo "no archive"; exit 1 ;;
    "test --silent") touch ~/tested ;;
  esac`;
  const { status, stdout } = runCi(t, { "bin/npm": npm }, ["quick"], script.replace(/limit=\d+/, "limit=120"));
  assert.equal(status, 1, stdout);
  assert.match(stdout, /━━ Failed in: the package.*\nno archive\n\nFailed: the package, installed and used\n$/);
});

test("CI: fetched programs are on the PATH, and are kept until their script changes", { skip }, (t) => {
  const programs = '[ -e "$1/provided" ] || { echo fetching; ln -s /bin/true "$1/provided"; }';
  const { run, fake } = checkout(t, { ".ci/programs": programs, "bin/npm": "provided" });
  const fetches = () => {
    const { status, stdout } = run(["gate-1"]);
    assert.equal(status, 0, stdout);
    return stdout.includes("fetching");
  };
  assert.deepEqual([fetches(), fetches()], [true, false]);
  fake(".ci/programs", `${programs} # another version`);
  assert.equal(fetches(), true);
});

test("CI: a test that could not run fails every kind of run", { skip }, (t) => {
  const npm = '[ "$1" != test ] || echo "  ﹣ a mount (0.5ms) # NOT RUN: needs root"';
  for (const args of [[], ["--all"], ["gate-1"], ["--since", "main"]]) {
    const { status, stdout } = runCi(t, { "bin/npm": npm }, args);
    assert.equal(status, 1);
    assert.match(stdout, /━━ Failed in: .*\na mount # NOT RUN: needs root\n\nFailed: /);
  }
});

test("CI: --all repeats only the parts that this commit has not passed", { skip }, (t) => {
  const { run, fake, missing, commit } = checkout(t, { "bin/npm": 'case "$*" in *2/8) exit 1 ;; esac' });
  assert.equal(run(["--all"]).status, 1);
  assert.deepEqual(missing(), ["nightly-2"]);

  fake("bin/npm", 'echo "npm $*"');
  assert.deepEqual(run(["--all"]).stdout.match(/^npm .*/gm), ["npm test --silent -- --nightly --shard 2/8"]);
  assert.deepEqual(missing(), []);
  assert.match(run(["--all"]).stdout, /^The commit \w+ has passed all parts\.\n$/);

  commit();
  assert.deepEqual(missing(), partsOf(t, "all"));
});

test("CI: a part that fails loses its earlier pass, and the gate's other parts keep theirs", { skip }, (t) => {
  const { run, fake, missing } = checkout(t, {});
  run(["--all"]);
  fake("bin/npm", 'case "$*" in *packed | *1/2) exit 1 ;; esac');
  assert.equal(run([]).status, 1);
  assert.deepEqual(missing(), ["quick", "gate-1"]);
});

test("CI: a pass is not recorded if files change before or during it, or a variable narrows it", { skip }, (t) => {
  const { run, fake, write, missing } = checkout(t, {});
  const passes = (variables = {}) => assert.equal(run(["gate-1"], variables).status, 0);
  passes({ DEPOSITO_TEST_REQUESTS: "nothing" });
  fake("bin/npm", "touch edited");
  passes();
  fake("bin/npm", "rm -f edited");
  write("edited", "");
  assert.equal(run(["--all"]).status, 2);
  passes();
  assert.deepEqual(missing(), partsOf(t, "all"));
});

test("CI: a part that began on changed files is not recorded, although the change is undone", { skip }, (t) => {
  const npm = 'case "$*" in *1/2) touch edited ;; *2/2) rm edited ;; esac';
  const { run, missing } = checkout(t, { "bin/npm": npm });
  assert.equal(run([]).status, 0);
  assert.deepEqual(missing().slice(0, 3), ["gate-1", "gate-2", "nightly-1"]);
});
