import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryFolder } from "./support/serve.ts";

const root = join(import.meta.dirname, "..");
const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly scripts: Readonly<Record<string, string>>;
};

for (const [name, command] of Object.entries(scripts)) {
  const args = /^exec node (\S+) (\S+)/.exec(command)?.slice(1);
  if (args === undefined) continue; // npm runs these directly
  test(`Scripts: npm run ${name} prints its usage for --help and for an unknown option`, () => {
    const run = (option: string) => spawnSync(process.execPath, [...args, option], { cwd: root, encoding: "utf8" });
    const helped = run("--help");
    assert.deepEqual([helped.status, helped.stderr], [0, ""]);
    assert.match(helped.stdout, /^npm (run )?[a-z:]+/);
    const refused = run("--nonsense");
    assert.deepEqual([refused.status, refused.stdout], [1, ""]);
    assert.match(refused.stderr, /^Unknown option '--nonsense'/);
    assert.ok(refused.stderr.endsWith(`\n\n${helped.stdout}`), refused.stderr);
  });
}

for (const [args, why] of [
  [["test", "test/catch-handlers.test.ts", "test/raffft"], /^No test file matches test\/raffft\.\n\n/],
  [
    ["simulate", "--seeds", "1", "--duration", "1", "--without", "slow disc"],
    /^--without slow disc: unknown fault; use one of/,
  ],
  [["test", "--except", "test/raffft"], /^No test file matches test\/raffft\.\n\n/],
  [["test", "test/raft", "--except", "test/raft"], /^--except leaves no test file to run\.\n\n/],
  [["test", "--slow", "--long-forms"], /^Give only one of --slow and --long-forms\.\n\n/],
  [["simulate", "--mutant", "nonsense"], /^--mutant nonsense: no mutant has that in its name\.\n\n/],
] as const)
  test(`Scripts: npm run ${args.join(" ")} reports the argument that matches nothing, instead of ignoring it`, () => {
    const { status, stdout, stderr } = spawnSync(process.execPath, ["scripts/run.mjs", ...args], {
      cwd: root,
      encoding: "utf8",
    });
    assert.deepEqual([status, stdout], [1, ""]);
    assert.match(stderr, why);
  });

/** A folder for a copy of `.ci/run`, whose `bin/` comes first on the PATH. */
function emptyProject(t: TestContext) {
  const folder = temporaryFolder(t);
  for (const name of [".ci", "bin"]) mkdirSync(join(folder, name));
  const env = { ...process.env, PATH: `${join(folder, "bin")}:${process.env["PATH"]}` };
  return {
    write: (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o700 }),
    runCi: () => spawnSync(join(folder, ".ci/run"), { encoding: "utf8", env }),
  };
}

test("Scripts: .ci/run kills a step that hangs, and starts no more steps after its time limit", {
  skip: process.platform === "linux" ? false : "NOT RUN: needs the Linux timeout command",
}, (t) => {
  const { write, runCi } = emptyProject(t);
  write(".ci/run", readFileSync(join(root, ".ci/run"), "utf8").replace(/^limit=\d+$/m, "limit=2"));
  for (const name of [".ci/chromium", ".ci/programs"]) write(name, "#!/bin/sh\nexit 1\n");
  write("bin/node", "#!/bin/sh\n");
  write("bin/npm", '#!/bin/sh\nif [ "$*" = "test --silent" ]; then exec sleep 600; fi\n');
  const { status, stdout } = runCi();
  assert.equal(status, 1);
  // Skip the install and test steps, and the simulator beside them. On a slow machine the install may already time out, and no other steps follow.
  const others = (stdout.match(/^[✔✖] (?!simulator).*$/gm) ?? []).slice(2);
  assert.ok(
    others.every((line) => line.includes(" was not started: ")),
    stdout,
  );
});

test("Scripts: .ci/run waits for the simulator that runs beside the other steps, and fails with it", {
  skip: process.platform === "linux" ? false : "NOT RUN: needs the Linux timeout command",
}, (t) => {
  const { write, runCi } = emptyProject(t);
  write(".ci/run", readFileSync(join(root, ".ci/run"), "utf8"));
  for (const name of [".ci/chromium", ".ci/programs", "bin/node"]) write(name, "#!/bin/sh\n");
  const simulator = 'until [ -e last-step ]; do sleep 0.1; done; echo "seed 7 failed"; exit 3';
  write("bin/npm", `#!/bin/sh\ncase "$4" in\n--slow) touch last-step ;;\ntest/simulator/*) ${simulator} ;;\nesac\n`);
  const { status, stdout } = runCi();
  assert.equal(status, 1, stdout);
  assert.match(stdout, /seed 7 failed\n✖ simulator failed with exit code 3, .*\n\nFailed: simulator\n$/);
});

test("Scripts: .ci/run repeats the failed tests of an early step at its end", {
  skip: process.platform === "linux" ? false : "NOT RUN: needs the Linux timeout command",
}, (t) => {
  const { write, runCi } = emptyProject(t);
  write(".ci/run", readFileSync(join(root, ".ci/run"), "utf8"));
  for (const name of [".ci/chromium", ".ci/programs", "bin/node"]) write(name, "#!/bin/sh\n");
  const failure = 'echo "✔ good"; echo "✖ failing tests:"; echo "✖ bad"; echo "    at stack"; exit 1';
  write("bin/npm", `#!/bin/sh\nif [ "$*" = "test --silent" ]; then ${failure}; fi\n`);
  const { status, stdout } = runCi();
  assert.equal(status, 1, stdout);
  assert.match(stdout, /━━ Failed in: tests\n✖ failing tests:\n✖ bad\n\nFailed: tests\n$/);
});

test("Scripts: .ci/run puts the installed programs on PATH, passes without the others, and lists what could not run", {
  skip: process.platform === "linux" ? false : "NOT RUN: needs the Linux timeout command",
}, (t) => {
  const { write, runCi } = emptyProject(t);
  write(".ci/run", readFileSync(join(root, ".ci/run"), "utf8"));
  write(".ci/chromium", "#!/bin/sh\nexit 1\n");
  write(".ci/programs", '#!/bin/sh\nsleep 0.5\nln -s /bin/true "$1/provided"\nexit 1\n');
  write("bin/node", "#!/bin/sh\n");
  // The simulator needs no program, and starts while they are being installed.
  const otherSteps = 'provided && echo "  ﹣ a backup (0.5ms) # NOT RUN: there is no rclone"';
  write("bin/npm", `#!/bin/sh\ncase "$4" in\ntest/simulator/*) ;;\n*) ${otherSteps} ;;\nesac\n`);
  const { status, stdout } = runCi();
  assert.equal(status, 0, stdout);
  assert.match(
    stdout,
    /Could not run here\na backup # NOT RUN: there is no rclone\nconsole # NOT RUN: .*\n\nAll passed/,
  );
});
