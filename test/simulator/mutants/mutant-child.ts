/**
 * The child process of `hunt.ts`. It plants one bug, runs seeds until an expected check fails, and prints the result to
 * stdout.
 */

import { faultNames } from "../faults/fault-names.ts";
import type { Detection } from "./hunt.ts";
import type { Mutant } from "./mutant.ts";
import { mutants } from "./mutants.ts";
import { applyMutant } from "./plant.ts";

const [name, maxSeeds, foundBy = "[]"] = process.argv.slice(2);
const expectedChecks = new Set(JSON.parse(foundBy) as Mutant["foundBy"]);
const mutant = mutants.find((candidate) => candidate.name === name);
if (mutant === undefined) throw new Error(`no mutant ${name}`);
const { isApplied } = applyMutant(mutant);
const { runSeed } = await import("../run-seed.ts");
if (!isApplied()) throw new Error(`the simulator does not load every file that "${name}" changes`);

const { nodes, hurtsCopies = false, others = [], upgrades, upgradesFrom, restores, faults, durationMs } = mutant;
const otherFaults = mutant.hasNoOtherFaults ? faultNames.filter((each) => !faults?.includes(each)) : [];
let found: Detection | undefined;
for (let seed = 1; seed <= Number(maxSeeds) && found === undefined; seed += 1) {
  const { violation } = await runSeed(seed, {
    checksClaims: mutant.checksClaims ?? false,
    encryptsStore: mutant.encryptsStore ?? false,
    damagesSoleNode: mutant.damagesSoleNode ?? false,
    restoresPoints: mutant.restoresPoints ?? false,
    copiesToMirrors: mutant.copiesToMirrors ?? false,
    mishaps: mutant.mishaps ?? [],
    nodes,
    hurtsCopies,
    others,
    upgrades,
    upgradesFrom,
    restores,
    remotes: mutant.remotes ?? false,
    fork: mutant.fork,
    without: mutant.fork === undefined ? ["fork", ...otherFaults] : otherFaults,
    faults,
    durationMs,
  });
  if (violation !== undefined && expectedChecks.has(violation.check))
    found = { seed, check: violation.check, message: violation.message };
}
process.stdout.write(`${JSON.stringify(found ?? null)}\n`);
process.exit(0);
