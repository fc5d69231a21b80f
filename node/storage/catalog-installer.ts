import { DepositoError } from "../base/errors.ts";
import type { Term } from "../base/ids.ts";
import { type AppliedOf, openCatalog } from "./catalog-files.ts";
import { batchOf } from "./catalog-rows.ts";
import { type CatalogStoreOnDisk, VerifiedReader } from "./catalog-store.ts";
import { syncDirectory } from "./directories.ts";
import { unmeasured } from "./disk-errors.ts";
import { createLevel } from "./level.ts";
import { installLevelOptions, type Place, type StorageTuning } from "./place.ts";
import type { CatalogInstaller } from "./types.ts";

/** Makes `generation` the current one, durably, in `atTerm` at least; then closes and removes the former. */
export type CatalogSwitch = (generation: number, catalog: CatalogStoreOnDisk, atTerm?: Term) => Promise<void>;

/**
 * Fills a new generation beside the current catalog, invisible before `complete`. The caller awaits each write before
 * the next.
 */
export async function installGeneration(
  place: Place,
  generation: number,
  { appliedOf, switchTo }: { readonly appliedOf: AppliedOf; readonly switchTo: CatalogSwitch },
): Promise<CatalogInstaller> {
  const path = place.layout.catalog(generation);
  const level = await createLevel(installLevelOptions(place, generation));
  const reader = new VerifiedReader(path, level);
  let batches = 0;
  let catalogBytes = 0;
  let hasEnded = false;
  const refuseEnded = () => {
    if (hasEnded) throw new DepositoError("storage-failed", "the installation has ended");
  };
  return {
    range: (bounds) => reader.range(bounds),
    async write(writes) {
      refuseEnded();
      const batchBytes = writes.reduce((sum, { key, value }) => sum + key.byteLength + (value?.byteLength ?? 0), 0);
      catalogBytes += batchBytes;
      await requireFree(place, batchBytes + spareBytesFor(catalogBytes, place.tuning));
      batches += 1;
      await level.write(batchOf(writes, batches), { sync: false });
    },
    async complete(atTerm) {
      refuseEnded();
      hasEnded = true;
      await level.sync();
      await level.close();
      await place.failStop.guard(`syncing ${path}`, () => syncDirectory(place.disk, path));
      // Read back from disk before anything depends on it.
      const opened = await openCatalog(place, generation, appliedOf);
      if (typeof opened === "string")
        throw place.failStop.fail("the installed catalog cannot be read back", new Error(opened));
      await switchTo(generation, opened.catalog, atTerm);
      return opened.catalog;
    },
    async cancel() {
      if (hasEnded) return;
      hasEnded = true;
      await level.close();
      await place.disk.removeTree(path);
    },
  };
}

/** LevelDB merges four buffers at once into new tables, also after the last write, and the log needs room meanwhile. */
function spareBytesFor(catalogBytes: number, { installWriteBufferBytes }: StorageTuning): number {
  return 1.25 * Math.min(catalogBytes, 4 * installWriteBufferBytes);
}

/** Asked before each write, since one that finds the disk full ends the node, and would do so again after each start. */
async function requireFree({ disk, layout }: Place, neededBytes: number): Promise<void> {
  const { freeBytes } = await disk.room(layout.root).catch((error: unknown) => unmeasured(layout.root, error));
  if (freeBytes >= neededBytes) return;
  const lacks =
    freeBytes === 0 ? "no room or too few inodes are free" : `${Math.floor(freeBytes / 2 ** 20)} MiB are free`;
  throw new DepositoError(
    "not-enough-space",
    `${layout.root}: writing the metadata needs at least ${Math.ceil(neededBytes / 2 ** 20)} MiB beside what is written of it, and ${lacks}: make room for the next attempt`,
  );
}
