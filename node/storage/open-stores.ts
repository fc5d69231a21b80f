import { DepositoError } from "../base/errors.ts";
import { invariant } from "../base/invariant.ts";
import { openCatalog, type ReadApplied, type UsableCatalog } from "./catalog/catalog-generations.ts";
import { type CatalogSwitch, installGeneration } from "./catalog/catalog-installer.ts";
import type { CatalogStoreOnDisk } from "./catalog/catalog-store.ts";
import { listDirectory } from "./disk/directories.ts";
import { throwSpaceUnknown } from "./disk/disk-errors.ts";
import { classifyName } from "./disk/layout.ts";
import type { StorageContext } from "./disk/storage-context.ts";
import type { HardStateFile } from "./log/hard-state-file.ts";
import { openLog } from "./log/log-recovery.ts";
import type { CatalogInstaller, CatalogSpace, OpenedStores } from "./types.ts";

/** Closed with their directory. */
interface ClosableStores extends OpenedStores {
  close(): Promise<void>;
}

/** Log and catalog of a founded directory, and the switch from one catalog generation to the next. */
export async function openStores(
  context: StorageContext,
  hardState: HardStateFile,
  readApplied: ReadApplied,
): Promise<ClosableStores> {
  await removeStrayGenerations(context, hardState);
  const usable = await openUsableCatalog(context, hardState, readApplied);
  const log = await openLog(context, hardState, usable?.applied).catch(async (error: unknown) => {
    await usable?.catalog.close();
    throw error;
  });
  const isBehindLog = usable !== undefined && usable.applied.index < log.recovered.base.index;
  if (isBehindLog) {
    context.logger.error({ applied: usable.applied, base: log.recovered.base }, "the catalog lost what was applied");
    await usable.catalog.close();
  }
  const atOpen = isBehindLog ? undefined : usable?.catalog;
  const installers = new Set<CatalogInstaller>();
  let current = atOpen;
  let newestGeneration = hardState.state.catalogGeneration;
  const copies: { readonly generation: number; readonly catalog: CatalogStoreOnDisk }[] = [];
  const switchTo: CatalogSwitch = async (generation, catalog, atTerm) => {
    const previous = { generation: hardState.state.catalogGeneration, catalog: current };
    invariant(generation > previous.generation, () => `catalog ${generation} after ${previous.generation}`);
    const isLater = atTerm !== undefined && atTerm > hardState.state.term;
    const vote = isLater ? { term: atTerm, votedFor: undefined } : {};
    await hardState.update({ ...vote, catalogGeneration: generation, catalogCondemned: false });
    current = catalog;
    await previous.catalog?.close();
    await context.disk.removeTree(context.layout.catalog(previous.generation));
  };
  const keepAsCopy: CatalogSwitch = async (generation, catalog) => void copies.push({ generation, catalog });
  return {
    log,
    catalog: atOpen,
    async installCatalog({ isCopy = false, isRewrite = false } = {}) {
      if (isRewrite) await requireSpace(context, hardState.state.catalogGeneration, rewriting);
      else if (current !== undefined) await requireSpace(context, hardState.state.catalogGeneration, fetching);
      newestGeneration += 1;
      const options = { readApplied, switchTo: isCopy ? keepAsCopy : switchTo };
      const installer = await installGeneration(context, newestGeneration, options);
      installers.add(installer);
      return installer;
    },
    markCatalogDamaged: () => hardState.update({ catalogCondemned: true }),
    // The next open removes it, before anything is written.
    discardCatalog: () => hardState.update({ catalogGeneration: 0, catalogCondemned: false }),
    space: () => catalogSpace(context, hardState.state.catalogGeneration),
    async close() {
      for (const installer of installers) await installer.cancel();
      await log.close();
      await current?.close();
      for (const { generation, catalog } of copies) {
        await catalog.close();
        await context.disk.removeTree(context.layout.catalog(generation));
      }
    },
  };
}

async function catalogSpace({ disk, layout }: StorageContext, generation: number): Promise<CatalogSpace> {
  const [catalogBytes, { freeBytes }] = await Promise.all([
    disk.levelDbBytes(layout.catalog(generation)),
    disk.space(layout.root),
  ]).catch((error: unknown) => throwSpaceUnknown(layout.root, error));
  return { catalogBytes, freeBytes };
}

interface SpaceReason {
  readonly what: string;
  readonly advice: string;
}

const rewriting: SpaceReason = {
  what: "the metadata is written anew in the format of this release",
  advice: "make room and start again",
};
const fetching: SpaceReason = {
  what: "newer metadata comes from a peer",
  advice: "make room, and it is fetched by itself",
};

/** A catalog that is written anew takes about as much as the former, and LevelDB writes some of it twice. */
async function requireSpace(context: StorageContext, generation: number, { what, advice }: SpaceReason): Promise<void> {
  const { layout } = context;
  const { catalogBytes, freeBytes } = await catalogSpace(context, generation);
  if (freeBytes >= catalogBytes) return;
  const [needed, free] = [catalogBytes, freeBytes].map((bytes) => Math.ceil(bytes / 2 ** 20));
  throw new DepositoError(
    "not-enough-space",
    `${layout.root}: ${what}, which takes up to ${needed} MiB beside what is there and some room to work in, and ${free} MiB are free: ${advice}`,
  );
}

async function openUsableCatalog(
  context: StorageContext,
  hardState: HardStateFile,
  readApplied: ReadApplied,
): Promise<UsableCatalog | undefined> {
  const { catalogGeneration, catalogCondemned } = hardState.state;
  if (catalogGeneration === 0) return undefined; // it joined, and has not installed one yet
  const opened = catalogCondemned ? "condemned before" : await openCatalog(context, catalogGeneration, readApplied);
  if (typeof opened !== "string") return opened;
  context.logger.error({ generation: catalogGeneration, finding: opened }, "the catalog is damaged");
  return undefined;
}

/** Removes what an installation or a reset that did not finish has left. */
export async function removeStrayGenerations(context: StorageContext, hardState: HardStateFile): Promise<void> {
  const { logGeneration, catalogGeneration } = hardState.state;
  const current = new Set([context.layout.log(logGeneration), context.layout.catalog(catalogGeneration)]);
  for (const name of await listDirectory(context.disk, context.layout.root)) {
    const kind = classifyName(name);
    if (kind.type !== "generation") continue;
    const path = context.layout[kind.of](kind.generation);
    if (current.has(path)) continue;
    context.logger.info({ path }, "removing what an unfinished switch left");
    await context.disk.removeTree(path);
  }
}
