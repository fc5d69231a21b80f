/** Tells which remotes and mirrors lie on a machine of the cluster, and so are lost with it. */

import { isLoopback } from "../../base/addresses.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Address, MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import type { MirrorView, RemoteView } from "../../maintenance/health/remote-state.ts";
import { isFolder } from "../../remote/types.ts";
import type { Quorums } from "./forecast.ts";

/** Where a member was last known to run. */
export type PeerAddressOf = (member: MemberRecord) => Address;

/**
 * The cluster's machine on which a remote or mirror lies, or undefined if there is none or it cannot be told. The host
 * in the store's URL is compared as text with the machines' names and addresses, without DNS.
 *
 * Three kinds of store are on one of the machines without naming it: a folder, a loopback address, and the backup on a
 * standby that has taken over. Their machine is known only if the cluster has just one.
 */
export function machineOfStore(
  store: (RemoteView | MirrorView)["record"],
  members: readonly MemberRecord[],
  peerAddressOf: PeerAddressOf = ({ peer }) => peer,
): string | undefined {
  const host = URL.parse(store.url)?.hostname.replaceAll(/[[\]]/g, "") ?? "";
  const isAtHost = (member: MemberRecord) =>
    [machineOf(member), peerAddressOf(member).host, member.api.host].some((each) => each.toLowerCase() === host);
  const isLocal = isFolder(store) || isLoopback(host) || store.isOnOwnMachine === true;
  return onlyMachine(members.filter(isAtHost)) ?? (isLocal ? onlyMachine(members) : undefined);
}

function onlyMachine(members: readonly MemberRecord[]): string | undefined {
  const [machine, ...others] = new Set(members.map(machineOf));
  return others.length === 0 ? machine : undefined;
}

/** Whether the store shares a disk with one of `nodes`, or lies on a machine that has no running node besides them. */
export function isLostWith(
  nodes: readonly NodeId[],
  { record, sharesDiskWith }: RemoteView | MirrorView,
  { members, up }: Pick<Quorums, "members" | "up">,
  peerAddressOf?: PeerAddressOf,
): boolean {
  if (sharesDiskWith !== undefined && nodes.includes(sharesDiskWith)) return true;
  const machine = machineOfStore(record, members, peerAddressOf);
  const there = members.flatMap((member) => (machineOf(member) === machine ? member.id : []));
  return there.some((id) => nodes.includes(id)) && there.every((id) => nodes.includes(id) || !up.includes(id));
}
