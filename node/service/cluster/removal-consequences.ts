/**
 * Works out what a cluster gives up when an operator removes nodes. A removal cannot be cancelled, so the operator is
 * asked first.
 */

import type { NodeId } from "../../base/ids.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { stayingMembers, storingMembers } from "../../catalog/placement/members.ts";
import type { RiskCounter } from "../../maintenance/health/risk-counter.ts";
import { withoutNodes } from "../health/advice.ts";
import { forecast, type Quorums } from "../health/forecast.ts";
import { currentQuorums } from "../health/gather-facts.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consequence, consequence } from "../request/consent.ts";

export type RemovalOptions = ServiceOptions & { readonly riskCounter: Pick<RiskCounter, "shortWithout"> };

/**
 * Reports files that would have too few replicas, and machines whose failure would newly stop writes. `nodes` must be
 * members whose removal has not begun.
 * @throws {DepositoError} `no-quorum`
 */
export async function removalConsequences(
  options: RemovalOptions,
  nodes: readonly NodeId[],
): Promise<readonly Consequence[]> {
  const files = await options.riskCounter.shortWithout(nodes);
  const quorums = currentQuorums(options);
  // Before the removal, `nodes` count as running even if they are down, because they could still return.
  const before = neededMachines(withoutNodes(withRunning(quorums, nodes), []));
  const after = withoutNodes(quorums, nodes);
  const machines = neededMachines(after);
  const subject = nodes.join(", ");
  const remaining = storingMembers(after.members).length;
  return [
    // The count is 1, and not the number of files. That number grows while uploads go on, so no consent would cover it.
    ...(files > 0 ? [consequence("files-stay-short", subject, 1, { files, remaining })] : []),
    ...(machines.some((machine) => !before.includes(machine))
      ? [consequence("machines-needed", subject, machines.length, { machines })]
      : []),
  ];
}

function withRunning(quorums: Quorums, nodes: readonly NodeId[]): Quorums {
  const members = quorums.members.map((each) => (nodes.includes(each.id) ? { ...each, away: false } : each));
  return { ...quorums, members, up: [...new Set([...quorums.up, ...nodes])] };
}

/**
 * The machines of which each is needed for writes with the default replica count. Full disks count as writable here,
 * because a removal does not fill a disk at once.
 */
function neededMachines(current: Quorums): readonly string[] {
  const quorums = { ...current, writable: storingMembers(current.members).map(({ id }) => id) };
  const running = stayingMembers(quorums.members).filter(({ id }) => quorums.up.includes(id));
  return [...Map.groupBy(running, machineOf)].flatMap(([machine, members]) => {
    const gone = members.map(({ id }) => id);
    return forecast({ quorums }, gone).acceptsWrites ? [] : machine;
  });
}
