/** Words the facts about the list of peers for the `trouble` field of the status. */

import type { MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { machineArgument } from "./advice.ts";
import type { PeerListFacts } from "./peer-list.ts";

export function listTrouble(members: readonly MemberRecord[], facts: PeerListFacts): string | undefined {
  return unlistedTrouble(members, facts) ?? replacedTrouble(facts);
}

function unlistedTrouble(members: readonly MemberRecord[], { unlisted }: PeerListFacts): string | undefined {
  if (unlisted.length === 0) return undefined;
  const hosts = [...new Set(unlisted.map(({ host }) => host))];
  const byMachine = Map.groupBy(
    unlisted.map(({ member }) => member),
    machineOf,
  );
  const names = [...byMachine.values()].flatMap(
    (nodes) => machineArgument(members, nodes) ?? nodes.map(({ id }) => id),
  );
  const command = names.map((name) => `deposito node remove ${name} --wait`).join(" && ");
  const [are, them] = hosts.length === 1 ? ["is", "it"] : ["are", "them"];
  return (
    `${hosts.join(", ")} ${are} down and not in the list of peers, which removes nothing. Put ${them} back in the ` +
    `list and start ${them}, or run \`${command}\``
  );
}

function replacedTrouble({ replaced }: PeerListFacts): string | undefined {
  const needed = replaced.find(({ hasOnlyReplicas }) => hasOnlyReplicas);
  if (needed === undefined) return undefined;
  const { node, successor, host } = needed;
  return (
    `node ${successor} has replaced node ${node} at ${host}, but no running node ` +
    `has some files of ${node}. Start that machine with its previous disk, or give those files up with ` +
    `\`deposito node remove ${node} --accept-data-loss\`. \`deposito status --files\` lists them`
  );
}
