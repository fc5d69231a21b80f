/**
 * The startup steps of a node that has a new address. It has moved, or it is a copy, and only its former address can tell:
 * if the node still runs there, this is a clone.
 */

import { formatAddress } from "../base/addresses.ts";
import { asExpectedError, DepositoError } from "../base/errors.ts";
import { sleep } from "../base/flow/abort.ts";
import type { NodeId } from "../base/ids.ts";
import type { Address, MemberInfo } from "../catalog/model/types.ts";
import { hasSeveralMachines } from "../catalog/placement/machines.ts";
import { advertisedAddress } from "../config/port-settings.ts";
import { isSameAddress, type MemberDirectory } from "../consensus/membership/member-directory.ts";
import { OutdatedDirectoryError } from "../consensus/membership/outdated-directory.ts";
import type { Hello } from "../peers/calls/hello.ts";
import type { PeerClient } from "../peers/types.ts";
import type { NodeContext } from "./node-context.ts";
import type { RememberedMembers } from "./remembered-members.ts";

/** How long the original may take to answer after one of its peers has, as when they were all started together. */
const searchMs = 3000;
const retryMs = 200;

/**
 * For a caller that knows the former address. Call it before the peer port opens, so that the node cannot find itself.
 * @throws {DepositoError} `data-directory-foreign` if the original has peers, which would take this node for it.
 */
export async function findOriginal(context: NodeContext, members: MemberDirectory, peers: PeerClient): Promise<void> {
  const { formerAddress, nodeId, logger } = context;
  if (formerAddress === undefined) return;
  const answer = await ask(peers, formerAddress);
  if (!isOriginal(members, answer)) return;
  logger.warn(
    `this directory is a copy of node ${nodeId}, which is running at ${formatAddress(formerAddress)}. ` +
      "The two do not share their files",
  );
  const roster = answer.roster?.members ?? [];
  if (roster.length === 1) return;
  if (roster.length === 0 || hasSeveralMachines(roster)) throw new OutdatedDirectoryError(nodeId, "clone");
  // A copy of a whole store may be wanted, so this is not stored.
  throw new DepositoError(
    "data-directory-foreign",
    `this is a copy of a server with several disks, and would call the disks of its original at ${formerAddress.host}: ` +
      "stop the original, or start the copy where it cannot reach that address",
  );
}

interface MoveParts {
  readonly roster: readonly MemberInfo[];
  readonly members: MemberDirectory;
  readonly remembered: RememberedMembers;
  readonly peers: PeerClient;
}

/**
 * For a node with a cluster file, before it announces itself. If the file gives this node and a peer new addresses, the
 * peer's former address may belong to the original. The first start at a new address decides whether to call those:
 *
 *   this node answers at its own former address ───► this is a copy, and does not start
 *   otherwise, a peer answers at its former address ► yes: the cluster is moving, and any peer may still be behind
 *   nobody answers ─────────────────────────────────► no: the whole cluster has moved, or was copied
 *
 * @throws {DepositoError} `data-directory-foreign` while the original runs; the disk's error; the abort reason if the node
 *   is stopped
 */
export async function settleAddresses(context: NodeContext, parts: MoveParts): Promise<void> {
  const { roster, members, remembered } = parts;
  const self = roster.find(({ id }) => id === context.nodeId);
  if (context.hasDerivedNodes === true || self === undefined || roster.length === 1) return;
  const here = advertisedAddress(context.nodeConfig.peer);
  const hasLeftRoster = !isSameAddress(here, self.peer);
  const others = roster.filter((member) => member !== self);
  const isReaddressed = (node: NodeId) => others.some((each) => each.id === node && members.hasNewAddress(each));
  if (hasLeftRoster) members.ignoreRosterAddresses(others.filter(({ id }) => isReaddressed(id)));
  const formerAddress = remembered.own ?? self.peer;
  if (isSameAddress(here, formerAddress)) return;
  const formerPeers = others.map((member) => ({
    ...member,
    peer: remembered.addresses().find(({ id }) => id === member.id)?.peer ?? member.peer,
  }));
  const isMoving = await search(context, parts, formerAddress, formerPeers);
  const kept = isMoving ? formerPeers : remembered.addresses().filter(({ id }) => !isReaddressed(id));
  await remembered.saveMove(hasLeftRoster ? here : undefined, kept);
}

/** Looks for the original, and returns whether one of `formerPeers` has answered. */
async function search(
  context: NodeContext,
  { members, peers }: MoveParts,
  formerAddress: Address,
  formerPeers: readonly MemberInfo[],
): Promise<boolean> {
  const { nodeConfig, environment, stop } = context;
  const { clock } = environment;
  let hasPeerAnswered = false;
  const askOriginal = async () => {
    const answer = await ask(peers, formerAddress);
    // The former address may be another name of the present one.
    if (!isOriginal(members, answer) || isSameAddress(answer.self.peer, advertisedAddress(nodeConfig.peer))) return;
    // Not stored: the copy may be wanted, or what runs there may be a machine that this node has left behind.
    throw new DepositoError(
      "data-directory-foreign",
      `node ${nodeConfig.id} still runs at its former address ${formatAddress(formerAddress)}, so one of the two is a copy: ` +
        'stop the one that you do not need, or see "Move or copy a cluster" in docs/how-to/cluster-file.md',
    );
  };
  const askPeer = async ({ peer, incarnation }: MemberInfo) => {
    const answer = await ask(peers, peer);
    if (answer === "starting" || answer?.self.incarnation === incarnation) hasPeerAnswered = true;
  };
  for (const untilMs = clock.monotonicMs() + searchMs; ; await sleep(clock, retryMs, stop)) {
    await Promise.all([askOriginal(), ...formerPeers.map(askPeer)]);
    stop.throwIfAborted();
    if (!hasPeerAnswered || clock.monotonicMs() >= untilMs) return hasPeerAnswered;
  }
}

/** Undefined if no node of this cluster is there. */
type Answer = Hello | "starting" | undefined;

function ask(peers: PeerClient, address: Address): Promise<Answer> {
  return peers
    .hello(address)
    .catch((error: unknown) => (asExpectedError(error).code === "peer-refused" ? "starting" : undefined));
}

function isOriginal({ self }: MemberDirectory, answer: Answer): answer is Hello {
  return typeof answer === "object" && answer.self.incarnation === self.incarnation;
}
