/**
 * Builds a new catalog next to the current one, and switches to it once it is durable. Used to install a peer's
 * snapshot, to restore a backup, and to migrate the catalog's format.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Term } from "../../base/ids.ts";
import { syncDirectory } from "../disk/directories.ts";
import { throwSpaceUnknown } from "../disk/disk-errors.ts";
import { createLevelDb } from "../disk/leveldb-store.ts";
import { installDbOptions, type StorageContext, type StorageTuning } from "../disk/storage-context.ts";
import type { CatalogInstaller } from "../types.ts";
import { openCatalog, type ReadApplied } from "./catalog-generations.ts";
import { type CatalogStoreOnDisk, VerifiedReader } from "./catalog-store.ts";
import { encodeBatch } from "./row-checksums.ts";

/**
 * Durably makes `generation` current and raises the term to at least `atTerm`, then closes and removes the previous
 * generation.
 */
export type CatalogSwitch = (generation: number, catalog: CatalogStoreOnDisk, atTerm?: Term) => Promise<void>;

/**
 * Creates the generation and returns its installer. The rows take effect only at `complete`. The caller awaits each
 * write before the next.
 */
export async function installGeneration(
  context: StorageContext,
  generation: number,
  { readApplied, switchTo }: { readonly readApplied: ReadApplied; readonly switchTo: CatalogSwitch },
): Promise<CatalogInstaller> {
  const path = context.layout.catalog(generation);
  const db = await createLevelDb(installDbOptions(context, generation));
  const reader = new VerifiedReader(path, db);
  let batches = 0;
  let catalogBytes = 0;
  let isFinished = false;
  const checkNotFinished = () => {
    if (isFinished)
      throw new DepositoError("storage-failed", "the catalog installation was already completed or cancelled");
  };
  return {
    range: (bounds) => reader.range(bounds),
    async write(writes) {
      checkNotFinished();
      const batchBytes = writes.reduce((sum, { key, value }) => sum + key.byteLength + (value?.byteLength ?? 0), 0);
      catalogBytes += batchBytes;
      await requireFreeSpace(context, batchBytes + spareBytesFor(catalogBytes, context.tuning));
      batches += 1;
      await db.write(encodeBatch(writes, batches), { sync: false });
    },
    async complete(atTerm) {
      checkNotFinished();
      isFinished = true;
      await db.sync();
      await db.close();
      await context.failStop.guard(`syncing ${path}`, () => syncDirectory(context.disk, path));
      // Read the catalog back from disk before anything depends on it.
      const opened = await openCatalog(context, generation, readApplied);
      if (typeof opened === "string")
        throw context.failStop.fail("the installed catalog cannot be read back", new Error(opened));
      await switchTo(generation, opened.catalog, atTerm);
      return opened.catalog;
    },
    async cancel() {
      if (isFinished) return;
      isFinished = true;
      await db.close();
      await context.disk.removeTree(path);
    },
  };
}

/**
 * Headroom for LevelDB, which compacts four write buffers at a time into new tables, even after the last write, and for
 * the Raft log, which keeps growing.
 */
function spareBytesFor(catalogBytes: number, { installWriteBufferBytes }: StorageTuning): number {
  return 1.25 * Math.min(catalogBytes, 4 * installWriteBufferBytes);
}

/**
 * Runs before each write, because a write that hits a full disk stops the node, and would stop it again after every
 * restart.
 */
async function requireFreeSpace({ disk, layout }: StorageContext, neededBytes: number): Promise<void> {
  const { freeBytes } = await disk.space(layout.root).catch((error: unknown) => throwSpaceUnknown(layout.root, error));
  if (freeBytes >= neededBytes) return;
  const shortage =
    freeBytes === 0
      ? "the disk has no free space or too few inodes"
      : `only ${Math.floor(freeBytes / 2 ** 20)} MiB are free`;
  throw new DepositoError(
    "not-enough-space",
    `${layout.root}: writing the metadata needs at least ${Math.ceil(neededBytes / 2 ** 20)} MiB more, but ${shortage}: free some space for the next attempt`,
  );
}
