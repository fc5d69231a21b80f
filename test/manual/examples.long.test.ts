import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { bundled } from "../support/node-bundle.ts";
import { pages } from "./pages.ts";
import { findMissingClient, runInNewHome, withStandIns } from "./run-script.ts";
import { blocksOf, filesOfManual, runnableBlocksOf, scriptOf } from "./script.ts";

const root = join(import.meta.dirname, "../..");
const read = (file: string) => readFileSync(join(root, file), "utf8");

test("Manual: every block that pages.ts names exists once, and the tests that it names read the page", () => {
  for (const [file, { before, after, runBy = {}, cannotRun }] of Object.entries(pages)) {
    for (const start of Object.keys({ ...before, ...after, ...runBy, ...cannotRun }))
      assert.equal(blocksOf(root, file).filter((block) => block.startsWith(start)).length, 1, `${file}: ${start}`);
    for (const other of Object.values(runBy)) assert.ok(read(other).includes(file), `${other} does not read ${file}`);
  }
});

test("Manual: an example that names an address or a path without a stand-in is not run", () => {
  const run = (script: string) => () => withStandIns(script, "/home", 20_000, 20_100);
  assert.throws(run("curl https://new.example.org/"), /new\.example\.org/);
  assert.throws(run("deposito login 10.0.0.7"), /10\.0\.0\.7/);
  assert.throws(run("curl http://127.0.0.1:4001/v1"), /4001/);
  assert.throws(run("mkdir /etc/deposito"), /\/etc/);
});

describe("Manual: the shell examples of each page run in their order", { concurrency: 3 }, () => {
  for (const file of filesOfManual(root)) {
    const page = pages[file] ?? {};
    const blocks = runnableBlocksOf(root, file, page);
    if (blocks.length === 0) continue;
    test(file, async (t) => {
      // `set -e` overlooks a failure on the left of `&&`.
      const script = scriptOf(page, blocks, (commands) => commands.replaceAll(" && ", "; "));
      const missing = findMissingClient(script);
      if (missing !== undefined) return t.skip(`NOT RUN: ${missing} is not installed`);
      const { code, output } = await runInNewHome(t, script, bundled("main"));
      assert.equal(code, 0, output);
    });
  }
});
