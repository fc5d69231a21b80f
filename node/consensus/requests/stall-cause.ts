/** Explains why a change or a read is not confirmed in time, in terms of what the operator can act on. */

import type { NodeId } from "../../base/ids.ts";
import type { MemberInfo } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { isVoter } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration } from "../../raft/types.ts";

export interface StallFacts {
  readonly members: readonly Pick<MemberInfo, "id" | "machine" | "peer">[];
  readonly configuration: Configuration;
  readonly isUp: (node: NodeId) => boolean;
  /** The members in whose place something runs with an empty disk. */
  readonly blankNodes: readonly NodeId[];
}

/**
 * The likely cause and the next step. The operator of a single machine has set up disks, not voters. No machine is
 * named, because clients see the text.
 */
export function stallCause({ members, configuration, isUp, blankNodes }: StallFacts): string {
  const isOneMachine = new Set(members.map(machineOf)).size === 1;
  if (isQuorum(configuration, isUp))
    return isOneMachine
      ? "this machine's disk or processor is too busy; if that persists, lower the load or use a faster disk"
      : "enough nodes are up, but they are electing a leader, or a disk or link is too slow; if that persists, deposito status shows the leader and each node's lag";
  const down = members.map(({ id }) => id).filter((node) => isVoter(configuration, node) && !isUp(node));
  const blank = down.filter((node) => blankNodes.includes(node));
  if (blank.length > 0)
    return `${blank.join(", ")} came back empty, so the voters lack a majority; mount the previous disks. If those are gone, deposito status shows the next step`;
  const silent = `${down.join(", ")} ${down.length === 1 ? "does" : "do"} not respond`;
  return isOneMachine
    ? `${silent} on this machine; its log says whether a disk has failed or a process has stopped`
    : `${silent}, so the voters lack a majority; start what is down, or check the network`;
}
