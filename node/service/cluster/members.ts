/**
 * Operator actions that change the cluster: add, change, remove or drain a node, and raise the cluster level. Each
 * returns once the change is committed to the log. The leader then carries it out, and `clusterStatus` shows the
 * progress.
 */

import { formatAddress, isWildcardAddress } from "../../base/addresses.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { refuseRemoval } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { folderPages } from "../../catalog/folders/read-folders.ts";
import { currentLevel, firstLevel } from "../../catalog/model/level.ts";
import type { Address, CatalogReader, MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import {
  isStaying,
  type MemberSettings,
  mayVote,
  roleSettingOf,
  stayingMembers,
  withSettings,
} from "../../catalog/placement/members.ts";
import { clientRange } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { clientOfRow, readLevel } from "../../catalog/tables/read-rows.ts";
import { highestCommonLevel } from "../../maintenance/leader/cluster-level.ts";
import { votersAfterChange } from "../../maintenance/leader/role-planner.ts";
import type { Hello } from "../../peers/calls/hello.ts";
import type { Membership } from "../health/facts.ts";
import { membershipOf } from "../health/gather-facts.ts";
import type { ServiceOptions } from "../options.ts";
import { requireNoFolderRemote } from "../remotes/second-machine.ts";
import { type Consent, requireConsent } from "../request/consent.ts";
import {
  type MemberCommand,
  type MembershipContext,
  memberChangeIdempotency,
  proposeOnce,
} from "../request/propose-once.ts";
import { type RemovalOptions, removalConsequences } from "./removal-consequences.ts";

/** The progress of a membership change. */
export interface NodeMembership {
  readonly node: NodeId;
  readonly membership: Membership | "removed";
}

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
    buildAddCommand(options, id, peer, context),
  );
}

async function buildAddCommand(
  options: ServiceOptions,
  id: NodeId,
  peer: Address,
  { isOwnRequest }: MembershipContext,
): Promise<MemberCommand> {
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
  if (
    !options.replication
      .members()
      .map(machineOf)
      .includes(machineOf({ ...self, peer }))
  )
    requireNoFolderRemote(options.replication.catalog);
  const isStarting = isOwnRequest === true;
  return { type: "add-member", member: { ...self, peer, ...(isStarting && { isStarting }) } };
}

/**
 * Removes a node. It stays a member until its replicas are copied to other nodes. With `acceptLoss`, data that only
 * this node holds is given up.
 * @throws {DepositoError} `node-not-found`, `last-voter`; `node-busy`, also if locked files could be lost although the
 * node is up, or if it has blobs set aside; `node-unreachable` if too few reachable voters would remain;
 * `consent-required`, `no-quorum`
 */
export function removeMember(
  options: RemovalOptions,
  id: NodeId,
  { acceptLoss, ...context }: MembershipContext & { readonly acceptLoss: boolean },
): Promise<NodeMembership> {
  return changeMembership(options, id, { ...context, fingerprint: ["remove", acceptLoss] }, () =>
    buildRemoveCommand(options, [id], acceptLoss, context.consent),
  );
}

/**
 * Like `removeMember`, for all nodes of a machine in one step. Returns those that are still members.
 * @throws {DepositoError} as `removeMember`; `node-mismatch` if only some of its nodes are down
 */
export async function removeMachine(
  options: RemovalOptions,
  machine: string,
  { acceptLoss, ...context }: MembershipContext & { readonly acceptLoss: boolean },
): Promise<readonly NodeId[]> {
  const { replication } = options;
  const onMachine = () => replication.members().filter((member) => machineOf(member) === machine);
  await proposeChange(options, { ...context, fingerprint: [machine, "remove-machine", acceptLoss] }, async () => {
    await replication.barrier();
    const [first, ...others] = onMachine().map(({ id }) => id);
    if (first === undefined) throw new DepositoError("node-not-found", `there is no machine ${machine} in the cluster`);
    refusePartlyDown(options, machine, onMachine());
    return await buildRemoveCommand(options, [first, ...others], acceptLoss, context.consent);
  });
  return onMachine().flatMap((member) => (isStaying(member) ? [] : [member.id]));
}

/**
 * Refuses to remove a machine of which some nodes are down and others run. A dead machine's replacement often has the
 * same name, and then looks like one more disk of that machine. Consent cannot override this refusal, because a script
 * that accepts all consequences would remove the replacement.
 */
function refusePartlyDown(options: ServiceOptions, machine: string, members: readonly MemberRecord[]): void {
  const down = members.filter(({ id }) => !isReachable(options, id)).map(({ id }) => id);
  const running = stayingMembers(members).flatMap(({ id }) => (down.includes(id) ? [] : id));
  if (down.length === 0 || running.length === 0) return;
  const command = down.map((id) => `deposito node remove ${id} --wait`).join(" && ");
  throw new DepositoError(
    "node-mismatch",
    `the machine ${machine} has nodes that are down (${down.join(", ")}) and nodes that run (${running.join(", ")}), which may ` +
      `be their replacement: do not repeat this command, but remove only those that are down, with ${command}`,
  );
}

async function buildRemoveCommand(
  options: RemovalOptions,
  nodes: readonly [NodeId, ...NodeId[]],
  acceptLoss: boolean,
  consent: Consent | undefined,
): Promise<MemberCommand> {
  const remaining = options.replication.members().filter(({ id }) => !nodes.includes(id));
  requireReachableVoters(options, remaining, `without ${nodes.join(", ")}`);
  const up = nodes.find((id) => options.gossip.of(id)?.alive === true);
  if (acceptLoss && up !== undefined && (await hasLocks(options.replication.catalog)))
    throw new DepositoError(
      "node-busy",
      `node ${up} is up and may hold the only replicas of locked files: remove it without --accept-data-loss, or stop it permanently first`,
    );
  if (!acceptLoss) refuseSetAside(options, nodes);
  // A caller that accepts everything skips the check, because counting the files for it can take minutes, or fail.
  if (consent !== "all") await requireRemovalConsent(options, nodes, consent);
  const [node, ...others] = nodes;
  return { type: "remove-member", node, acceptLoss, ...(others.length > 0 && { others }) };
}

/**
 * Requires consent to the consequences of removing `nodes`. Nodes whose removal has already begun need none. If the
 * catalog would refuse the removal, that refusal is thrown first, so that nobody is asked in vain.
 */
async function requireRemovalConsent(
  options: RemovalOptions,
  nodes: readonly NodeId[],
  consent: Consent | undefined,
): Promise<void> {
  const { replication } = options;
  await replication.barrier();
  const members = replication.members();
  const staying = stayingMembers(members).flatMap(({ id }) => (nodes.includes(id) ? id : []));
  if (staying.length === 0) return;
  const outcome = refuseRemoval({ members, level: readLevel(replication.catalog) }, replication.configuration(), nodes);
  if (outcome?.type === "refused") throw refusalError(outcome);
  requireConsent(consent, await removalConsequences(options, staying));
}

/** No other node takes over what is set aside, so the removal would wait for ever for the disk to become empty. */
function refuseSetAside({ gossip }: ServiceOptions, nodes: readonly NodeId[]): void {
  const keeping = nodes.filter(
    (id) => gossip.of(id)?.alive === true && (gossip.of(id)?.status.setAside?.blobs ?? 0) > 0,
  );
  if (keeping.length === 0) return;
  throw new DepositoError(
    "node-busy",
    `a repair or a restore has set aside blobs on ${keeping.join(", ")}, which may be the only copies of newer files: restore a newer backup, ` +
      `or delete them with deposito node prune ${keeping.join(" ")}`,
  );
}

/** Whether any client may have locked files. */
async function hasLocks(catalog: CatalogReader): Promise<boolean> {
  for await (const rows of rangePages({ catalog }, clientRange(undefined), clientsPerRead))
    for (const { clientId } of rows.map(clientOfRow))
      for await (const folders of folderPages(catalog, clientId, [""]))
        if (folders.some(({ rules }) => rules?.hasLocks === true)) return true;
  return false;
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
    return { type: "drain-member", node: id, membershipEpoch: requireMember(options, id).membershipEpoch, cancel };
  });
}

/**
 * Changes a node's role, zone or machine. The leader then moves votes and replicas as needed.
 * @throws {DepositoError} `node-not-found`, `last-voter`; `node-busy` if the node is being removed; `node-unreachable`
 * if a new voter is down or too few reachable voters would remain; `no-quorum`
 */
export function setMember(
  options: ServiceOptions,
  id: NodeId,
  { role, zone, machine }: MemberSettings,
  context: MembershipContext = {},
): Promise<NodeMembership> {
  return changeMembership(options, id, { ...context, fingerprint: ["set", role, zone, machine] }, async () => {
    const { replication } = options;
    await replication.barrier();
    const member = requireMember(options, id);
    const command = {
      type: "set-member",
      node: id,
      membershipEpoch: member.membershipEpoch,
      role,
      zone,
      machine,
    } as const;
    if (role === undefined || role === roleSettingOf(member) || !isStaying(member)) return command;
    if (role === "voter" && member.role !== "voter" && !isReachable(options, id))
      throw new DepositoError("node-unreachable", `node ${id} is down: start it before you make it a voter`);
    const changed = withSettings(member, command, replication.configuration());
    const members = replication.members().map((each) => (each.id === id ? changed : each));
    requireReachableVoters(options, members, `with ${id} as ${role}`);
    return command;
  });
}

function requireMember({ replication }: ServiceOptions, id: NodeId): MemberRecord {
  const member = replication.members().find((each) => each.id === id);
  if (member === undefined) throw new DepositoError("node-not-found", `there is no node ${id} in the cluster`);
  return member;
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
        "release there and start it, or remove a permanently lost node with deposito node remove ID --accept-data-loss",
    );
  }
  return { level: readLevel(replication.catalog) };
}

type ChangeContext = MembershipContext & { readonly fingerprint: readonly unknown[] };

/**
 * Proposes the command that `prepare` builds. A retry of a completed request proposes nothing, because another operator
 * may have changed the cluster in the meantime. The `fingerprint` values ("add", "remove", "remove-machine", "drain",
 * "set") are hashed to recognize retries and must never change.
 */
async function proposeChange(
  { replication }: ServiceOptions,
  { key, isAborted, fingerprint }: ChangeContext,
  prepare: () => Promise<MemberCommand>,
): Promise<void> {
  if (key !== undefined) await replication.barrier();
  const idempotency = key === undefined ? undefined : memberChangeIdempotency(key, fingerprint);
  if (idempotency?.storedResponse(replication.catalog) !== undefined) return;
  const outcome = await proposeOnce(replication, await prepare(), { isAborted, idempotency }, "operator");
  if (outcome.type === "refused") throw refusalError(outcome);
  invariant(outcome.type === "done", () => `${fingerprint.join(" ")}: ${outcome.type}`);
}

/** `proposeChange` for one node. Returns its membership afterwards. */
async function changeMembership(
  options: ServiceOptions,
  node: NodeId,
  context: ChangeContext,
  prepare: () => Promise<MemberCommand>,
): Promise<NodeMembership> {
  const { replication } = options;
  await proposeChange(options, { ...context, fingerprint: [node, ...context.fingerprint] }, prepare);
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

/**
 * Refuses a change to `members` that would leave no reachable majority of voters, because the cluster would become
 * unavailable. If no member could vote at all, the catalog refuses the change instead.
 */
function requireReachableVoters(options: ServiceOptions, members: readonly MemberRecord[], change: string): void {
  const possible = stayingMembers(members).filter(mayVote);
  const isActive = (node: NodeId) => isReachable(options, node);
  const voters = votersAfterChange(members, options.replication.configuration().voters, isActive);
  if (possible.length === 0 || 2 * voters.filter(isActive).length > voters.length) return;
  const silent = possible.map(({ id }) => id).filter((node) => !isActive(node));
  const names = (silent.length > 0 ? silent : possible.map(({ id }) => id)).join(", ");
  throw new DepositoError(
    "node-unreachable",
    `${change} no majority of voters could be reached: bring ${names} back, or first remove a permanently lost node with deposito node remove`,
  );
}

function isReachable({ self, gossip }: ServiceOptions, node: NodeId): boolean {
  return node === self || gossip.of(node)?.alive === true;
}
