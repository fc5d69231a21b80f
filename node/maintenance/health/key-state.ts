/** Which nodes can open each of the cluster's encryption keys, judged by the fingerprints that the nodes gossip. */

import type { NodeId } from "../../base/ids.ts";
import { readClusterKeys, type WrappedKey } from "../../catalog/tables/cluster-keys.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { opensKey } from "../../encryption/key-needs.ts";

export interface KeyView extends WrappedKey {
  /** The running nodes that can open the key. */
  readonly openedBy: readonly NodeId[];
  /** The operator has started over with a later key, and no member has reported this one since. */
  readonly isGivenUp: boolean;
}

/** The last key encrypts new files. */
export function currentKeys(
  replication: Pick<Replication, "catalog" | "members">,
  gossip: Pick<Gossip, "of">,
): readonly KeyView[] {
  const { keys } = readClusterKeys(replication.catalog);
  return keys.map((key) => {
    const nodes = replication
      .members()
      .filter(({ id, state }) => state !== "lost" && opensKey(gossip.of(id)?.status.encryptionKeys ?? [], key))
      .map(({ id }) => id);
    const openedBy = nodes.filter((node) => gossip.of(node)?.alive === true);
    return { ...key, openedBy, isGivenUp: nodes.length === 0 && key !== keys.at(-1) };
  });
}

/** The keys as they would be if these nodes were down. */
export function keysWithout(keys: readonly KeyView[], down: Pick<ReadonlySet<NodeId>, "has">): readonly KeyView[] {
  return keys.map((key) => ({ ...key, openedBy: key.openedBy.filter((node) => !down.has(node)) }));
}
