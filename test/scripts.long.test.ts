import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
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

test("Scripts: npm test fails if a test ends its process with code 0, and names the files that did not finish", (t) => {
  const file = join(temporaryFolder(t), "exits.test.mjs");
  writeFileSync(file, 'import { test } from "node:test"; test("exits", () => process.exit(0));');
  // With this variable, the runner would take itself for a test process, and run nothing.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const { status, stderr } = spawnSync(process.execPath, ["scripts/test.ts", file], {
    cwd: root,
    encoding: "utf8",
    env,
  });
  assert.deepEqual([status, stderr], [1, `✖ the process exited before these files finished: ${file}\n`]);
});
