/**
 * Changes of the group by an operator. Each verb returns when the log has decided the change; the leader then
 * carries it out, and `clusterStatus` shows the progress.
 */
import { formatAddress, isWildcardAddress } from "../../base/addresses.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { allFolders } from "../../catalog/folders/read-folders.ts";
import { currentLevel, firstLevel } from "../../catalog/model/level.ts";
import type { Address, CatalogReader } from "../../catalog/model/types.ts";
import { stayingMembers } from "../../catalog/placement/members.ts";
import { clientRange, keyAfter } from "../../catalog/tables/keys.ts";
import { clientOfRow, readLevel } from "../../catalog/tables/read-rows.ts";
import { highestCommonLevel } from "../../maintenance/leader/cluster-level.ts";
import type { Hello } from "../../peers/calls/hello.ts";
import type { ServiceOptions } from "../options.ts";
import {
  type MemberCommand,
  type MembershipContext,
  memberChangeIdempotency,
  proposeOnce,
} from "../request/propose-once.ts";
import type { NodeMembership } from "../types.ts";
import { membershipOf } from "./cluster-status.ts";

const clientsPerRead = 256;

/**
 * Adds the blank node that answers at `peer`. The operator names its id, so that a wrong address adds no other node.
 * @throws {DepositoError} `node-unreachable`; `node-mismatch`: it is another node, of another cluster, or not blank;
 *   `already-a-member`, `node-busy`, `no-quorum`.
 */
export function addMember(
  options: ServiceOptions,
  id: NodeId,
  peer: Address,
  context: MembershipContext = {},
): Promise<NodeMembership> {
  return changeMembership(options, id, { ...context, fingerprint: ["add", formatAddress(peer)] }, () =>
    buildAddCommand(options, id, peer),
  );
}

async function buildAddCommand(options: ServiceOptions, id: NodeId, peer: Address): Promise<MemberCommand> {
  if (isWildcardAddress(peer.host))
    throw new DepositoError(
      "node-mismatch",
      `${peer.host} leads each node to itself: name an address at which the others reach ${id}`,
    );
  const { self, roster, level = firstLevel } = await hello(options, peer);
  if (self.id !== id)
    throw new DepositoError("node-mismatch", `at ${formatAddress(peer)} answers node ${self.id}, not ${id}`);
  const existing = options.replication.members().find((member) => member.id === id);
  // For a present member the log itself refuses.
  if (roster !== undefined && existing?.incarnation !== self.incarnation)
    throw new DepositoError(
      "node-mismatch",
      `node ${id} has the data directory of a former membership: stop it, empty the directory, and start it again`,
    );
  if (roster === undefined && level < readLevel(options.replication.catalog))
    throw new DepositoError(
      "node-mismatch",
      `node ${id} is of an older deposito than the group can do with: install the release of the others there, and start it again`,
    );
  return { type: "add-member", member: { ...self, peer } };
}

/**
 * Takes a node out. It stays until other nodes have its replicas; with `acceptLoss`, what only it holds is given up.
 * @throws {DepositoError} `node-not-found`, `last-voter`; `node-busy`, also where locked files would be given up although the node
 *   is up; `node-unreachable`: too few voters would be left that can be reached; `no-quorum`.
 */
export function removeMember(
  options: ServiceOptions,
  id: NodeId,
  { acceptLoss, ...context }: MembershipContext & { readonly acceptLoss: boolean },
): Promise<NodeMembership> {
  return changeMembership(options, id, { ...context, fingerprint: ["remove", acceptLoss] }, () =>
    buildRemoveCommand(options, id, acceptLoss),
  );
}

async function buildRemoveCommand(options: ServiceOptions, id: NodeId, acceptLoss: boolean): Promise<MemberCommand> {
  requireVotersWithout(options, id);
  if (acceptLoss && options.gossip.of(id)?.alive === true && (await hasLocks(options.replication.catalog)))
    throw new DepositoError(
      "node-busy",
      `node ${id} answers, and may have the only replicas of locked files: remove it without accept-data-loss, or stop it for good first`,
    );
  return { type: "remove-member", node: id, acceptLoss };
}

/** Whether a client may have locked files. */
async function hasLocks(catalog: CatalogReader): Promise<boolean> {
  const clients = clientRange(undefined);
  for (let { from } = clients; ; ) {
    const rows = await catalog.range({ ...clients, from, limit: clientsPerRead });
    for (const { clientId } of rows.map(clientOfRow))
      if ((await allFolders(catalog, clientId)).some(({ rules }) => rules?.hasLocks === true)) return true;
    const last = rows.at(-1);
    if (last === undefined) return false;
    from = keyAfter(last.key);
  }
}

/**
 * Has a node's replicas made on others while it goes on voting, or cancels that. `clusterStatus` shows what it still has.
 * @throws {DepositoError} `node-not-found`; `node-busy`: it is being removed, or no other node takes replicas; `no-quorum`.
 */
export function drainMember(
  options: ServiceOptions,
  id: NodeId,
  { cancel, ...context }: MembershipContext & { readonly cancel: boolean },
): Promise<NodeMembership> {
  return changeMembership(options, id, { ...context, fingerprint: ["drain", cancel] }, async () => {
    const member = options.replication.members().find((each) => each.id === id);
    if (member === undefined) throw new DepositoError("node-not-found", `there is no node ${id} in the group`);
    return { type: "drain-member", node: id, life: member.life, cancel };
  });
}

/**
 * Raises the group to the highest level that every node can follow, without waiting until all have been well for a while.
 * @throws {DepositoError} `node-mismatch`: a node is too old, or has not said what it can follow; `no-quorum`.
 */
export async function raiseLevel({ replication, gossip }: ServiceOptions): Promise<{ readonly level: number }> {
  const members = replication.members();
  const level = readLevel(replication.catalog);
  const possible = highestCommonLevel(members, (node) => gossip.of(node)) ?? level;
  if (possible > level) await replication.propose({ type: "raise-level", level: possible });
  else if (level < currentLevel) {
    const maxLevelOf = (node: NodeId) => gossip.of(node)?.status.build?.level ?? firstLevel;
    const older = members.filter(({ id, state }) => state !== "lost" && maxLevelOf(id) <= level).map(({ id }) => id);
    throw new DepositoError(
      "node-mismatch",
      `the group stays at level ${level}, because ${older.join(", ")} can follow no other, or did not say so yet: install this ` +
        "release there and start it, or remove what never comes back with `accept-data-loss`",
    );
  }
  return { level: readLevel(replication.catalog) };
}

/** Orders what `prepare` makes, unless the request was carried out before: another operator may have changed the group since. */
async function changeMembership(
  { replication }: ServiceOptions,
  node: NodeId,
  { key, isAborted, fingerprint }: MembershipContext & { readonly fingerprint: readonly unknown[] },
  prepare: () => Promise<MemberCommand>,
): Promise<NodeMembership> {
  if (key !== undefined) await replication.barrier();
  const idempotency = key === undefined ? undefined : memberChangeIdempotency(key, [node, ...fingerprint]);
  if (idempotency?.storedResponse(replication.catalog) === undefined) {
    const outcome = await proposeOnce(replication, await prepare(), { isAborted, idempotency }, "operator");
    if (outcome.type === "refused") throw refusalError(outcome);
    invariant(outcome.type === "done", () => `${fingerprint.join(" ")} of ${node}: ${outcome.type}`);
  }
  const member = replication.members().find(({ id }) => id === node);
  // The membership has ended already, or another request has cancelled the change.
  if (member === undefined) return { node, membership: "removed" };
  return { node, membership: membershipOf(member, replication.configuration()) };
}

async function hello({ peers }: ServiceOptions, peer: Address): Promise<Hello> {
  try {
    return await peers.hello(peer);
  } catch (error) {
    if (hasCode(error, "not-a-member")) throw new DepositoError("node-mismatch", error.message, { cause: error });
    if (!hasCode(error, "peer-unreachable") && !hasCode(error, "peer-refused")) throw error;
    const detail = `no node can be spoken to at ${formatAddress(peer)}: start it first (${error.message})`;
    throw new DepositoError("node-unreachable", detail, { cause: error });
  }
}

/** Refuses a removal after which no majority of voters could be reached, because the group would stop. */
function requireVotersWithout({ self, replication, gossip }: ServiceOptions, id: NodeId): void {
  const voters = stayingMembers(replication.members()).filter((member) => member.role === "voter" && member.id !== id);
  const silent = voters.filter((voter) => voter.id !== self && gossip.of(voter.id)?.alive !== true);
  if (voters.length === 0 || 2 * (voters.length - silent.length) > voters.length) return;
  const names = silent.map((voter) => voter.id).join(", ");
  throw new DepositoError(
    "node-unreachable",
    `without ${id} no majority of voters could be reached: bring ${names} back, or remove what is gone for good first`,
  );
}
