/** Compares each node's list of problems with what reads and writes do. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { HealthProblem } from "../../../node/service/health/problems/types.ts";
import { assertCheck, type CheckName } from "../checkers/violation.ts";
import { settleTimeoutMs } from "../scenarios/wait-until.ts";
import { ask, type ClaimRun, servingNodes } from "./claim-run.ts";

const pollIntervalMs = 1000;

export async function problemsAt(run: ClaimRun, node: NodeId): Promise<readonly HealthProblem[]> {
  return (await ask(run, node, (service) => service.clusterStatus())).problems;
}

/** Failing reads or writes are critical. So if any node reports nothing critical, every file reads and writes succeed. */
export async function verifyReports(run: ClaimRun): Promise<void> {
  const { world, outages, files } = run;
  for (const id of servingNodes(run)) {
    const problems = await problemsAt(run, id);
    if (problems.some(({ severity }) => severity === "critical")) continue;
    const text = `while ${outages.describe()}, ${id} reports nothing critical (${describeProblems(problems)})`;
    await files.verify({ check: "AllIsWell", text, readable: files.names, acceptsWrites: true });
    world.coverage.count("good reports tried");
    return;
  }
}

/** Without this check, a cluster that always reports a problem would pass all others. */
export async function verifyNoProblemStays(run: ClaimRun): Promise<void> {
  const matches = ({ severity }: HealthProblem) => severity !== "info";
  for (const { id } of run.world.nodes)
    await awaitEnd(run, id, { check: "ProblemsEnd", matches, cause: "every outage has ended" });
}

interface ExpectedEnd {
  readonly check: CheckName;
  readonly matches: (problem: HealthProblem) => boolean;
  /** Why the problems should end, for the violation's message. */
  readonly cause: string;
}

export async function awaitEnd(run: ClaimRun, node: NodeId, { check, matches, cause }: ExpectedEnd): Promise<void> {
  const { timeline } = run.world;
  const deadlineMs = timeline.nowMs + settleTimeoutMs;
  for (; ; await timeline.sleep(pollIntervalMs)) {
    const left = (await problemsAt(run, node)).filter(matches);
    if (left.length === 0) return;
    assertCheck(
      check,
      timeline.nowMs < deadlineMs,
      () => `${cause}, but ${node} still reports ${describeProblems(left)}`,
    );
  }
}

function describeProblems(problems: readonly HealthProblem[]): string {
  return problems.map(({ code, subject }) => `${code} of ${subject}`).join(", ") || "no problem";
}
