/** Gives the benchmarks the command that users install. From the source, a node takes nearly twice the memory. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";

const here = join(import.meta.dirname, "..", "..");
let isBuilt = false;

/** Builds this checkout at the first call. Another checkout must have been built already. */
export function builtCommand(checkout: string = here): string {
  if (checkout === here && !isBuilt) {
    execFileSync(process.execPath, [join(here, "scripts", "build.ts")]);
    isBuilt = true;
  }
  return join(checkout, "dist", "node", "main.js");
}
