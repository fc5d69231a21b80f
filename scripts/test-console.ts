/**
 * `npm run test:console`: runs the console's tests in a real browser against real clusters. Unlike `npm test`, it needs
 * Chromium.
 */

import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { findChromium } from "../test/console/support/chromium.ts";
import { filesOfTiers } from "../test/tiers.ts";
import { buildConsole } from "./build-console.ts";
import { exitWithUsage, readOptions } from "./options.ts";
import { useTemporaryHome } from "./temporary-home.ts";
import { itemsOfShard, shardOption } from "./test-shards.ts";

const usage = `npm run test:console [-- [--gate | --nightly | --pictures | FILE...] [--shard I/N] [--list]]

  FILE         runs only these test files
  --gate       runs only the tests that run for every merge
  --nightly    runs only the others
  --pictures   regenerates the screenshots in docs/pictures/ instead of testing
  --shard I/N  divides the files into N shards, and runs shard I
  --list       prints the files instead of running them
`;
const root = fileURLToPath(new URL("..", import.meta.url));
const { values, positionals } = readOptions(usage, {
  options: {
    gate: { type: "boolean", default: false },
    nightly: { type: "boolean", default: false },
    pictures: { type: "boolean", default: false },
    shard: { type: "string" },
    list: { type: "boolean", default: false },
  },
  allowPositionals: true,
});

async function main(): Promise<number> {
  if ([values.gate, values.nightly, values.pictures, positionals.length > 0].filter(Boolean).length > 1) {
    process.stderr.write("Give only one of --gate, --nightly, --pictures and a list of files.\n");
    return 2;
  }
  const files = itemsOfShard(chooseFiles(), shardOption(usage, values.shard));
  if (files.length === 0) exitWithUsage(usage, "--shard leaves no test file to run.");
  if (values.list) {
    process.stdout.write(`${files.join("\n")}\n`);
    return 0;
  }
  if (findChromium() === undefined) {
    process.stderr.write(
      "These tests need Chromium or Chrome, and none was found.\nInstall it (on Debian: apt-get install chromium), or set CHROMIUM to its path.\n",
    );
    return 1;
  }
  useTemporaryHome();
  await buildConsole();
  return (
    spawnSync(process.execPath, ["--test", "--test-concurrency=2", ...files], { cwd: root, stdio: "inherit" }).status ??
    1
  );
}

function chooseFiles(): readonly string[] {
  if (positionals.length > 0) return positionals;
  if (values.pictures) return ["test/console/pictures.ts"];
  if (values.gate) return filesOfTiers(["gate"], "browser");
  return filesOfTiers(values.nightly ? ["nightly"] : ["gate", "nightly"], "browser");
}

process.exitCode = await main();
