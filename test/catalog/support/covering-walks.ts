/** Checks a property on random walks until they have met every case that the test is about. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { testSeed } from "../../support/test-seed.ts";

const maxRounds = 20;

interface Coverage {
  /** Walks per round. */
  readonly numRuns: number;
  readonly wanted: readonly string[];
  /** The property adds the cases that it meets. */
  readonly seen: ReadonlySet<string>;
}

/** Walks that miss a case prove nothing about it, and with some seeds one round misses a rare one. */
export async function assertCovering<Values>(
  property: fc.Property<Values>,
  { numRuns, wanted, seen }: Coverage,
): Promise<void> {
  let missing = wanted;
  for (let round = 0; round < maxRounds; round++) {
    await fc.assert(property, { numRuns, seed: testSeed + round });
    missing = missing.filter((label) => !seen.has(label));
    if (missing.length === 0) return;
  }
  assert.fail(`no walk met: ${missing.join(", ")}`);
}
