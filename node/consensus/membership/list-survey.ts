/** Decides what a member makes of the machines in its list of peers, from one round of introductions. */

import { formatAddress } from "../../base/addresses.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { Introduction, MemberIntroduction } from "../../peers/invitations/inquiry.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";
import { twinAlert } from "./twin-watch.ts";

/** What answers for a machine. `peer` is undefined if that machine has called this one. */
export interface Sighting {
  readonly peer: Address | undefined;
  readonly answer: Introduction | { readonly type: "refusal"; readonly machine: string };
}

export interface ListSurvey {
  readonly alerts: readonly NodeAlert[];
  /** Where other nodes of this store run, which may be told this node's address. */
  readonly contacts: readonly Address[];
  /** The peer addresses of the machines that run with empty disks. */
  readonly blank: readonly string[];
}

/**
 * `sightings` include this node's own machine. If one node answers on two machines, one is a copy, and nothing here
 * tells which. So nobody calls either machine, and they call nobody: each could otherwise vote for another leader.
 * `isLone`: the store has one machine, so each copy of it is a store of its own.
 */
export function surveyList(self: MemberIntroduction, sightings: readonly Sighting[], isLone: boolean): ListSurvey {
  const members = sightings.flatMap(({ peer, answer }) => (answer.type === "member" ? { ...answer, peer } : []));
  const fellows = members.filter(({ clusterId }) => clusterId === self.clusterId);
  const twins = fellows.filter((one) =>
    fellows.some(({ incarnation, machine }) => incarnation === one.incarnation && machine !== one.machine),
  );
  const isElsewhere = ({ machine }: MemberIntroduction) => machine !== self.machine;
  const strangers = members.filter((each) => !fellows.includes(each) || (isLone && twins.includes(each)));
  const callable = twins.every(isElsewhere) ? fellows.filter((each) => !twins.includes(each)) : [];
  return {
    alerts: [
      ...strangers.filter(isElsewhere).map(({ machine }) => otherStoreAlert(machine)),
      ...(isLone ? [] : [...new Set(twins.map(({ node }) => node))].map(twinAlert)),
      ...sightings.flatMap(({ answer }) => (answer.type === "refusal" ? refusalAlert(answer.machine) : [])),
    ],
    contacts: callable.filter(isElsewhere).flatMap(({ peer }) => peer ?? []),
    blank: sightings.flatMap(({ peer, answer }) => (peer && answer.type === "blank" ? formatAddress(peer) : [])),
  };
}

function otherStoreAlert(machine: string): NodeAlert {
  const message =
    'another store runs on a listed machine, and the two share no changes. Follow "Merge stores" in docs/how-to/recovery.md';
  return { code: "other-store", machine, message };
}

function refusalAlert(machine: string): NodeAlert {
  const message =
    "a listed machine refuses this cluster, and may hold another store. Start it with this release, " +
    "this list and the same root key or DEPOSITO_JOIN_SECRET, or take it out of the list";
  return { code: "listed-machine-refuses", machine, message };
}
