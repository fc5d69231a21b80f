import { setTimeout as delay } from "node:timers/promises";
import { between, pick, seededRandom } from "../support/seeded-random.ts";
import type { Coverage } from "./coverage.ts";
import type { Fault } from "./fault.ts";
import type { Testbed } from "./testbed.ts";

export interface StormOptions {
  readonly faults: readonly Fault[];
  /** Draws kinds, pauses, durations and victims. */
  readonly seed: number;
  readonly coverage: Coverage;
  readonly end: AbortSignal;
  /** A node did not do what the fault asks of any node, such as to end when it is told to. */
  readonly failed: (fault: string, error: unknown) => void;
}

/** For a whole round: a storm with few pauses shows other things than one with many. */
const meanWaitMs = { from: 700, to: 1800 };
const mostAtOnce = 5;

/** Lets faults strike, one over the other, until `end`; resolves once all of them are undone. */
export async function storm(testbed: Testbed, { faults, seed, coverage, end, failed }: StormOptions): Promise<void> {
  const random = seededRandom(seed);
  const waitMs = { from: 0, to: 2 * between(meanWaitMs, random) };
  const strike = async (fault: Fault, lastsMs: number, ownSeed: number) => {
    const undo = await fault.strike(testbed, seededRandom(ownSeed));
    if (undo === undefined) return;
    coverage.struck(fault.name);
    await rest(lastsMs, end);
    await undo();
  };
  const inFlight = new Set<Promise<void>>();
  while (!end.aborted) {
    const fault = pick(faults, random);
    const lastsMs = between(fault.lastsMs, random);
    const ownSeed = Math.floor(random() * 2 ** 32);
    await rest(between(waitMs, random), end);
    while (inFlight.size >= mostAtOnce) await Promise.race(inFlight);
    if (end.aborted) break;
    const running: Promise<void> = strike(fault, lastsMs, ownSeed)
      .catch((error: unknown) => failed(fault.name, error))
      .finally(() => inFlight.delete(running));
    inFlight.add(running);
  }
  await Promise.all(inFlight);
}

/** Resolves early at the end. */
async function rest(ms: number, end: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal: end }).catch((error: unknown) => {
    if (!end.aborted) throw error;
  });
}
