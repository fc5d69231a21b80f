/** Installs the last commit with the real npm, as users do. Needs the npm registry. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { temporaryFolder } from "./support/serve.ts";

const root = join(import.meta.dirname, "..");

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  // As on many servers. npm then omits the packages that the build needs, unless it is told otherwise.
  const env = { ...process.env, NODE_ENV: "production" };
  return (await promisify(execFile)(program, args, { cwd, env })).stdout;
}

for (const source of ["git URL", "fresh clone"])
  for (const scope of ["global", "local"])
    test(`Install: a ${scope} installation from a ${source} gives a working command`, async (t) => {
      const folder = temporaryFolder(t);
      const [prefix, clone] = [join(folder, "prefix"), join(folder, "clone")];
      mkdirSync(prefix);
      if (scope === "local") writeFileSync(join(prefix, "package.json"), "{}");
      if (source === "fresh clone") await run(folder, "git", "clone", "--quiet", root, clone);
      const from = source === "fresh clone" ? clone : `git+${pathToFileURL(root).href}`;
      await run(prefix, "npm", "install", `--global=${scope === "global"}`, "--prefix", prefix, from);

      const command = join(prefix, scope === "global" ? "bin" : "node_modules/.bin", "deposito");
      assert.match(await run(folder, command, "--version"), /^\d+\.\d+\.\d+/);
      assert.match(await run(folder, command, "serve", "--help"), /--config/);
    });
