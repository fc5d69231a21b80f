/**
 * Works out what the loss of any one disk, machine or remote would cost: the files that have no readable replica
 * elsewhere, and whether the cluster or its writes would stop. A node is one disk. No file is read.
 */

import type { HolderId } from "../../maintenance/health/file-state.ts";
import { machineLayoutOf } from "../../maintenance/health/machine-layout.ts";
import type { RemoteView } from "../../maintenance/health/remote-state.ts";
import type { FilesAtStake, RiskCounter } from "../../maintenance/health/risk-counter.ts";
import { forecast, harmOfStop, type Quorums } from "./forecast.ts";
import { machineOfStore, type PeerAddressOf } from "./store-machine.ts";

/** The cost of losing one machine, one remote, or the disk of one node. */
export interface DomainCost extends FilesAtStake {
  /** The machine's or remote's name, or the node's id. */
  readonly name: string;
  readonly stopsCluster: boolean;
  /** Whether default writes would fail. They do whenever the cluster stops. */
  readonly stopsWrites: boolean;
  /** Set if it has the encryption key and no other running node does, so that the cluster would stop. */
  readonly losesKey?: boolean;
  /** Set if writes would go on, but no voter with the encryption key would remain. */
  readonly losesVoterWithKey?: boolean;
}

export interface FailureCost {
  /** False until the files have been counted. Until then, the lists cover only the majority and writes. */
  readonly isExact: boolean;
  /** How many more machines may fail, whichever they are, before the voters lack a majority. */
  readonly spareMachines: number;
  /** The machines whose loss would cost something, worst first. */
  readonly machines: readonly DomainCost[];
  readonly disks: readonly DomainCost[];
  readonly remotes: readonly DomainCost[];
}

type DomainOf = (holder: HolderId) => string;

/** A remote on no machine of the cluster is a failure domain of its own. The NUL keeps it apart from every machine's name. */
const remoteDomain: DomainOf = (id) => `\0${id}`;

export function failureCostOf(
  quorums: Quorums,
  remotes: readonly RemoteView[],
  riskCounter: Pick<RiskCounter, "filesAtStake">,
  peerAddressOf?: PeerAddressOf,
): FailureCost {
  const { machineByNode } = machineLayoutOf(quorums.members);
  const places = new Map(
    remotes.map(({ record, sharesDiskWith }) => [
      record.id,
      { machine: machineOfStore(record, quorums.members, peerAddressOf), disk: sharesDiskWith },
    ]),
  );
  const toMachine: DomainOf = (id) =>
    typeof id === "number" ? (places.get(id)?.machine ?? remoteDomain(id)) : (machineByNode.get(id) ?? "");
  const toDisk: DomainOf = (id) => (typeof id === "number" ? (places.get(id)?.disk ?? remoteDomain(id)) : id);
  const onDisks = riskCounter.filesAtStake(toDisk);
  const onMachines = riskCounter.filesAtStake(toMachine);
  return {
    isExact: onMachines !== undefined,
    spareMachines: countSpareMachines(quorums, toMachine),
    machines: costsOf(quorums, toMachine, onMachines),
    disks: costsOf(quorums, toDisk, onDisks),
    remotes: remotes
      .flatMap(({ record: { id, name } }) => {
        const atStake = onDisks?.get(remoteDomain(id));
        return atStake === undefined ? [] : [{ name, ...atStake, stopsCluster: false, stopsWrites: false }];
      })
      .sort((one, other) => other.files - one.files),
  };
}

function costsOf(
  quorums: Quorums,
  domainOf: DomainOf,
  atStake: ReadonlyMap<string, FilesAtStake> | undefined,
): readonly DomainCost[] {
  const domains = new Set(quorums.members.filter(({ state }) => state !== "lost").map(({ id }) => domainOf(id)));
  return [...domains]
    .flatMap((name) => {
      const gone = quorums.up.filter((node) => domainOf(node) === name);
      const { hasKey, servesReads, acceptsWrites } = forecast({ quorums }, gone);
      const lost = atStake?.get(name) ?? { files: 0, bytes: 0 };
      const harm = harmOfStop({ quorums }, gone, { areReadable: lost.files === 0 });
      // What is down already can cost its files, but stops nothing more.
      if (harm === undefined || (gone.length === 0 && lost.files === 0)) return [];
      return {
        name,
        ...lost,
        stopsCluster: !servesReads,
        stopsWrites: !acceptsWrites,
        ...(!hasKey && forecast({ quorums }).hasKey && { losesKey: true }),
        ...(harm === "voter-with-key" && { losesVoterWithKey: true }),
      };
    })
    .sort((one, other) => other.files - one.files || Number(other.stopsCluster) - Number(one.stopsCluster));
}

/** In the worst case, the machines with the most voters fail first. */
function countSpareMachines(quorums: Quorums, toMachine: DomainOf): number {
  const voters = quorums.configuration.voters.filter((node) => quorums.up.includes(node));
  const machines = [...Map.groupBy(voters, toMachine)]
    .sort(([, one], [, other]) => other.length - one.length)
    .map(([machine]) => machine);
  const survives = (failed: readonly string[]) =>
    forecast(
      { quorums },
      quorums.up.filter((node) => failed.includes(toMachine(node))),
    ).hasMajority;
  return machines.filter((_, at) => survives(machines.slice(0, at + 1))).length;
}
