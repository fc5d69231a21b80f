import type { Detection } from "./hunt.ts";
import type { Mutant } from "./mutant.ts";
import { mutants } from "./mutants.ts";
import { applyMutant } from "./plant.ts";

// Plays seeds with one bug planted until one of the checks that count finds it, and tells on stdout which; started by `hunt.ts`.

const [name, maxSeeds, foundBy = "[]"] = process.argv.slice(2);
const expectedChecks = new Set(JSON.parse(foundBy) as Mutant["foundBy"]);
const mutant = mutants.find((candidate) => candidate.name === name);
if (mutant === undefined) throw new Error(`no mutant ${name}`);
const { isApplied } = applyMutant(mutant);
const { runSeed } = await import("../run-seed.ts");
if (!isApplied()) throw new Error(`the simulator does not load what "${name}" changes`);

const { nodes, hurtsCopies = false, others = [], upgrades, upgradesFrom, restores, fault, durationMs } = mutant;
let found: Detection | undefined;
for (let seed = 1; seed <= Number(maxSeeds) && found === undefined; seed += 1) {
  const { violation } = await runSeed(seed, {
    nodes,
    hurtsCopies,
    others,
    upgrades,
    upgradesFrom,
    restores,
    fault,
    durationMs,
  });
  if (violation !== undefined && expectedChecks.has(violation.check))
    found = { seed, check: violation.check, message: violation.message };
}
process.stdout.write(`${JSON.stringify(found ?? null)}\n`);
process.exit(0);
