/** Remembers when this node first saw each problem, for those whose start no fact records. */

import type { Finding, HealthProblem } from "./problems/types.ts";

export class ProblemTracker {
  #firstSeenMs: ReadonlyMap<string, number> = new Map();

  /** Gives each finding its start. A problem that is not among them has ended, and starts anew if it returns. */
  date(findings: readonly Finding[], nowMs: number): readonly HealthProblem[] {
    const problems = findings.map((found) => ({
      ...found,
      sinceMs: found.sinceMs ?? this.#firstSeenMs.get(keyOf(found)) ?? nowMs,
    }));
    this.#firstSeenMs = new Map(problems.map((problem) => [keyOf(problem), problem.sinceMs]));
    return problems;
  }
}

function keyOf({ code, subject, owner }: Finding): string {
  return `${code} ${owner ?? ""} ${subject}`;
}
