import { createHmac, hkdfSync, timingSafeEqual } from "node:crypto";
import type { ClusterId, Incarnation, NodeId } from "../../base/ids.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PeerDirectory } from "../peer-directory.ts";
import type { ClusterSecrets } from "./encryption.ts";

/** Where a node says that it is. */
export interface NodeAddress {
  readonly id: NodeId;
  readonly address: Address;
}

/** Where nodes are by their own word. A node that has moved tells any member, and is found by all. */
export interface AddressBook {
  /** This node's own place, and those of nodes that are not where they were. */
  announcedAddresses(): readonly NodeAddress[];
  /** The member `from` says so. */
  learnAddresses(from: NodeId, addresses: readonly NodeAddress[]): void;
}

/** A node that has proved to know the secret; it may still be no member. */
export interface Caller {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  readonly clusterId?: ClusterId | undefined;
  /** The node that it means to call; undefined while it knows only an address. */
  readonly to?: NodeId | undefined;
}

export const proofBytes = 32;

/**
 * Proof of membership: an HMAC-SHA-256 with a key that is derived from the cluster's secret (HKDF-SHA-256). The secret
 * itself never travels.
 */
export class PeerAuthenticator {
  readonly #directory: PeerDirectory;
  /** The keys that proofs are accepted with, the own one first. */
  readonly #keys: readonly Buffer[];

  constructor({ directory, secret, otherSecret }: ClusterSecrets & { readonly directory: PeerDirectory }) {
    this.#directory = directory;
    const secrets = otherSecret === undefined ? [secret] : [secret, otherSecret];
    this.#keys = secrets.map((each) => Buffer.from(hkdfSync("sha256", each, "deposito-peer/1", "membership", 32)));
  }

  /** The proof over `fields`, which covers where each one ends. */
  prove(fields: readonly string[]): Buffer {
    return computeProof(this.#keys[0] as Buffer, fields);
  }

  /** Whether `proof` is one over `fields`, in a time that does not depend on where they differ. */
  verify(fields: readonly string[], proof: Uint8Array): boolean {
    return proof.length === proofBytes && this.#keys.some((key) => timingSafeEqual(computeProof(key, fields), proof));
  }

  /** Why this caller is not accepted as a member that means this node; undefined if it is. */
  checkMember(caller: Caller): string | undefined {
    const { nodeId, clusterId } = this.#directory.self;
    if (clusterId === undefined) return `node ${nodeId} does not belong to a group yet`;
    if (caller.clusterId !== clusterId) return `node ${nodeId} belongs to another group`;
    if (caller.to !== nodeId) return `this is node ${nodeId}, not ${caller.to ?? "an unnamed one"}`;
    const isMember = this.#directory.isMember(caller.nodeId, caller.incarnation);
    return isMember ? undefined : `this incarnation of node ${caller.nodeId} is not a member`;
  }

  /** The same for a caller that only asks for an introduction, since before the founding there are no members. */
  checkCluster({ clusterId }: Caller): string | undefined {
    const localClusterId = this.#directory.self.clusterId;
    const maybeSameCluster = localClusterId === undefined || clusterId === undefined || localClusterId === clusterId;
    return maybeSameCluster ? undefined : "this node belongs to another group";
  }
}

function computeProof(key: Buffer, fields: readonly string[]): Buffer {
  return createHmac("sha256", key).update(JSON.stringify(fields)).digest();
}
