import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";

const printPackages = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from "node:module";
  registerHooks({ resolve(name, context, next) {
    const found = next(name, context);
    const [, own] = /node_modules\\/((?:@[^/]+\\/)?[^/]+)/.exec(found.url) ?? [];
    if (own !== undefined) console.error(own);
    return found;
  } });`)}`;

test("Command line: client commands do not load the packages for configuration and storage", () => {
  const main = join(import.meta.dirname, "..", "..", "node", "main.ts");
  const { stderr, status } = spawnSync(process.execPath, ["--import", printPackages, main, "--version"], {
    encoding: "utf8",
  });
  assert.equal(status, 0, stderr);
  assert.deepEqual(new Set(stderr.trim().split("\n")), new Set(["commander", "@noble/hashes"]));
});
