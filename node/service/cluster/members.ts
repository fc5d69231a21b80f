/**
 * Operator actions that change the cluster: add, remove or drain a node, and raise the cluster level. Each returns once
 * the change is committed to the log. The leader then carries it out, and `clusterStatus` shows the progress.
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
import { levelOfMember } from "../../catalog/tables/member-codec.ts";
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
 * Adds the blank node that listens at `peer`. The operator also gives its id, so that a wrong address cannot add the
 * wrong node.
 * @throws {DepositoError} `node-unreachable`; `node-mismatch` if the node has another id, belongs to another cluster or
 * is not blank; `already-a-member`, `node-busy`, `no-quorum`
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
      `${peer.host} is a wildcard address: give an address at which the other nodes can reach ${id}`,
    );
  const { self, roster, level = firstLevel } = await hello(options, peer);
  if (self.id !== id)
    throw new DepositoError("node-mismatch", `the node at ${formatAddress(peer)} is ${self.id}, not ${id}`);
  const existing = options.replication.members().find((member) => member.id === id);
  // A current member passes this check; the catalog refuses the command instead.
  if (roster !== undefined && existing?.incarnation !== self.incarnation)
    throw new DepositoError(
      "node-mismatch",
      `node ${id} has the data directory of a previous membership: stop it, empty the directory, and start it again`,
    );
  if (roster === undefined && level < readLevel(options.replication.catalog))
    throw new DepositoError(
      "node-mismatch",
      `node ${id} runs a release that is too old for this cluster: install the release that the other nodes run, and restart it`,
    );
  if (levelOfMember(self) > readLevel(options.replication.catalog))
    throw new DepositoError(
      "node-mismatch",
      `node ${id} has a machine or the role auto, which the cluster supports from level ${levelOfMember(self)}: ` +
        "upgrade all nodes and raise the level first, or start the node without these settings",
    );
  return { type: "add-member", member: { ...self, peer } };
}

/**
 * Removes a node. It stays a member until its replicas are copied to other nodes. With `acceptLoss`, data that only
 * this node holds is given up.
 * @throws {DepositoError} `node-not-found`, `last-voter`; `node-busy`, also if locked files could be lost although the
 * node is up; `node-unreachable` if too few reachable voters would remain; `no-quorum`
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
      `node ${id} is up and may hold the only replicas of locked files: remove it without accept-data-loss, or stop it permanently first`,
    );
  return { type: "remove-member", node: id, acceptLoss };
}

/** Whether any client may have locked files. */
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
 * Starts or cancels draining a node: its replicas are copied to other nodes while it keeps voting. `clusterStatus`
 * shows what it still holds.
 * @throws {DepositoError} `node-not-found`; `node-busy` if the node is being removed or no other node accepts replicas;
 * `no-quorum`
 */
export function drainMember(
  options: ServiceOptions,
  id: NodeId,
  { cancel, ...context }: MembershipContext & { readonly cancel: boolean },
): Promise<NodeMembership> {
  return changeMembership(options, id, { ...context, fingerprint: ["drain", cancel] }, async () => {
    const member = options.replication.members().find((each) => each.id === id);
    if (member === undefined) throw new DepositoError("node-not-found", `there is no node ${id} in the cluster`);
    return { type: "drain-member", node: id, life: member.life, cancel };
  });
}

/**
 * Raises the cluster to the highest level that every node supports, without the usual wait for all nodes to be healthy
 * for a while.
 * @throws {DepositoError} `node-mismatch` if a node is too old or has not reported its level; `no-quorum`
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
      `the cluster stays at level ${level}, because ${older.join(", ")} reported no support for a higher one: install this ` +
        "release there and start it, or remove permanently lost nodes with `accept-data-loss`",
    );
  }
  return { level: readLevel(replication.catalog) };
}

/**
 * Proposes the command that `prepare` builds. A retry of a completed request proposes nothing, because another operator
 * may have changed the cluster in the meantime. The `fingerprint` values ("add", "remove", "drain") are hashed to
 * recognize retries and must never change.
 */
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
  // The node has already left, or another request has canceled the change.
  if (member === undefined) return { node, membership: "removed" };
  return { node, membership: membershipOf(member, replication.configuration()) };
}

async function hello({ peers }: ServiceOptions, peer: Address): Promise<Hello> {
  try {
    return await peers.hello(peer);
  } catch (error) {
    if (hasCode(error, "not-a-member")) throw new DepositoError("node-mismatch", error.message, { cause: error });
    if (!hasCode(error, "peer-unreachable") && !hasCode(error, "peer-refused")) throw error;
    const detail = `no node is reachable at ${formatAddress(peer)}: start it first (${error.message})`;
    throw new DepositoError("node-unreachable", detail, { cause: error });
  }
}

/** Refuses a removal that would leave no reachable majority of voters, because the cluster would become unavailable. */
function requireVotersWithout({ self, replication, gossip }: ServiceOptions, id: NodeId): void {
  const voters = stayingMembers(replication.members()).filter((member) => member.role === "voter" && member.id !== id);
  const silent = voters.filter((voter) => voter.id !== self && gossip.of(voter.id)?.alive !== true);
  if (voters.length === 0 || 2 * (voters.length - silent.length) > voters.length) return;
  const names = silent.map((voter) => voter.id).join(", ");
  throw new DepositoError(
    "node-unreachable",
    `without ${id} no majority of voters could be reached: bring ${names} back, or remove permanently lost nodes first`,
  );
}
