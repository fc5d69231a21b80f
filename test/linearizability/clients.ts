/** Concurrent clients that perform random operations on shared names, producing a history for the checker. */

import { setTimeout as delay } from "node:timers/promises";
import { pick, type Random, seededRandom } from "../support/seeded-random.ts";
import type { FileOperation } from "./file-model.ts";
import type { NamePool } from "./name-pool.ts";
import type { Recorder } from "./recorder.ts";

export interface ClientsOptions {
  readonly recorder: Recorder;
  readonly names: NamePool;
  /** Becomes part of every value, so that no other run deposits the same bytes. */
  readonly tag: string;
  readonly count: number;
  /** Returns the nodes to use, and is called for each operation. Any of them may be down. */
  readonly nodes: () => readonly string[];
  readonly seed: number;
  readonly end: AbortSignal;
}

/** The pause after an operation without a result, so that a client does not spin on a dead node. */
const backoffMs = 50;

/** Runs the clients until `end`. Each performs one operation at a time, on a random name through a random node. */
export async function runClients(options: ClientsOptions): Promise<void> {
  await Promise.all(
    Array.from({ length: options.count }, (_, index) =>
      runClient(`${options.tag}c${index}`, seededRandom(options.seed + 1 + index), options),
    ),
  );
}

async function runClient(process: string, random: Random, { recorder, names, nodes, end }: ClientsOptions) {
  /** The last value that this client read or wrote for each name, used for compare-and-set. */
  const seen = new Map<string, string>();
  for (let count = 0; !end.aborted; count++) {
    const name = names.pick(random);
    const operation = chooseOperation(`${process}-${count}`, seen.get(name), random);
    const observed = await recorder.perform(process, pick(nodes(), random), name, operation);
    names.recordOperation(name, observed.type === "unknown" && operation.type !== "retrieve");
    if (observed.type !== "result") await delay(backoffMs);
    else if (observed.result.type === "found") seen.set(name, observed.result.value);
    else if (observed.result.type === "deposited" && "value" in operation) seen.set(name, operation.value);
  }
}

/** Every value is unique, so that each read identifies the deposit that it saw. */
function chooseOperation(value: string, expected: string | undefined, random: Random): FileOperation {
  const roll = random();
  if (roll < 0.4) return { type: "retrieve" };
  if (roll < 0.6) return { type: "deposit", value };
  if (roll < 0.7) return { type: "create", value };
  if (roll < 0.8) return { type: "delete" };
  return expected === undefined ? { type: "deposit", value } : { type: "compare-and-set", expected, value };
}
