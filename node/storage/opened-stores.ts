import { DepositoError } from "../base/errors.ts";
import { invariant } from "../base/invariant.ts";
import { type AppliedOf, openCatalog, type UsableCatalog } from "./catalog-files.ts";
import { type CatalogSwitch, installGeneration } from "./catalog-installer.ts";
import type { CatalogStoreOnDisk } from "./catalog-store.ts";
import { namesIn } from "./directories.ts";
import { unmeasured } from "./disk-errors.ts";
import type { HardStateFile } from "./hard-state-file.ts";
import { meaningOf } from "./layout.ts";
import { openLog } from "./log-recovery.ts";
import type { Place } from "./place.ts";
import type { CatalogInstaller, CatalogRoom, OpenedStores } from "./types.ts";

/** Closed with their directory. */
interface ClosableStores extends OpenedStores {
  close(): Promise<void>;
}

/** Log and catalog of a founded directory, and the switch from one catalog generation to the next. */
export async function openStores(
  place: Place,
  hardState: HardStateFile,
  appliedOf: AppliedOf,
): Promise<ClosableStores> {
  await removeStrayGenerations(place, hardState);
  const usable = await openUsableCatalog(place, hardState, appliedOf);
  const log = await openLog(place, hardState, usable?.applied).catch(async (error: unknown) => {
    await usable?.catalog.close();
    throw error;
  });
  const behind = usable !== undefined && usable.applied.index < log.recovered.base.index;
  if (behind) {
    place.logger.error({ applied: usable.applied, base: log.recovered.base }, "the catalog lost what was applied");
    await usable.catalog.close();
  }
  const atOpen = behind ? undefined : usable?.catalog;
  const installers = new Set<CatalogInstaller>();
  let current = atOpen;
  let newestGeneration = hardState.state.catalogGeneration;
  const copies: { readonly generation: number; readonly catalog: CatalogStoreOnDisk }[] = [];
  const switchTo: CatalogSwitch = async (generation, catalog, atTerm) => {
    const former = { generation: hardState.state.catalogGeneration, catalog: current };
    invariant(generation > former.generation, () => `catalog ${generation} after ${former.generation}`);
    const isLater = atTerm !== undefined && atTerm > hardState.state.term;
    const vote = isLater ? { term: atTerm, votedFor: undefined } : {};
    await hardState.update({ ...vote, catalogGeneration: generation, catalogCondemned: false });
    current = catalog;
    await former.catalog?.close();
    await place.disk.removeTree(place.layout.catalog(former.generation));
  };
  const keepBeside: CatalogSwitch = async (generation, catalog) => void copies.push({ generation, catalog });
  return {
    log,
    catalog: atOpen,
    async installCatalog({ isCopy = false, isRewrite = false } = {}) {
      if (isRewrite) await requireRoom(place, hardState.state.catalogGeneration, rewriting);
      else if (current !== undefined) await requireRoom(place, hardState.state.catalogGeneration, fetching);
      newestGeneration += 1;
      const how = { appliedOf, switchTo: isCopy ? keepBeside : switchTo };
      const installer = await installGeneration(place, newestGeneration, how);
      installers.add(installer);
      return installer;
    },
    condemnCatalog: () => hardState.update({ catalogCondemned: true }),
    // The next open removes it, before anything is written.
    giveUpCatalog: () => hardState.update({ catalogGeneration: 0, catalogCondemned: false }),
    room: () => roomOf(place, hardState.state.catalogGeneration),
    async close() {
      for (const installer of installers) await installer.cancel();
      await log.close();
      await current?.close();
      for (const { generation, catalog } of copies) {
        await catalog.close();
        await place.disk.removeTree(place.layout.catalog(generation));
      }
    },
  };
}

async function roomOf({ disk, layout }: Place, generation: number): Promise<CatalogRoom> {
  const [catalogBytes, { freeBytes }] = await Promise.all([
    disk.levelBytes(layout.catalog(generation)),
    disk.room(layout.root),
  ]).catch((error: unknown) => unmeasured(layout.root, error));
  return { catalogBytes, freeBytes };
}

interface Reason {
  readonly what: string;
  readonly next: string;
}

const rewriting: Reason = {
  what: "the metadata is written anew in the format of this release",
  next: "make room and start again",
};
const fetching: Reason = { what: "newer metadata comes from a peer", next: "make room, and it is fetched by itself" };

/** A catalog that is written anew takes about as much as the former, and LevelDB writes some of it twice. */
async function requireRoom(place: Place, generation: number, { what, next }: Reason): Promise<void> {
  const { layout } = place;
  const { catalogBytes, freeBytes } = await roomOf(place, generation);
  if (freeBytes >= catalogBytes) return;
  const [needed, free] = [catalogBytes, freeBytes].map((bytes) => Math.ceil(bytes / 2 ** 20));
  throw new DepositoError(
    "not-enough-space",
    `${layout.root}: ${what}, which takes up to ${needed} MiB beside what is there and some room to work in, and ${free} MiB are free: ${next}`,
  );
}

async function openUsableCatalog(
  place: Place,
  hardState: HardStateFile,
  appliedOf: AppliedOf,
): Promise<UsableCatalog | undefined> {
  const { catalogGeneration, catalogCondemned } = hardState.state;
  if (catalogGeneration === 0) return undefined; // it joined, and has not installed one yet
  const opened = catalogCondemned ? "condemned before" : await openCatalog(place, catalogGeneration, appliedOf);
  if (typeof opened !== "string") return opened;
  place.logger.error({ generation: catalogGeneration, finding: opened }, "the catalog is damaged");
  return undefined;
}

/** Removes what an installation or a reset that did not finish has left. */
export async function removeStrayGenerations(place: Place, hardState: HardStateFile): Promise<void> {
  const { logGeneration, catalogGeneration } = hardState.state;
  const current = new Set([place.layout.log(logGeneration), place.layout.catalog(catalogGeneration)]);
  for (const name of await namesIn(place.disk, place.layout.root)) {
    const meaning = meaningOf(name);
    if (meaning.type !== "generation") continue;
    const path = place.layout[meaning.of](meaning.generation);
    if (current.has(path)) continue;
    place.logger.info({ path }, "removing what an unfinished switch left");
    await place.disk.removeTree(path);
  }
}
