/**
 * Restricts the permissions of a data directory to the user that runs the node: a umask for new files, and a recursive
 * chmod for directories that an older release created.
 */

import { chmod, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

/**
 * For `process.umask`. Makes everything that the node writes private to its user, including LevelDB's files, which
 * contain the names of all stored files.
 */
export const privateUmask = 0o077;

const privateFolder = 0o700;
const privateFile = 0o600;

/**
 * Makes a folder and its contents private. The top folder is changed first, which protects everything at once. Each
 * subfolder is changed after its contents, so a subfolder that is already private can be skipped.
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
