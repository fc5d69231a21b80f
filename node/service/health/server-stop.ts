/** Decides whether this server, with all its disks, can stop now without harm, and if not, whether waiting may help. */

import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { nodesInTransition } from "../../catalog/placement/members.ts";
import { isReadOnDemand } from "../../catalog/placement/remote-replica.ts";
import { countFilesToRaise } from "../../catalog/placement/replica-count.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { readFileByBlob, taskOfRow } from "../../catalog/tables/read-rows.ts";
import type { RiskCounter } from "../../maintenance/health/risk-counter.ts";
import { chooseVoters } from "../../maintenance/leader/role-planner.ts";
import { currentReplicaState } from "../file-health/file-health.ts";
import type { ServiceOptions } from "../options.ts";
import { forecast, type Harm, harmOfStop, isMajorityUp } from "./forecast.ts";
import type { ClusterStatus } from "./types.ts";

type StopOptions = Pick<ServiceOptions, "self" | "replication" | "gossip">;

/** Anybody may ask for the forecast, so it reads only this many of a node's tasks, and assumes the worst of the rest. */
const maxCheckedTasks = 200;

/** An announcement expires, because the command that repeats it may be interrupted, and the server then keeps running. */
const announcementMs = 10_000;

/** Whether an operator is waiting to stop this node. Asking for the forecast does not say so, because monitors ask too. */
export class StopAnnouncement {
  readonly #clock: Clock;
  #expiresAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  renew(): void {
    this.#expiresAtMs = this.#clock.monotonicMs() + announcementMs;
  }

  get isActive(): boolean {
    return this.#clock.monotonicMs() < this.#expiresAtMs;
  }
}

export interface StopForecast {
  /** What stopping now would cost; empty if nothing. Anybody may read it, so it has no figures about files. */
  readonly reasons: readonly string[];
  readonly waitingMayHelp: boolean;
  /** Whether every file that can be read now could still be read. */
  readonly keepsReads: boolean;
}

/** The nodes of a server with several disks share an API address, and stop together. */
export function serverOf({ member, status }: ClusterStatus["nodes"][number]): string {
  return `${machineOf(member)} ${formatAddress(status?.api ?? member.api)}`;
}

/** The members that stop when `self` does. Empty if it is no member. */
function nodesOfServer({ nodes }: Pick<ClusterStatus, "nodes">, self: NodeId): ReadonlySet<NodeId> {
  const own = nodes.filter(({ member }) => member.id === self).map(serverOf);
  return new Set(nodes.filter((node) => own.includes(serverOf(node))).map(({ member }) => member.id));
}

/** @throws {DepositoError} `no-quorum` while this node stops */
export async function forecastStop(
  options: StopOptions,
  status: ClusterStatus,
  riskCounter: Pick<RiskCounter, "assumingDown">,
): Promise<StopForecast> {
  const stopped = nodesOfServer(status, options.self);
  const keepsReads = forecast(status, stopped).servesReads && (await keepsFiles(options, status, stopped, riskCounter));
  const harm = harmOfStop(status, stopped, { areReadable: keepsReads });
  if (harm === undefined) return { reasons: [], waitingMayHelp: false, keepsReads };
  const cost = harmText(harm, status);
  if (isClusterStopping(status))
    return { reasons: [cost, "every running server is waiting to stop"], waitingMayHelp: false, keepsReads };
  const others = status.nodes.filter(({ member }) => !stopped.has(member.id));
  const isOneOfSeveral = stopped.size > 0 && others.length > 0;
  const awaited = isOneOfSeveral && isMajorityUp(status) ? awaitedChange(status) : undefined;
  return {
    reasons: awaited === undefined ? [cost] : [cost, awaited],
    waitingMayHelp: awaited !== undefined,
    keepsReads,
  };
}

/** Several servers run, and all are waiting to stop. An announcement reaches only one of a server's disks. */
function isClusterStopping({ nodes }: ClusterStatus): boolean {
  const running = nodes.filter(({ state }) => state === "up");
  const waiting = new Set(running.filter(({ status }) => status?.isWaitingToStop === true).map(serverOf));
  return waiting.size > 1 && running.every((node) => waiting.has(serverOf(node)));
}

function harmText(harm: Harm, { failureCost }: ClusterStatus): string {
  switch (harm) {
    case "majority":
      return "without this server, no majority of the voters is up";
    case "key":
      return "without this server, no running node has the encryption key";
    case "space":
      return "without this server, too few nodes can take a write";
    case "voter-with-key":
      return "without this server, no node that can lead has the encryption key";
    case "files":
      return `some files ${failureCost.isExact ? "are" : "may be"} readable only on this server`;
  }
}

/** A file that is unreadable already must not hold up a rolling update. */
async function keepsFiles(
  options: StopOptions,
  { failureCost }: ClusterStatus,
  stopped: ReadonlySet<NodeId>,
  riskCounter: Pick<RiskCounter, "assumingDown">,
): Promise<boolean> {
  if (!failureCost.isExact) return false;
  // A stop must not make an upload fail that is about to be completed.
  const without = (nodes: ReadonlySet<NodeId>) => riskCounter.assumingDown(nodes, { withUploads: true });
  const [now, then] = await Promise.all([without(new Set()), without(stopped)]);
  if (then.unreadable > now.unreadable) return false;
  if (now.unreadable > now.lost) for (const node of stopped) if (await mayServeFromSurplus(options, node)) return false;
  return true;
}

/**
 * A replica that is pending deletion stays until another is verified, and reads fall back on it. The counts know only
 * the holders, so they take such a file for unreadable already.
 */
async function mayServeFromSurplus(options: StopOptions, node: NodeId): Promise<boolean> {
  const { replication } = options;
  if (!replication.totals().nodes.get(node)?.pendingDeletion) return false;
  const rows = await replication.catalog.range({ ...taskRange(node, undefined), limit: maxCheckedTasks });
  if (rows.length === maxCheckedTasks) return true;
  return rows.map(taskOfRow).some(({ state, blob }) => {
    const file = state === "pendingDeletion" ? readFileByBlob(replication.catalog, blob.blobId) : undefined;
    return file !== undefined && currentReplicaState(options, file) === "unreachable";
  });
}

/** What is under way, or may end by itself. Undefined if the cluster will stay as it is. */
function awaitedChange({ nodes, quorums, totals, failureCost, remotes }: ClusterStatus): string | undefined {
  const members = nodes.map(({ member }) => member);
  const down = members.filter(({ id, away }) => away || !quorums.up.includes(id)).map(({ id }) => id);
  if (down.length > 0) return `down: ${down.join(", ")}`;
  const { fetching, configuration } = quorums;
  if (fetching.length > 0) return `fetching the catalog: ${fetching.join(", ")}`;
  const { voters } = configuration;
  const dueVoters = chooseVoters(members, { voters, leader: undefined, isActive: () => true, isCaughtUp: () => true });
  if (nodesInTransition(members, configuration).length > 0 || dueVoters.some((node) => !voters.includes(node)))
    return "the members or their votes are changing";
  const isDraining = nodes.some(({ member, replicas }) => member.state === "draining" && replicas.present > 0);
  const isPulling = totals.missing > 0 && !remotes.some(({ record }) => isReadOnDemand(record));
  if (isPulling || isDraining || countFilesToRaise(totals, members) > 0) return "replicas are being copied";
  return failureCost.isExact ? undefined : "the files are being counted";
}
