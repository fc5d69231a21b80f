/**
 * Limits the cyclomatic complexity of functions. A `switch` counts as one branch, however many cases it has.
 *
 * `dense-functions.tsv` lists the functions that were above the limit when it was introduced. The list may only shrink,
 * so not even a revert brings an entry back.
 *
 * After simplifying or renaming such a function, run `node scripts/run.mjs dense-functions --update`.
 */

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readOptions } from "./options.ts";

const maxComplexity = 20;
const usage = `node scripts/run.mjs dense-functions [--update]

  --update   rewrites the list of exceptions, unless it would grow
`;
const listPath = "scripts/dense-functions.tsv";

const { update } = readOptions(usage, { options: { update: { type: "boolean", default: false } } }).values;

/** Each function above the limit, as a line of the list: the file, the function's name and its complexity. */
function measure(): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), "deposito-lint-"));
  const config = join(folder, "oxlint.json");
  const rules = { complexity: ["error", { max: maxComplexity, variant: "modified" }] };
  writeFileSync(config, JSON.stringify({ categories: { correctness: "off" }, rules }));
  const oxlint = join(import.meta.dirname, "..", "node_modules", ".bin", "oxlint");
  const { stdout } = spawnSync(process.execPath, [oxlint, "--config", config, "--format", "json"], {
    encoding: "utf8",
  });
  rmSync(folder, { recursive: true });
  const { diagnostics } = JSON.parse(stdout) as { diagnostics: readonly { filename: string; message: string }[] };
  const lines = diagnostics.map(({ filename, message }) => {
    const [, name = "(anonymous)", complexity] = /(?:`(.+)` )?has a complexity of (\d+)/.exec(message) ?? [];
    if (complexity === undefined) throw new Error(`${filename}: ${message}`);
    return [filename, name, complexity].join("\t");
  });
  return lines.sort();
}

function linesOf(text: string): readonly string[] {
  return text.split("\n").filter((line) => line !== "");
}

/** The list as each commit left it. A checkout without history has none. */
function committedLists(): readonly (readonly string[])[] {
  const git = (...args: readonly string[]) => linesOf(spawnSync("git", args, { encoding: "utf8" }).stdout ?? "");
  return git("log", "--first-parent", "--format=%H", "--", listPath).map((id) => git("show", `${id}:./${listPath}`));
}

/** Compares sizes, not names, so that a function may move to another file. */
function isLarger(list: readonly string[], other: readonly string[]): boolean {
  const excess = (lines: readonly string[]) =>
    lines.reduce((sum, line) => sum + Number(line.split("\t")[2]) - maxComplexity, 0);
  return list.length > other.length || excess(list) > excess(other);
}

/** Whether a function that keeps its file and name is denser than the list allows. */
function isDenser(line: string, list: readonly string[]): boolean {
  const split = (text: string) => ({ key: text.replace(/\d+$/, ""), complexity: Number(text.split("\t")[2]) });
  const { key, complexity } = split(line);
  const allowed = list.map(split).filter((listed) => listed.key === key);
  return allowed.length > 0 && allowed.every((listed) => complexity > listed.complexity);
}

function fail(message: string, lines: readonly string[]): void {
  process.stderr.write(`${message}\n${lines.map((line) => `  ${line.replaceAll("\t", "  ")}\n`).join("")}`);
  process.exitCode = 1;
}

const measured = measure();
const listed = linesOf(readFileSync(listPath, "utf8"));
const unlisted = measured.filter((line) => !listed.includes(line));
const outdated = listed.filter((line) => !measured.includes(line));
const hasGrown = (list: readonly string[]) => isLarger(measured, list) || measured.some((line) => isDenser(line, list));
const exceeded = [listed, ...committedLists()].find(hasGrown);

if (exceeded !== undefined)
  fail(
    `Split these functions. The limit of complexity is ${maxComplexity}, and ${listPath} may only shrink.`,
    measured.filter((line) => !exceeded.includes(line)),
  );
else if (update) writeFileSync(listPath, measured.map((line) => `${line}\n`).join(""));
else if (unlisted.length + outdated.length > 0)
  fail(`${listPath} is out of date. Run: node scripts/run.mjs dense-functions --update`, [...unlisted, ...outdated]);
