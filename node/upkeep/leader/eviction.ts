/**
 * How much of the undo history must go for space, and whose. Nothing else is ever evicted (`isEvictable`).
 *
 *   a client is above its quota ──► its own undo history
 *   a disk is nearly full       ──► that of the clients that have at least the mean of all that have any
 */
import type { ClientId, NodeId } from "../../base/ids.ts";
import { clientRange, fileRange } from "../../catalog/keys.ts";
import { listedFile } from "../../catalog/listed-file.ts";
import { clientOfRow, readClient } from "../../catalog/tables.ts";
import type { ClientRecord, FileRecord, WallMs } from "../../catalog/types.ts";
import { partsFolder } from "../../catalog/unfinished-uploads.ts";
import type { Replication } from "../../consensus/types.ts";
import { lackingRoom } from "../disk/room.ts";
import type { FillsOptions } from "./disk-fills.ts";
import { rangePages } from "./range-pages.ts";

type Group = Pick<Replication, "catalog" | "members" | "totals">;

/** A round evicts what ended in this part of the time that the undo history goes back, so that the oldest goes first. */
const spanAtOnce = 1 / 16;

/** What one round evicts for nearly full disks. */
export class DiskShortage {
  /** Only what ended before is evicted. */
  readonly beforeMs: WallMs;
  readonly #lackingBytes: Map<NodeId, number>;
  readonly #surplusBytes: Map<ClientId, number>;

  private constructor(lackingBytes: Map<NodeId, number>, surplusBytes: Map<ClientId, number>, beforeMs: WallMs) {
    this.#lackingBytes = lackingBytes;
    this.#surplusBytes = surplusBytes;
    this.beforeMs = beforeMs;
  }

  /** `oldestOf`: when the oldest evictable version of a client ended, if that is known. */
  static async find(
    options: FillsOptions & { readonly group: Group },
    nowMs: WallMs,
    oldestOf: (clientId: ClientId) => WallMs | undefined,
  ): Promise<DiskShortage> {
    const lackingBytes = lackingByNode(options);
    const surplusBytes = lackingBytes.size === 0 ? new Map<ClientId, number>() : await surplusByClient(options.group);
    const never = Number.POSITIVE_INFINITY;
    const oldestMs = [...surplusBytes.keys()].reduce((least, id) => Math.min(least, oldestOf(id) ?? never), never);
    const beforeMs = oldestMs === never ? 0 : oldestMs + (nowMs - oldestMs) * spanAtOnce;
    return new DiskShortage(lackingBytes, surplusBytes, beforeMs);
  }

  /** Whether this round may still evict what the client ended at that time. */
  reaches(clientId: ClientId, endedAt: WallMs): boolean {
    if (endedAt > this.beforeMs || (this.#surplusBytes.get(clientId) ?? 0) <= 0) return false;
    return [...this.#lackingBytes.values()].some((bytes) => bytes > 0);
  }

  /** Whether disks are short, and none of them has this version. */
  isElsewhere({ holders }: FileRecord): boolean {
    return this.#lackingBytes.size > 0 && !holders.some(({ node }) => this.#lackingBytes.has(node));
  }

  needs({ clientId, holders }: FileRecord, endedAt: WallMs): boolean {
    return this.reaches(clientId, endedAt) && holders.some(({ node }) => (this.#lackingBytes.get(node) ?? 0) > 0);
  }

  /** The version is being removed, for whatever reason. */
  noteFreed({ clientId, holders, blob }: FileRecord): void {
    subtract(this.#surplusBytes, clientId, blob.sizeBytes);
    for (const { node } of holders) subtract(this.#lackingBytes, node, blob.sizeBytes);
  }
}

/**
 * The bytes that a client has above its quota. The parts of uploads are left out: when an upload is completed they exist beside
 * its file for a moment, and one that is aborted should cost no history.
 */
export async function excessOf(group: Pick<Group, "catalog">, clientId: ClientId): Promise<number> {
  const withParts = () => {
    const { quotaBytes = Number.POSITIVE_INFINITY, bytes = 0, former } = readClient(group.catalog, clientId) ?? {};
    return bytes + (former?.bytes ?? 0) - quotaBytes;
  };
  const before = withParts();
  if (before <= 0) return 0;
  let partsBytes = 0;
  for await (const rows of rangePages(group, fileRange(clientId, partsFolder, undefined)))
    for (const row of rows) partsBytes += listedFile(clientId, row).blob.sizeBytes;
  // Parts come and go during the scan.
  return Math.max(0, Math.min(before, withParts()) - partsBytes);
}

export function undoBytesOf({ former, versionBytes = 0 }: ClientRecord): number {
  return (former?.bytes ?? 0) - versionBytes;
}

/** What nearly full disks lack; nothing while they are still deleting. */
function lackingByNode({ group, heard, limits }: FillsOptions & { readonly group: Group }): Map<NodeId, number> {
  const { nodes } = group.totals();
  const bytes = new Map<NodeId, number>();
  for (const { id } of group.members()) {
    const status = heard(id)?.status;
    if (status === undefined || (nodes.get(id)?.doomed ?? 0) > 0) continue;
    const lackingBytes = lackingRoom({ freeBytes: status.freeBytes, usedBytes: status.bytes }, limits);
    if (lackingBytes > 0) bytes.set(id, lackingBytes);
  }
  return bytes;
}

/** The clients that are over their share, with what each has more than the largest that is not. */
async function surplusByClient(group: Group): Promise<Map<ClientId, number>> {
  const all: (readonly [ClientId, number])[] = [];
  for await (const rows of rangePages(group, clientRange(undefined)))
    for (const client of rows.map(clientOfRow))
      if (undoBytesOf(client) > 0) all.push([client.clientId, undoBytesOf(client)]);
  const share = all.reduce((sum, [, bytes]) => sum + bytes, 0) / all.length;
  const floor = all.reduce((most, [, bytes]) => (bytes < share ? Math.max(most, bytes) : most), 0);
  return new Map(all.filter(([, bytes]) => bytes > floor).map(([clientId, bytes]) => [clientId, bytes - floor]));
}

function subtract<Key>(bytes: Map<Key, number>, key: Key, sizeBytes: number): void {
  const before = bytes.get(key);
  if (before !== undefined) bytes.set(key, before - sizeBytes);
}
