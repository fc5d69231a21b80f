/**
 * `npm run coverage`: runs the tests of the inner layers and reports their coverage, including that of child processes.
 * Prints line and branch coverage per layer, and every error handler that no test executed.
 */

import { globSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { run } from "node:test";
import { dot } from "node:test/reporters";
import { fileURLToPath, pathToFileURL } from "node:url";
import { type CatchHandler, type CountedRange, catchHandlers, countAt } from "./catch-handlers.ts";
import { exitWithUsage, readOptions } from "./options.ts";

const usage = `npm run coverage [-- [--missed] LAYER …]

  LAYER      measures only this layer, using only its own tests: raft, catalog, storage, peers, consensus
  --missed   lists every line and branch that was not executed
`;
const layers = ["raft", "catalog", "storage", "peers", "consensus"];
/** Tests of higher-level features, for the parts of a layer that only those features use. */
const extraTests = ["test/backup/*.test.ts"];
const minPercent = 95;
const fileTimeoutMs = 300_000; // coverage slows tests down
const root = fileURLToPath(new URL("..", import.meta.url));

const { values, positionals } = readOptions(usage, {
  options: { missed: { type: "boolean", default: false } },
  allowPositionals: true,
});

interface Count {
  readonly line: number;
  readonly count: number;
}

/** The coverage of one file as Node's test runner reports it, summed over all processes. */
interface FileCoverage {
  readonly path: string;
  readonly totalLineCount: number;
  readonly totalBranchCount: number;
  readonly coveredLineCount: number;
  readonly coveredBranchCount: number;
  readonly lines: readonly Count[];
  readonly branches: readonly Count[];
}

/** Maps a file's URL to the ranges that each process counted in it. */
type RawCounts = ReadonlyMap<string, readonly (readonly CountedRange[])[]>;

/** Runs the tests, and leaves each process's raw V8 coverage in `rawFolder`. */
async function runTests(selected: readonly string[], rawFolder: string) {
  process.env["NODE_V8_COVERAGE"] = rawFolder;
  // Counts are less exact for functions loaded from the compile cache.
  process.env["NODE_DISABLE_COMPILE_CACHE"] = "1";
  const patterns = selected.map((layer) => `test/${layer}/**/*.test.ts`);
  if (selected === layers) patterns.push(...extraTests);
  const stream = run({
    files: globSync(patterns, { cwd: root }).sort(),
    cwd: root,
    execArgv: ["--import", new URL("../test/support/fixed-seed.ts", import.meta.url).href],
    concurrency: 2,
    timeout: fileTimeoutMs,
    coverage: true,
    coverageIncludeGlobs: selected.map((layer) => `node/${layer}/**/*.ts`),
  });
  let passed = false;
  let files: readonly FileCoverage[] = [];
  stream.on("test:coverage", ({ summary }) => {
    files = summary.files.map((file) => ({ ...file, path: relative(root, file.path).replaceAll("\\", "/") }));
  });
  stream.on("test:summary", ({ file, success }) => {
    if (file === undefined) passed = success;
  });
  for await (const text of stream.compose(dot)) process.stdout.write(String(text));
  return { passed, files };
}

function readRawCounts(rawFolder: string): RawCounts {
  const counts = new Map<string, CountedRange[][]>();
  for (const name of readdirSync(rawFolder)) {
    const { result } = JSON.parse(readFileSync(join(rawFolder, name), "utf8")) as {
      readonly result: readonly { readonly url: string; readonly functions: readonly { ranges: CountedRange[] }[] }[];
    };
    for (const { url, functions } of result) {
      const fileRanges = counts.get(url) ?? [];
      fileRanges.push(functions.flatMap(({ ranges }) => ranges));
      counts.set(url, fileRanges);
    }
  }
  return counts;
}

/** Returns a layer's table row and its coverage problems. */
function checkLayer(
  layer: string,
  files: readonly FileCoverage[],
  counts: RawCounts,
): { row: string; problems: string[] } {
  const measured = files.filter(({ path }) => path.startsWith(`node/${layer}/`));
  const percent = (covered: keyof FileCoverage, total: keyof FileCoverage) => {
    const sum = (key: keyof FileCoverage) => measured.reduce((all, file) => all + Number(file[key]), 0);
    return (100 * sum(covered)) / Math.max(1, sum(total));
  };
  const lines = percent("coveredLineCount", "totalLineCount");
  const branches = percent("coveredBranchCount", "totalBranchCount");
  const problems: string[] = [];
  if (Math.min(lines, branches) < minPercent) problems.push(`node/${layer} is below ${minPercent} %`);

  let handlers = 0;
  let unexecuted = 0;
  for (const path of globSync(`node/${layer}/**/*.ts`, { cwd: root }).sort()) {
    const source = readFileSync(join(root, path), "utf8");
    if (hasCode(source) && !measured.some((file) => file.path === path)) problems.push(`never loaded: ${path}`);
    const fileRanges = counts.get(pathToFileURL(join(root, path)).href) ?? [];
    const isUnexecuted = ({ offset }: CatchHandler) => fileRanges.every((ranges) => countAt(offset, ranges) === 0);
    const found = catchHandlers(source);
    handlers += found.length;
    for (const { line } of found.filter(isUnexecuted)) {
      unexecuted += 1;
      problems.push(`never executed: ${path}:${line}: ${source.split("\n")[line - 1]?.trim()}`);
    }
  }
  const cells = [lines.toFixed(2), branches.toFixed(2), `${handlers - unexecuted} of ${handlers}`];
  return { row: `node/${layer}`.padEnd(18) + cells.map((cell) => cell.padStart(12)).join(""), problems };
}

/** False for a file that has only types, which is never loaded. */
function hasCode(source: string): boolean {
  return /^(export )?(async )?(const|function|class|let) /m.test(source);
}

function describeMissed({ path, lines, branches }: FileCoverage): string {
  const missed = (counts: readonly Count[]) =>
    counts.flatMap(({ line, count }) => (count === 0 ? [line] : [])).join(" ");
  const parts = [missed(lines) && `lines ${missed(lines)}`, missed(branches) && `branches at ${missed(branches)}`];
  const text = parts.filter((part) => part !== "").join("; ");
  return text === "" ? "" : `${path}: ${text}\n`;
}

async function main(): Promise<number> {
  const selected = positionals.length === 0 ? layers : positionals;
  const unknown = selected.find((layer) => !layers.includes(layer));
  if (unknown !== undefined) exitWithUsage(usage, `There is no layer ${unknown}.`);
  const rawFolder = mkdtempSync(join(tmpdir(), "deposito-coverage-"));
  try {
    const { passed, files } = await runTests(selected, rawFolder);
    const counts = readRawCounts(rawFolder);
    const results = selected.map((layer) => checkLayer(layer, files, counts));
    const problems = results.flatMap((each) => each.problems);
    if (!passed) problems.unshift("some tests failed");
    if (values.missed) process.stdout.write(`\n\n${files.map(describeMissed).join("")}`);
    const titles = ["lines %", "branches %", "catches"].map((title) => title.padStart(12)).join("");
    const rows = results.map(({ row }) => `${row}\n`).join("");
    process.stdout.write(`\n\n${"".padEnd(18)}${titles}\n${rows}${problems.map((line) => `✖ ${line}\n`).join("")}`);
    return problems.length === 0 ? 0 : 1;
  } finally {
    rmSync(rawFolder, { recursive: true, force: true });
  }
}

process.exitCode = await main();
