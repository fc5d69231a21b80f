/** Takes a backup during a run, and restores a new cluster from it. */

import type { ApiOptions } from "../../../node/api/options.ts";
import { type BackupHeader, backupId } from "../../../node/backup/format.ts";
import { type BackupRow, readBackup } from "../../../node/backup/read.ts";
import { newIncarnation } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { readMeta } from "../../../node/catalog/apply/apply.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { isFileKey } from "../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../node/catalog/tables/read-rows.ts";
import { restoreDirectory } from "../../../node/storage/restore-directory.ts";
import { SeededRandom, toRandomSource } from "../runtime/seeded-random.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";

const quietMs = 10_000;

/** A backup of the cluster's metadata, which any node can provide. */
export type Backup = readonly Uint8Array[];

/** Tries random nodes until one returns a complete backup. Returns undefined if `isDone` comes first. */
export async function takeBackup(world: World, isDone: () => boolean): Promise<Backup | undefined> {
  const random = new SeededRandom(world.plan.seed, "backup");
  while (!isDone()) {
    const api = world.hosts.apis.get(random.pick(world.nodes).id);
    const { promise, resolve } = Promise.withResolvers<Backup | undefined>();
    const cancel = api?.process.onExit(() => resolve(undefined));
    world.timeline.after(10_000, () => resolve(undefined));
    if (api === undefined) resolve(undefined);
    else api.process.run(() => void saveBackup(api.options).then(resolve, () => resolve(undefined)));
    const backup = await promise;
    cancel?.();
    if (backup !== undefined) {
      world.trace.record("backup");
      return backup;
    }
    await world.timeline.sleep(200);
  }
  return undefined;
}

/** Reads, verifies and confirms a backup, as `deposito backup` does. */
async function saveBackup(api: ApiOptions): Promise<Backup> {
  const backup = await collectChunks(api.backup());
  const { applied } = await sourceOf(backup).read(async () => undefined);
  api.confirmBackup(applied.index);
  return backup;
}

/**
 * Kills all nodes and restarts them as a new cluster, with the backup's metadata and the blobs that are now on their
 * disks. Returns the files in the backup.
 */
export async function restoreCluster(world: World, backup: Backup, label?: string): Promise<readonly FileRecord[]> {
  await stopCluster(world);
  return await restoreFrom(world, sourceOf(backup), label);
}

/** Kills all nodes, and lets their messages in flight drain. */
export async function stopCluster(world: World): Promise<void> {
  for (const node of world.nodes) {
    node.isKeptDown = true;
    node.crash("kill");
  }
  await world.timeline.sleep(quietMs);
}

/** Passes on the rows of a backup. */
export interface BackupSource {
  readonly read: (onRows: (rows: readonly BackupRow[]) => Promise<void>) => Promise<BackupHeader>;
}

export function sourceOf(backup: Backup): BackupSource {
  return { read: (onRows) => readBackup(streamChunks(backup), onRows) };
}

/** Writes the backup's catalog to the disks of stopped nodes. Returns its files. */
export async function restoreDirectories(
  nodes: readonly SimulatedNode[],
  { read }: BackupSource,
  random: SeededRandom,
): Promise<readonly FileRecord[]> {
  const randomSource = toRandomSource(random);
  const files: FileRecord[] = [];
  const header = await read(async (rows) => {
    for (const row of rows) if (isFileKey(row.key)) files.push(fileOfRow(row));
  });
  for (const { id, disk } of nodes) {
    await restoreDirectory({
      path: `/${id}`,
      nodeId: id,
      disk: disk.boot(),
      logger: silentLogger,
      readApplied: (catalog) => readMeta(catalog).applied,
      incarnation: newIncarnation(randomSource),
      restored: backupId(header),
      replace: true,
      fill: async (write) => void (await read((rows) => write(rows))),
    });
    disk.crash("kill");
  }
  return files;
}

/**
 * Starts the stopped nodes as a new cluster with the rows of `source`. Returns the files among them. A further
 * restore needs another `label`, so that it draws other incarnations.
 */
export async function restoreFrom(
  world: World,
  source: BackupSource,
  label = "restore",
): Promise<readonly FileRecord[]> {
  const random = new SeededRandom(world.plan.seed, label);
  world.trace.record("restore");
  const files = await restoreDirectories(world.nodes, source, random);
  world.resetForNewCluster(files);
  for (const node of world.nodes) {
    node.isLost = false;
    node.isKeptDown = false;
    // Some nodes start late, or pause during the recovery.
    world.timeline.after(random.skewed(300), () => node.start());
    if (random.happens(0.4))
      world.timeline.after(random.between(300, 4000), () => {
        const { process } = node;
        process?.pause();
        world.timeline.after(random.between(2000, 12_000), () => process?.resume());
      });
  }
  return files;
}

async function collectChunks(bytes: AsyncIterable<Uint8Array>): Promise<Backup> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of bytes) chunks.push(chunk);
  return chunks;
}

async function* streamChunks(chunks: Backup): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
