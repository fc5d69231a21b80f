/** Which members share a machine, in the form that judging the health of many files needs. */

import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { storingMembers } from "../../catalog/placement/members.ts";

export interface MachineLayout {
  readonly machineByNode: ReadonlyMap<NodeId, string>;
  /** The number of machines that store replicas, whether or not they are reachable. */
  readonly storingMachines: number;
  /** Whether a file can have all its replicas and still be on too few machines. */
  readonly allowsColocation: boolean;
}

/** The catalog returns the same list until the members change. */
const layouts = new WeakMap<readonly MemberRecord[], MachineLayout>();

export function machineLayoutOf(members: readonly MemberRecord[]): MachineLayout {
  const known = layouts.get(members);
  if (known !== undefined) return known;
  const storingMachines = countMachines(storingMembers(members));
  const layout = {
    machineByNode: new Map(members.map((member) => [member.id, machineOf(member)])),
    storingMachines,
    allowsColocation: storingMachines > 1 && countMachines(members) < members.length,
  };
  layouts.set(members, layout);
  return layout;
}

export function countMachines(members: readonly MemberRecord[]): number {
  return new Set(members.map(machineOf)).size;
}
