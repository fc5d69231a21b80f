/** `npm run check`: runs all static checks. */

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { changedFiles } from "./changed-files.ts";
import { readOptions } from "./options.ts";

const usage = `npm run check [-- --since REV]: types, lint, layers, format, dead code, dense functions, tidiness

  --since REV   lints and checks the format of only the files changed since REV, and skips dead code; takes seconds
`;
const root = fileURLToPath(new URL("..", import.meta.url));
const { since } = readOptions(usage, { options: { since: { type: "string" } } }).values;
const changed = since === undefined ? undefined : filesSince(since);

/** A check passes if its command exits with 0. */
interface Check {
  readonly name: string;
  readonly command: readonly [tool: string, ...args: string[]];
}

const checks: readonly Check[] = [
  { name: "types (tsc)", command: typesOf("tsconfig.json") },
  { name: "types of the library, for Node and browsers", command: typesOf("client/tsconfig.json") },
  { name: "types of the console", command: typesOf("console/tsconfig.json") },
  { name: "types of the console's tests", command: typesOf("test/console/tsconfig.json") },
  ...(changed?.length === 0 ? [] : fileChecks(changed ?? [])),
  ...(changed === undefined ? [{ name: "dead code (knip)", command: ["knip", "--no-progress"] } as const] : []),
  { name: "dense functions", command: ["node", "scripts/dense-functions.ts"] },
  { name: "tidiness (test/tidy.test.ts)", command: ["node", "--test", "--test-reporter=dot", "test/tidy.test.ts"] },
];

// Continue after a failure, so that one run shows every problem.
const failed: string[] = [];
for (const { name, command } of checks) {
  process.stdout.write(`\n── ${name}\n`);
  const [tool, ...args] = command;
  const binary = tool === "node" ? process.execPath : `${root}node_modules/.bin/${tool}`;
  const startedAt = performance.now();
  const run = spawnSync(binary, args, { cwd: root, stdio: "inherit", timeout: 300_000 });
  const passed = run.status === 0;
  process.stdout.write(`${passed ? "✔" : "✖"} ${name}, ${((performance.now() - startedAt) / 1000).toFixed(1)} s\n`);
  if (!passed) failed.push(name);
}

process.stdout.write(failed.length === 0 ? "\nAll checks passed.\n" : `\nFailed: ${failed.join("; ")}\n`);
process.exitCode = failed.length === 0 ? 0 : 1;

/** An incremental type check, which rechecks only what changed since the last run. */
function typesOf(project: string): Check["command"] {
  const buildInfoFile = `node_modules/.cache/types/${project.replaceAll("/", "-")}.tsbuildinfo`;
  return ["tsc", "-p", project, "--incremental", "--tsBuildInfoFile", buildInfoFile];
}

/** The lint and format checks for `files`, or for all files if the list is empty. */
function fileChecks(files: readonly string[]): readonly Check[] {
  return [
    { name: "lint, promises and layers (oxlint)", command: ["oxlint", "--type-aware", "--deny-warnings", ...files] },
    { name: "format (biome)", command: ["biome", "check", "--diagnostic-level=warn", ...files] },
  ];
}

function filesSince(commit: string): readonly string[] {
  return changedFiles(usage, root, commit).filter((file) => /\.(ts|tsx|mjs)$/.test(file) && existsSync(root + file));
}
