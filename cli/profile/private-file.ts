/** Atomically writes files that only their owner can read, such as profiles and cluster secrets. */

import { mkdirSync, readlinkSync, realpathSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isSystemError } from "../errors/describe-error.ts";

/**
 * Replaces `file` atomically. If the disk is full, the previous file is kept: it may hold the only copy of a secret.
 */
export function writePrivateFile(file: string, text: string): void {
  const targetPath = resolveSymlink(file);
  mkdirSync(dirname(resolve(targetPath)), { recursive: true });
  const temporary = `${targetPath}.${process.pid}`;
  try {
    writeFileSync(temporary, text, { mode: 0o600, flush: true });
    renameSync(temporary, targetPath);
  } catch (error) {
    rmSync(temporary, { force: true }); // it contains secrets
    // Add the path, so that the user knows which disk is full.
    if (isSystemError(error) && error.path === undefined) error.message += ` '${file}'`;
    throw error;
  }
}

/** Returns the final target of a symbolic link, so that a write preserves the link. The target need not exist. */
export function resolveSymlink(file: string): string {
  try {
    return realpathSync(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    const target = readLinkIfAny(file);
    return target === undefined ? file : resolveSymlink(resolve(dirname(file), target));
  }
}

function readLinkIfAny(file: string): string | undefined {
  try {
    return readlinkSync(file);
  } catch {
    return undefined; // the path does not exist
  }
}
