/** Tells on which machine a node runs. Failure domains nest: a zone has machines, and a machine has a node per disk. */

import { isLoopback } from "../../base/addresses.ts";
import type { MemberInfo } from "../model/types.ts";

/** The machine of the nodes that declare none and listen on a loopback address. */
export const localMachine = "localhost";

/** The declared machine, or else the host of the peer address. All loopback addresses are one machine. */
export function machineOf({ machine, peer }: Pick<MemberInfo, "machine" | "peer">): string {
  return machine ?? (isLoopback(peer.host) ? localMachine : peer.host);
}

export function hasSeveralMachines(members: readonly Pick<MemberInfo, "machine" | "peer">[]): boolean {
  return new Set(members.map(machineOf)).size > 1;
}
