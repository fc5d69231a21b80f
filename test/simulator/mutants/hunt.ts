/** Runs the simulator against one planted bug, and reports which seed and check detected it. */

import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { CheckName } from "../checkers/violation.ts";
import type { Mutant } from "./mutant.ts";

export interface Detection {
  /** The first seed that detected the mutant, which is also the number of seeds tried. */
  readonly seed: number;
  /** One of the mutant's `foundBy` checks. */
  readonly check: CheckName;
  readonly message: string;
}

/** A mutant must be detected within this many seeds. */
export const maxSeeds = 100;

const child = fileURLToPath(new URL("mutant-child.ts", import.meta.url));
const run = promisify(execFile);

/**
 * Uses a child process, because a module cannot be loaded again with changes. Returns undefined if the mutant survives.
 */
export async function detectMutant(
  { name, foundBy }: Mutant,
  seeds: number = maxSeeds,
): Promise<Detection | undefined> {
  const args = [child, name, String(seeds), JSON.stringify(foundBy)];
  const { stdout } = await run(process.execPath, args, { timeout: 1_200_000 });
  return (JSON.parse(stdout) as Detection | null) ?? undefined;
}
