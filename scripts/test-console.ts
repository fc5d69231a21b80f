import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { findChromium } from "../test/console/support/chromium.ts";
import { buildConsole } from "./build-console.ts";
import { readOptions } from "./options.ts";
import { useTemporaryHome } from "./own-home.ts";

// The tests of the console, in a real browser on real clusters. Those that `npm test` runs need nothing but Node; these need Chromium.

const usage = `npm run test:console [-- --pictures]

  --pictures   makes the pictures of docs/pictures/ anew instead of testing
`;
const root = fileURLToPath(new URL("..", import.meta.url));
const { values } = readOptions(usage, { options: { pictures: { type: "boolean", default: false } } });

function main(): number {
  if (findChromium() === undefined) {
    process.stderr.write(
      "These tests need Chromium or Chrome, and none was found.\nInstall it (on Debian: apt-get install chromium), or name its file in CHROMIUM.\n",
    );
    return 1;
  }
  const files = globSync(values.pictures ? "test/console/pictures.ts" : "test/console/*.browser.ts", { cwd: root });
  return (
    spawnSync(process.execPath, ["--test", "--test-concurrency=1", ...files], { cwd: root, stdio: "inherit" }).status ??
    1
  );
}

useTemporaryHome();
await buildConsole();
process.exitCode = main();
