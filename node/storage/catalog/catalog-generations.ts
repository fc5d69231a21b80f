/**
 * Creates and opens catalog generations. A generation is one LevelDB (`catalog-<n>/`) that holds a complete catalog;
 * the hard-state file records which generation is current.
 */

import { hasCode } from "../../base/errors.ts";
import type { CatalogView, Write } from "../../catalog/model/types.ts";
import type { LogPosition } from "../../raft/types.ts";
import { syncDirectory } from "../disk/directories.ts";
import { isLikelyDamage, unreadableAtStartMessage } from "../disk/disk-errors.ts";
import { createLevelDb, openLevelDb } from "../disk/leveldb-store.ts";
import { catalogDbOptions, type StorageContext } from "../disk/storage-context.ts";
import { LevelDbDamagedError, type WalTruncation } from "../disk/storage-disk.ts";
import { CatalogStoreOnDisk } from "./catalog-store.ts";

/**
 * Reads the position of the last applied log entry from the catalog.
 * @throws {DepositoError} `catalog-damaged` if the rows that store it are missing; every bootstrapped catalog has them.
 */
export type ReadApplied = (catalog: CatalogView) => LogPosition;

/** An intact catalog and the position of its last applied entry. */
export interface UsableCatalog {
  readonly catalog: CatalogStoreOnDisk;
  readonly applied: LogPosition;
}

export async function createCatalog(context: StorageContext, generation: number): Promise<CatalogStoreOnDisk> {
  return CatalogStoreOnDisk.fromDatabase(await createLevelDb(catalogDbOptions(context, generation)));
}

/**
 * Opens a catalog generation and checks it for missing writes. The catalog has the state after the last synced write or
 * a later write. If it is damaged, returns a description of the damage instead.
 */
export async function openCatalog(
  context: StorageContext,
  generation: number,
  readApplied: ReadApplied,
): Promise<UsableCatalog | string> {
  const path = context.layout.catalog(generation);
  let truncation: WalTruncation | undefined;
  context.failStop.check();
  try {
    truncation = await context.disk.repairLevelDb(path);
  } catch (error) {
    if (isLikelyDamage(error)) return String(error);
    throw context.failStop.fail(unreadableAtStartMessage(path), error);
  }
  if (truncation !== undefined)
    context.logger.warn(
      { ...truncation },
      "the catalog lost its latest writes; they will be replayed from the replicated log",
    );
  let db: Awaited<ReturnType<typeof openLevelDb>>;
  try {
    // A damaged catalog stays on the disk until a verified one has replaced it.
    db = await openLevelDb(catalogDbOptions(context, generation), { isReplaceable: true });
  } catch (error) {
    if (error instanceof LevelDbDamagedError) return error.message;
    throw error;
  }
  try {
    const catalog = await CatalogStoreOnDisk.fromDatabase(db);
    return { catalog, applied: readApplied(catalog) };
  } catch (error) {
    await db.close();
    if (hasCode(error, "catalog-damaged")) return error.message;
    throw hasCode(error, "storage-unreadable")
      ? context.failStop.fail(unreadableAtStartMessage(path), error.cause)
      : error;
  }
}

/** Writes a complete catalog into a new generation, syncs it and closes it. */
export async function writeCatalog(
  context: StorageContext,
  generation: number,
  writes: readonly Write[],
): Promise<void> {
  const catalog = await createCatalog(context, generation);
  try {
    await catalog.write(writes, { sync: true });
  } finally {
    await catalog.close();
  }
  const path = context.layout.catalog(generation);
  await context.failStop.guard(`syncing ${path}`, () => syncDirectory(context.disk, path));
}
