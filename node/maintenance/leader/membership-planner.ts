/**
 * Plans the next Raft configuration change that brings Raft in line with the catalog's member list. The supervisor
 * applies one change at a time, in this order of priority:
 *
 *   new member ──► learner      learners ◄──► voters, as `role-planner.ts` chooses      removed member ──► out of Raft
 *
 * All promotions and demotions form one joint change, so one voter becomes three without being two in between.
 *
 * A node is a learner before and after it is a voter, so a node that is catching up or draining counts towards no
 * quorum.
 */
import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { seatOf, stayingMembers } from "../../catalog/placement/members.ts";
import { isJoint } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration, DesiredMembers } from "../../raft/types.ts";
import { chooseVoters, type VoterFacts } from "./role-planner.ts";

/** The configuration to request next, or undefined if none is needed or a change is unsafe right now. */
export function planMembershipChange(
  members: readonly MemberRecord[],
  current: Configuration,
  nodes: Omit<VoterFacts, "voters">,
): DesiredMembers | undefined {
  if (isJoint(current)) return undefined;
  const { voters, learners } = current;
  const joining = idsOf(stayingMembers(members)).filter((node) => seatOf(node, current) === "none");
  if (joining.length > 0) return { voters, learners: [...learners, ...joining] };

  const wanted = safeVoters(members, { ...nodes, voters });
  const promoted = wanted.filter((node) => !voters.includes(node));
  const demoted = voters.filter((node) => !wanted.includes(node));
  if (promoted.length + demoted.length > 0)
    return {
      voters: [...voters.filter((node) => wanted.includes(node)), ...promoted],
      learners: [...learners.filter((node) => !wanted.includes(node)), ...demoted],
    };

  const removed = learners.filter((node) => !idsOf(members).includes(node));
  if (removed.length > 0) return { voters, learners: learners.filter((node) => !removed.includes(node)) };
  return undefined;
}

/** The chosen voters, or the present ones while a change has to wait. */
function safeVoters(members: readonly MemberRecord[], facts: VoterFacts): readonly NodeId[] {
  const chosen = chooseVoters(members, facts);
  // A configuration whose active voters are not a quorum would stall the cluster in the middle of the change.
  if (chosen.length === 0 || !isQuorum({ voters: chosen, outgoing: [] }, facts.isActive)) return facts.voters;
  if (chosen.length >= facts.voters.length) return chosen;
  // Do not shrink while an automatic node that can take over a vote is catching up. It either does, or is marked away.
  const automatic = idsOf(members.filter(({ isAutomatic }) => isAutomatic));
  const isCaughtUp = (node: NodeId) => automatic.includes(node) || facts.isCaughtUp(node);
  return chooseVoters(members, { ...facts, isCaughtUp }).length > chosen.length ? facts.voters : chosen;
}

function idsOf(members: readonly MemberRecord[]): readonly NodeId[] {
  return members.map(({ id }) => id);
}
