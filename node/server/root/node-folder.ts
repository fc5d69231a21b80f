/** Finds out whose a node's folder is, and makes a new one for a user. That is `DIR/.deposito`, or a `dataDir`. */

import * as fs from "node:fs";
import { dirname } from "node:path";
import { testAs, type User } from "./users.ts";

export interface Ownership {
  readonly user: User;
  /** The folder that shows it. */
  readonly path: string;
}

/** Returns undefined if nobody has used or reserved the folder. */
export function findOwnership(folder: string, image: User): Ownership | undefined {
  const path = nearestVisible(folder);
  // A link counts for the user who made it, so that no user can make the next start keep root.
  const stats = fs.lstatSync(path);
  const user = stats.uid === image.uid ? image : { uid: stats.uid, gid: stats.gid };
  const isUsed = path === folder && !(stats.isDirectory() && isEmpty(folder));
  if (isUsed || (path === folder && user.uid !== 0 && user !== image)) return { user, path };
  // Root without capabilities cannot look into another user's volume.
  return user.uid !== 0 && isClosed(path) ? { user, path } : undefined;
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
 * Creates the folder for the user, or hands over an empty one of root's. Does nothing if the user needs no help. No other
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
    if (fs.readlinkSync(opened) === folder && fs.fstatSync(descriptor).uid === 0 && isEmpty(opened))
      fs.fchownSync(descriptor, user.uid, user.gid);
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
    process.umask(umask);
  }
}
