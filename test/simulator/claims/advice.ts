/** Takes a step that a node advises. A problem's steps are alternatives, so any one of them must end it. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { HealthProblem, Step } from "../../../node/service/health/problems/types.ts";
import type { Service } from "../../../node/service/service.ts";
import { callNode } from "../clients/call-node.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import { retryUntilDone } from "../scenarios/wait-until.ts";
import { type ClaimRun, noticedWithinMs, servingNodes } from "./claim-run.ts";
import { awaitEnd, problemsAt, verifyReports } from "./reports.ts";
import type { StepCode } from "./step-codes.ts";

interface Advice {
  readonly adviser: NodeId;
  readonly problem: HealthProblem;
  readonly step: Step;
}

/** Each action touches only what the advice names. */
const actions: Record<StepCode, (run: ClaimRun, advice: Advice) => void | Promise<void>> = {
  "start-nodes": (run, advice) => {
    for (const node of namedNodes(run, advice)) run.outages.start(node);
  },
  "free-space": (run, advice) => {
    for (const node of namedNodes(run, advice)) run.outages.freeSpace(node);
  },
  "start-and-free-space": (run, advice) => {
    for (const node of namedNodes(run, advice, "full")) run.outages.freeSpace(node);
    for (const node of namedNodes(run, advice)) run.outages.start(node);
  },
  "restart-with-key": async (run, advice) => {
    for (const node of namedNodes(run, advice)) await run.outages.giveKey(node);
  },
  "return-holders": async (run, advice) => {
    for (const node of namedNodes(run, advice, "full")) run.outages.freeSpace(node);
    for (const node of namedNodes(run, advice, "lackingKey")) await run.outages.giveKey(node);
    for (const node of namedNodes(run, advice)) run.outages.start(node);
    for (const name of [advice.step.values["remotes"] ?? []].flat()) run.world.bucket(String(name)).heal();
  },
  "make-room": ({ world, outages }) => {
    for (const node of world.nodes) outages.freeSpace(node);
  },
  "wait-for-repair": () => undefined,
  "reach-remote": healRemote,
  "renew-remote-key": healRemote,
  "add-nodes": addSpare,
  "remove-nodes": removeNodes,
  "replace-nodes": async (run, advice) => {
    await addSpare(run, advice);
    await removeNodes(run, advice);
  },
};

/** Takes one of the steps with these codes. Returns false if none is advised. */
export async function followAdvice(run: ClaimRun, codes: readonly StepCode[]): Promise<boolean> {
  const { world, random, outages } = run;
  const [adviser] = servingNodes(run);
  if (adviser === undefined) return false;
  const problems = await problemsAt(run, adviser);
  const offers = problems.flatMap((problem) =>
    problem.steps
      // A world has one spare node.
      .filter(({ code, values }) => code !== "add-nodes" || values["count"] === 1)
      .flatMap((step) => codes.filter((code) => code === step.code).map((code) => ({ code, problem, step }))),
  );
  if (offers.length === 0) return false;
  const { code, problem, step } = random.pick(offers);
  // Only a leader that has the key probes the remotes. Advice cannot allow for a fault that nobody can see.
  for (const each of problems.filter(isUnprobedRemote)) world.bucket(each.subject).heal();
  const cause = `while ${outages.describe()}, the step ${code} ${JSON.stringify(step.values)} was taken`;
  world.trace.record("advice", cause);
  await actions[code](run, { adviser, problem, step });
  // A node that has just restarted may not know of the problem yet.
  await world.timeline.sleep(noticedWithinMs);
  const matches = (each: HealthProblem) => each.code === problem.code && each.subject === problem.subject;
  await awaitEnd(run, adviser, { check: "AdviceHelps", matches, cause });
  world.coverage.count(`advice: ${code}`);
  await verifyReports(run);
  return true;
}

function isUnprobedRemote({ code, steps }: HealthProblem): boolean {
  return (
    code === "remote-unknown" || (code === "remote-failing" && steps.some((step) => step.code === "restart-with-key"))
  );
}

function namedNodes({ world }: ClaimRun, { step }: Advice, key = "nodes"): readonly SimulatedNode[] {
  const named = [step.values[key]].flat();
  return world.nodes.filter(({ id }) => named.includes(id));
}

function healRemote({ world }: ClaimRun, { problem }: Advice): void {
  world.bucket(problem.subject).heal();
}

async function addSpare(run: ClaimRun, advice: Advice): Promise<void> {
  const { spare } = run.world;
  run.world.addNode(spare);
  spare.start();
  await operate(run, advice, (service) => service.addMember(spare.id, { host: spare.id, port: 2 }));
}

async function removeNodes(run: ClaimRun, advice: Advice): Promise<void> {
  const options = { acceptLoss: false, consent: "all" } as const;
  const target = advice.step.command?.split(" ").at(-1) ?? "";
  const [, machine] = target.split("machine:");
  await operate(run, advice, (service) =>
    machine === undefined ? service.removeMember(target as NodeId, options) : service.removeMachine(machine, options),
  );
}

function operate(
  { world, outages }: ClaimRun,
  { adviser, step }: Advice,
  change: (service: Service) => Promise<unknown>,
): Promise<unknown> {
  const what = `while ${outages.describe()}, ${adviser} accepts its own advice ${JSON.stringify(step)}`;
  return retryUntilDone(world, what, () => callNode(world, adviser, change));
}
