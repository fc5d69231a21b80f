/** Tells the operator what a cluster with a list of peers does not do by itself: give up files, and shrink. */

import type { MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { findReplacements, findUnlisted, type ListView } from "../../maintenance/health/listed-members.ts";
import type { FailureCost } from "../health/failure-cost.ts";

export function listTrouble(
  members: readonly MemberRecord[],
  view: ListView,
  { disks }: Pick<FailureCost, "disks">,
): string | undefined {
  return unlistedTrouble(members, view) ?? replacedTrouble(members, view, disks);
}

function unlistedTrouble(members: readonly MemberRecord[], view: ListView): string | undefined {
  const unlisted = findUnlisted(members, view);
  if (unlisted.length === 0) return undefined;
  const hosts = [...new Set(unlisted.map((member) => view.peerAddressOf(member).host))];
  const names = [...Map.groupBy(unlisted, machineOf)].flatMap(([machine, nodes]) => {
    const isWhole = members.every((member) => machineOf(member) !== machine || nodes.includes(member));
    const needsNoQuotes = /^[\w.:-]+$/.test(machine);
    return isWhole && needsNoQuotes && nodes.length > 1 ? `machine:${machine}` : nodes.map(({ id }) => id);
  });
  const command = names.map((name) => `deposito node remove ${name} --wait`).join(" && ");
  const [are, them] = hosts.length === 1 ? ["is", "it"] : ["are", "them"];
  return (
    `${hosts.join(", ")} ${are} down and not in the list of peers, which removes nothing. Put ${them} back in the ` +
    `list and start ${them}, or run \`${command}\``
  );
}

function replacedTrouble(
  members: readonly MemberRecord[],
  view: ListView,
  disks: FailureCost["disks"],
): string | undefined {
  const replacements = findReplacements(members, view);
  // Another node that is down may have the same files, so it is too early to give them up.
  const mayReturn = (member: MemberRecord) =>
    member.state !== "lost" &&
    view.gossipOf(member.id)?.alive !== true &&
    replacements.every(({ replaced }) => replaced !== member);
  if (members.some(mayReturn)) return undefined;
  const needed = replacements.find(({ replaced }) =>
    disks.some(({ name, files }) => name === replaced.id && files > 0),
  );
  if (needed === undefined) return undefined;
  const { replaced, successor } = needed;
  return (
    `node ${successor.id} has replaced node ${replaced.id} at ${view.peerAddressOf(replaced).host}, but no running node ` +
    `has some files of ${replaced.id}. Start that machine with its previous disk, or give those files up with ` +
    `\`deposito node remove ${replaced.id} --accept-data-loss\`. \`deposito status --files\` lists them`
  );
}
