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
  const { formerAddress } = context;
  if (formerAddress !== undefined) refuseIfOriginal(context, members, formerAddress, await ask(peers, formerAddress));
}

interface MoveParts {
  readonly roster: readonly MemberInfo[];
  readonly members: MemberDirectory;
  readonly remembered: RememberedMembers;
  readonly peers: PeerClient;
}

/**
 * For a node with a cluster file, before it announces itself. If the file gives this node and a peer new addresses, the
 * peer's former address may belong to the original. The first start at a new address decides whether to call it:
 *
 *   this node answers at its own former address ──────► this is a clone
 *   most voters are at their new addresses ───────────► no; after a move, those voters tell where the others are
 *   otherwise, the peer answers at its former address ► yes: the nodes move one at a time
 *
 * @throws as `findOriginal`; the disk's error; the abort reason if the node is stopped
 */
export async function settleAddresses(context: NodeContext, parts: MoveParts): Promise<void> {
  const { roster, members, remembered } = parts;
  const self = roster.find(({ id }) => id === context.nodeId);
  if (context.hasDerivedNodes === true || self === undefined || roster.length === 1) return;
  const here = advertisedAddress(context.nodeConfig.peer);
  const hasLeftRoster = !isSameAddress(here, self.peer);
  const readdressed = roster.filter((member) => member !== self && members.newAddressOf(member) !== undefined);
  if (hasLeftRoster) members.ignoreRosterAddresses(readdressed);
  const formerAddress = remembered.own ?? self.peer;
  if (isSameAddress(here, formerAddress)) return;
  const { stayed, arrived } = await search(context, parts, formerAddress);
  const voters = roster.filter(({ role }) => role === "voter");
  const hasMajority = 2 * voters.filter(({ id }) => id === self.id || arrived.has(id)).length > voters.length;
  // A sole voter is a majority, but has nobody to tell it where the others are.
  const isApart = hasMajority && arrived.size > 0;
  const unchanged = remembered.addresses().filter(({ id }) => !readdressed.some((member) => member.id === id));
  const behind = readdressed.flatMap(({ id }) => {
    const peer = stayed.get(id);
    return isApart || peer === undefined ? [] : [{ id, peer }];
  });
  await remembered.saveMove(hasLeftRoster ? here : undefined, [...unchanged, ...behind]);
}

/** Looks for the original, and returns the peers that answered at their former addresses and at their new ones. */
async function search(context: NodeContext, { roster, members, remembered, peers }: MoveParts, formerAddress: Address) {
  const { nodeId, nodeConfig, environment, stop } = context;
  const { clock } = environment;
  const stayed = new Map<NodeId, Address>();
  const arrived = new Set<NodeId>();
  const askOriginal = async () => {
    const answer = await ask(peers, formerAddress);
    // The former address may be another name of the present one.
    const isSelf = typeof answer === "object" && isSameAddress(answer.self.peer, advertisedAddress(nodeConfig.peer));
    if (!isSelf) refuseIfOriginal(context, members, formerAddress, answer);
  };
  const askPeer = async (member: MemberInfo) => {
    const isAt = async (address: Address | undefined) => {
      const answer = address && (await ask(peers, address));
      return answer === "starting" || answer?.self.incarnation === member.incarnation;
    };
    const former = remembered.addresses().find(({ id }) => id === member.id)?.peer ?? member.peer;
    const [hasStayed, hasArrived] = await Promise.all([isAt(former), isAt(members.newAddressOf(member))]);
    if (hasStayed) stayed.set(member.id, former);
    if (hasArrived) arrived.add(member.id);
  };
  for (const untilMs = clock.monotonicMs() + searchMs; ; await sleep(clock, retryMs, stop)) {
    await Promise.all([askOriginal(), ...roster.filter(({ id }) => id !== nodeId).map(askPeer)]);
    stop.throwIfAborted();
    if (stayed.size === 0 || clock.monotonicMs() >= untilMs) return { stayed, arrived };
  }
}

/** Undefined if no node of this cluster is there. */
type Answer = Hello | "starting" | undefined;

function ask(peers: PeerClient, address: Address): Promise<Answer> {
  return peers
    .hello(address)
    .catch((error: unknown) => (asExpectedError(error).code === "peer-refused" ? "starting" : undefined));
}

function refuseIfOriginal({ logger }: NodeContext, { self }: MemberDirectory, address: Address, answer: Answer): void {
  if (typeof answer !== "object" || answer.self.incarnation !== self.incarnation) return;
  logger.warn(
    `this directory is a copy of node ${self.nodeId}, which is running at ${formatAddress(address)}. ` +
      "The two do not share their files",
  );
  const members = answer.roster?.members ?? [];
  if (members.length === 1) return;
  if (members.length === 0 || hasSeveralMachines(members)) throw new OutdatedDirectoryError(self.nodeId, "clone");
  // A copy of a whole store may be wanted, so this is not stored.
  throw new DepositoError(
    "data-directory-foreign",
    `this is a copy of a store with several disks or nodes, and would call those of its original at ${address.host}: ` +
      "stop the original, or start the copy where it cannot reach that address",
  );
}
