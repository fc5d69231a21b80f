/** How a comparison reports what a release did and today's build does not, and how that is judged. */

import assert from "node:assert/strict";
import { acceptedDifferences } from "./accepted.ts";
import type { Release } from "./builds.ts";

export interface Difference {
  /** One line without ids or times: the comparison, who did what, and both results. `accepted.ts` matches it. */
  readonly summary: string;
  /** What helps to repeat it: the seed, the request and the answers. */
  readonly detail?: string;
}

/** Fails with one example of each difference from `release` that `accepted.ts` does not explain. */
export function assertAllAccepted(release: Release, differences: readonly Difference[]): void {
  const patterns = acceptedDifferences.flatMap(({ matches }) => matches);
  const unexplained = differences.filter(({ summary }) => !patterns.some((pattern) => pattern.test(summary)));
  const examples = [...Map.groupBy(unexplained, ({ summary }) => summary)].map(
    ([summary, all]) => `${summary} (${all.length}×)\n    ${all[0]?.detail ?? ""}`,
  );
  assert.ok(examples.length === 0, `Unexplained differences from ${release}:\n${examples.join("\n")}`);
}
