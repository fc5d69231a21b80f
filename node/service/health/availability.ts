/**
 * Decides whether the cluster serves reads and default writes, now or without some nodes. The status, `what-if` and the
 * health probes all ask here. A default write is the deposit of a new file for which neither the request nor a folder
 * rule sets a replica count.
 */

import type { NodeId } from "../../base/ids.ts";
import { maxDefaultCount, writeQuorum } from "../../catalog/placement/replica-count.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration } from "../../raft/types.ts";
import { type NodeChoiceOptions, writableNodes } from "../placement/choose-nodes.ts";

/** What reads and default writes need, and the nodes that can provide it now. */
export interface Quorums {
  readonly configuration: Configuration;
  readonly up: readonly NodeId[];
  /** The nodes that a deposit could choose. */
  readonly writable: readonly NodeId[];
  /** How many of them a default write needs. */
  readonly minCopies: number;
}

export interface Availability {
  /** Without a majority of the voters, nothing can be deposited or retrieved. */
  readonly hasMajority: boolean;
  /** Whether a default write succeeds. It needs a majority too. */
  readonly acceptsWrites: boolean;
}

export function currentQuorums(options: NodeChoiceOptions & { readonly defaultReplicas: number }): Quorums {
  const { self, replication, gossip, defaultReplicas } = options;
  const members = replication.members();
  return {
    configuration: replication.configuration(),
    up: members.map(({ id }) => id).filter((node) => node === self || gossip.of(node)?.alive === true),
    writable: writableNodes(options),
    minCopies: writeQuorum(Math.min(defaultReplicas, maxDefaultCount(members)), members),
  };
}

/** What the cluster could still do if the nodes for which `isOff` holds went down too. */
export function availabilityOf(
  { configuration, up, writable, minCopies }: Quorums,
  isOff: (node: NodeId) => boolean = () => false,
): Availability {
  const hasMajority = isQuorum(configuration, (node) => up.includes(node) && !isOff(node));
  return { hasMajority, acceptsWrites: hasMajority && writable.filter((node) => !isOff(node)).length >= minCopies };
}
