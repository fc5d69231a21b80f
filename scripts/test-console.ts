/**
 * `npm run test:console`: runs the console's tests in a real browser against real clusters. Unlike `npm test`, it needs
 * Chromium.
 */

import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { findChromium } from "../test/console/support/chromium.ts";
import { buildConsole } from "./build-console.ts";
import { readOptions } from "./options.ts";
import { useTemporaryHome } from "./temporary-home.ts";

const usage = `npm run test:console [-- --pictures | FILE...]

  FILE         runs only these test files
  --pictures   regenerates the screenshots in docs/pictures/ instead of testing
`;
const root = fileURLToPath(new URL("..", import.meta.url));
const { values, positionals } = readOptions(usage, {
  options: { pictures: { type: "boolean", default: false } },
  allowPositionals: true,
});

function main(): number {
  if (findChromium() === undefined) {
    process.stderr.write(
      "These tests need Chromium or Chrome, and none was found.\nInstall it (on Debian: apt-get install chromium), or set CHROMIUM to its path.\n",
    );
    return 1;
  }
  if (values.pictures && positionals.length > 0) {
    process.stderr.write("--pictures takes no test files. Give one or the other.\n");
    return 2;
  }
  const all = values.pictures ? "test/console/pictures.ts" : "test/console/*.browser.ts";
  const files = positionals.length > 0 ? positionals : globSync(all, { cwd: root });
  return (
    spawnSync(process.execPath, ["--test", "--test-concurrency=2", ...files], { cwd: root, stdio: "inherit" }).status ??
    1
  );
}

useTemporaryHome();
await buildConsole();
process.exitCode = main();
