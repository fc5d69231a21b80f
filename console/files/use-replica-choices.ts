/** What the controls that set a replica count may offer for some files, and which count needs the user's consent. */

import { remotesOf } from "../../client/display/folder-rules.ts";
import { activeRemotes } from "../../client/display/remote-status.ts";
import { topsOf } from "../../client/operations/lists.ts";
import { useQuery } from "../components/async-hooks.ts";
import { cluster, maxReplicas } from "../state/cluster.ts";
import { readRules, rules } from "../state/rules/rules.ts";
import { owner } from "../state/session.ts";

export interface ReplicaChoices {
  /** One for each node that takes replicas, and one for a remote. */
  readonly max: number;
  /** The remotes that would hold the only copy of a file with 1 replica. */
  readonly remotes: readonly string[];
  /** False until the rules are read. Until then, no count may be applied, because 1 may need consent. */
  readonly isKnown: boolean;
  readonly error: unknown;
}

/** `names` are files, or folders with everything in them. */
export function useReplicaChoices(names: readonly string[]): ReplicaChoices {
  const active = activeRemotes(cluster.value?.remotes ?? []);
  // Rules matter only if there is a remote.
  const key = JSON.stringify([owner.value, active, ...topsOf(names)]);
  const query = useQuery(key, async (signal) => (active.length === 0 ? undefined : await readRules(names, signal)));
  const remotes = remotesOf(rules.value?.folders ?? [], names).filter((name) => active.includes(name));
  const isRead = active.length === 0 || (query.key === key && query.error === undefined);
  return {
    max: maxReplicas.value + Math.min(1, remotes.length),
    remotes,
    isKnown: cluster.value !== undefined && isRead,
    error: query.error,
  };
}
