/** Says why default writes fail and what to do about it, for the console and the command line. */

import type { ClusterStatusJson } from "../wire.ts";

const en = {
  cause: (needed: number, usable: number) =>
    `Writes fail: a new file needs ${needed === 1 ? "1 running node" : `${needed} running nodes`} with free space, and the cluster has ${usable}.`,
  start: (nodes: readonly string[]) =>
    `Start ${nodes.join(", ")}, or remove a node that will not return: deposito node remove ${nodes[0]}`,
  makeSpace: "Free up space or add a node.",
};
export type FailingWritesLabels = typeof en;

const pt: FailingWritesLabels = {
  cause: (needed, usable) =>
    `As gravações falham: um arquivo novo precisa de ${needed === 1 ? "1 nó ativo" : `${needed} nós ativos`} com espaço livre, e o cluster tem ${usable}.`,
  start: (nodes) => `Inicie ${nodes.join(", ")}, ou remova um nó que não voltará: deposito node remove ${nodes[0]}`,
  makeSpace: "Libere espaço ou adicione um nó.",
};

export const failingWritesLabels = { en, pt };

/** Undefined if writes succeed, or if the majority is missing: that is reported by itself, and bars a removal. */
export function failingWritesText(
  { writes, nodes }: Pick<ClusterStatusJson, "writes" | "nodes">,
  labels: FailingWritesLabels,
): string | undefined {
  if (writes?.blockedBy !== "nodes") return undefined;
  const storing = nodes.filter(({ condition }) => !["draining", "leaving", "lost"].includes(condition));
  const down = storing.filter(({ state }) => state !== "up").map(({ id }) => id);
  const hasFullNodes = storing.length - down.length > writes.usableNodes;
  return [
    labels.cause(writes.neededNodes, writes.usableNodes),
    ...(hasFullNodes ? [labels.makeSpace] : []),
    ...(down.length > 0 ? [labels.start(down)] : []),
  ].join(" ");
}
