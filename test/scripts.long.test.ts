import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { lacks } from "./support/needs.ts";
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

test("Scripts: npm test repeats each failed file alone, and fails although one then passes", (t) => {
  const folder = temporaryFolder(t);
  const bodies = {
    "a-untidy": "globalThis.leftOver = true;",
    "b-neighbour": "if (globalThis.leftOver) throw new Error('left over');",
    "c-broken": "throw new Error('broken');",
  };
  for (const [name, body] of Object.entries(bodies))
    writeFileSync(join(folder, `${name}.test.ts`), `import { test } from "node:test"; test("it", () => { ${body} });`);
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const run = (...args: string[]) =>
    spawnSync(process.execPath, ["scripts/test.ts", folder, ...args], { cwd: root, encoding: "utf8", env });

  assert.deepEqual(run().stdout.match(/^✖ repeated alone.*/gm), [
    `✖ repeated alone, ${folder}/b-neighbour.test.ts passes, so it is flaky or needs a neighbour`,
    `✖ repeated alone, ${folder}/c-broken.test.ts fails again`,
  ]);
  assert.equal(run("--except", join(folder, "c-broken.test.ts")).status, 1);
});

test("Scripts: npm run release refuses a commit that has not passed every part of the tests", (t) => {
  // With this git, the checkout is clean, and at a commit that has passed nothing.
  const bin = temporaryFolder(t);
  writeFileSync(join(bin, "git"), '#!/bin/sh\n[ "$1" = status ] || echo untested\n', { mode: 0o700 });
  const env = { ...process.env, PATH: `${bin}:${process.env["PATH"]}` };
  const { status, stderr } = spawnSync(process.execPath, ["scripts/release.ts"], { cwd: root, encoding: "utf8", env });
  assert.equal(status, 1);
  assert.match(stderr, /^This commit has not passed these parts of the tests: quick, gate-1, .*, console-3\. Run /);
});

test("Scripts: the list of dense functions follows a shrinking function, and never grows", {
  skip: lacks("git"),
}, (t) => {
  const cwd = temporaryFolder(t);
  const list = join(cwd, "scripts/dense-functions.tsv");
  mkdirSync(join(cwd, "scripts"));
  const write = (name: string, complexity: number) =>
    writeFileSync(
      join(cwd, `${name}.ts`),
      `function ${name}(x) { return ${Array(complexity).fill("x").join(" ?? ")}; }`,
    );
  const check = (...args: string[]) =>
    spawnSync(process.execPath, [join(root, "scripts/dense-functions.ts"), ...args], { cwd }).status;
  write("old", 25);
  write("plain", 20);
  writeFileSync(list, "old.ts\told\t25\n");
  const commit = "git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm list";
  execFileSync("sh", ["-c", commit], { cwd });
  assert.equal(check(), 0);

  write("old", 23);
  assert.deepEqual([check(), check("--update"), check()], [1, 0, 0]);
  write("old", 24);
  assert.equal(check("--update"), 1);

  write("old", 23);
  write("plain", 21);
  writeFileSync(list, "old.ts\told\t23\nplain.ts\tplain\t21\n");
  assert.equal(check(), 1);
});
