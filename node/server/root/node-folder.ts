/** Finds out whose a node's folder is, and makes a new one for a user. That is `DIR/.deposito`, or a `dataDir`. */

import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { testAs, type User } from "./users.ts";

export interface Ownership {
  readonly user: User;
  /** The folder that shows it. */
  readonly path: string;
  /** False if the folder is only reserved for the user. */
  readonly isUsed: boolean;
}

/**
 * Files that a node writes. The first that exists shows who last ran the node. The index comes first: LevelDB writes
 * `CURRENT` anew at each start, while an offline command of root's hands the lock over (`chownToDirectoryOwner`).
 */
const nodeFiles = ["segment-index/CURRENT", "data/segment-index/CURRENT", "lock", "hard-state", "server.json"];

/**
 * Returns the owner of the folders, or undefined if nobody has used or reserved one. Data counts before an empty folder,
 * and a user's data before root's. `imageUser` is the user that a node runs as by default. Without one, root was asked
 * for, and only data counts.
 */
export function findOwnership(folders: readonly string[], imageUser: User | undefined): Ownership | undefined {
  const all = folders.flatMap((folder) => ownershipOf(folder, imageUser) ?? []);
  const used = all.filter(({ isUsed }) => isUsed);
  if (used.length > 0) return used.find(({ user }) => user.uid !== 0) ?? used[0];
  return imageUser === undefined ? undefined : all[0];
}

function ownershipOf(folder: string, imageUser: User | undefined): Ownership | undefined {
  const path = nearestVisible(folder);
  const exists = path === folder;
  const stats = fs.lstatSync(nodeFiles.map((name) => join(folder, name)).find(showsOwner) ?? path);
  const user = stats.uid === imageUser?.uid ? imageUser : { uid: stats.uid, gid: stats.gid };
  if (exists && !(stats.isDirectory() && isEmpty(folder))) return { user, path, isUsed: true };

  // The folder is empty or out of sight: root without capabilities cannot look into another user's volume.
  const isReserved = user.uid !== 0 && ((exists && user !== imageUser) || isClosed(path));
  return isReserved ? { user, path, isUsed: false } : undefined;
}

/** Root's file behind a link does not: by making such a link, a user could make the next start keep root. */
function showsOwner(file: string): boolean {
  const exists = nearestVisible(file) === file;
  return exists && (fs.lstatSync(file).uid !== 0 || hasNoLinks(file));
}

/** The path, or else the closest of its ancestors that this process can find. */
export function nearestVisible(path: string): string {
  try {
    fs.lstatSync(path);
    return path;
  } catch {
    return nearestVisible(dirname(path));
  }
}

/** A folder that cannot be read may have entries. */
export function isEmpty(folder: string): boolean {
  try {
    return fs.readdirSync(folder).every((name) => name === "lost+found");
  } catch {
    return false;
  }
}

/** Whether permissions keep this process from entering or writing to the folder. */
function isClosed(folder: string): boolean {
  try {
    fs.accessSync(folder, fs.constants.W_OK | fs.constants.X_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES";
  }
}

/** Whether root may write at the path. It may not through a link, which the user could have planted. */
export function hasNoLinks(path: string): boolean {
  const existing = nearestVisible(path);
  return fs.existsSync(existing) && fs.realpathSync(existing) === existing;
}

/**
 * Creates the folder for the user, or hands over an empty one. Does nothing if the user needs no help. No other
 * owner changes. A failure is left to the node, which then cannot write and says what to do.
 */
export function giveFolder(folder: string, user: User): void {
  if (testAs(user, "-w", nearestVisible(folder)) || !hasNoLinks(folder)) return;
  const umask = process.umask(0o022);
  let descriptor: number | undefined;
  try {
    fs.mkdirSync(dirname(folder), { recursive: true });
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    descriptor = fs.openSync(folder, fs.constants.O_DIRECTORY | fs.constants.O_NOFOLLOW);
    // Checked on the open folder, because another container may change the path at any time.
    const opened = `/proc/self/fd/${descriptor}`;
    if (fs.readlinkSync(opened) === folder && isEmpty(opened)) fs.fchownSync(descriptor, user.uid, user.gid);
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
    process.umask(umask);
  }
}
