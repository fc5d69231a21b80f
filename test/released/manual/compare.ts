/** Runs commands with a release and with the candidate, each on its own server, and compares them line by line. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Page } from "../../manual/pages.ts";
import { findMissingClient, runInNewHome } from "../../manual/run-script.ts";
import { scriptOf } from "../../manual/script.ts";
import { buildCandidate, buildRelease, type Release } from "../builds.ts";
import { assertAllAccepted, type Difference } from "../differences.ts";
import { upgraded } from "./upgrade-steps.ts";

/** Fails unless each line succeeds with both builds, and the candidate prints every JSON field that the release does. */
export async function compareCommands(
  t: TestContext,
  release: Release,
  page: Page,
  blocks: readonly string[],
): Promise<void> {
  const lines: string[] = [];
  // Later lines read the text that such a line saves.
  const flagOf = (line: string) => (/ > \w+\.txt|^report=/.test(line) ? "" : " --json");
  const recorded = (line: string) => `step() {\n${line}\n}; record ${lines.push(line) - 1}${flagOf(line)}`;
  const script = scriptOf(page, blocks, (commands) => linesOf(commands).map(recorded).join("\n"));
  const missing = findMissingClient(script);
  if (missing !== undefined) return t.skip(`NOT RUN: ${missing} is not installed`);
  const [released, candidate] = [buildRelease(release), buildCandidate()];
  const [old, now] = await Promise.all([
    runInNewHome(t, script, released.command),
    runInNewHome(t, upgraded(script), candidate.command),
  ]);
  // A line that fails with its own release lacks some setup, and would compare nothing.
  const failed = lines.filter((_, index) => readStep(old.home, index)?.code !== 0);
  assert.ok(old.code === 0 && failed.length === 0, `${release} itself fails: ${failed.join("; ")}\n${old.output}`);

  const differences = lines.flatMap((line, index): Difference[] => {
    const [before, after] = [readStep(old.home, index), readStep(now.home, index)];
    if (before === undefined || after === undefined) return [];
    if (after.code !== 0) return [{ summary: `manual: ${line}: exit 0, now ${after.code}`, detail: after.stderr }];
    const lost = fieldsOfOutput(before.stdout, after.stdout).difference(fieldsOfOutput(after.stdout));
    return [...lost].map((field) => ({ summary: `manual: ${line}: no longer prints ${field}`, detail: after.stdout }));
  });
  if (now.code !== 0) differences.push({ summary: `manual: ${t.name}: a setup or a check fails`, detail: now.output });
  assertAllAccepted(release, differences);
}

/** A here-document stays with its command, and a loop or a list that spans lines stays whole. */
function linesOf(commands: string): string[] {
  const lines = commands.replaceAll(/\\\n\s*/g, "").match(/^.*(?<!<)<< ?(['"]?)(\w+)\1.*\n(?:.*\n)*?\2$|^.+/gm) ?? [];
  const whole: string[] = [];
  for (const line of lines.map((each) => each.trim()).filter((each) => each !== "")) {
    const isOpen = spawnSync("bash", ["-n"], { input: whole.at(-1) ?? "" }).status !== 0;
    whole.push(isOpen ? `${whole.pop()}\n${line}` : line);
  }
  return whole;
}

/** What `record` in shell.bash has kept. Undefined if the script ended before this line. */
function readStep(home: string, index: number) {
  if (!existsSync(join(home, `step-${index}.code`))) return undefined;
  const read = (extension: string) => readFileSync(join(home, `step-${index}.${extension}`), "utf8");
  return { code: Number(read("code")), stdout: read("out"), stderr: read("log") };
}

/**
 * Leaves out what depends on the moment: a problem that `other` does not list, and whether the scrub has reached a
 * replica.
 */
function fieldsOfOutput(stdout: string, other = stdout): Set<string> {
  const isShared = ({ code }: { readonly code?: string }) => code === undefined || other.includes(`"code":"${code}"`);
  const steady = (key: string, value: unknown) => {
    if (key === "verifiedAt") return undefined;
    return key === "problems" && Array.isArray(value) ? value.filter(isShared) : value;
  };
  return new Set((stdout.match(/^\{".*\}$/gm) ?? []).flatMap((line) => fieldsOf(JSON.parse(line, steady), "$")));
}

/** Such as `$.nodes[].id` and `$.nodes[].id as string`. A field that is null has no type to keep. */
function fieldsOf(value: unknown, path: string): string[] {
  if (value === null) return [path];
  if (Array.isArray(value)) return [path, `${path} as array`, ...value.flatMap((each) => fieldsOf(each, `${path}[]`))];
  if (typeof value !== "object") return [path, `${path} as ${typeof value}`];
  return [path, ...Object.entries(value).flatMap(([key, each]) => fieldsOf(each, `${path}.${key}`))];
}
