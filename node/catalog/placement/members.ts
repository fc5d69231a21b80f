/**
 * Queries over the cluster's members: which ones can take replicas, and where the Raft configuration still differs from
 * the member list.
 *
 *   command          new state   replicas              role in Raft
 *   add-member       member      gets new ones         learner, then voter; a `storage` node remains a learner
 *   set-member       unchanged   unchanged             follows the new role
 *   drain-member     draining    move to other nodes   unchanged
 *   remove-member    leaving     move to other nodes   learner
 *   forget-member    (no row)    none                  none
 *
 * Cancelling a drain returns the node to `member`. If a removal accepts data loss, the state is `lost`, not `leaving`.
 *
 * A member that is unreachable for a long time is also marked `away` until it returns. The catalog is the source of
 * truth, and the leader changes the Raft configuration to match it. Automatic members are the exception: the leader
 * chooses their role in Raft, and the catalog records it.
 */
import type { LogIndex, NodeId } from "../../base/ids.ts";
import { membersOf } from "../../raft/configuration.ts";
import type { Configuration } from "../../raft/types.ts";
import type { MemberInfo, MemberRecord, MemberRole } from "../model/types.ts";

/** A role as an operator sets it. With `auto`, the cluster chooses between the other two. */
export type RoleSetting = MemberRole | "auto";

export function roleSettingOf({ role, isAutomatic }: Pick<MemberInfo, "role" | "isAutomatic">): RoleSetting {
  return isAutomatic ? "auto" : role;
}

/** The role with which a node enters a cluster. */
export function initialRole(setting: RoleSetting): Pick<MemberInfo, "role" | "isAutomatic"> {
  return setting === "auto" ? { role: "storage", isAutomatic: true } : { role: setting };
}

/** Whether the member is meant to vote, or may be chosen to. */
export function mayVote({ role, isAutomatic }: Pick<MemberInfo, "role" | "isAutomatic">): boolean {
  return role === "voter" || isAutomatic === true;
}

/** The settings of a member that an operator can change. Those left out stay as they are. */
export interface MemberSettings {
  readonly role?: RoleSetting | undefined;
  readonly zone?: string | undefined;
  readonly machine?: string | undefined;
}

/** The member with `settings` applied. With the role `auto`, it has the role that `configuration` gives it. */
export function withSettings(member: MemberRecord, settings: MemberSettings, { voters }: Configuration): MemberRecord {
  const { role = roleSettingOf(member), zone = member.zone, machine = member.machine } = settings;
  if (role !== "auto") return { ...member, zone, machine, role, isAutomatic: undefined };
  return { ...member, zone, machine, role: voters.includes(member.id) ? "voter" : "storage", isAutomatic: true };
}

/** The members that get new replicas. */
export function placementMembers(members: readonly MemberRecord[]): readonly MemberRecord[] {
  return members.filter(({ state, away }) => state === "member" && !away);
}

/**
 * The members whose number limits a replica count. Members marked `away` are included, because they either return or
 * are removed.
 */
export function storingMembers(members: readonly MemberRecord[]): readonly MemberRecord[] {
  return members.every(isStoring) ? members : members.filter(isStoring);
}

function isStoring({ state }: MemberRecord): boolean {
  return state === "member";
}

/** Whether a member's replicas can be read, according to the catalog. */
export function isAvailable({ state, away }: Pick<MemberRecord, "state" | "away">): boolean {
  return state !== "lost" && !away;
}

/** The members that are not being removed, and so take part in consensus. */
export function stayingMembers(members: readonly MemberRecord[]): readonly MemberRecord[] {
  return members.filter(isStaying);
}

export function isStaying({ state }: Pick<MemberRecord, "state">): boolean {
  return state === "member" || state === "draining";
}

/**
 * Finds the member with this id and membership epoch. A command from or about another epoch is stale and changes
 * nothing.
 */
export function memberInEpoch(
  members: readonly MemberRecord[],
  node: NodeId,
  epoch: LogIndex,
): MemberRecord | undefined {
  return members.find((member) => member.id === node && member.membershipEpoch === epoch);
}

/** A node's role in the Raft configuration; `moving` while a joint configuration changes that role. */
export type RaftSeat = "none" | "learner" | "moving" | "voter";

export function seatOf(node: NodeId, configuration: Configuration): RaftSeat {
  const { voters, outgoing } = configuration;
  if (voters.includes(node) !== outgoing.includes(node) && outgoing.length > 0) return "moving";
  if (voters.includes(node)) return "voter";
  return membersOf(configuration).includes(node) ? "learner" : "none";
}

/**
 * The nodes that are being added, promoted or removed. While there are any, most other membership changes cannot start.
 */
export function nodesInTransition(members: readonly MemberRecord[], configuration: Configuration): readonly NodeId[] {
  const nodes = new Set([...members.map(({ id }) => id), ...membersOf(configuration)]);
  return [...nodes].filter((node) => {
    const member = members.find(({ id }) => id === node);
    return member === undefined || !isStaying(member) || seatOf(node, configuration) !== wantedSeat(member);
  });
}

/** The Raft role that a staying member should have. */
function wantedSeat({ role }: Pick<MemberRecord, "role">): RaftSeat {
  return role === "voter" ? "voter" : "learner";
}
