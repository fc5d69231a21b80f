/**
 * The steps that change the nodes, each with the facts as they would be after it. A problem offers a step only if the
 * forecast for those facts no longer has the problem.
 */

import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { initialRole, isStaying, nodesInTransition, storingMembers } from "../../catalog/placement/members.ts";
import { votersAfterChange } from "../../maintenance/leader/role-planner.ts";
import type { Facts } from "./facts.ts";
import { type Forecast, forecast, type Quorums } from "./forecast.ts";
import type { Step } from "./problems/types.ts";

export interface Plan {
  readonly step: Step;
  /** As they would be after the step. */
  readonly quorums: Quorums;
}

/** The steps of the plans that reach the goal. An undefined plan is one that the cluster would refuse. */
export function stepsThatReach(goal: keyof Forecast, plans: readonly (Plan | undefined)[]): readonly Step[] {
  return plans.flatMap((plan) => (plan !== undefined && forecast(plan)[goal] ? plan.step : []));
}

/** A node whose disk was full when it stopped returns with a full disk. */
export function startNodes(facts: Facts, nodes: readonly NodeId[]): Plan {
  const quorums = { ...facts.quorums, up: [...facts.quorums.up, ...nodes] };
  return {
    step: { code: "start-nodes", values: { nodes }, reversible: true },
    quorums: withWritable(quorums, notFull(facts, nodes)),
  };
}

export function freeSpace({ quorums }: Pick<Facts, "quorums">, nodes: readonly NodeId[]): Plan {
  return { step: { code: "free-space", values: { nodes }, reversible: true }, quorums: withWritable(quorums, nodes) };
}

export function startAndFreeSpace(facts: Facts, nodes: readonly NodeId[], full: readonly NodeId[]): Plan {
  const { quorums } = freeSpace(startNodes(facts, nodes), full);
  return { step: { code: "start-and-free-space", values: { nodes, full }, reversible: true }, quorums };
}

/** A drained node takes no new replicas, so a write no longer needs it. */
export function drainNode({ quorums }: Facts, node: NodeId): Plan | undefined {
  const members = quorums.members.map(
    (each): MemberRecord => (each.id === node ? { ...each, state: "draining" } : each),
  );
  if (storingMembers(members).length === 0) return undefined;
  return {
    step: { code: "drain-node", values: { nodes: [node] }, command: `deposito node drain ${node}`, reversible: true },
    quorums: { ...quorums, members },
  };
}

export function cancelDrain(facts: Facts, node: NodeId): Plan {
  const members = facts.quorums.members.map(
    (each): MemberRecord => (each.id === node ? { ...each, state: "member" } : each),
  );
  const command = `deposito node drain ${node} --cancel`;
  return {
    step: { code: "cancel-drain", values: { nodes: [node] }, command, reversible: true },
    quorums: withWritable({ ...facts.quorums, members }, notFull(facts, [node])),
  };
}

/** More members can raise the default replica count, so one new node is not always enough. */
export function addNodes({ quorums }: Facts, count: number): Plan | undefined {
  const [model] = storingMembers(quorums.members);
  if (model === undefined || !forecast({ quorums }).hasMajority) return undefined;
  // No real node has such an id.
  const ids = Array.from({ length: count }, (_, at) => `+${at}` as NodeId);
  const added = ids.map((id) => ({
    ...model,
    ...initialRole("auto"),
    id,
    machine: id,
    away: false,
    isStarting: undefined,
  }));
  return {
    step: { code: "add-nodes", values: { count }, command: "deposito invite", reversible: true },
    quorums: withWritable({ ...quorums, members: [...quorums.members, ...added], up: [...quorums.up, ...ids] }, ids),
  };
}

/** Removes a member that is down, together with the others of its machine if they are all down. */
export function removeNodes({ quorums }: Pick<Facts, "quorums">, member: MemberRecord): Plan | undefined {
  const { configuration, up } = quorums;
  const down = quorums.members.filter((each) => machineOf(each) === machineOf(member) && !up.includes(each.id));
  const machine = machineArgument(quorums.members, down);
  const nodes = machine === undefined ? [member.id] : down.map(({ id }) => id);
  const after = withoutNodes(quorums, nodes);
  const { members } = after;
  const changing = nodesInTransition(quorums.members, configuration);
  const isBusy = members.some((each) => changing.includes(each.id) && !(each.isAutomatic && isStaying(each)));
  if (isBusy || storingMembers(members).length === 0 || !forecast({ quorums }).hasMajority) return undefined;
  const command = `deposito node remove ${machine ?? member.id}`;
  return { step: { code: "remove-nodes", values: { nodes }, command, reversible: false }, quorums: after };
}

/** The facts once these nodes have left, and the leader has chosen the voters. */
export function withoutNodes(quorums: Quorums, nodes: readonly NodeId[]): Quorums {
  const members = quorums.members.filter(({ id }) => !nodes.includes(id));
  const up = quorums.up.filter((node) => !nodes.includes(node));
  const voters = votersAfterChange(members, quorums.configuration.voters, (node) => up.includes(node));
  return { ...quorums, members, up, configuration: { ...quorums.configuration, voters, outgoing: [] } };
}

/** Adds a node first, so that the cluster does not shrink. */
export function replaceNodes(facts: Facts, member: MemberRecord): Plan | undefined {
  const grown = addNodes(facts, 1);
  const removal = grown && removeNodes({ ...facts, quorums: grown.quorums }, member);
  return removal && { ...removal, step: { ...removal.step, code: "replace-nodes" } };
}

/** How `deposito node remove` names these nodes of one machine at once, if they are several and all that it has. */
export function machineArgument(members: readonly MemberRecord[], nodes: readonly MemberRecord[]): string | undefined {
  const [machine = ""] = nodes.map(machineOf);
  const isWhole = members.every((member) => machineOf(member) !== machine || nodes.includes(member));
  const needsNoQuotes = /^[\w.:-]+$/.test(machine);
  return isWhole && needsNoQuotes && nodes.length > 1 ? `machine:${machine}` : undefined;
}

function notFull(facts: Facts, nodes: readonly NodeId[]): readonly NodeId[] {
  return nodes.filter((node) => !facts.lowSpace.full.includes(node));
}

function withWritable(quorums: Quorums, nodes: readonly NodeId[]): Quorums {
  const storing = storingMembers(quorums.members).map(({ id }) => id);
  return { ...quorums, writable: storing.filter((node) => quorums.writable.includes(node) || nodes.includes(node)) };
}
