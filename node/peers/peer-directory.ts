import type { ClusterId, Incarnation, NodeId } from "../base/ids.ts";
import type { Address } from "../catalog/model/types.ts";

/** The other nodes and their addresses; read for each connection, so that changes take effect. */
export interface PeerDirectory {
  readonly self: {
    readonly nodeId: NodeId;
    readonly incarnation: Incarnation;
    readonly clusterId: ClusterId | undefined;
  };
  peers(): readonly { readonly id: NodeId; readonly address: Address }[];
  /** Whether this node knows `nodeId` as a member in this `incarnation`. */
  isMember(nodeId: NodeId, incarnation: Incarnation): boolean;
  /** What answered at `address`, if anything did, was not `node`: `peers` may know of another one. */
  reportUnreachable(node: NodeId, address: Address): void;
}
