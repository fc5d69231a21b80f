/** The problems of nodes that are down, slow, or on their way out. */

import type { NodeId } from "../../../base/ids.ts";
import type { MemberRecord } from "../../../catalog/model/types.ts";
import { isStaying } from "../../../catalog/placement/members.ts";
import { findSlowNodes } from "../../../maintenance/health/slow-nodes.ts";
import { removeNodes, replaceNodes, startNodes, stepsThatReach } from "../advice.ts";
import type { Facts, NodeFacts } from "../facts.ts";
import { defaultCount } from "../forecast.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

export const nodeProblems = problemSource(
  ["node-down", "node-slow", "node-unlisted", "node-replaced", "node-leaving", "node-draining"],
  (facts) => [
    ...facts.nodes.filter(({ member, state }) => isStaying(member) && state !== "up").map((node) => down(facts, node)),
    ...slow(facts),
    ...unlisted(facts),
    ...replaced(facts),
    ...facts.nodes.filter(({ member }) => member.state !== "member").map(emptying),
  ],
);

/** The nodes that are down, except those at whose address something else runs now. */
export function startableNodes({ nodes, peerList }: Facts): readonly NodeId[] {
  const stopped = nodes.filter(({ state }) => state !== "up").map(({ member }) => member.id);
  const alerts = nodes.flatMap(({ state, status }) => (state === "up" ? (status?.alerts ?? []) : []));
  const blank = alerts.flatMap((alert) => (alert.code === "voters-blank" ? alert.nodes : []));
  return stopped.filter((id) => !blank.includes(id) && peerList.replaced.every(({ node }) => node !== id));
}

/** Clients do not see the irreversible steps: those are removals, which may reveal the name of a machine. */
export function stepsForClients(steps: readonly Step[]): readonly Step[] {
  return steps.filter(({ reversible }) => reversible);
}

function down(facts: Facts, { member, lastSeenWallMs }: NodeFacts): Finding<"node-down"> {
  const { id } = member;
  const steps = startableNodes(facts).includes(id)
    ? [startNodes(facts, [id]).step, ...stepsToRetire(facts, member)]
    : [];
  const about = { subject: id, sinceMs: lastSeenWallMs, values: { node: id } };
  return { code: "node-down", severity: "warning", ...about, steps, forClients: { steps: stepsForClients(steps) } };
}

/** A plain removal is advised only if the cluster keeps its number of voters and of replicas. */
function stepsToRetire(facts: Facts, member: MemberRecord): readonly Step[] {
  if (!member.away || mayHaveOnlyReplicas(facts, member)) return [];
  const removal = removeNodes(facts, member);
  const isSpare =
    removal !== undefined &&
    defaultCount(removal.quorums) === defaultCount(facts.quorums) &&
    removal.quorums.configuration.voters.length >= facts.quorums.configuration.voters.length;
  return stepsThatReach("acceptsWrites", [isSpare ? removal : replaceNodes(facts, member)]);
}

/** The removal of such a node would wait for its return. */
function mayHaveOnlyReplicas({ failureCost }: Facts, { id }: MemberRecord): boolean {
  return !failureCost.isExact || failureCost.disks.some(({ name, files }) => name === id && files > 0);
}

function slow({ nodes }: Facts): readonly Finding<"node-slow">[] {
  const up = nodes.flatMap(({ state, status }) => (state === "up" ? (status ?? []) : []));
  return findSlowNodes(up).map(({ node, seenBy, kinds }) => ({
    code: "node-slow",
    severity: "warning",
    subject: node,
    values: { node, seenBy, kinds },
    steps: [{ code: "check-slow-node", values: { node, kinds }, reversible: true }],
    forClients: true,
  }));
}

function unlisted(facts: Facts): readonly Finding<"node-unlisted">[] {
  return facts.peerList.unlisted.map(({ member, host }) => ({
    code: "node-unlisted",
    severity: "warning",
    subject: member.id,
    values: { node: member.id, host },
    steps: [
      { code: "list-and-start", values: { nodes: [member.id], host }, reversible: true },
      ...(mayHaveOnlyReplicas(facts, member) ? [] : stepsThatReach("acceptsWrites", [removeNodes(facts, member)])),
    ],
    forClients: false,
  }));
}

function replaced({ peerList }: Facts): readonly Finding<"node-replaced">[] {
  return peerList.replaced
    .filter(({ hasOnlyReplicas }) => hasOnlyReplicas)
    .map(({ node, successor, host }) => ({
      code: "node-replaced",
      severity: "warning",
      subject: node,
      values: { node, successor, host },
      steps: [
        { code: "start-with-previous-disk", values: { nodes: [node], host }, reversible: true },
        {
          code: "give-up-nodes",
          values: { nodes: [node] },
          command: `deposito node remove ${node} --accept-data-loss`,
          reversible: false,
        },
      ],
      forClients: false,
    }));
}

function emptying({ member, replicas }: NodeFacts): Finding<"node-draining" | "node-leaving"> {
  const code = member.state === "draining" ? "node-draining" : "node-leaving";
  const values = { node: member.id, replicas: replicas.present };
  return { code, severity: "info", subject: member.id, values, steps: [], forClients: true };
}
