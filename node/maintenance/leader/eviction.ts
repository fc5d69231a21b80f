/**
 * Decides how much undo history `VersionExpiry` must evict to free space, and from which clients. Nothing but undo
 * history is ever evicted (`isEvictable`).
 *
 *   a client is over its quota ──► evict from that client
 *   a disk is nearly full      ──► evict from the clients whose undo history is at least the mean size
 *                                  (among the clients that have any; versions that lie only on a remote do not count)
 */
import type { Jobs } from "../../base/flow/job.ts";
import type { ClientId, NodeId } from "../../base/ids.ts";
import { allPartsPrefix } from "../../catalog/model/multipart-names.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { ClientRecord, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { clientRange, fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { clientOfRow, readClient } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import { bytesToEvict } from "../disk/capacity.ts";
import type { DiskFillOptions } from "./disk-fills.ts";

type ClusterView = Pick<Replication, "catalog" | "members" | "totals">;

export interface EvictionOptions extends DiskFillOptions {
  readonly cluster: ClusterView;
  readonly jobs: Pick<Jobs, "temporaryCopies">;
}

/**
 * A pass evicts only from this oldest fraction of the undo history's time span, so that the oldest versions go first.
 */
const ageFractionPerPass = 1 / 16;

/** What the last scan of a client found out about its undo history; undefined if there has been none. */
type HistoryOf = (clientId: ClientId) => { readonly oldestMs: WallMs; readonly coldBytes: number } | undefined;

/** The eviction budget of one pass for nearly full disks. */
export class DiskShortage {
  /** Only versions that became noncurrent by this time are evicted. */
  readonly beforeMs: WallMs;
  readonly #deficitBytes: Map<NodeId, number>;
  readonly #surplusBytes: Map<ClientId, number>;

  private constructor(deficitBytes: Map<NodeId, number>, surplusBytes: Map<ClientId, number>, beforeMs: WallMs) {
    this.#deficitBytes = deficitBytes;
    this.#surplusBytes = surplusBytes;
    this.beforeMs = beforeMs;
  }

  static async find(options: EvictionOptions, nowMs: WallMs, historyOf: HistoryOf): Promise<DiskShortage> {
    const deficitBytes = deficitByNode(options);
    const surplusBytes =
      deficitBytes.size === 0 ? new Map<ClientId, number>() : await surplusByClient(options.cluster, historyOf);
    const never = Number.POSITIVE_INFINITY;
    const oldestMs = [...surplusBytes.keys()].reduce(
      (min, id) => Math.min(min, historyOf(id)?.oldestMs ?? never),
      never,
    );
    // A clock that was ahead may have left even the oldest version in the future.
    const beforeMs = oldestMs === never ? 0 : oldestMs + Math.max(0, nowMs - oldestMs) * ageFractionPerPass;
    return new DiskShortage(deficitBytes, surplusBytes, beforeMs);
  }

  /** Whether this pass may still evict a version of the client that became noncurrent at `endedAt`. */
  mayEvict(clientId: ClientId, endedAt: WallMs): boolean {
    if (endedAt > this.beforeMs || (this.#surplusBytes.get(clientId) ?? 0) <= 0) return false;
    return [...this.#deficitBytes.values()].some((bytes) => bytes > 0);
  }

  /** Whether some disks are nearly full, but none of them holds this version. */
  isOnOtherDisks({ holders }: FileRecord): boolean {
    return this.#deficitBytes.size > 0 && !holders.some(({ node }) => this.#deficitBytes.has(node));
  }

  shouldEvict({ clientId, holders }: FileRecord, endedAt: WallMs): boolean {
    return this.mayEvict(clientId, endedAt) && holders.some(({ node }) => (this.#deficitBytes.get(node) ?? 0) > 0);
  }

  /** Accounts for a version that is being removed, whether evicted or expired. */
  noteFreed({ clientId, holders, blob }: FileRecord): void {
    subtract(this.#surplusBytes, clientId, sizeOf({ blob }));
    for (const { node } of holders) subtract(this.#deficitBytes, node, blob.sizeBytes);
  }
}

/**
 * The bytes by which a client exceeds its quota. Multipart parts do not count: they briefly coexist with the completed
 * file, and an aborted upload should not cost any history.
 */
export async function bytesOverQuota(cluster: Pick<ClusterView, "catalog">, clientId: ClientId): Promise<number> {
  const excessWithParts = () => {
    const {
      quotaBytes = Number.POSITIVE_INFINITY,
      bytes = 0,
      noncurrent,
    } = readClient(cluster.catalog, clientId) ?? {};
    return bytes + (noncurrent?.bytes ?? 0) - quotaBytes;
  };
  const before = excessWithParts();
  if (before <= 0) return 0;
  let partsBytes = 0;
  for await (const rows of rangePages(cluster, fileRange(clientId, allPartsPrefix, undefined)))
    for (const row of rows) partsBytes += sizeOf(listedFile(clientId, row));
  // Parts may be added or removed during the scan.
  return Math.max(0, Math.min(before, excessWithParts()) - partsBytes);
}

export function undoBytesOf({ noncurrent, versionBytes = 0 }: ClientRecord): number {
  return (noncurrent?.bytes ?? 0) - versionBytes;
}

/** Whether any client has versions that a nearly full disk would cost. */
export async function hasUndoHistory(cluster: Pick<ClusterView, "catalog" | "totals">): Promise<boolean> {
  if ((cluster.totals().noncurrent?.bytes ?? 0) === 0) return false;
  for await (const rows of rangePages(cluster, clientRange(undefined)))
    if (rows.some((row) => undoBytesOf(clientOfRow(row)) > 0)) return true;
  return false;
}

/** The bytes that each nearly full disk must free. Skips nodes whose report may be out of date, or soon will be. */
function deficitByNode({ cluster, gossipOf, limits, jobs }: EvictionOptions): Map<NodeId, number> {
  const { nodes } = cluster.totals();
  const bytes = new Map<NodeId, number>();
  for (const { id } of cluster.members()) {
    const peer = gossipOf(id);
    if (peer?.alive !== true || peer.status.isDeleting === true) continue;
    const { freeBytes, reclaimableBytes = 0, kept = { blobs: 0, bytes: 0 } } = peer.status;
    if ((nodes.get(id)?.pendingDeletion ?? 0) !== kept.blobs) continue;
    const usedBytes = peer.status.bytes - kept.bytes;
    const deficitBytes =
      bytesToEvict({ freeBytes, usedBytes }, reclaimableBytes, limits) - jobs.temporaryCopies.replicaBytes(id);
    if (deficitBytes > 0) bytes.set(id, deficitBytes);
  }
  return bytes;
}

/** The clients with at least the mean undo history, each with its excess over the largest history below the mean. */
async function surplusByClient(cluster: ClusterView, historyOf: HistoryOf): Promise<Map<ClientId, number>> {
  const undoBytesByClient: (readonly [ClientId, number])[] = [];
  for await (const rows of rangePages(cluster, clientRange(undefined)))
    for (const client of rows.map(clientOfRow)) {
      const bytes = undoBytesOf(client) - (historyOf(client.clientId)?.coldBytes ?? 0);
      if (bytes > 0) undoBytesByClient.push([client.clientId, bytes]);
    }
  const mean = undoBytesByClient.reduce((sum, [, bytes]) => sum + bytes, 0) / undoBytesByClient.length;
  const floor = undoBytesByClient.reduce((max, [, bytes]) => (bytes < mean ? Math.max(max, bytes) : max), 0);
  return new Map(
    undoBytesByClient.filter(([, bytes]) => bytes > floor).map(([clientId, bytes]) => [clientId, bytes - floor]),
  );
}

function subtract<Key>(bytes: Map<Key, number>, key: Key, sizeBytes: number): void {
  const before = bytes.get(key);
  if (before !== undefined) bytes.set(key, before - sizeBytes);
}
