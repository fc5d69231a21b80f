/** The startup steps that let this node call its peers, and be called by them. */

import { isWildcardAddress } from "../base/addresses.ts";
import { DepositoError } from "../base/errors.ts";
import { advertisedAddress, listenAddress } from "../config/port-settings.ts";
import { MemberDirectory } from "../consensus/membership/member-directory.ts";
import { InvitationKeys } from "../peers/invitations/token.ts";
import type { PeerDirectory } from "../peers/peer-directory.ts";
import type { PeerClient } from "../peers/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import { findInquirer } from "./answer-inquiries.ts";
import { identityOf } from "./bootstrap.ts";
import { type NodeContext, secretsOf } from "./node-context.ts";
import type { RememberedMembers } from "./remembered-members.ts";

const maxSmallBatchBytes = 8 << 20;

export function createMemberDirectory(
  { config, nodeConfig: { peer: own }, late }: NodeContext,
  directory: DataDirectory,
  remembered: RememberedMembers,
): MemberDirectory {
  return new MemberDirectory({
    self: () => identityOf(directory),
    configured: config.nodes.map(({ id, peer }) => ({ id, peer: advertisedAddress(peer) })),
    remembered: () => remembered.addresses(),
    ownHost: isWildcardAddress(listenAddress(own).host) ? advertisedAddress(own).host : undefined,
    members: () => late.members?.(),
  });
}

/** A client whose handshakes announce no address, so that those whom it calls do not call this node back. */
export function openSilentClient(context: NodeContext, members: MemberDirectory): PeerClient {
  return openPeerClient(context, {
    get self() {
      return members.self;
    },
    peers: () => [],
    isMember: () => false,
    reportUnreachable: members.reportUnreachable,
  });
}

export function openPeerClient(context: NodeContext, directory: PeerDirectory): PeerClient {
  const { config, environment, resources } = context;
  const { clock, network } = environment;
  const peers = network.peerClient({ directory, ...secretsOf(config), clock, maxSmallBatchBytes });
  resources.defer(() => peers.close());
  return peers;
}

export async function openPeerPort(context: NodeContext, directory: MemberDirectory): Promise<void> {
  const { config, nodeConfig, logger, environment, late, fatal, resources } = context;
  const { clock, network } = environment;
  const findBlank = findInquirer(context);
  const close = await network.openPeerPort(listenAddress(nodeConfig.peer), {
    directory,
    ...secretsOf(config),
    hello: () => {
      if (late.hello !== undefined) return late.hello();
      throw new DepositoError("peer-refused", "this node is starting");
    },
    services: () => late.services,
    invitationKeys: new InvitationKeys(config),
    findGuest: (identity) => findBlank(identity) ?? late.findCaller?.(identity),
    unavailableError: () =>
      late.initialCatalogPull === undefined
        ? new DepositoError("no-quorum", "this node is still starting")
        : new DepositoError("no-catalog", "this node has no usable catalog itself"),
    clock,
    logger,
    uploadIdleMs: config.limits.uploadIdleMs,
    fatal,
  });
  resources.defer(() => close(0));
}
