import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { CheckName } from "../checkers/violation.ts";
import type { Mutant } from "./mutant.ts";

/** How a mutant was found; undefined: it survived. */
export interface Detection {
  /** So many seeds it took. */
  readonly seed: number;
  /** One of those that its mutant names. */
  readonly check: CheckName;
  readonly message: string;
}

/** A mutant must be found within so many seeds. */
export const maxSeeds = 100;

const child = fileURLToPath(new URL("mutant-child.ts", import.meta.url));
const run = promisify(execFile);

/** Looks for one planted bug, in a process of its own: a changed module cannot be loaded twice. */
export async function detectMutant(
  { name, foundBy }: Mutant,
  seeds: number = maxSeeds,
): Promise<Detection | undefined> {
  const args = [child, name, String(seeds), JSON.stringify(foundBy)];
  const { stdout } = await run(process.execPath, args, { timeout: 1_200_000 });
  return (JSON.parse(stdout) as Detection | null) ?? undefined;
}
