import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { PlanOverrides } from "./plan.ts";
import type { SeedReport } from "./run-seed.ts";

/** How many lines of the trace a finding keeps; `--trace` shows all. */
const tailLines = 1000;

/** A seed that violated something. */
export interface Finding {
  readonly seed: number;
  readonly overrides: PlanOverrides;
  readonly message: string;
}

/** What a person types to see it again. */
export function replayCommand(seed: number, { nodes, durationMs, without = [], hurtsCopies }: PlanOverrides): string {
  const flags = [
    nodes === undefined ? "" : ` --nodes ${nodes}`,
    durationMs === undefined ? "" : ` --duration ${durationMs}`,
    hurtsCopies === undefined ? "" : hurtsCopies ? " --copies" : " --no-copies",
    ...without.map((name) => ` --without "${name}"`),
  ];
  return `npm run simulate -- --seed ${seed}${flags.join("")}`;
}

/**
 * Keeps a finding as a file in `folder`, with the end of the trace of a replay; answers its path. It is there before the replay
 * begins, so that an interrupted run keeps it too.
 */
export async function saveFinding(
  folder: string,
  { seed, overrides, message }: Finding,
  run: (seed: number, overrides: PlanOverrides, options: { readonly keepsTrace: true }) => Promise<SeedReport>,
): Promise<string> {
  const path = join(folder, `seed-${seed}.txt`);
  const head = [
    `seed ${seed}`,
    `wishes ${JSON.stringify(overrides)}`,
    `violation ${message}`,
    replayCommand(seed, overrides),
  ];
  await mkdir(folder, { recursive: true });
  await writeFile(path, `${head.join("\n")}\n`);
  const { violation, trace } = await run(seed, overrides, { keepsTrace: true });
  const isSame = violation?.message === message;
  if (!isSame) head.push(`the replay ended otherwise: ${violation?.message ?? "without a violation"}`);
  const tail = [`the last of ${trace.length} lines of its trace:`, ...trace.slice(-tailLines)];
  await writeFile(path, `${[...head, "", ...tail].join("\n")}\n`);
  return path;
}
