/**
 * The names under which a caller sees the cluster's machines. A machine's name is usually its address on the peer
 * network, which only operators may learn.
 */

import type { MemberInfo } from "../../../../catalog/model/types.ts";
import { localMachine, machineOf } from "../../../../catalog/placement/machines.ts";
import type { NodeEndpoint } from "../../../../service/cluster/node-endpoint.ts";
import type { Grant } from "../../../../service/request/grant.ts";

/**
 * Returns a function from a machine to its visible name. An operator (no grant) sees every name. A client sees the
 * names if it already knows them all as hosts of the API, and otherwise `machine-1`, `machine-2` and so on.
 */
export function machineNamer(
  members: readonly MemberInfo[],
  endpoints: readonly NodeEndpoint[],
  grant: Grant | undefined,
): (machine: string) => string {
  if (grant === undefined) return (machine) => machine;
  const known = new Set([localMachine, ...members.map((member) => endpointOf(member, endpoints).api.host)]);
  const machines = [...new Set(members.map(machineOf))];
  // Numbering all machines or none keeps a number from colliding with a real name.
  if (machines.every((machine) => known.has(machine))) return (machine) => machine;
  return (machine) => `machine-${machines.indexOf(machine) + 1}`;
}

/** Falls back to the member's recorded address: a member that just joined or left may be missing from `endpoints`. */
export function endpointOf({ id, api }: MemberInfo, endpoints: readonly NodeEndpoint[]): Omit<NodeEndpoint, "id"> {
  return endpoints.find((endpoint) => endpoint.id === id) ?? { api, isSecure: false };
}
