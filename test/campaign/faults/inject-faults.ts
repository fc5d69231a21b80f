/** Injects random, overlapping faults into a testbed for the duration of a round. */

import { setTimeout as delay } from "node:timers/promises";
import { between, pick, seededRandom } from "../../support/seeded-random.ts";
import type { Testbed } from "../testbed.ts";
import type { Fault } from "./fault.ts";
import type { FaultCoverage } from "./fault-coverage.ts";

export interface InjectFaultsOptions {
  readonly faults: readonly Fault[];
  /** Seeds the choice of faults, pauses, durations and targets. */
  readonly seed: number;
  readonly coverage: FaultCoverage;
  readonly end: AbortSignal;
  /** Called if a node did not react as the fault requires, for example by ignoring SIGTERM. */
  readonly onFailure: (fault: string, error: unknown) => void;
}

/** Drawn once per round, because frequent faults expose different bugs than rare ones. */
const meanWaitMs = { from: 700, to: 1800 };
const maxConcurrentFaults = 5;

/** Injects faults until `end`. Resolves once all of them are undone. */
export async function injectFaults(
  testbed: Testbed,
  { faults, seed, coverage, end, onFailure }: InjectFaultsOptions,
): Promise<void> {
  const random = seededRandom(seed);
  const waitMs = { from: 0, to: 2 * between(meanWaitMs, random) };
  const injectOne = async (fault: Fault, durationMs: number, faultSeed: number) => {
    const undo = await fault.inject(testbed, seededRandom(faultSeed));
    if (undo === undefined) return;
    coverage.record(fault.name);
    await sleep(durationMs, end);
    await undo();
  };
  const inFlight = new Set<Promise<void>>();
  while (!end.aborted) {
    const fault = pick(faults, random);
    const durationMs = between(fault.durationMs, random);
    const faultSeed = Math.floor(random() * 2 ** 32);
    await sleep(between(waitMs, random), end);
    while (inFlight.size >= maxConcurrentFaults) await Promise.race(inFlight);
    if (end.aborted) break;
    const running: Promise<void> = injectOne(fault, durationMs, faultSeed)
      .catch((error: unknown) => onFailure(fault.name, error))
      .finally(() => inFlight.delete(running));
    inFlight.add(running);
  }
  await Promise.all(inFlight);
}

/** Resolves early if `end` is aborted. */
async function sleep(ms: number, end: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal: end }).catch((error: unknown) => {
    if (!end.aborted) throw error;
  });
}
