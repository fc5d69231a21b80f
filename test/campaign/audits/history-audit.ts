/** Runs the linearizability checker on a recorded history and reports its findings as violations. */

import { checkHistory, type Invocation } from "../../linearizability/checker.ts";
import { describeViolation } from "../../linearizability/describe-violation.ts";
import type { Violation } from "../violation.ts";

export interface HistoryAudit {
  readonly violations: readonly Violation[];
  /** The number of names whose history was proved or refuted. */
  readonly decided: number;
  /** The number of names for which the checker reached its step limit first. */
  readonly undecided: number;
}

/** Checks the history of each name separately. */
export function auditHistory(history: readonly Invocation[]): HistoryAudit {
  const violations: Violation[] = [];
  let undecided = 0;
  const byName = Map.groupBy(history, ({ name }) => name);
  for (const [name, invocations] of byName) {
    const verdict = checkHistory(invocations);
    if (verdict.type === "violation") {
      violations.push({ kind: "non-linearizable", text: describeViolation(verdict) });
    } else if (verdict.type === "undecided") {
      undecided++;
      violations.push({ kind: "undecided", text: `${name} after ${verdict.steps} steps` });
    }
  }
  return { violations, decided: byName.size - undecided, undecided };
}
