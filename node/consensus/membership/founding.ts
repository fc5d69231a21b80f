/**
 * First start of a node: founds a new cluster together with the other seeds (the nodes in the configuration), or joins
 * an existing one. It needs no election, and never trusts an empty disk.
 *
 *   blank ──claim──► claimed: the incarnation is durable and may be announced to peers
 *     claimed ──hellos from every seed──► the roster: all seeds with their incarnations
 *     claimed ──a cluster lists this incarnation──► unchanged since founding: use its first roster; otherwise join
 *     claimed ──a cluster does not list it──► wait until an operator adds this node
 *     claimed ──configured with `join`──► ask a member to add it; such a node never founds a cluster
 *   roster  ──found──► every seed writes the same first catalog, at index 1 of term 1
 *   cluster ──join───► the directory is bound to the cluster; the catalog comes from a peer
 *   restored: like claimed, but every seed has the same backup, which becomes the first catalog; a backup never
 *     replaces a running cluster
 *
 * Founding needs every seed to be up once, so that all use the same roster and a level that all of them support. A node
 * whose disk is emptied later gets a new incarnation. Its peers know the old one, so it refuses to start and cannot
 * vote twice.
 */
import { createHash } from "node:crypto";
import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { asExpectedError, DepositoError, hasCode } from "../../base/errors.ts";
import { sleep, unlessAborted } from "../../base/flow/abort.ts";
import { type BackupId, type NodeId, parseClusterId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { foundingMembers } from "../../catalog/apply/founding.ts";
import { currentLevel, firstLevel } from "../../catalog/model/level.ts";
import type { Address, Founding, MemberInfo } from "../../catalog/model/types.ts";
import { isStaying } from "../../catalog/placement/members.ts";
import type { Hello, Roster } from "../../peers/calls/hello.ts";

export interface FoundingOptions {
  readonly clusterName: string;
  /** This node, with the incarnation of its claimed directory. */
  readonly self: MemberInfo;
  /** The backup that this node's catalog was restored from, if any. */
  readonly restored?: BackupId | undefined;
  /** Every node of the configuration. */
  readonly seeds: readonly { readonly id: NodeId; readonly peer: Address }[];
  /** The highest level that this node supports. Defaults to the level of this build. */
  readonly level?: number;
  readonly hello: (address: Address) => Promise<Hello>;
  /** Sets this node's response to a hello. */
  readonly setHello: (hello: Hello) => void;
  /** Called after each attempt with the reason why the node is still waiting. */
  readonly onWaiting: (reason: string) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export interface JoiningOptions extends Omit<FoundingOptions, "seeds"> {
  /** Peer addresses of members of the cluster. */
  readonly contacts: readonly Address[];
  /** Asks the member at `address` to add this node. */
  readonly askToJoin: (address: Address) => Promise<void>;
}

/** How a node that has no cluster yet proceeds. */
export type FoundOrJoin =
  { readonly type: "found"; readonly founding: Founding } | { readonly type: "join"; readonly roster: Roster };

const retryMs = 100;
/** Each refused request to join is a log entry, so a node that keeps being refused asks less often. */
const maxAskAgainMs = 2000;
/** How often a waiting node logs the reason. */
const logIntervalMs = 5000;

/**
 * Finds an existing cluster or founds one with the other seeds. Waits for an operator if the cluster does not list this
 * node. Rejects with the signal's reason on abort.
 * @throws {DepositoError} `data-directory-foreign` if the peers know this node by another incarnation; `config-invalid`
 * if the peers do not match the configuration.
 */
export async function agreeOnFounding(options: FoundingOptions): Promise<FoundOrJoin> {
  const { clusterName, self, restored, clock, signal, level: localLevel = currentLevel } = options;
  options.setHello({ ...blankHello(self, restored, localLevel), clusterName });
  const otherSeeds = options.seeds.filter(({ id }) => id !== self.id);
  const waitLog = createWaitLogger(options);
  for (;;) {
    signal.throwIfAborted();
    // Use only this attempt's responses. Since an earlier attempt, a seed may have founded the cluster and then been
    // emptied.
    const responses = await unlessAborted(signal, Promise.all(otherSeeds.map((seed) => sendHello(options, seed))));
    const hellos = responses.filter((response) => "self" in response);
    const roster = newestRoster(hellos.flatMap((hello) => hello.roster ?? []));
    if (roster !== undefined) {
      const decision = decideFoundOrJoin(roster, options);
      if (decision !== undefined) return decision;
      waitLog.joining(roster);
    } else {
      const seen = new Map([self, ...hellos.map((hello) => hello.self)].map((fields) => [fields.id, fields]));
      const missing = options.seeds.filter(({ id }) => !seen.has(id)).map(({ id }) => id);
      const differing = hellos.filter((hello) => hello.restored !== restored).map((hello) => hello.self.id);
      // Each node would found a separate cluster, which it could leave only by emptying its directory.
      const misnamed = hellos.find((hello) => (hello.clusterName ?? clusterName) !== clusterName);
      if (misnamed !== undefined) waitLog.misnamed(misnamed);
      else if (missing.length === 0 && differing.length === 0) {
        const level = Math.min(localLevel, ...hellos.map((hello) => hello.level ?? firstLevel));
        return { type: "found", founding: createFounding(clusterName, [...seen.values()], restored, level) };
      } else if (differing.length > 0) waitLog.differing(differing);
      else {
        const errors = responses.filter((response) => response instanceof DepositoError).map(({ message }) => message);
        waitLog.founding(missing, errors);
      }
    }
    await sleep(clock, retryMs, signal);
  }
}

/**
 * Asks the members to add this node, until one of them lists it. Refusals are retried: most mean that another
 * membership change is in progress, and the others end when an operator has removed their cause.
 * @throws as `agreeOnFounding`
 */
export async function askUntilAdded(options: JoiningOptions): Promise<FoundOrJoin> {
  const { clusterName, self, restored, contacts, clock, signal, level = currentLevel } = options;
  options.setHello({ ...blankHello(self, restored, level), clusterName });
  const waitLog = createWaitLogger(options);
  for (let pauseMs = retryMs; ; pauseMs = Math.min(1.5 * pauseMs, maxAskAgainMs)) {
    signal.throwIfAborted();
    const responses = await unlessAborted(signal, Promise.all(contacts.map((peer) => sendHello(options, { peer }))));
    const roster = newestRoster(responses.flatMap((response) => ("self" in response ? (response.roster ?? []) : [])));
    const decision = roster && decideFoundOrJoin(roster, options);
    if (decision !== undefined) return decision;
    const members = contacts.filter((_, at) => isMemberHello(responses[at]));
    const errors =
      members.length > 0
        ? await unlessAborted(signal, askMembers(options, members))
        : responses.map((each) => ("self" in each ? `${each.self.id} has no cluster yet` : each.message));
    if (errors.length > 0) waitLog.asking(errors);
    await sleep(clock, errors.length > 0 ? pauseMs : retryMs, signal);
  }
}

function isMemberHello(response: Hello | DepositoError | undefined): boolean {
  return response !== undefined && "self" in response && response.roster !== undefined;
}

/** Asks one member after the other. Returns their refusals, or none if one of them has added this node. */
async function askMembers({ askToJoin }: JoiningOptions, members: readonly Address[]): Promise<readonly string[]> {
  const refusals: string[] = [];
  for (const address of members) {
    try {
      await askToJoin(address);
      return [];
    } catch (error) {
      refusals.push(asExpectedError(error).message);
    }
  }
  return refusals;
}

/** The hello of a node that does not have a cluster's catalog yet. */
export function blankHello(self: MemberInfo, restored?: BackupId, level = currentLevel): Hello {
  return { self, roster: undefined, restored, level };
}

/**
 * Logs periodically why the node is waiting. A wait for an operator is logged at once, a wait for seeds after a delay.
 */
function createWaitLogger({ clusterName, self, onWaiting, clock, logger }: Omit<FoundingOptions, "seeds">) {
  let dueMs = clock.monotonicMs() + logIntervalMs;
  let isJoining = false;
  const isDue = (): boolean => {
    const nowMs = clock.monotonicMs();
    if (nowMs < dueMs) return false;
    dueMs = nowMs + logIntervalMs;
    return true;
  };
  return {
    founding(missing: readonly NodeId[], errors: readonly string[]): void {
      const reason = "first start: waiting for every node in the configuration";
      onWaiting(`${reason}; no response yet from ${missing.join(", ")} (${errors.join("; ")})`);
      if (isDue()) logger.info({ missing, errors }, reason);
    },
    differing(nodes: readonly NodeId[]): void {
      const reason =
        `first start: this node and ${nodes.join(", ")} were not restored from the same backup; ` +
        "restore all nodes from one backup, or none of them";
      onWaiting(reason);
      if (isDue()) logger.warn({ nodes }, reason);
    },
    misnamed({ self: { id }, clusterName: other }: Hello): void {
      const reason =
        `first start: this node is configured for the cluster ${clusterName}, and ${id} for ${other}: ` +
        "give all nodes the same configuration";
      onWaiting(reason);
      if (isDue()) logger.warn({ peer: id }, reason);
    },
    asking(errors: readonly string[]): void {
      const reason = "not in the cluster yet: waiting for a member to add this node";
      onWaiting(`${reason} (${errors.join("; ")})`);
      if (isDue()) logger.warn({ errors }, reason);
    },
    joining({ clusterName: cluster }: Roster): void {
      if (!isJoining) dueMs = Number.NEGATIVE_INFINITY;
      isJoining = true;
      const reason = `not in the cluster yet: ${addNodeHint(self)}`;
      onWaiting(reason);
      if (isDue()) logger.info({ cluster }, reason);
    },
  };
}

/** Tells an operator how to add a node. */
export function addNodeHint({ id, peer }: Pick<MemberInfo, "id" | "peer">): string {
  return `add this node with deposito node add ${id} ${formatAddress(peer)}`;
}

/**
 * Returns the seed's hello, or the error if the seed is unavailable.
 * @throws {DepositoError} `config-invalid` if the seed has a different secret or a different node id.
 */
async function sendHello(
  { hello }: Pick<FoundingOptions, "hello">,
  seed: { readonly id?: NodeId; readonly peer: Address },
): Promise<Hello | DepositoError> {
  try {
    const response = await hello(seed.peer);
    if (seed.id === undefined || response.self.id === seed.id) return response;
    throw new DepositoError(
      "config-invalid",
      `${formatAddress(seed.peer)} is configured as ${seed.id}, but the node at that address is ${response.self.id}`,
    );
  } catch (error) {
    // A node that exits with `not-a-member` is treated as removed and is not restarted, so use another code.
    if (hasCode(error, "not-a-member")) throw new DepositoError("config-invalid", error.message, { cause: error });
    if (!hasCode(error, "peer-unreachable") && !hasCode(error, "peer-refused")) throw error;
    return error;
  }
}

function newestRoster(rosters: readonly Roster[]): Roster | undefined {
  return rosters.reduce<Roster | undefined>(
    (best, roster) => (best !== undefined && best.applied >= roster.applied ? best : roster),
    undefined,
  );
}

/** Decides how this node enters an existing cluster; undefined until an operator has added it. */
function decideFoundOrJoin(roster: Roster, options: Omit<FoundingOptions, "seeds">): FoundOrJoin | undefined {
  const { self, clusterName, restored } = options;
  if (roster.clusterName !== clusterName)
    throw new DepositoError(
      "config-invalid",
      `this node is configured for the cluster ${clusterName}, but its configured peers belong to ${roster.clusterName}`,
    );
  const member = roster.members.find(({ id }) => id === self.id);
  // If the previous incarnation of this id is still being removed, wait until the id is free.
  if (member === undefined || (member.incarnation !== self.incarnation && !isStaying(member))) return undefined;
  if (member.incarnation !== self.incarnation)
    throw new DepositoError("data-directory-foreign", foreignDirectoryMessage(roster, options));
  // If the roster is unchanged since founding, a late seed can write the first catalog without any other node. That
  // catalog lists the node's first incarnation, so a node that was removed and added again must join instead. Otherwise
  // it would conclude that it has been removed.
  const founders = roster.members.filter(({ state }) => state !== "lost");
  const isFounder = member.membershipEpoch === Math.min(...founders.map(({ membershipEpoch }) => membershipEpoch));
  const levels = Array.from({ length: currentLevel }, (_, below) => currentLevel - below);
  const founding = levels
    .map((level) => createFounding(clusterName, founders, restored, level))
    .find(({ clusterId }) => clusterId === roster.clusterId);
  return founding !== undefined && isFounder ? { type: "found", founding } : { type: "join", roster };
}

/** A running cluster has changes that a backup lacks, so a backup never replaces it. */
function foreignDirectoryMessage(
  { clusterId, clusterName }: Roster,
  { self, restored }: Omit<FoundingOptions, "seeds">,
): string {
  const reAddHint = `run deposito node remove ${self.id} --wait, start the node, and add it again`;
  if (restored === undefined)
    return (
      `node ${self.id} is a known member of ${clusterName}, but its data directory is new or was emptied: put the old ` +
      `directory back, or ${reAddHint}`
    );
  return (
    `node ${self.id} was restored from a backup, but the cluster ${clusterId} is running and knows it by another data directory. ` +
    `Do not restore that cluster again: all changes since the backup would be lost. To add this node, ${reAddHint}. ` +
    "Only if you mean to abandon the running cluster, stop all of its nodes instead"
  );
}

/**
 * Builds the founding record, identically on every seed. Members are sorted by id, and the cluster id is a digest of
 * all inputs, including the backup. A late seed can therefore derive from the id at which level the cluster was
 * founded.
 */
export function createFounding(
  clusterName: string,
  members: readonly MemberInfo[],
  restored?: BackupId,
  level = currentLevel,
): Founding {
  const sorted = foundingMembers(members, level);
  const fields = sorted.map(({ id, incarnation, role, zone, api, peer, machine, isAutomatic }) => [
    id,
    incarnation,
    role,
    zone,
    api.host,
    api.port,
    peer.host,
    peer.port,
    ...(machine === undefined && isAutomatic === undefined ? [] : [machine, isAutomatic]),
  ]);
  const levelPart = level === firstLevel ? [] : [level];
  const digest = createHash("sha256")
    // "apart" distinguishes catalogs whose indexes start far above the backup's from older ones that continue its
    // indexes.
    .update(JSON.stringify([clusterName, fields, ...(restored === undefined ? levelPart : [restored, "apart"])]))
    .digest("hex");
  const text = [8, 12, 16, 20, 32].map((end, i, ends) => digest.slice(ends[i - 1] ?? 0, end)).join("-");
  const clusterId = parseClusterId(text);
  invariant(clusterId !== undefined, () => `no cluster id from ${digest}`);
  return { clusterId, clusterName, members: sorted, level };
}
