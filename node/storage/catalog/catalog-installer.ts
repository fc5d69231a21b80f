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

/** Makes `generation` the current one, durably, in `atTerm` at least; then closes and removes the former. */
export type CatalogSwitch = (generation: number, catalog: CatalogStoreOnDisk, atTerm?: Term) => Promise<void>;

/**
 * Fills a new generation beside the current catalog, invisible before `complete`. The caller awaits each write before
 * the next.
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
    if (isFinished) throw new DepositoError("storage-failed", "the installation has ended");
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
      // Read back from disk before anything depends on it.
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

/** LevelDB merges four buffers at once into new tables, also after the last write, and the log needs room meanwhile. */
function spareBytesFor(catalogBytes: number, { installWriteBufferBytes }: StorageTuning): number {
  return 1.25 * Math.min(catalogBytes, 4 * installWriteBufferBytes);
}

/** Asked before each write, since one that finds the disk full ends the node, and would do so again after each start. */
async function requireFreeSpace({ disk, layout }: StorageContext, neededBytes: number): Promise<void> {
  const { freeBytes } = await disk.space(layout.root).catch((error: unknown) => throwSpaceUnknown(layout.root, error));
  if (freeBytes >= neededBytes) return;
  const shortage =
    freeBytes === 0 ? "no room or too few inodes are free" : `${Math.floor(freeBytes / 2 ** 20)} MiB are free`;
  throw new DepositoError(
    "not-enough-space",
    `${layout.root}: writing the metadata needs at least ${Math.ceil(neededBytes / 2 ** 20)} MiB beside what is written of it, and ${shortage}: make room for the next attempt`,
  );
}
