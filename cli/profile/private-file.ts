import { mkdirSync, readlinkSync, realpathSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isSystemError } from "../errors/describe-error.ts";

/** Writes a file that only its owner can read. On a full disk the former one stays: it may have a secret that is nowhere else. */
export function writePrivateFile(file: string, text: string): void {
  const targetPath = resolveSymlink(file);
  mkdirSync(dirname(resolve(targetPath)), { recursive: true });
  const temporary = `${targetPath}.${process.pid}`;
  try {
    writeFileSync(temporary, text, { mode: 0o600, flush: true });
    renameSync(temporary, targetPath);
  } catch (error) {
    rmSync(temporary, { force: true }); // it has secrets
    if (isSystemError(error) && error.path === undefined) error.message += ` '${file}'`; // which disk is full
    throw error;
  }
}

/** Where a link leads, which stays one; what it leads to may still have to be made. */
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
    return undefined; // nothing is there
  }
}
