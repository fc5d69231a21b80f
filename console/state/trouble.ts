/** Decides what the header and the banner say about the cluster's list of problems. */

import { computed } from "@preact/signals";
import { needsAttention, problemsOf, type ShownProblem } from "../../client/display/problem-list.ts";
import { activityClient } from "./activity.ts";
import { cluster, connection } from "./cluster.ts";

interface Trouble {
  readonly worst: ShownProblem;
  /** How many problems are as severe as the worst. */
  readonly asSevere: number;
  /** Most severe first. */
  readonly others: readonly ShownProblem[];
}

/** Undefined if all is well, and also without a connection, because the list is then stale. */
export const trouble = computed((): Trouble | undefined => {
  if (cluster.value === undefined || connection.value !== "live") return undefined;
  // An `info` problem can last for months, and only an administrator can act on it.
  const problems = problemsOf(cluster.value).filter(
    (each) => needsAttention(each) || activityClient.value !== undefined,
  );
  const [worst, ...others] = problems;
  return worst && { worst, others, asSevere: problems.filter(({ severity }) => severity === worst.severity).length };
});
