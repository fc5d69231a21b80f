/**
 * Disaster recovery: writes the catalog of a backup into a data directory, so that a new cluster can be bootstrapped
 * from it. The `restore` command calls this while the node is stopped.
 */

import { DepositoError, hasCode } from "../base/errors.ts";
import { type BackupId, type Incarnation } from "../base/ids.ts";
import type { Write } from "../catalog/model/types.ts";
import { installGeneration } from "./catalog/catalog-installer.ts";
import { createStorageContext, type DataDirectoryOptions, firstHardState, wrongNodeError } from "./data-directory.ts";
import { listDirectory } from "./disk/directories.ts";
import { classifyName } from "./disk/layout.ts";
import { lockDirectory } from "./disk/lock-directory.ts";
import type { StorageContext } from "./disk/storage-context.ts";
import { createHardState, loadHardState } from "./log/hard-state-file.ts";
import type { StoredHardState } from "./log/hard-state-slot.ts";
import { removeStrayGenerations } from "./open-stores.ts";

export interface RestoreOptions extends DataDirectoryOptions {
  readonly incarnation: Incarnation;
  readonly restored: BackupId;
  /** Allows overwriting the metadata of another cluster in the directory. */
  readonly replace: boolean;
  /** Called once the directory is locked, before its metadata is replaced or `replace` is demanded. */
  readonly inspect?: (boots: number) => Promise<void>;
  /** Passes the catalog's rows to `write`. Rejects if the backup turns out to be invalid. */
  readonly fill: (write: (rows: readonly Write[]) => Promise<void>) => Promise<void>;
}

/**
 * Installs the backup's catalog. Blobs are kept; the log, vote and identity of any previous cluster are dropped. A
 * single rename of the hard-state file commits the restore. Before the rename, the old state is intact. After it, the
 * node is not bound by earlier acknowledgements, and its old peers do not recognize it.
 * @throws {DepositoError} `data-directory-in-use`; `data-directory-foreign` if the directory belongs to another node,
 * holds unrelated files, or holds metadata while `replace` is false; `storage-failed`; any error from `fill`.
 */
export async function restoreDirectory(options: RestoreOptions): Promise<void> {
  const context = createStorageContext(options);
  await refuseForeignFiles(options);
  const lock = await lockDirectory(options.disk, context.layout);
  try {
    const generation = (await newestGeneration(options)) + 1;
    const previous = await readHardState(context);
    const { path, nodeId, incarnation, restored } = options;
    if (previous !== undefined && previous.nodeId !== nodeId) throw wrongNodeError(path, previous.nodeId, nodeId);
    const boots = previous?.boots ?? 0;
    await options.inspect?.(boots);
    refuseToReplace(previous, options, generation > 1);
    await fillCatalog(context, generation, options);
    const first = firstHardState(nodeId, incarnation);
    // Keep the boot count, because staging numbers grow with it. If they started over, garbage collection could not
    // reach the blobs that remain on disk.
    const state = { ...first, catalogGeneration: generation, restored, boots };
    const hardState = await createHardState(context.layout, state, context);
    try {
      await removeStrayGenerations(context, hardState);
    } finally {
      await hardState.close();
    }
  } finally {
    for (const db of context.openDatabases) await db.close();
    await lock.release();
    await options.onReleased?.();
  }
}

async function refuseForeignFiles({ disk, path }: RestoreOptions): Promise<void> {
  const foreign = (await listDirectory(disk, path)).filter((name) => classifyName(name).type === "foreign");
  if (foreign.length === 0) return;
  throw new DepositoError(
    "data-directory-foreign",
    `${path} contains ${foreign.slice(0, 3).join(", ")}, which deposito did not create: is this the right directory?`,
  );
}

async function newestGeneration({ disk, path }: RestoreOptions): Promise<number> {
  const kinds = (await listDirectory(disk, path)).map(classifyName);
  return Math.max(0, ...kinds.map((kind) => (kind.type === "generation" ? kind.generation : 0)));
}

/** Throws unless `replace` allows overwriting existing metadata. */
function refuseToReplace(
  state: StoredHardState | undefined,
  { path, replace }: RestoreOptions,
  hasGenerations: boolean,
): void {
  const isInUse = state === undefined ? hasGenerations : state.clusterId !== undefined;
  if (!isInUse || replace) return;
  throw new DepositoError(
    "data-directory-foreign",
    `${path} holds the metadata of ${state === undefined ? "a node" : `cluster ${state.clusterId}`}, which would be ` +
      "replaced. Pass --replace to confirm; file data is kept, and newer metadata is saved as a backup",
  );
}

/** Returns the stored hard state, or undefined if the file is missing or damaged. */
async function readHardState(context: StorageContext): Promise<StoredHardState | undefined> {
  try {
    const loaded = await loadHardState(context.layout, context);
    await loaded?.file.close();
    return loaded?.file.state;
  } catch (error) {
    if (hasCode(error, "data-directory-foreign")) return undefined;
    throw error;
  }
}

async function fillCatalog(
  context: StorageContext,
  generation: number,
  { fill, readApplied }: RestoreOptions,
): Promise<void> {
  const installer = await installGeneration(context, generation, {
    readApplied,
    switchTo: (_, catalog) => catalog.close(),
  });
  try {
    await fill((rows) => installer.write(rows));
    await installer.complete();
  } catch (error) {
    await installer.cancel();
    // `cancel` does nothing once `complete` has started, so remove the files here.
    await context.disk.removeTree(context.layout.catalog(generation));
    throw error;
  }
}
