import { chmod, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

/**
 * For `process.umask`: all that a node writes is private to its account, including LevelDB's files with the names of
 * all files.
 */
export const privateUmask = 0o077;

const privateFolder = 0o700;
const privateFile = 0o600;

/**
 * Makes a folder from an older release private, with everything in it. The top folder is first, which protects all of
 * it at once; every other folder comes after its content, so that a private one need not be checked again.
 */
export async function makePrivate(folder: string): Promise<void> {
  await chmod(folder, privateFolder);
  await makeContentsPrivate(folder);
}

async function makeContentsPrivate(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (!entry.isDirectory() && !entry.isFile()) continue;
    const { mode } = await stat(path);
    if ((mode & privateUmask) === 0) continue;
    if (entry.isDirectory()) await makeContentsPrivate(path);
    await chmod(path, entry.isDirectory() ? privateFolder : privateFile);
  }
}
