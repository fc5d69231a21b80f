/**
 * Decides the commands that change the catalog's list of cluster members: adding, draining and removing a node, and
 * marking a node as away. The Raft configuration is only read here, to detect changes that are still in progress.
 */

import { type NodeId, staged } from "../../base/ids.ts";
import { isVoter } from "../../raft/configuration.ts";
import type { Command } from "../commands/command-types.ts";
import { hasFeature } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import type { DecisionContext, MemberRecord, Outcome } from "../model/types.ts";
import { isStaying, memberInEpoch, nodesInTransition, stayingMembers, storingMembers } from "../placement/members.ts";
import type { Draft } from "../tables/draft.ts";
import { readCluster, readMembers, readTask } from "../tables/read-rows.ts";

/**
 * Adds a node, which first catches up with the log, whatever its role. An earlier incarnation with the same id must be
 * removed first.
 */
export function decideAddMember(
  draft: Draft,
  { index, configuration }: DecisionContext,
  { member: info }: Extract<Command, { type: "add-member" }>,
): Outcome {
  const { members, level } = readCluster(draft);
  const known = members.find(({ id }) => id === info.id);
  if (known !== undefined && isStaying(known))
    return refuse("already-a-member", alreadyMemberMessage(known, info.incarnation));
  // A removal in progress may be waiting for the free space that the new node brings.
  const isBlocking = (node: NodeId) =>
    !hasFeature(level, "addDuringRemoval") || node === info.id || isStayingNode(members, node);
  const busy = refuseWhileBusy(members, nodesInTransition(members, configuration).filter(isBlocking));
  if (busy !== undefined) return busy;
  const added: MemberRecord = { ...info, state: "member", away: false, life: index, collectionFence: staged(0) };
  draft.putMembers([...members, added].sort((a, b) => (a.id < b.id ? -1 : 1)));
  return { type: "done" };
}

function alreadyMemberMessage({ id, incarnation }: MemberRecord, other: MemberRecord["incarnation"]): string {
  if (incarnation === other) return `node ${id} is already a member: there is nothing to do`;
  return `node ${id} is a member with another data directory: remove it first, then add it again`;
}

/**
 * Starts the removal of a node at an operator's request. If the node is still being added, this cancels the addition.
 */
export function decideRemoveMember(
  draft: Draft,
  { configuration }: DecisionContext,
  { node, acceptLoss }: Extract<Command, { type: "remove-member" }>,
): Outcome {
  const { members, level } = readCluster(draft);
  const member = members.find(({ id }) => id === node);
  if (member === undefined) return refuse("node-not-found", `there is no node ${node} in the cluster`);
  const state = acceptLoss || member.state === "lost" ? "lost" : "leaving";
  if (member.state === state) return { type: "done" };
  const isLastVoter = !stayingMembers(members).some(({ id, role }) => role === "voter" && id !== node);
  if (isLastVoter) return refuse("last-voter", `node ${node} is the last voter: add another one first`);
  if (!hasOtherStoringMember(members, node)) return refuseLastStoring(node);
  const inTransition = nodesInTransition(members, configuration);
  // A node that never finishes joining must not block the next membership change.
  const isAbandonedJoin = hasFeature(level, "addDuringRemoval") && isStaying(member) && inTransition.includes(node);
  const busy = refuseWhileBusy(members, isAbandonedJoin ? [] : inTransition.filter((other) => other !== node));
  if (busy !== undefined) return busy;
  draft.changeMember(members, member, { state });
  return { type: "done" };
}

/**
 * Starts or cancels the drain of a node. The Raft configuration does not change, so other membership changes may be in
 * progress.
 */
export function decideDrainMember(
  draft: Draft,
  { node, life, cancel }: Extract<Command, { type: "drain-member" }>,
): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, life);
  if (member === undefined) return refuse("node-not-found", `there is no node ${node} in the cluster`);
  if (!isStaying(member)) return refuse("node-busy", `node ${node} is being removed`);
  if (!cancel && !hasOtherStoringMember(members, node)) return refuseLastStoring(node);
  draft.changeMember(members, member, { state: cancel ? "member" : "draining" });
  return { type: "done" };
}

/** Records whether a node is away. Ignored if the command names a membership epoch that has ended. */
export function decideNoteAway(draft: Draft, { node, life, away }: Extract<Command, { type: "note-away" }>): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, life);
  if (member !== undefined) draft.changeMember(members, member, { away });
  return { type: "done" };
}

/** Whether a member other than `node` accepts replicas. Every file needs at least one such member. */
function hasOtherStoringMember(members: readonly MemberRecord[], node: NodeId): boolean {
  return storingMembers(members).some(({ id }) => id !== node);
}

function refuseLastStoring(node: NodeId): Outcome {
  return refuse("node-busy", `no node other than ${node} accepts replicas: first add a node, or cancel a drain`);
}

/** Refuses a membership change while any of `others` is being added or removed. */
function refuseWhileBusy(members: readonly MemberRecord[], others: readonly NodeId[]): Outcome | undefined {
  if (others.length === 0) return undefined;
  const reasons = others.map((node) => `node ${node} is being ${isStayingNode(members, node) ? "added" : "removed"}`);
  return refuse("node-busy", `${reasons.join(", ")}: wait until GET /v1/cluster shows that the change is complete`);
}

function isStayingNode(members: readonly MemberRecord[], node: NodeId): boolean {
  return stayingMembers(members).some(({ id }) => id === node);
}

/** Removes the pending deletions of a leaving node that will never report them as done. */
export function decideForgetReplicas(
  draft: Draft,
  { node, life, blobIds }: Extract<Command, { type: "forget-replicas" }>,
): Outcome {
  const member = memberInEpoch(readMembers(draft), node, life);
  if (member === undefined || isStaying(member)) return { type: "done" };
  for (const blobId of blobIds) {
    const task = readTask(draft, node, blobId);
    if (task?.state === "doomed") draft.removeTask(task);
  }
  return { type: "done" };
}

/** Completes the removal of a node once the node is not a Raft voter. */
export function decideForgetMember(
  draft: Draft,
  { configuration }: DecisionContext,
  { node, life }: Extract<Command, { type: "forget-member" }>,
): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, life);
  if (member === undefined) return { type: "done" };
  if (isStaying(member) || isVoter(configuration, node))
    return refuse("node-busy", `node ${node} is still a voter, or is not being removed`);
  draft.putMembers(members.filter(({ id }) => id !== node));
  draft.putLastReport(node, undefined);
  return { type: "done" };
}
