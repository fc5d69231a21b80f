/** `npm run soak`: looks for rare faults with the long forms of tests, a stalling disk, and seeds that nobody has run. */

import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { integerOption, readOptions } from "./options.ts";

const usage = `npm run soak [-- [--minutes M] [--from S]]

  --minutes M   starts no seed after M minutes (default: 30); the tests before the seeds always run to their end
  --from S      first seed of the simulator and of the reference model (default: a random one)
`;
const root = fileURLToPath(new URL("..", import.meta.url));
const modelSeedsPerRun = 50;

const { values } = readOptions(usage, { options: { minutes: { type: "string" }, from: { type: "string" } } });
const endMs = performance.now() + 60_000 * (integerOption(usage, "minutes", values.minutes, { from: 1 }) ?? 30);
const from = integerOption(usage, "from", values.from, { from: 1 }) ?? randomInt(1_000_000, 1_000_000_000);
const failed: string[] = [];

async function run(script: string, args: readonly string[], variables: Record<string, string> = {}): Promise<void> {
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value} `);
  const command = `${assignments.join("")}npm run ${script} -- ${args.join(" ")}`;
  process.stdout.write(`\n━━ ${command}\n`);
  const env = { ...process.env, ...variables };
  const child = spawn(process.execPath, [`scripts/${script}.ts`, ...args], { cwd: root, env, stdio: "inherit" });
  const [code] = (await once(child, "exit")) as [number | null];
  if (code !== 0) failed.push(command);
}

/** Short runs come first, because many combinations of faults find more bugs than a few long runs. */
async function simulate(): Promise<void> {
  const minutes = Math.max(1, Math.floor((endMs - performance.now()) / 120_000));
  const shared = ["--minutes", `${minutes}`, "--jobs", `${Math.max(1, availableParallelism() - 1)}`];
  await run("simulate", ["--from", `${from}`, "--duration", "4000", ...shared]);
  await run("simulate", ["--from", `${from + 500_000}`, ...shared]);
}

async function compareWithModel(): Promise<void> {
  let first = from;
  do {
    const seeds = `${first}-${first + modelSeedsPerRun - 1}`;
    await run("test", ["test/model/sequences.test.ts"], { DEPOSITO_MODEL_SEEDS: seeds });
    await run("test", ["test/model/access/seeds.long.test.ts"], { DEPOSITO_MODEL_SEEDS: seeds });
    first += modelSeedsPerRun;
  } while (performance.now() < endMs);
}

await run("test", ["--long-forms"]);
await run("test", ["--stalling-disk"]);
await Promise.all([simulate(), compareWithModel()]);
process.stdout.write(failed.length === 0 ? "\nAll passed.\n" : `\nFailed:\n${failed.join("\n")}\n`);
process.exitCode = failed.length === 0 ? 0 : 1;
