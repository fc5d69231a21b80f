/**
 * Decides the commands that change the catalog's list of cluster members: adding, changing, draining and removing a
 * node, and marking a node as away. The Raft configuration is only read here: to detect changes that are still in
 * progress, and to record the roles of automatic members.
 */

import { type NodeId, writeSequence } from "../../base/ids.ts";
import { isVoter } from "../../raft/configuration.ts";
import type { Configuration } from "../../raft/types.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { hasFeature } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import type { ClusterState, DecisionContext, MemberRecord, Outcome } from "../model/types.ts";
import {
  isStaying,
  mayVote,
  memberInEpoch,
  nodesInTransition,
  stayingMembers,
  storingMembers,
  withSettings,
} from "../placement/members.ts";
import { readRemoteByName } from "../remotes/read-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { readCluster, readMembers, readTask } from "../tables/read-rows.ts";

/**
 * Adds a node, which first catches up with the log, whatever its role. An earlier incarnation with the same id must be
 * removed first.
 */
export function decideAddMember(
  draft: Draft,
  { index, configuration }: DecisionContext,
  { member: info }: CommandOf<"add-member">,
): Outcome {
  const { members, level } = readCluster(draft);
  const known = members.find(({ id }) => id === info.id);
  if (known !== undefined && isStaying(known))
    return refuse("already-a-member", alreadyMemberMessage(known, info.incarnation));
  if (readRemoteByName(draft, info.id) !== undefined)
    return refuse("already-a-member", `a remote is named ${info.id}: give the node another id`);
  // A removal in progress may be waiting for the free space that the new node brings. An automatic node does not change
  // the voters by joining, and may be the one that another change needs.
  const isBlocking = (node: NodeId) =>
    !hasFeature(level, "addDuringRemoval") || node === info.id || (isStayingNode(members, node) && !info.isAutomatic);
  const busy = refuseWhileBusy({ members, level }, nodesInTransition(members, configuration).filter(isBlocking));
  if (busy !== undefined) return busy;
  const added: MemberRecord = {
    ...info,
    state: "member",
    away: false,
    membershipEpoch: index,
    collectionFence: writeSequence(0),
  };
  draft.putMembers([...members, added].sort((a, b) => (a.id < b.id ? -1 : 1)));
  return { type: "done" };
}

function alreadyMemberMessage({ id, incarnation }: MemberRecord, other: MemberRecord["incarnation"]): string {
  if (incarnation === other) return `node ${id} is already a member: there is nothing to do`;
  return `node ${id} is a member with another data directory: remove it first, then add it again`;
}

/**
 * Starts the removal of one or more nodes at an operator's request. If a node is still being added, this cancels the
 * addition.
 */
export function decideRemoveMember(
  draft: Draft,
  { configuration }: DecisionContext,
  { node, others = [], acceptLoss }: CommandOf<"remove-member">,
): Outcome {
  const { members, level } = readCluster(draft);
  // Some of the nodes may have finished an earlier removal since the command was proposed.
  const named = members.filter(({ id }) => id === node || others.includes(id));
  if (named.length === 0) return refuse("node-not-found", `there is no node ${node} in the cluster`);
  const stateOf = ({ state }: MemberRecord) => (acceptLoss || state === "lost" ? "lost" : "leaving");
  if (named.every((member) => member.state === stateOf(member))) return { type: "done" };
  const refusal = refuseRemoval({ members, level }, configuration, [node, ...others]);
  if (refusal !== undefined) return refusal;
  draft.putMembers(members.map((member) => (named.includes(member) ? { ...member, state: stateOf(member) } : member)));
  return { type: "done" };
}

/** Refuses a removal that the cluster cannot begin now. At least one of `requested` is a member. */
export function refuseRemoval(
  { members, level }: Pick<ClusterState, "members" | "level">,
  configuration: Configuration,
  requested: readonly NodeId[],
): Outcome | undefined {
  const named = members.filter(({ id }) => requested.includes(id));
  const nodes = named.map(({ id }) => id);
  if (!hasOtherPossibleVoter(members, nodes)) return refuseLastVoter(nodes);
  if (!hasOtherStoringMember(members, nodes)) return refuseLastStoring(nodes);
  const inTransition = nodesInTransition(members, configuration);
  // A node that never finishes joining must not block the next membership change.
  const isAbandonedJoin =
    hasFeature(level, "addDuringRemoval") &&
    named.every((member) => isStaying(member) && inTransition.includes(member.id));
  const blocking = isAbandonedJoin ? [] : inTransition.filter((other) => !requested.includes(other));
  return refuseWhileBusy({ members, level }, blocking);
}

/** Changes a member's role, zone or machine. The leader changes the Raft configuration once that is safe. */
export function decideSetMember(
  draft: Draft,
  { configuration }: DecisionContext,
  { node, membershipEpoch, ...settings }: CommandOf<"set-member">,
): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, membershipEpoch);
  if (member === undefined) return refuse("node-not-found", `there is no node ${node} in the cluster`);
  if (!isStaying(member)) return refuse("node-busy", `node ${node} is being removed`);
  const changed = withSettings(member, settings, configuration);
  if (!mayVote(changed) && !hasOtherPossibleVoter(members, [node])) return refuseLastVoter([node]);
  draft.changeMember(members, member, changed);
  return { type: "done" };
}

/** Records the roles that a new Raft configuration gives to automatic members. There are none below level 4. */
export function recordAutomaticRoles(draft: Draft, configuration: Configuration): void {
  const members = readMembers(draft);
  const next = members.map((member) => (member.isAutomatic ? withSettings(member, {}, configuration) : member));
  if (next.some(({ role }, index) => role !== members[index]?.role)) draft.putMembers(next);
}

/**
 * Starts or cancels the drain of a node. The Raft configuration does not change, so other membership changes may be in
 * progress.
 */
export function decideDrainMember(draft: Draft, { node, membershipEpoch, cancel }: CommandOf<"drain-member">): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, membershipEpoch);
  if (member === undefined) return refuse("node-not-found", `there is no node ${node} in the cluster`);
  if (!isStaying(member)) return refuse("node-busy", `node ${node} is being removed`);
  if (!cancel && !hasOtherStoringMember(members, [node])) return refuseLastStoring([node]);
  draft.changeMember(members, member, { state: cancel ? "member" : "draining" });
  return { type: "done" };
}

/** Records whether a node is away. Ignored if the command names a membership epoch that has ended. */
export function decideNoteAway(draft: Draft, { node, membershipEpoch, away }: CommandOf<"note-away">): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, membershipEpoch);
  if (member === undefined) return { type: "done" };
  draft.changeMember(members, member, member.isStarting && !away ? { away, isStarting: undefined } : { away });
  return { type: "done" };
}

function hasOtherPossibleVoter(members: readonly MemberRecord[], nodes: readonly NodeId[]): boolean {
  return stayingMembers(members).some((member) => !nodes.includes(member.id) && mayVote(member));
}

function refuseLastVoter(nodes: readonly NodeId[]): Outcome {
  if (nodes.length === 1) return refuse("last-voter", `node ${nodes[0]} is the last voter: add another one first`);
  return refuse("last-voter", `no node other than ${nodes.join(", ")} can vote: add another machine first`);
}

/** Whether a member other than `nodes` accepts replicas. Every file needs at least one such member. */
function hasOtherStoringMember(members: readonly MemberRecord[], nodes: readonly NodeId[]): boolean {
  return storingMembers(members).some(({ id }) => !nodes.includes(id));
}

function refuseLastStoring(nodes: readonly NodeId[]): Outcome {
  return refuse(
    "node-busy",
    `no node other than ${nodes.join(", ")} accepts replicas: first add a node, or cancel a drain`,
  );
}

/**
 * Refuses a membership change while any of `inTransition` is being added, removed or given another role. The role of an
 * automatic member may change at any time, so nothing waits for it.
 */
function refuseWhileBusy(
  { members, level }: Pick<ClusterState, "members" | "level">,
  inTransition: readonly NodeId[],
): Outcome | undefined {
  const automatic = stayingMembers(members).filter(({ isAutomatic }) => isAutomatic);
  const others = inTransition.filter((node) => automatic.every(({ id }) => id !== node));
  if (others.length === 0) return undefined;
  const reasons = others.map(
    (node) => `node ${node} is being ${isStayingNode(members, node) ? "added or given another role" : "removed"}`,
  );
  const status = hasFeature(level, "commandInBusyRefusal") ? "deposito status" : "GET /v1/cluster";
  return refuse("node-busy", `${reasons.join(", ")}: wait until ${status} shows that the change is complete`);
}

function isStayingNode(members: readonly MemberRecord[], node: NodeId): boolean {
  return stayingMembers(members).some(({ id }) => id === node);
}

/** Removes the pending deletions of a leaving node that will never report them as done. */
export function decideForgetReplicas(
  draft: Draft,
  { node, membershipEpoch, blobIds }: CommandOf<"forget-replicas">,
): Outcome {
  const member = memberInEpoch(readMembers(draft), node, membershipEpoch);
  if (member === undefined || isStaying(member)) return { type: "done" };
  for (const blobId of blobIds) {
    const task = readTask(draft, node, blobId);
    if (task?.state === "pendingDeletion") draft.removeTask(task);
  }
  return { type: "done" };
}

/** Completes the removal of a node once the node is not a Raft voter. */
export function decideForgetMember(
  draft: Draft,
  { configuration }: DecisionContext,
  { node, membershipEpoch }: CommandOf<"forget-member">,
): Outcome {
  const members = readMembers(draft);
  const member = memberInEpoch(members, node, membershipEpoch);
  if (member === undefined) return { type: "done" };
  if (isStaying(member) || isVoter(configuration, node))
    return refuse("node-busy", `node ${node} is still a voter, or is not being removed`);
  draft.putMembers(members.filter(({ id }) => id !== node));
  draft.putLastReport(node, undefined);
  return { type: "done" };
}
