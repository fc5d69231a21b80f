/** Decides what the header and the banner say about the cluster's list of problems. */

import { computed } from "@preact/signals";
import { needsAttention } from "../../client/display/problem-list.ts";
import type { HealthProblemJson } from "../../client/wire/health.ts";
import { activityClient } from "./activity.ts";
import { cluster, connection } from "./cluster.ts";

interface Trouble {
  readonly worst: HealthProblemJson;
  /** How many problems are as severe as the worst. */
  readonly asSevere: number;
  /** Most severe first. */
  readonly others: readonly HealthProblemJson[];
}

/** Undefined if all is well, and also without a connection, because the list is then stale. */
export const trouble = computed((): Trouble | undefined => {
  if (cluster.value === undefined || connection.value !== "live") return undefined;
  // An `info` problem can last for months, and only an administrator can act on it.
  const problems = cluster.value.problems.filter((each) => needsAttention(each) || activityClient.value !== undefined);
  const [worst, ...others] = problems;
  return worst && { worst, others, asSevere: problems.filter(({ severity }) => severity === worst.severity).length };
});
