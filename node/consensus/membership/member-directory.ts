/**
 * Tells the peer transport which nodes are members and at which address to reach each. Members come from the catalog.
 * A member's addresses are tried in this order: the one in the configuration file, the one in the catalog's member list
 * (called the *roster*), those that peers have announced, and the one that was last known before a restart.
 */

import { isDeepStrictEqual } from "node:util";
import type { Incarnation, NodeId } from "../../base/ids.ts";
import type { Address, MemberInfo } from "../../catalog/model/types.ts";
import type { PeerDirectory } from "../../peers/peer-directory.ts";
import type { AddressBook, NodeAddress } from "../../peers/transport/peer-authenticator.ts";
import type { NodeIdentity } from "../../storage/types.ts";

export interface MemberDirectoryOptions {
  readonly self: () => NodeIdentity;
  /** The addresses in this node's configuration file. They are tried before the roster's, so that nodes can move. */
  readonly configured: readonly { readonly id: NodeId; readonly peer: Address }[];
  /** What `withLastKnownAddress` returned earlier. While this node has no catalog, these count as members. */
  readonly remembered?: () => readonly { readonly id: NodeId; readonly peer: Address }[];
  /**
   * This node's advertised host, if it listens on all interfaces. Members at that host are called over loopback first,
   * so that the disks of a machine stay connected when its address changes.
   */
  readonly ownHost?: string | undefined;
  /** The members according to the catalog; undefined while this node has no catalog. */
  readonly members: () => readonly MemberInfo[] | undefined;
}

export class MemberDirectory implements PeerDirectory, AddressBook {
  readonly #options: MemberDirectoryOptions;
  /** The addresses that have failed for each member. Reset once all of its addresses have failed. */
  readonly #failedAddresses = new Map<NodeId, readonly Address[]>();
  /** For each node, the address that it last announced, followed by the addresses that others reported for it. */
  readonly #advertisedAddresses = new Map<NodeId, readonly Address[]>();
  #ignoredRoster: readonly Pick<MemberInfo, "id" | "peer">[] = [];
  readonly #moveListeners = new Set<() => void>();

  constructor(options: MemberDirectoryOptions) {
    this.#options = options;
  }

  get self(): PeerDirectory["self"] {
    return this.#options.self();
  }

  peers(): readonly { readonly id: NodeId; readonly address: Address }[] {
    const { configured, members } = this.#options;
    const addresses = new Map(configured.map(({ id, peer }) => [id, peer]));
    const known = members()?.map(({ id, peer }) => ({ id, address: this.#addressOf(id, addresses.get(id), peer) }));
    const all = known ?? this.#knownWithoutCatalog().map(({ id, peer }) => ({ id, address: peer }));
    return all.filter(({ id }) => id !== this.self.nodeId);
  }

  /** Whether `node` is at its configured or remembered address, so that it can be reached without a catalog. */
  isAtConfiguredAddress(node: NodeId): boolean {
    const configured = this.#knownWithoutCatalog().find(({ id }) => id === node);
    const found = this.peers().find(({ id }) => id === node);
    if (configured === undefined || found === undefined) return false;
    return [configured.peer, this.#overLoopback(configured.peer)].some(
      (each) => each && isSameAddress(each, found.address),
    );
  }

  /** Whether the member is configured with another address than the one in the roster. */
  hasNewAddress({ id, peer }: Pick<MemberInfo, "id" | "peer">): boolean {
    return this.#options.configured.some((each) => each.id === id && !isSameAddress(each.peer, peer));
  }

  /** If this node is a copy, its original is at these addresses. They are called only if announced or remembered. */
  ignoreRosterAddresses(members: readonly Pick<MemberInfo, "id" | "peer">[]): void {
    this.#ignoredRoster = members;
  }

  readonly reportUnreachable: PeerDirectory["reportUnreachable"] = (node, address) => {
    const missed = this.#failedAddresses.get(node) ?? [];
    if (!missed.some((candidate) => isSameAddress(candidate, address)))
      this.#failedAddresses.set(node, [...missed, address]);
  };

  /**
   * The addresses to announce in a handshake: this node's own, and those that differ from the local configuration or
   * from the roster. There are usually few. If they do not all fit, the nodes learned of last are preferred.
   */
  announcedAddresses(): readonly NodeAddress[] {
    const { configured, members } = this.#options;
    const { nodeId } = this.self;
    const lists = [configured, members() ?? configured];
    const local = configured.filter(({ id }) => id === nodeId).map(({ id, peer }) => ({ id, address: peer }));
    const others = [...this.#advertisedAddresses]
      .flatMap(([id, [address]]) => (address === undefined ? [] : [{ id, address }]))
      .filter(({ id, address }) => !lists.every((list) => isListedAt(list, id, address)));
    const all = [...local, ...others.reverse()];
    let sizeBytes = 0;
    const overflowIndex = all.findIndex(
      (entry) => (sizeBytes += Buffer.byteLength(JSON.stringify(entry))) > maxAdvertisedBytes,
    );
    return overflowIndex < 0 ? all : all.slice(0, overflowIndex);
  }

  learnAddresses(from: NodeId, addresses: readonly NodeAddress[]): void {
    const { nodeId } = this.self;
    for (const { id, address } of addresses) {
      if (id === nodeId || !this.#isKnown(id)) continue;
      const before = this.#advertisedAddresses.get(id) ?? [];
      const others = before.filter((candidate) => !isSameAddress(candidate, address));
      const isConfirmed = before[0] !== undefined && isSameAddress(before[0], address);
      const all =
        id === from || isConfirmed ? [address, ...others] : [...others.slice(0, 1), address, ...others.slice(1)];
      this.#advertisedAddresses.set(id, all.slice(0, maxAddressesPerNode));
      if (!isDeepStrictEqual(all[0], before[0])) for (const listener of this.#moveListeners) listener();
    }
  }

  /** The roster keeps the address at which a member joined, so only announcements tell where it is. */
  withLastKnownAddress({ id, peer }: Pick<MemberInfo, "id" | "peer">): Pick<MemberInfo, "id" | "peer"> {
    // An address that equals the configured one is not remembered.
    const configured = this.#options.configured.find((each) => each.id === id)?.peer;
    return { id, peer: this.#advertisedAddresses.get(id)?.[0] ?? this.#rememberedAddress(id) ?? configured ?? peer };
  }

  /** Calls `listener` when a last known address may have changed. Call the result to unsubscribe. */
  onMove(listener: () => void): () => void {
    this.#moveListeners.add(listener);
    return () => void this.#moveListeners.delete(listener);
  }

  #rememberedAddress(node: NodeId): Address | undefined {
    return this.#options.remembered?.().find(({ id }) => id === node)?.peer;
  }

  #knownWithoutCatalog(): MemberDirectoryOptions["configured"] {
    const { configured, remembered } = this.#options;
    const others = (remembered?.() ?? []).filter((member) => !configured.some(({ id }) => id === member.id));
    return [...configured, ...others];
  }

  #overLoopback(address: Address | undefined): Address | undefined {
    return address && address.host === this.#options.ownHost ? { host: "127.0.0.1", port: address.port } : undefined;
  }

  #isKnown(node: NodeId): boolean {
    const { configured, members } = this.#options;
    return (members()?.some(({ id }) => id === node) ?? false) || configured.some(({ id }) => id === node);
  }

  /**
   * The first address that has not failed. Any of them may be outdated: a node can move, or be removed and added again
   * on another machine.
   */
  #addressOf(node: NodeId, configured: Address | undefined, rosterAddress: Address): Address {
    const joinedAt = isListedAt(this.#ignoredRoster, node, rosterAddress) ? undefined : rosterAddress;
    const candidates = [
      this.#overLoopback(configured) ?? this.#overLoopback(joinedAt),
      configured,
      joinedAt,
      ...(this.#advertisedAddresses.get(node) ?? []),
      this.#rememberedAddress(node),
    ].filter((candidate) => candidate !== undefined);
    const hasFailed = (entry: Address) =>
      this.#failedAddresses.get(node)?.some((candidate) => isSameAddress(candidate, entry)) === true;
    const next = candidates.find((entry) => !hasFailed(entry));
    if (next === undefined) this.#failedAddresses.delete(node);
    return next ?? candidates[0] ?? rosterAddress;
  }

  /** The addresses of current members, and of configured nodes that are not members. */
  addresses(): readonly Address[] {
    const { configured } = this.#options;
    const known = this.peers();
    const others = configured.filter(({ id }) => id !== this.self.nodeId && !known.some((peer) => peer.id === id));
    return [...known.map(({ address }) => address), ...others.map(({ peer }) => peer)];
  }

  /**
   * Without a catalog, incarnations are unknown, so any known node that proves the secret is admitted. This is
   * safe because this node then only pulls a catalog, verifies its digest, and serves none itself.
   */
  isMember(nodeId: NodeId, incarnation: Incarnation): boolean {
    const known = this.#options.members();
    if (known === undefined) return this.#knownWithoutCatalog().some(({ id }) => id === nodeId);
    return known.some((member) => member.id === nodeId && member.incarnation === incarnation);
  }
}

export function isSameAddress(one: Address, other: Address): boolean {
  return one.host === other.host && one.port === other.port;
}

function isListedAt(list: MemberDirectoryOptions["configured"], node: NodeId, address: Address): boolean {
  return list.some(({ id, peer }) => id === node && isSameAddress(peer, address));
}

/** The space that a handshake message has left for addresses. */
const maxAdvertisedBytes = 6 * 1024;
const maxAddressesPerNode = 3;
