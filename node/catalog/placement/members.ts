/**
 * The members of the group, and how the Raft configuration still differs from them.
 *
 *            add-member                      remove-member               forget-member
 *   no row ────────────► member: learner ──► voter ────────► leaving: learner ────────► no row
 *                        (`storage` stays one)               its replicas move to others
 *                             │    ▲                                │
 *                drain-member │    │ cancelled                      │ likewise, and it votes on
 *                             └────┴───────► draining ──────────────┘
 *
 * A member that is silent for long is `away`, besides its other state, until it returns. The catalog decides, and the
 * leader changes the Raft configuration accordingly.
 */
import type { LogIndex, NodeId } from "../../base/ids.ts";
import { membersOf } from "../../raft/configuration.ts";
import type { Configuration } from "../../raft/types.ts";
import type { MemberRecord } from "../model/types.ts";

/** The members that get new replicas. */
export function placementMembers(members: readonly MemberRecord[]): readonly MemberRecord[] {
  return members.filter(({ state, away }) => state === "member" && !away);
}

/** The members that limit a replica count: those that are away count, because they return or are removed. */
export function storingMembers(members: readonly MemberRecord[]): readonly MemberRecord[] {
  return members.filter(({ state }) => state === "member");
}

/** Whether a member's replicas can be read, as far as the group knows. */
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

/** The member in this incarnation of its id; a command from or about another one is stale and changes nothing. */
export function memberInEpoch(
  members: readonly MemberRecord[],
  node: NodeId,
  epoch: LogIndex,
): MemberRecord | undefined {
  return members.find((member) => member.id === node && member.life === epoch);
}

/** The place of a node in consensus; `moving` while a joint configuration takes it from one to another. */
export type RaftSeat = "none" | "learner" | "moving" | "voter";

export function seatOf(node: NodeId, configuration: Configuration): RaftSeat {
  const { voters, outgoing } = configuration;
  if (voters.includes(node) !== outgoing.includes(node) && outgoing.length > 0) return "moving";
  if (voters.includes(node)) return "voter";
  return membersOf(configuration).includes(node) ? "learner" : "none";
}

/** The nodes that are being added, promoted or removed: while there is one, most other changes may not begin. */
export function nodesInTransition(members: readonly MemberRecord[], configuration: Configuration): readonly NodeId[] {
  const nodes = new Set([...members.map(({ id }) => id), ...membersOf(configuration)]);
  return [...nodes].filter((node) => {
    const member = members.find(({ id }) => id === node);
    return member === undefined || !isStaying(member) || seatOf(node, configuration) !== wantedSeat(member);
  });
}

/** The seat that a staying node should have. */
export function wantedSeat({ role }: Pick<MemberRecord, "role">): RaftSeat {
  return role === "voter" ? "voter" : "learner";
}
