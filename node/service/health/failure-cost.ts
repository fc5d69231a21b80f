/**
 * Works out what the loss of any one disk, machine or remote would cost: the files that have no readable replica
 * elsewhere, and whether the remaining voters would lack a majority. A node is one disk. No file is read.
 */

import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import type { HolderId } from "../../maintenance/health/file-state.ts";
import { machineLayoutOf } from "../../maintenance/health/machine-layout.ts";
import type { RemoteView } from "../../maintenance/health/remote-state.ts";
import type { FilesAtStake, RiskCounter } from "../../maintenance/health/risk-counter.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration } from "../../raft/types.ts";

/** The cost of losing one machine, one remote, or the disk of one node. */
export interface DomainCost extends FilesAtStake {
  /** The machine's or remote's name, or the node's id. */
  readonly name: string;
  readonly stopsCluster: boolean;
}

export interface FailureCost {
  /** False until the files have been counted. Until then, the lists cover only the quorum. */
  readonly isExact: boolean;
  /** How many more machines may fail, whichever they are, before the voters lack a majority. */
  readonly spareMachines: number;
  /** The machines whose loss would cost something, worst first. */
  readonly machines: readonly DomainCost[];
  readonly disks: readonly DomainCost[];
  readonly remotes: readonly DomainCost[];
}

export interface VoterView {
  readonly members: readonly MemberRecord[];
  readonly configuration: Configuration;
  readonly isUp: (node: NodeId) => boolean;
}

type DomainOf = (holder: HolderId) => string;

/** A remote is a failure domain of its own. The NUL keeps it apart from every machine's name. */
const remoteDomain: DomainOf = (id) => `\0${id}`;

export function failureCostOf(
  view: VoterView,
  remotes: readonly RemoteView[],
  riskCounter: Pick<RiskCounter, "filesAtStake">,
): FailureCost {
  const { machineByNode } = machineLayoutOf(view.members);
  const toMachine: DomainOf = (id) => (typeof id === "number" ? remoteDomain(id) : (machineByNode.get(id) ?? ""));
  const toDisk: DomainOf = (id) => (typeof id === "number" ? remoteDomain(id) : id);
  const onMachines = riskCounter.filesAtStake(toMachine);
  return {
    isExact: onMachines !== undefined,
    spareMachines: countSpareMachines(view, toMachine),
    machines: costsOf(view, toMachine, onMachines),
    disks: costsOf(view, toDisk, riskCounter.filesAtStake(toDisk)),
    remotes: remotes
      .flatMap(({ record: { id, name } }) => {
        const atStake = onMachines?.get(remoteDomain(id));
        return atStake === undefined ? [] : [{ name, ...atStake, stopsCluster: false }];
      })
      .sort((one, other) => other.files - one.files),
  };
}

function costsOf(
  view: VoterView,
  domainOf: DomainOf,
  atStake: ReadonlyMap<string, FilesAtStake> | undefined,
): readonly DomainCost[] {
  const domains = new Set(view.members.filter(({ state }) => state !== "lost").map(({ id }) => domainOf(id)));
  return [...domains]
    .map((name) => ({
      name,
      ...(atStake?.get(name) ?? { files: 0, bytes: 0 }),
      stopsCluster: !survives(view, domainOf, [name]),
    }))
    .filter(({ files, stopsCluster }) => files > 0 || stopsCluster)
    .sort((one, other) => other.files - one.files || Number(other.stopsCluster) - Number(one.stopsCluster));
}

/** In the worst case, the machines with the most voters fail first. */
function countSpareMachines(view: VoterView, toMachine: DomainOf): number {
  const machines = [...Map.groupBy(view.configuration.voters.filter(view.isUp), toMachine)]
    .sort(([, one], [, other]) => other.length - one.length)
    .map(([machine]) => machine);
  return machines.filter((_, at) => survives(view, toMachine, machines.slice(0, at + 1))).length;
}

function survives({ configuration, isUp }: VoterView, domainOf: DomainOf, failed: readonly string[]): boolean {
  return isQuorum(configuration, (node) => isUp(node) && !failed.includes(domainOf(node)));
}
