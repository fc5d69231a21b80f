/** Saves a failing seed to a file, with its replay command and the end of its trace. */

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { PlanOverrides } from "./plan.ts";
import type { SeedReport } from "./run-seed.ts";

/** The number of trace lines saved with a finding. `--trace` prints all lines. */
const tailLines = 1000;

/** A seed that failed a check. */
export interface Finding {
  readonly seed: number;
  readonly overrides: PlanOverrides;
  readonly message: string;
}

/** The shell command that reproduces the seed's run. */
export function replayCommand(seed: number, overrides: PlanOverrides): string {
  const {
    nodes,
    durationMs,
    without = [],
    hurtsCopies,
    remotes,
    upgradesFrom,
    checksClaims,
    encryptsStore,
    damagesSoleNode,
    restoresPoints,
    copiesToMirrors,
  } = overrides;
  const flags = [
    nodes === undefined ? "" : ` --nodes ${nodes}`,
    durationMs === undefined ? "" : ` --duration ${durationMs}`,
    hurtsCopies === undefined ? "" : hurtsCopies ? " --copies" : " --no-copies",
    remotes === undefined ? "" : remotes ? " --remotes" : " --no-remotes",
    upgradesFrom === undefined ? "" : ` --upgrade-from ${upgradesFrom}`,
    checksClaims === undefined ? "" : checksClaims ? " --claims" : " --no-claims",
    encryptsStore === undefined ? "" : encryptsStore ? " --encryption" : " --no-encryption",
    damagesSoleNode === undefined ? "" : damagesSoleNode ? " --spares" : " --no-spares",
    restoresPoints === undefined ? "" : restoresPoints ? " --points" : " --no-points",
    copiesToMirrors === undefined ? "" : copiesToMirrors ? " --mirrors" : " --no-mirrors",
    ...without.map((name) => ` --without "${name}"`),
  ];
  return `npm run simulate -- --seed ${seed}${flags.join("")}`;
}

/**
 * Saves a finding in `folder`, and returns the file's path. With `run`, it also replays the seed and adds the end of
 * its trace. The file is first written before the replay, so that it survives an interruption.
 */
export async function saveFinding(
  folder: string,
  { seed, overrides, message }: Finding,
  run?: (seed: number, overrides: PlanOverrides, options: { readonly keepsTrace: true }) => Promise<SeedReport>,
): Promise<string> {
  const path = join(folder, `seed-${seed}.txt`);
  const head = [
    `seed ${seed}`,
    `overrides ${JSON.stringify(overrides)}`,
    `violation ${message}`,
    replayCommand(seed, overrides),
  ];
  await mkdir(folder, { recursive: true });
  await writeFile(path, `${head.join("\n")}\n`);
  if (run === undefined) return path;
  const { violation, trace } = await run(seed, overrides, { keepsTrace: true });
  const isSame = violation?.message === message;
  if (!isSame) head.push(`the replay ended differently: ${violation?.message ?? "without a violation"}`);
  const tail = [`end of the trace (${trace.length} lines in total):`, ...trace.slice(-tailLines)];
  await writeFile(path, `${[...head, "", ...tail].join("\n")}\n`);
  return path;
}
