import { DepositoError, hasCode } from "../base/errors.ts";
import { type BackupId, type Incarnation, logIndex, term } from "../base/ids.ts";
import type { Write } from "../catalog/model/types.ts";
import { installGeneration } from "./catalog/catalog-installer.ts";
import { createStorageContext, type DataDirectoryOptions, wrongNodeError } from "./data-directory.ts";
import { listDirectory } from "./disk/directories.ts";
import { classifyName } from "./disk/layout.ts";
import { lockDirectory } from "./disk/lock-directory.ts";
import type { StorageContext } from "./disk/storage-context.ts";
import { newLogBase } from "./log/entry-codec.ts";
import { createHardState, loadHardState } from "./log/hard-state-file.ts";
import type { StoredHardState } from "./log/hard-state-slot.ts";
import { removeStrayGenerations } from "./open-stores.ts";

export interface RestoreOptions extends DataDirectoryOptions {
  /** Of the new incarnation that begins here. */
  readonly incarnation: Incarnation;
  readonly restored: BackupId;
  /** Metadata of another group that lies in the directory may go. */
  readonly replace: boolean;
  /** Hands over the rows of the catalog; rejects when they cannot be relied on after all. */
  readonly fill: (write: (rows: readonly Write[]) => Promise<void>) => Promise<void>;
}

/**
 * Makes a data directory one of a new group that is still to be founded on the catalog of a backup. Blobs stay where they
 * lie; log, vote and identity of a former group go. One rename puts the new in the place of the old: before it the
 * directory is as it was, after it no earlier promise binds it, and no earlier peer knows it.
 * @throws {DepositoError} `data-directory-in-use`; `data-directory-foreign` when it is another node's or not deposito's, or
 *   holds metadata and `replace` is not given; `storage-failed`; what `fill` rejects with.
 */
export async function restoreDirectory(options: RestoreOptions): Promise<void> {
  const context = createStorageContext(options);
  await refuseForeignFiles(options);
  const lock = await lockDirectory(options.disk, context.layout);
  try {
    const generation = (await newestGeneration(options)) + 1;
    const previous = await readHardState(context);
    refuseToReplace(previous, options, generation > 1);
    await fillCatalog(context, generation, options);
    // Blobs are staged with greater numbers from boot to boot, and those that stay would be out of reach of the garbage collection.
    const state = { ...restoredState(options, generation), boots: previous?.boots ?? 0 };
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
    `${path} holds ${foreign.slice(0, 3).join(", ")}, which are not deposito's: is this the right directory?`,
  );
}

async function newestGeneration({ disk, path }: RestoreOptions): Promise<number> {
  const kinds = (await listDirectory(disk, path)).map(classifyName);
  return Math.max(0, ...kinds.map((kind) => (kind.type === "generation" ? kind.generation : 0)));
}

/** Metadata is only replaced on request, and never another node's. */
function refuseToReplace(
  state: StoredHardState | undefined,
  { nodeId, path, replace }: RestoreOptions,
  hasGenerations: boolean,
): void {
  if (state !== undefined && state.nodeId !== nodeId) throw wrongNodeError(path, state.nodeId, nodeId);
  const isInUse = state === undefined ? hasGenerations : state.clusterId !== undefined;
  if (!isInUse || replace) return;
  throw new DepositoError(
    "data-directory-foreign",
    `${path} holds the metadata of ${state === undefined ? "a node" : `the group ${state.clusterId}`}, which would be ` +
      "gone. If that is meant, say --replace; its blobs are kept in any case",
  );
}

/** What the hard-state file says; undefined when there is none that can be read. */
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
    // What failed while it was being completed is not cancelled any more.
    await context.disk.removeTree(context.layout.catalog(generation));
    throw error;
  }
}

function restoredState(
  { nodeId, incarnation, restored }: RestoreOptions,
  catalogGeneration: number,
): Omit<StoredHardState, "boots"> {
  const { index, chain } = newLogBase({ index: logIndex(0), term: term(0) });
  return {
    nodeId,
    incarnation,
    clusterId: undefined,
    term: term(0),
    votedFor: undefined,
    promised: { index, chain },
    lost: "nothing",
    logGeneration: 0,
    catalogGeneration,
    catalogCondemned: false,
    restored,
  };
}
