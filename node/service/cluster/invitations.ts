/** Issues invitations, and admits the machines that redeem them. The protocol is in `peers/invitations/`. */

import { formatAddress, isLoopback, isWildcardAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { ClusterId, NodeId } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { refuseInvitation } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { Address, MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { stayingMembers } from "../../catalog/placement/members.ts";
import { readUsedInvitations } from "../../catalog/tables/invitations.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { MemberDirectory } from "../../consensus/membership/member-directory.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { callBack, type RedeemRequest } from "../../peers/invitations/redemption.ts";
import { formatToken, type Invitation, type InvitationKeys, invitationIdBytes } from "../../peers/invitations/token.ts";
import { requireNoFolderRemote } from "../remotes/second-machine.ts";

export interface InvitationsOptions {
  readonly self: { readonly id: NodeId; readonly peer: Address };
  readonly clusterId: ClusterId;
  /** Whether this node serves its clients with TLS. */
  readonly isSecure: boolean;
  readonly keys: InvitationKeys;
  readonly replication: Pick<Replication, "catalog" | "members" | "barrier" | "propose">;
  readonly gossip: Pick<Gossip, "of">;
  readonly directory: Pick<MemberDirectory, "withLastKnownAddress">;
  /** The cluster's time. */
  readonly clock: Clock;
  readonly random: Pick<RandomSource, "secret">;
}

export interface IssuedInvitation {
  readonly id: string;
  readonly token: string;
  readonly expiresAtMs: number;
  /** The peer addresses in the token. */
  readonly addresses: readonly Address[];
  readonly isSecure: boolean;
}

/** More addresses make the token longer, and one that answers is enough. */
const maxTokenAddresses = 3;

export class Invitations {
  readonly #options: InvitationsOptions;

  constructor(options: InvitationsOptions) {
    this.#options = options;
  }

  /** Stores nothing. @throws {DepositoError} `node-mismatch` if the cluster cannot be joined; `no-quorum` */
  async issue(lifetimeMs: number): Promise<IssuedInvitation> {
    const { replication, keys, clusterId, clock, random, isSecure } = this.#options;
    await replication.barrier();
    requireNoFolderRemote(replication.catalog);
    const all = this.contacts().map(({ peer }) => peer);
    const onePerHost = all.filter(({ host }, at) => all.findIndex((other) => other.host === host) === at);
    const addresses = [...new Set([...onePerHost, ...all])].slice(0, maxTokenAddresses);
    if (addresses.length === 0)
      throw new DepositoError(
        "node-mismatch",
        "no node advertises an address that another machine can reach: set peer.host to the machine's name or address",
      );
    const id = random.secret(invitationIdBytes).toString("hex");
    const invitation = keys.issue({ clusterId, id, expiresAtMs: Math.round(clock.wallMs() + lifetimeMs) });
    const token = formatToken({ ...invitation, addresses });
    return { id, token, expiresAtMs: invitation.expiresAtMs, addresses, isSecure };
  }

  /**
   * Uses up the invitation, unless the request is a dry run, and returns the joiner's node id. Everything that could
   * keep the joiner out is checked first.
   * @throws {DepositoError} `forbidden`: used, expired or of another cluster; `node-mismatch`; `node-unreachable`;
   * `no-quorum`
   */
  async redeem(invitation: Invitation, request: RedeemRequest): Promise<NodeId | undefined> {
    const { replication, clusterId, clock } = this.#options;
    if (invitation.clusterId !== clusterId)
      throw new DepositoError(
        "forbidden",
        `this invitation is for the cluster ${invitation.clusterId}, but ${clusterId} answers at its address: run deposito invite there for a new one`,
      );
    await replication.barrier();
    const use = { invitation: invitation.id, expiresAt: invitation.expiresAtMs, joiner: request.joiner };
    const refusal = refuseInvitation(replication.catalog, { ...use, at: clock.wallMs() });
    if (refusal?.type === "refused") throw refusalError(refusal);
    this.#requireMatchingJoiner(request);
    requireNoFolderRemote(replication.catalog);
    await callBack(invitation, request, clock).catch((error: unknown) => {
      throw new DepositoError(
        "node-unreachable",
        `the cluster cannot reach this machine (${asExpectedError(error).message}): open port ${request.peer.port} in the ` +
          "firewall, or give --advertise a name or address by which the cluster reaches this machine. The invitation is still valid",
      );
    });
    if (request.isDryRun) return undefined;
    const outcome = await replication.propose({ type: "use-invitation", ...use, at: Math.round(clock.wallMs()) });
    if (outcome.type === "refused") throw refusalError(outcome);
    const recorded = readUsedInvitations(replication.catalog).used.find((each) => each.invitation === invitation.id);
    if (recorded === undefined) throw new DepositoError("forbidden", "this invitation has just expired");
    return recorded.node;
  }

  /** The members that a joiner can ask: first this node, then those that are up. */
  contacts(): readonly InvitationsOptions["self"][] {
    const { self, replication, gossip, directory } = this.#options;
    const others = stayingMembers(replication.members()).filter(({ id }) => id !== self.id);
    const rank = (id: NodeId) => (gossip.of(id)?.alive === true ? 0 : 1);
    const ranked = others.toSorted((one, other) => rank(one.id) - rank(other.id));
    return [self, ...ranked.map((member) => directory.withLastKnownAddress(member))].filter(
      ({ peer }) => !isWildcardAddress(peer.host),
    );
  }

  /**
   * The default name of a joiner's machine. A machine keeps its first address as its name, so the joiner shares a
   * member's machine only if that member runs at its address now.
   */
  machineName(joiner: NodeId, peer: Address): string {
    const { self, replication, gossip, directory } = this.#options;
    const name = machineOf({ peer });
    if (isLoopback(peer.host)) return name;
    const members = replication.members();
    const isNeighbor = (member: MemberRecord) =>
      gossip.of(member.id)?.alive === true &&
      (member.id === self.id ? self : directory.withLastKnownAddress(member)).peer.host === peer.host;
    const neighbor = members.find(isNeighbor);
    if (neighbor !== undefined) return machineOf(neighbor);
    return members.some((member) => machineOf(member) === name) ? `${name}-${joiner}` : name;
  }

  #requireMatchingJoiner({ peer, level, isSecure }: RedeemRequest): void {
    const refuse = (cause: string) => new DepositoError("node-mismatch", `${cause}. The invitation is still valid`);
    if (level < readLevel(this.#options.replication.catalog))
      throw refuse("this machine's deposito is too old for the cluster: install the release that the cluster runs");
    // Clients learn of every node, and would send their credentials to this one in clear.
    if (this.#options.isSecure && !isSecure)
      throw refuse("the cluster serves HTTPS, and this machine would not: add --certs-dir with a certificate for it");
    if (isLoopback(peer.host) && this.contacts().some((member) => !isLoopback(member.peer.host)))
      throw refuse(
        `other machines cannot reach this one at ${formatAddress(peer)}: give --peer-address or --advertise an address of its network`,
      );
  }
}
