/**
 * The interface through which the peer layer learns this node's identity, the cluster's members and their addresses.
 */

import type { ClusterId, Incarnation, NodeId } from "../base/ids.ts";
import type { Address } from "../catalog/model/types.ts";

/** Consulted for every new connection, so that changes of members and addresses take effect. */
export interface PeerDirectory {
  readonly self: {
    readonly nodeId: NodeId;
    readonly incarnation: Incarnation;
    readonly clusterId: ClusterId | undefined;
  };
  peers(): readonly { readonly id: NodeId; readonly address: Address }[];
  /** Whether this node knows `nodeId` as a member in this `incarnation`. */
  isMember(nodeId: NodeId, incarnation: Incarnation): boolean;
  /** Reports that `node` was not reached at `address`. `peers` may then return another address for it. */
  reportUnreachable(node: NodeId, address: Address): void;
}
