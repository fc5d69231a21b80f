/** `npm run soak`: looks for rare faults with seeds that nobody has run, the long forms of tests, and a stalling disk. */

import { randomInt } from "node:crypto";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { soakParts } from "../test/soak/parts.ts";
import { commandOf, summarize } from "../test/soak/report.ts";
import { type JobResult, runParts } from "../test/soak/run-parts.ts";
import { integerOption, readOptions } from "./options.ts";

const usage = `npm run soak [-- [--minutes M] [--from S]]

  --minutes M   ends after M minutes, of which each part gets a fixed share (default: 30)
  --from S      first seed of every part (default: a random one)
`;
const root = fileURLToPath(new URL("..", import.meta.url));

const { values } = readOptions(usage, { options: { minutes: { type: "string" }, from: { type: "string" } } });
const minutes = integerOption(usage, "minutes", values.minutes, { from: 1, to: 10_000 }) ?? 30;
const from = integerOption(usage, "from", values.from, { from: 1 }) ?? randomInt(1_000_000, 1_000_000_000);

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

function printResult({ job, outcome, output }: JobResult): void {
  if (outcome === "passed") print(`✔ ${commandOf(job)}`);
  if (outcome !== "failed") return;
  // The test runner repeats its failures at the end.
  print(`✖ ${commandOf(job)}\n${output.slice(Math.max(0, output.indexOf("✖ failing tests:")))}`);
}

// A job that is cut off cannot remove its temporary folders.
const scratch = mkdtempSync(join(tmpdir(), "soak-"));
// Some tests run programs as another user.
chmodSync(scratch, 0o1777);
process.env["TMPDIR"] = scratch;
process.on("exit", () => rmSync(scratch, { recursive: true, force: true }));

const interrupted = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interrupted.abort());

print(`npm run soak -- --minutes ${minutes} --from ${from}`);
const parts = soakParts(from);
const results: JobResult[] = [];
await runParts(parts, {
  root,
  durationMs: minutes * 60_000,
  signal: interrupted.signal,
  onPart: ({ name }, budgetMs) => print(`\n━━ ${name}, for ${Math.round(budgetMs / 1000)} s`),
  onResult: (result) => {
    results.push(result);
    printResult(result);
  },
});
const { hasPassed, lines } = summarize(parts, results);
const verdict = interrupted.signal.aborted ? "was interrupted" : hasPassed ? "passed" : "failed";
print(["", `━━ Seeds from ${from}`, ...lines, "", `The soak ${verdict}.`].join("\n"));
process.exitCode = verdict === "passed" ? 0 : 1;
