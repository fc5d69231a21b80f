/**
 * The next step by which consensus follows the members of the catalog; one thing at a time, in this order:
 *
 *   no seat yet ──► learner        leaving voter ──► learner        learner ──► voter        no member ──► no seat
 *
 * A node is a learner before it votes, and again after: one that catches up, or hands its replicas on, is counted nowhere.
 */
import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { seatOf, stayingMembers, wantedSeat } from "../../catalog/placement/members.ts";
import { isJoint, membersOf } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration, DesiredMembers } from "../../raft/types.ts";

/** What to ask consensus for now; undefined when it is as it shall be, or must not be changed at this moment. */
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

/** A change that the nodes that answer could not decide would stop the group in the middle of it. */
function ifQuorumActive(wanted: DesiredMembers, isActive: (node: NodeId) => boolean): DesiredMembers | undefined {
  return isQuorum({ voters: wanted.voters, outgoing: [] }, isActive) ? wanted : undefined;
}

function idsOf(members: readonly MemberRecord[]): readonly NodeId[] {
  return members.map(({ id }) => id);
}
