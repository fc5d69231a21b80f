/**
 * How much of the undo history must go for space, and whose. Nothing else is ever evicted (`isEvictable`).
 *
 *   a client is above its quota ──► its own undo history
 *   a disk is nearly full       ──► that of the clients that have at least the mean of all that have any
 */
import type { ClientId, NodeId } from "../../base/ids.ts";
import { partsFolder } from "../../catalog/model/multipart-names.ts";
import type { ClientRecord, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { clientRange, fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { clientOfRow, readClient } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import { spaceDeficit } from "../disk/capacity.ts";
import type { DiskFillOptions } from "./disk-fills.ts";
import { rangePages } from "./range-pages.ts";

type ClusterView = Pick<Replication, "catalog" | "members" | "totals">;

/** A round evicts what ended in this part of the time that the undo history goes back, so that the oldest goes first. */
const ageFractionPerPass = 1 / 16;

/** What one round evicts for nearly full disks. */
export class DiskShortage {
  /** Only what ended before is evicted. */
  readonly beforeMs: WallMs;
  readonly #deficitBytes: Map<NodeId, number>;
  readonly #surplusBytes: Map<ClientId, number>;

  private constructor(deficitBytes: Map<NodeId, number>, surplusBytes: Map<ClientId, number>, beforeMs: WallMs) {
    this.#deficitBytes = deficitBytes;
    this.#surplusBytes = surplusBytes;
    this.beforeMs = beforeMs;
  }

  /** `oldestOf`: when the oldest evictable version of a client ended, if that is known. */
  static async find(
    options: DiskFillOptions & { readonly cluster: ClusterView },
    nowMs: WallMs,
    oldestOf: (clientId: ClientId) => WallMs | undefined,
  ): Promise<DiskShortage> {
    const deficitBytes = deficitByNode(options);
    const surplusBytes = deficitBytes.size === 0 ? new Map<ClientId, number>() : await surplusByClient(options.cluster);
    const never = Number.POSITIVE_INFINITY;
    const oldestMs = [...surplusBytes.keys()].reduce((min, id) => Math.min(min, oldestOf(id) ?? never), never);
    const beforeMs = oldestMs === never ? 0 : oldestMs + (nowMs - oldestMs) * ageFractionPerPass;
    return new DiskShortage(deficitBytes, surplusBytes, beforeMs);
  }

  /** Whether this round may still evict what the client ended at that time. */
  mayEvict(clientId: ClientId, endedAt: WallMs): boolean {
    if (endedAt > this.beforeMs || (this.#surplusBytes.get(clientId) ?? 0) <= 0) return false;
    return [...this.#deficitBytes.values()].some((bytes) => bytes > 0);
  }

  /** Whether disks are short, and none of them has this version. */
  isOnOtherDisks({ holders }: FileRecord): boolean {
    return this.#deficitBytes.size > 0 && !holders.some(({ node }) => this.#deficitBytes.has(node));
  }

  shouldEvict({ clientId, holders }: FileRecord, endedAt: WallMs): boolean {
    return this.mayEvict(clientId, endedAt) && holders.some(({ node }) => (this.#deficitBytes.get(node) ?? 0) > 0);
  }

  /** The version is being removed, for whatever reason. */
  noteFreed({ clientId, holders, blob }: FileRecord): void {
    subtract(this.#surplusBytes, clientId, blob.sizeBytes);
    for (const { node } of holders) subtract(this.#deficitBytes, node, blob.sizeBytes);
  }
}

/**
 * The bytes that a client has above its quota. The parts of uploads are left out: when an upload is completed they exist beside
 * its file for a moment, and one that is aborted should cost no history.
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
  for await (const rows of rangePages(cluster, fileRange(clientId, partsFolder, undefined)))
    for (const row of rows) partsBytes += listedFile(clientId, row).blob.sizeBytes;
  // Parts come and go during the scan.
  return Math.max(0, Math.min(before, excessWithParts()) - partsBytes);
}

export function undoBytesOf({ noncurrent, versionBytes = 0 }: ClientRecord): number {
  return (noncurrent?.bytes ?? 0) - versionBytes;
}

/** What nearly full disks lack; nothing while they are still deleting. */
function deficitByNode({
  cluster,
  gossipOf,
  limits,
}: DiskFillOptions & { readonly cluster: ClusterView }): Map<NodeId, number> {
  const { nodes } = cluster.totals();
  const bytes = new Map<NodeId, number>();
  for (const { id } of cluster.members()) {
    const status = gossipOf(id)?.status;
    if (status === undefined || (nodes.get(id)?.doomed ?? 0) > 0) continue;
    const deficitBytes = spaceDeficit({ freeBytes: status.freeBytes, usedBytes: status.bytes }, limits);
    if (deficitBytes > 0) bytes.set(id, deficitBytes);
  }
  return bytes;
}

/** The clients that are over their share, with what each has more than the largest that is not. */
async function surplusByClient(cluster: ClusterView): Promise<Map<ClientId, number>> {
  const undoBytesByClient: (readonly [ClientId, number])[] = [];
  for await (const rows of rangePages(cluster, clientRange(undefined)))
    for (const client of rows.map(clientOfRow))
      if (undoBytesOf(client) > 0) undoBytesByClient.push([client.clientId, undoBytesOf(client)]);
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
