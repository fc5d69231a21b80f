/**
 * `node bench/webdav.ts`: measures WebDAV beside the HTTP API, and beside rclone and SeaweedFS if they are installed. It
 * exits with 1 if a figure is above its limit. Linux only.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exitWithUsage, integerOption, readOptions } from "../scripts/options.ts";
import { describeMachine } from "./machine.ts";
import { Processes } from "./systems/processes.ts";
import { measureLongListings } from "./webdav/long-listings.ts";
import { compareOperations } from "./webdav/operations.ts";
import { startDeposito, startOthers } from "./webdav/servers.ts";

const usage = `node bench/webdav.ts [OPTIONS]

  --only operations|listings   one of the two tables
  --alone                      without rclone and SeaweedFS
  --rounds COUNT               of the operations (10)
  --clients COUNT              that send the small requests (4)
  --entries COUNT              in the long listings (100000)
`;
const text = { type: "string" } as const;
const { values } = readOptions(usage, {
  options: { only: text, alone: { type: "boolean" }, rounds: text, clients: text, entries: text },
});
const { only } = values;
if (only !== undefined && only !== "operations" && only !== "listings")
  exitWithUsage(usage, `--only must be operations or listings, not ${only}.`);
const rounds = integerOption(usage, "rounds", values.rounds, { from: 1 }) ?? 10;
const clients = integerOption(usage, "clients", values.clients, { from: 1 }) ?? 4;
const entries = integerOption(usage, "entries", values.entries, { from: 1 }) ?? 100_000;

const workDir = mkdtempSync(join(tmpdir(), "deposito-webdav-"));
const started: Processes[] = [];
process.on("exit", () => {
  for (const processes of started) processes.kill();
  rmSync(workDir, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const excesses: string[] = [];
process.stdout.write(`${describeMachine()}\n`);
if (only !== "listings") {
  const { webdav, httpApi } = await startDeposito(newProcesses());
  const others = values.alone === true ? [] : await startOthers(newProcesses);
  print(await compareOperations([webdav, httpApi, ...others], { rounds, clients }));
  for (const processes of started) await processes.discard();
}
if (only !== "operations") print(await measureLongListings(newProcesses(), entries));
for (const excess of excesses) process.stderr.write(`above its limit: ${excess}\n`);
process.exit(excesses.length === 0 ? 0 : 1);

function newProcesses(): Processes {
  const processes = new Processes(join(workDir, `${started.length}`));
  started.push(processes);
  return processes;
}

function print(report: { readonly markdown: string; readonly excesses: readonly string[] }): void {
  process.stdout.write(`\n${report.markdown}\n`);
  excesses.push(...report.excesses);
}
