/** The facts about what a cluster with a list of peers does not do by itself: give up files, and shrink. */

import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { findReplacements, findUnlisted, type ListView } from "../../maintenance/health/listed-members.ts";
import type { FailureCost } from "./failure-cost.ts";

export interface PeerListFacts {
  readonly unlisted: readonly { readonly member: MemberRecord; readonly host: string }[];
  readonly replaced: readonly {
    readonly node: NodeId;
    readonly successor: NodeId;
    readonly host: string;
    /** False while another node is down, because that one may have the same files. */
    readonly hasOnlyReplicas: boolean;
  }[];
}

export function peerListFacts(
  members: readonly MemberRecord[],
  view: ListView,
  { disks }: Pick<FailureCost, "disks">,
): PeerListFacts {
  const replacements = findReplacements(members, view);
  const mayReturn = (member: MemberRecord) =>
    member.state !== "lost" &&
    view.gossipOf(member.id)?.alive !== true &&
    replacements.every(({ replaced }) => replaced !== member);
  return {
    unlisted: findUnlisted(members, view).map((member) => ({ member, host: view.peerAddressOf(member).host })),
    replaced: replacements.map(({ replaced, successor }) => ({
      node: replaced.id,
      successor: successor.id,
      host: view.peerAddressOf(replaced).host,
      hasOnlyReplicas: !members.some(mayReturn) && disks.some(({ name, files }) => name === replaced.id && files > 0),
    })),
  };
}
