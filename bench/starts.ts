/**
 * `node bench/starts.ts`: measures how one server's memory, disk, start, requests and background work depend on the
 * number of its files (`starts/parts.ts`). Linux only.
 */

import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exitWithUsage, integerOption, readOptions } from "../scripts/options.ts";
import { freePorts } from "../test/support/free-ports.ts";
import { fill, parts, writers } from "./starts/parts.ts";
import { Server } from "./starts/server.ts";
import { builtCommand } from "./systems/build.ts";

const usage = `node bench/starts.ts [--files COUNT …] [--only PART …] [--minutes M] [--folder PATH]

  --files COUNT   the size of one store; can be repeated (default: 200000 and 2000000)
  --only PART     ${Object.keys(parts).join(", ")}; can be repeated (default: all)
  --minutes M     how long the server stays idle (default: 1)
  --folder PATH   keeps the stores there, and uses those of an earlier run
`;
const { values } = readOptions(usage, {
  options: {
    files: { type: "string", multiple: true, default: ["200000", "2000000"] },
    only: { type: "string", multiple: true, default: Object.keys(parts) },
    minutes: { type: "string" },
    folder: { type: "string" },
  },
});
const idleMinutes = integerOption(usage, "minutes", values.minutes, { from: 1 }) ?? 1;
const sizes = values.files.map((files) => integerOption(usage, "files", files, { from: writers }) ?? 0);
const chosen = values.only.map((name) => parts[name] ?? exitWithUsage(usage, `there is no part ${name}`));

builtCommand(); // before any start is timed
const folder = values.folder ?? mkdtempSync(join(tmpdir(), "deposito-starts-"));
// A killed process may write for a moment.
if (values.folder === undefined)
  process.on("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 20 }));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
mkdirSync(folder, { recursive: true });
const secretPath = join(folder, "secret");
if (!existsSync(secretPath)) writeFileSync(secretPath, randomUUID(), { mode: 0o600 });

const rows = new Map<string, string[]>();
for (const [column, files] of sizes.entries()) {
  const server = new Server(join(folder, String(files)), readFileSync(secretPath, "utf8"), await freePorts(3));
  for (const part of [fill, ...chosen])
    for await (const [title, value] of part(server, { files, idleMinutes })) {
      process.stderr.write(`${files} files, ${title}: ${value}\n`);
      rows.getOrInsertComputed(title, () => sizes.map(() => ""))[column] = value;
    }
}

const head = ["", ...sizes.map((files) => `${files.toLocaleString("en-US")} files`)];
for (const cells of [head, head.map(() => "---"), ...[...rows].map((row) => row.flat())])
  process.stdout.write(`| ${cells.join(" | ")} |\n`);
process.exit();
