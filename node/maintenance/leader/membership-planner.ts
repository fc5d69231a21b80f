/**
 * Plans the next Raft configuration change that brings Raft in line with the catalog's member list. The supervisor
 * applies one change at a time, in this order of priority:
 *
 *   new member ──► learner      leaving voter ──► learner      learner ──► voter      removed member ──► out of Raft
 *
 * A node is a learner before and after it is a voter, so a node that is catching up or draining counts towards no
 * quorum.
 */
import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { seatOf, stayingMembers, wantedSeat } from "../../catalog/placement/members.ts";
import { isJoint, membersOf } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration, DesiredMembers } from "../../raft/types.ts";

/** The configuration to request next, or undefined if none is needed or a change is unsafe right now. */
export function planMembershipChange(
  members: readonly MemberRecord[],
  current: Configuration,
  isActive: (node: NodeId) => boolean,
): DesiredMembers | undefined {
  if (isJoint(current)) return undefined;
  const { voters, learners } = current;
  const staying = stayingMembers(members);
  const isWantedVoter = (node: NodeId) =>
    staying.some((member) => member.id === node && wantedSeat(member) === "voter");

  const joining = idsOf(staying).filter((node) => seatOf(node, current) === "none");
  if (joining.length > 0) return { voters, learners: [...learners, ...joining] };

  const demoted = voters.filter((node) => !isWantedVoter(node));
  const remaining = voters.filter(isWantedVoter);
  if (demoted.length > 0 && remaining.length > 0)
    return ifQuorumActive({ voters: remaining, learners: [...learners, ...demoted] }, isActive);
  const [promoted] = learners.filter(isWantedVoter);
  if (promoted !== undefined) {
    const rest = learners.filter((node) => node !== promoted);
    return ifQuorumActive({ voters: [...voters, promoted], learners: rest }, isActive);
  }
  const removed = membersOf(current).filter((node) => !idsOf(members).includes(node));
  if (removed.length > 0) return { voters, learners: learners.filter((node) => !removed.includes(node)) };
  return undefined;
}

/** A configuration whose active voters are not a quorum would stall the cluster in the middle of the change. */
function ifQuorumActive(wanted: DesiredMembers, isActive: (node: NodeId) => boolean): DesiredMembers | undefined {
  return isQuorum({ voters: wanted.voters, outgoing: [] }, isActive) ? wanted : undefined;
}

function idsOf(members: readonly MemberRecord[]): readonly NodeId[] {
  return members.map(({ id }) => id);
}
