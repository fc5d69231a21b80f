/**
 * What a list of peers says about the members that are down. A machine that was started with a list joins as a new node
 * when its disk is empty, at the peer address of its previous node. Without a list, nothing here finds anything.
 */

import { formatAddress } from "../../base/addresses.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Address, MemberRecord } from "../../catalog/model/types.ts";
import { stayingMembers, storingMembers } from "../../catalog/placement/members.ts";
import type { Gossip } from "../../consensus/types.ts";

export interface ListView {
  readonly gossipOf: Gossip["of"];
  /** Where the member was last known to run, which need not be where it joined. */
  readonly peerAddressOf: (member: MemberRecord) => Address;
}

export interface Replacement {
  readonly replaced: MemberRecord;
  readonly successor: MemberRecord;
}

/**
 * The members that are down while another one, which was started with a list, is up at their address. This is not
 * stored, because it reverses when the old disk returns.
 */
export function findReplacements(members: readonly MemberRecord[], view: ListView): readonly Replacement[] {
  const addressOf = (member: MemberRecord) => formatAddress(view.peerAddressOf(member)).toLowerCase();
  const listed = storingMembers(members).filter(({ id }) => listOf(id, view) !== undefined);
  return downMembers(members, view).flatMap((replaced) => {
    const successor = listed.find((member) => addressOf(member) === addressOf(replaced));
    return successor === undefined ? [] : [{ replaced, successor }];
  });
}

/** The members that are down, and whose host no running member lists. The lists differ during a rolling restart. */
export function findUnlisted(members: readonly MemberRecord[], view: ListView): readonly MemberRecord[] {
  const hosts = new Set(members.flatMap(({ id }) => listOf(id, view) ?? []));
  if (hosts.size === 0) return [];
  return downMembers(members, view).filter((member) => {
    const last = view.gossipOf(member.id)?.status;
    // An invited machine has never been in the list.
    const ranWithoutList = last !== undefined && last.listedHosts === undefined;
    return !ranWithoutList && !hosts.has(view.peerAddressOf(member).host.toLowerCase());
  });
}

function listOf(node: NodeId, { gossipOf }: ListView): readonly string[] | undefined {
  const peer = gossipOf(node);
  return peer?.alive === true ? peer.status.listedHosts : undefined;
}

function downMembers(members: readonly MemberRecord[], { gossipOf }: ListView): readonly MemberRecord[] {
  return stayingMembers(members).filter(({ id }) => gossipOf(id)?.alive !== true);
}
