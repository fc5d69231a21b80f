/** The cluster status, which `cluster-status.ts` builds. */

import type { Facts } from "./facts.ts";
import type { HealthProblem } from "./problems/types.ts";

export interface ClusterStatus extends Facts {
  /** Worst first. */
  readonly problems: readonly HealthProblem[];
  /** Describes a known problem that only an operator can fix, and how to fix it. */
  readonly trouble: string | undefined;
}
