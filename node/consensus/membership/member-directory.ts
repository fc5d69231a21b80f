import type { Incarnation, NodeId } from "../../base/ids.ts";
import type { Address, MemberInfo } from "../../catalog/model/types.ts";
import type { PeerDirectory } from "../../peers/peer-directory.ts";
import type { AddressBook, NodeAddress } from "../../peers/transport/peer-authenticator.ts";
import type { NodeIdentity } from "../../storage/types.ts";

export interface MemberDirectoryOptions {
  readonly self: () => NodeIdentity;
  /** The addresses in this node's configuration file, which are tried before those of the roster, so that nodes can move. */
  readonly configured: readonly { readonly id: NodeId; readonly peer: Address }[];
  /** The members by the catalog; undefined while there is none. */
  readonly members: () => readonly MemberInfo[] | undefined;
}

/** The peers: members by the catalog, with addresses by the configuration file. */
export class MemberDirectory implements PeerDirectory, AddressBook {
  readonly #options: MemberDirectoryOptions;
  /** Where each member was looked for in vain since it was last looked for everywhere. */
  readonly #failedAddresses = new Map<NodeId, readonly Address[]>();
  /** Where each node last said that it is, and then where others last said so. */
  readonly #advertisedAddresses = new Map<NodeId, readonly Address[]>();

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
    const all = known ?? configured.map(({ id, peer }) => ({ id, address: peer }));
    return all.filter(({ id }) => id !== this.self.nodeId);
  }

  /** Whether that node is found without a catalog too: it is where the configuration says. */
  isAtConfiguredAddress(node: NodeId): boolean {
    const configured = this.#options.configured.find(({ id }) => id === node);
    const found = this.peers().find(({ id }) => id === node);
    return configured !== undefined && found !== undefined && isSameAddress(configured.peer, found.address);
  }

  readonly reportUnreachable: PeerDirectory["reportUnreachable"] = (node, address) => {
    const missed = this.#failedAddresses.get(node) ?? [];
    if (!missed.some((candidate) => isSameAddress(candidate, address)))
      this.#failedAddresses.set(node, [...missed, address]);
  };

  /** Only of nodes that are not where the configuration of this one says: few are, and of too many for a handshake the last ones are told. */
  announcedAddresses(): readonly NodeAddress[] {
    const { configured } = this.#options;
    const { nodeId } = this.self;
    const local = configured.filter(({ id }) => id === nodeId).map(({ id, peer }) => ({ id, address: peer }));
    const others = [...this.#advertisedAddresses]
      .flatMap(([id, [address]]) => (address === undefined ? [] : [{ id, address }]))
      .filter(
        ({ id, address }) =>
          !configured.some((candidate) => candidate.id === id && isSameAddress(candidate.peer, address)),
      );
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
      const others = (this.#advertisedAddresses.get(id) ?? []).filter(
        (candidate) => !isSameAddress(candidate, address),
      );
      const all = id === from ? [address, ...others] : [...others.slice(0, 1), address, ...others.slice(1)];
      this.#advertisedAddresses.set(id, all.slice(0, maxAddressesPerNode));
    }
  }

  #isKnown(node: NodeId): boolean {
    const { configured, members } = this.#options;
    return (members()?.some(({ id }) => id === node) ?? false) || configured.some(({ id }) => id === node);
  }

  /** Each may be out of date: a node can move, and one that was removed can be added again on another machine. */
  #addressOf(node: NodeId, configured: Address | undefined, rosterAddress: Address): Address {
    const candidates = [
      ...(configured ? [configured] : []),
      rosterAddress,
      ...(this.#advertisedAddresses.get(node) ?? []),
    ];
    const hasFailed = (entry: Address) =>
      this.#failedAddresses.get(node)?.some((candidate) => isSameAddress(candidate, entry)) === true;
    const next = candidates.find((entry) => !hasFailed(entry));
    if (next === undefined) this.#failedAddresses.delete(node);
    return next ?? candidates[0] ?? rosterAddress;
  }

  /** Present and former addresses of the group, including those of the configuration. */
  addresses(): readonly Address[] {
    const { configured } = this.#options;
    const known = this.peers();
    const others = configured.filter(({ id }) => id !== this.self.nodeId && !known.some((peer) => peer.id === id));
    return [...known.map(({ address }) => address), ...others.map(({ peer }) => peer)];
  }

  /**
   * Without a catalog the incarnations are unknown. Then every configured node that proves the secret is admitted: this node
   * only pulls a catalog from it, whose digest is checked, and serves none itself.
   */
  isMember(nodeId: NodeId, incarnation: Incarnation): boolean {
    const { configured, members } = this.#options;
    const known = members();
    if (known === undefined) return configured.some(({ id }) => id === nodeId);
    return known.some((member) => member.id === nodeId && member.incarnation === incarnation);
  }
}

function isSameAddress(one: Address, other: Address): boolean {
  return one.host === other.host && one.port === other.port;
}

/** What a message of a handshake has room for besides the rest of it. */
const maxAdvertisedBytes = 6 * 1024;
const maxAddressesPerNode = 3;
