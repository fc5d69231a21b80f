/** Locks a directory of `deposito server`, and writes its small files atomically and durably. */

import { existsSync } from "node:fs";
import { access, constants, lchown, mkdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import { layoutOf } from "../../storage/disk/layout.ts";
import { lockDirectory } from "../../storage/disk/lock-directory.ts";
import { type DiskLock, systemErrorCode } from "../../storage/disk/storage-disk.ts";
import { syncFolder } from "../../storage/system/atomic-file.ts";
import { firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { systemDisk } from "../../storage/system/system-disk.ts";
import { refusal } from "../refusal.ts";
import type { Variables } from "../settings/variables.ts";
import { clearMountNote, isStateElsewhere, stateEntries } from "./mounted-state.ts";
import { removeCopies, repairFile, writeWithSpare } from "./repair-files.ts";
import {
  explainAccessError,
  findServerDirectory,
  type LastStart,
  readSecrets,
  removedPrefix,
  type ServerDirectory,
  type ServerLayout,
  type ServerManifest,
  smallStateEntry,
} from "./server-directory.ts";
import { isMovedToEnvironment, namesIfEmptied } from "./spare-files.ts";

/**
 * Creates `DIR/.deposito` if necessary, and locks it. Call this before any other write: it makes room on a full disk.
 * @throws {DepositoError} `data-directory-in-use`, `config-invalid`
 */
export async function lockServerDirectory(layout: ServerLayout): Promise<DiskLock> {
  try {
    const created = await firstMissingAncestor(layout.state);
    await mkdir(layout.state, { recursive: true, mode: 0o700 });
    await access(layout.state, constants.W_OK);
    for (let path = layout.state; created !== undefined && path !== dirname(created); path = dirname(path))
      await syncFolder(dirname(path));
  } catch (error) {
    throw explainAccessError(layout, error);
  }
  return await lockDirectory(systemDisk, layoutOf(layout.data), layout);
}

/**
 * Locks a directory in which a node was found. If that is gone, locking would create `DIR/.deposito`, and so mark a bare
 * mount point as a new disk.
 * @throws {DepositoError} `data-directory-in-use`, `config-invalid`
 */
export async function lockStoredDirectory(layout: ServerLayout): Promise<DiskLock> {
  if (findServerDirectory(layout.root) !== undefined) return await lockServerDirectory(layout);
  throw new DepositoError(
    "data-directory-in-use",
    `${layout.root} no longer holds its node, because it was just reset or unmounted: check its disk, and try again`,
  );
}

/** Writes the secrets and the manifest, each only if it differs from what is stored. */
export async function writeServerDirectory({ layout, manifest, secrets }: ServerDirectory): Promise<void> {
  await writeSecrets(layout, secrets);
  if (JSON.stringify(findServerDirectory(layout.root)?.manifest) !== JSON.stringify(manifest))
    await writeJson(layout.manifest, manifest);
}

let latestUpdate: Promise<unknown> = Promise.resolve();

/** The writes of a running server wait for each other, so that none undoes another. */
function inTurn<T>(write: () => Promise<T>): Promise<T> {
  const update = latestUpdate.then(write);
  latestUpdate = update.catch(() => undefined);
  return update;
}

interface RepairOptions {
  /** The secrets in the server's environment. */
  readonly supplied?: Variables;
  /** A running server leaves an emptied `secrets.env` alone, because it cannot know the next start's environment. */
  readonly isRunning?: boolean;
}

/** Repairs the small files and their spares. A failure is only a warning, because reads fall back on the spares. */
export function repairServerFiles(
  layout: ServerLayout,
  { supplied = {}, isRunning = false }: RepairOptions = {},
): Promise<Record<"repaired" | "warnings", readonly string[]>> {
  return inTurn(async () => {
    const repaired: string[] = [];
    const warnings: string[] = [];
    for (const path of [layout.manifest, layout.secrets, layout.lastStart]) {
      try {
        if (path === layout.secrets && isMovedToEnvironment(path, supplied)) await removeCopies(path);
        if (path === layout.secrets && isRunning && namesIfEmptied(path) !== undefined) {
          warnings.push(
            `${path} is empty, but its spare still has the secrets: restart the server. The start puts them back unless the environment has them`,
          );
          continue;
        }
        const damaged = await repairFile(path);
        if (damaged !== undefined) repaired.push(damaged);
      } catch (error) {
        warnings.push(`${path} or its spare cannot be renewed: ${String(error)}. Check the disk and its free space`);
      }
    }
    return { repaired, warnings };
  });
}

/** Changes the manifest of a running server. */
export function updateManifest(root: string, change: (manifest: ServerManifest) => ServerManifest): Promise<void> {
  return inTurn(async () => {
    const stored = findServerDirectory(root);
    if (stored !== undefined) await writeServerDirectory({ ...stored, manifest: change(stored.manifest) });
  });
}

/** Leaves the file alone if it has these values, because an operator may have edited it. */
export async function writeSecrets(layout: ServerLayout, secrets: Variables): Promise<void> {
  if (!isDeepStrictEqual({ ...readSecrets(layout) }, { ...secrets }))
    await writeWithSpare(layout.secrets, Object.entries(secrets).map(formatVariable).join(""));
}

export function writeLastStart(layout: ServerLayout, lastStart: LastStart): Promise<void> {
  return inTurn(() => writeJson(layout.lastStart, lastStart));
}

/** Environment files have no escapes, so a value is put in a kind of quotes that it does not contain. */
function formatVariable([name, value = ""]: readonly [string, string | undefined]): string {
  const quote = /^[\w-]*$/.test(value) ? "" : ["'", "`", '"'].find((mark) => !value.includes(mark));
  if (quote === undefined)
    throw refusal(`${name} contains all three kinds of quotes and cannot be stored: choose another`);
  return `${name}=${quote}${value}${quote}\n`;
}

function writeJson(path: string, value: unknown): Promise<void> {
  return writeWithSpare(path, `${JSON.stringify(value, undefined, 2)}\n`);
}

/** Deletes the node with all its replicas. @throws {DepositoError} `data-directory-in-use`, `config-invalid` */
export async function resetDirectory({ layout, manifest }: ServerDirectory): Promise<void> {
  // A disk may have been mounted here while the operator read the question.
  const { cluster, nodeId } = findServerDirectory(layout.root)?.manifest ?? manifest;
  if (cluster !== manifest.cluster || nodeId !== manifest.nodeId)
    throw refusal(`${layout.root} now holds node ${nodeId} of the cluster ${cluster}, so it was not reset`);
  if (isStateElsewhere(layout)) return await emptyState(layout);
  const discarded = `${layout.state}-discarded`;
  const lock = await lockStoredDirectory(layout);
  try {
    await rm(discarded, { recursive: true, force: true });
    // In one step, because a start would take what an interruption has left for a restored node.
    await rename(layout.state, discarded);
    await syncFolder(layout.root);
  } finally {
    await lock.release();
  }
  const { uid, gid } = await stat(discarded);
  await rm(discarded, { recursive: true });
  // This marks one of several disks as new. A store that was founded by mistake may lie on a bare mount point.
  if (manifest.disks.length === 0 || manifest.formerMember !== undefined) return;
  await mkdir(layout.state, { mode: 0o700 }).catch((error: unknown) => {
    // The lock went with the old folder, so a start may have created the new one already.
    if (systemErrorCode(error) !== "EEXIST") throw error;
  });
  // The server's user need not own the directory. If this fails, the server says what to do.
  if (process.getuid?.() === 0) await lchown(layout.state, uid, gid).catch(() => undefined);
}

/** The data directories of this server's earlier nodes. A mounted disk may have other folders with such a name. */
export function removedDirectories(layout: ServerLayout): readonly string[] {
  return stateEntries(layout)
    .filter((name) => name.startsWith(removedPrefix))
    .map((name) => join(layout.state, name))
    .filter((path) => existsSync(layoutOf(path).hardState));
}

/** A mount point cannot be renamed. The manifest goes last, so that an interrupted reset can be repeated. */
async function emptyState(layout: ServerLayout): Promise<void> {
  const discarded = `${layout.data}-discarded`;
  const lock = await lockStoredDirectory(layout);
  try {
    await rm(discarded, { recursive: true, force: true });
    for (const path of [layout.data, ...removedDirectories(layout)]) {
      // In one step, so that no node starts on a part of its data.
      if (existsSync(path)) await rename(path, discarded);
      await syncFolder(layout.state);
      await rm(discarded, { recursive: true, force: true });
    }
    for (const name of stateEntries(layout))
      if (smallStateEntry.test(name)) await rm(join(layout.state, name), { recursive: true });
    await repairFile(layout.secrets); // deletes its copies
    clearMountNote(layout);
    await rm(layout.manifest);
    await syncFolder(layout.state);
  } finally {
    await lock.release();
  }
  await rm(layout.lock, { recursive: true });
}
