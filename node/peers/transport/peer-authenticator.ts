/**
 * Computes and verifies the HMAC proofs of the peer handshake, and checks that an authenticated caller is a member of
 * this cluster.
 */

import { createHmac, hkdfSync, timingSafeEqual } from "node:crypto";
import type { ClusterId, Incarnation, NodeId } from "../../base/ids.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import type { ClusterSecrets } from "./encryption.ts";

/** The peer address that a node announces for itself. */
export interface NodeAddress {
  readonly id: NodeId;
  readonly address: Address;
}

/**
 * The addresses that nodes have announced. A node that has moved needs to reach only one member for all others to find
 * it.
 */
export interface AddressBook {
  /** This node's own address, and the addresses of nodes that have moved. */
  announcedAddresses(): readonly NodeAddress[];
  /** Records the addresses that the member `from` announced. */
  learnAddresses(from: NodeId, addresses: readonly NodeAddress[]): void;
}

/** A node that has proved that it knows the secret. It is not necessarily a member. */
export interface Caller {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  readonly clusterId?: ClusterId | undefined;
  /** The node that the caller intends to reach; undefined if it knows only an address. */
  readonly to?: NodeId | undefined;
}

export const proofBytes = 32;

/**
 * A proof is an HMAC-SHA-256 whose key is derived from the cluster secret with HKDF-SHA-256. The secret itself is never
 * sent.
 */
export class PeerAuthenticator {
  readonly #directory: PeerDirectory;
  /** The keys that proofs are verified with. The first is also used for this node's own proofs. */
  readonly #keys: readonly Buffer[];

  constructor({ directory, secret, otherSecret }: ClusterSecrets & { readonly directory: PeerDirectory }) {
    this.#directory = directory;
    const secrets = otherSecret === undefined ? [secret] : [secret, otherSecret];
    this.#keys = secrets.map((each) => Buffer.from(hkdfSync("sha256", each, "deposito-peer/1", "membership", 32)));
  }

  /** Computes the proof over `fields`, including the boundaries between them. */
  prove(fields: readonly string[]): Buffer {
    return computeProof(this.#keys[0] as Buffer, fields);
  }

  /** Whether `proof` is valid for `fields`. Compares in constant time. */
  verify(fields: readonly string[], proof: Uint8Array): boolean {
    return proof.length === proofBytes && this.#keys.some((key) => timingSafeEqual(computeProof(key, fields), proof));
  }

  /** Returns why the caller is refused, or undefined if it is a member and intends to reach this node. */
  checkMember(caller: Caller): string | undefined {
    const { nodeId, clusterId } = this.#directory.self;
    if (clusterId === undefined) return `node ${nodeId} does not belong to a cluster yet`;
    if (caller.clusterId !== clusterId) return `node ${nodeId} belongs to another cluster`;
    if (caller.to !== nodeId) return `this is node ${nodeId}, not ${caller.to ?? "an unnamed node"}`;
    const isMember = this.#directory.isMember(caller.nodeId, caller.incarnation);
    return isMember ? undefined : `this incarnation of node ${caller.nodeId} is not a member`;
  }

  /**
   * Like `checkMember`, for a `hello` caller. Checks only the cluster id, because a cluster has no members before it is
   * founded.
   */
  checkCluster({ clusterId }: Caller): string | undefined {
    const localClusterId = this.#directory.self.clusterId;
    const maybeSameCluster = localClusterId === undefined || clusterId === undefined || localClusterId === clusterId;
    return maybeSameCluster ? undefined : "this node belongs to another cluster";
  }
}

function computeProof(key: Buffer, fields: readonly string[]): Buffer {
  return createHmac("sha256", key).update(JSON.stringify(fields)).digest();
}
