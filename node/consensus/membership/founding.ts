/**
 * How a node comes into its group, without a vote and without trusting an empty disk.
 *
 *   blank ──claim──► claimed: the incarnation is durable, peers may hear of it
 *     claimed ──hellos from every seed──► the roster: all seeds with their incarnations
 *     claimed ──a group with this incarnation──► as it was founded: its first roster; changed since: join it
 *     claimed ──a group that has not──► wait until an operator adds this node
 *   roster ──found──► every seed writes the same first catalog, at index 1 of term 1
 *   group  ──join───► the directory is bound to it; the catalog comes from a peer
 *   restored: like claimed, but every seed brings the same backup, and it becomes the first catalog; a group that runs
 *     already is never given up for it
 *
 * The first start needs every seed once, so that all found the group with the same roster, and by rules that all of them
 * know. A node whose disk was emptied later has a new incarnation, meets peers that know the old one, and refuses to start:
 * so it cannot vote twice.
 */
import { createHash } from "node:crypto";
import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { sleep, unlessAborted } from "../../base/flow/abort.ts";
import { type BackupId, type NodeId, parseClusterId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { currentLevel, firstLevel } from "../../catalog/model/level.ts";
import type { Address, Founding, MemberInfo } from "../../catalog/model/types.ts";
import { isStaying } from "../../catalog/placement/members.ts";
import type { Hello, Roster } from "../../peers/calls/hello.ts";

export interface FoundingOptions {
  readonly clusterName: string;
  /** This node, in the incarnation that its claimed directory gave it. */
  readonly self: MemberInfo;
  /** The backup that this node's catalog came from; undefined: it brings none. */
  readonly restored?: BackupId | undefined;
  /** Every node of the configuration. */
  readonly seeds: readonly { readonly id: NodeId; readonly peer: Address }[];
  /** The highest level that this node follows; that of its build if left out. */
  readonly level?: number;
  readonly hello: (address: Address) => Promise<Hello>;
  /** Sets what this node answers to a hello. */
  readonly setHello: (hello: Hello) => void;
  /** Called with what is waited for, at each attempt. */
  readonly onWaiting: (reason: string) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** How a node without a group begins. */
export type FoundOrJoin =
  | { readonly type: "found"; readonly founding: Founding }
  | { readonly type: "join"; readonly roster: Roster };

const retryMs = 100;
/** How often a waiting node logs the reason. */
const logIntervalMs = 5000;

/**
 * Finds out how the group was founded, founds it with the other seeds, or waits until an operator adds this node. Rejects
 * with the signal's reason when it aborts.
 * @throws {DepositoError} `data-directory-foreign`: the peers know this node in another incarnation; `config-invalid`: they are
 *   others than the configuration says.
 */
export async function agreeOnFounding(options: FoundingOptions): Promise<FoundOrJoin> {
  const { clusterName, self, restored, clock, signal, level: localLevel = currentLevel } = options;
  options.setHello({ ...blankHello(self, restored, localLevel), clusterName });
  const otherSeeds = options.seeds.filter(({ id }) => id !== self.id);
  const waitLog = createWaitLogger(options);
  for (;;) {
    signal.throwIfAborted();
    // Only answers of this round count: a seed may have founded the group since an earlier one, and been emptied then.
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
      // Each would found a group of its own, which it could leave only with an emptied directory.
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

/** How a node introduces itself that has no catalog of a group yet. */
export function blankHello(self: MemberInfo, restored?: BackupId, level = currentLevel): Hello {
  return { self, roster: undefined, restored, level };
}

/** Logs what is waited for: other seeds after a while, an operator at once; then from time to time. */
function createWaitLogger({ clusterName, self, onWaiting, clock, logger }: FoundingOptions) {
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
      const reason = "first start: waiting for every node of the configuration";
      onWaiting(`${reason}; ${missing.join(", ")} did not answer yet (${errors.join("; ")})`);
      if (isDue()) logger.info({ missing, errors }, reason);
    },
    differing(nodes: readonly NodeId[]): void {
      const reason =
        `first start: ${nodes.join(", ")} bring another catalog than this node, or none: ` +
        "restore all of them from one backup, or none";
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
    joining({ clusterName: cluster }: Roster): void {
      if (!isJoining) dueMs = Number.NEGATIVE_INFINITY;
      isJoining = true;
      const reason = `not in the group yet: ${addNodeHint(self)}`;
      onWaiting(reason);
      if (isDue()) logger.info({ cluster }, reason);
    },
  };
}

/** Tells an operator how to add a node. */
export function addNodeHint({ id, peer }: Pick<MemberInfo, "id" | "peer">): string {
  return `add this node with POST /v1/cluster/nodes ${JSON.stringify({ id, peer })} on a node of the group`;
}

/** Why there is no answer, while a seed gives none. @throws {DepositoError} `config-invalid`: it has another secret, or is another node. */
async function sendHello(
  { hello }: FoundingOptions,
  seed: { readonly id: NodeId; readonly peer: Address },
): Promise<Hello | DepositoError> {
  try {
    const response = await hello(seed.peer);
    if (response.self.id === seed.id) return response;
    throw new DepositoError(
      "config-invalid",
      `${formatAddress(seed.peer)} is configured as ${seed.id}, but ${response.self.id} answers there`,
    );
  } catch (error) {
    // A node that ends as no member counts as removed, and is not started again.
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

/** How this node begins in an existing group; undefined while it has to be added. */
function decideFoundOrJoin(roster: Roster, options: FoundingOptions): FoundOrJoin | undefined {
  const { self, clusterName, restored } = options;
  if (roster.clusterName !== clusterName)
    throw new DepositoError(
      "config-invalid",
      `this node is configured for the cluster ${clusterName}, but the nodes it names are of ${roster.clusterName}`,
    );
  const member = roster.members.find(({ id }) => id === self.id);
  // While the former incarnation of this id is leaving, this node waits for its place.
  if (member === undefined || (member.incarnation !== self.incarnation && !isStaying(member))) return undefined;
  if (member.incarnation !== self.incarnation)
    throw new DepositoError("data-directory-foreign", foreignDirectoryMessage(roster, options));
  // While nothing has changed since, the first catalog needs no other node: a seed that comes late writes it by itself.
  // That roster has the node's first incarnation: one that was removed and added again since would take itself for removed.
  const founders = roster.members.filter(({ state }) => state !== "lost");
  const isFounder = member.life === Math.min(...founders.map(({ life }) => life));
  const levels = Array.from({ length: currentLevel }, (_, below) => currentLevel - below);
  const founding = levels
    .map((level) => createFounding(clusterName, founders, restored, level))
    .find(({ clusterId }) => clusterId === roster.clusterId);
  return founding !== undefined && isFounder ? { type: "found", founding } : { type: "join", roster };
}

/** A running group has changes that the backup lacks, so it is never replaced by one. */
function foreignDirectoryMessage({ clusterId, clusterName }: Roster, { self, restored }: FoundingOptions): string {
  const reAddHint = `remove the node with DELETE /v1/cluster/nodes/${self.id}, start it, and add it again`;
  if (restored === undefined)
    return (
      `node ${self.id} is a known member of ${clusterName}, but its data directory is new or was emptied: bring the old ` +
      `directory back, or ${reAddHint}`
    );
  return (
    `node ${self.id} was restored from a backup, but the group ${clusterId} runs, and knows it by another data directory. ` +
    `Do not restore that group again: all that came since the backup would be lost. To take this node in, ${reAddHint}. ` +
    "Only a group that is to be given up is stopped instead, every node of it"
  );
}

/**
 * The same on every seed: sorted by id, and the group's id is a digest of everything, the backup included. So a late seed
 * can tell from the id by which rules the others began.
 */
export function createFounding(
  clusterName: string,
  members: readonly MemberInfo[],
  restored?: BackupId,
  level = currentLevel,
): Founding {
  const sorted = members
    .map(({ id, incarnation, role, zone, api, peer }): MemberInfo => ({ id, incarnation, role, zone, api, peer }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const fields = sorted.map(({ id, incarnation, role, zone, api, peer }) => [
    id,
    incarnation,
    role,
    zone,
    api.host,
    api.port,
    peer.host,
    peer.port,
  ]);
  const levelPart = level === firstLevel ? [] : [level];
  const digest = createHash("sha256")
    // The last part distinguishes catalogs whose indexes begin far above the backup's from older ones that continue them.
    .update(JSON.stringify([clusterName, fields, ...(restored === undefined ? levelPart : [restored, "apart"])]))
    .digest("hex");
  const text = [8, 12, 16, 20, 32].map((end, i, ends) => digest.slice(ends[i - 1] ?? 0, end)).join("-");
  const clusterId = parseClusterId(text);
  invariant(clusterId !== undefined, () => `no cluster id from ${digest}`);
  return { clusterId, clusterName, members: sorted, level };
}
