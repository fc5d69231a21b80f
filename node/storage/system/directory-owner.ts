/**
 * Fixes file ownership after root has run an offline command, such as backup or restore, on a data directory. Otherwise
 * the node, which runs as the directory's owner, could not open the files that the command wrote.
 */

import { execFile } from "node:child_process";
import { readdir, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import type { Logger } from "../../base/telemetry/logger.ts";
import { classifyName, layoutOf } from "../disk/layout.ts";

/**
 * Returns the topmost folder of `path` that does not exist yet, or undefined if `path` exists. A command that creates
 * `path` creates everything from that folder down.
 */
export async function firstMissingAncestor(path: string): Promise<string | undefined> {
  let missing: string | undefined;
  for (let at = resolve(path); ; at = dirname(at)) {
    const exists = await stat(at).then(
      () => true,
      (error: NodeJS.ErrnoException) => error.code !== "ENOENT",
    );
    if (exists) return missing;
    missing = at;
  }
}

/**
 * When running as root, gives the metadata files to the owner of the data directory. If the command created the
 * directory or its ancestors, `created` is the topmost new folder, and that whole tree goes to the owner of its parent.
 * `chown` does not follow symlinks, which that account could have planted in the meantime.
 */
export async function chownToDirectoryOwner(root: string, logger: Logger, created?: string): Promise<void> {
  if (process.getuid?.() !== 0) return;
  try {
    const { uid, gid } = await stat(created === undefined ? root : dirname(created));
    if (created !== undefined && uid === 0)
      logger.warn(
        { root },
        "the new data directory is owned by root, like its parent; if the node runs as another user, chown the directory to that user",
      );
    const paths = created === undefined ? await metadataPaths(root) : [created];
    if (paths.length > 0) await promisify(execFile)("chown", ["-RhP", "--", `${uid}:${gid}`, ...paths]);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === "stat") return; // the directory does not exist
    logger.warn({ err: error, root }, "files in the data directory may be owned by root instead of the node's user");
  }
}

async function metadataPaths(root: string): Promise<string[]> {
  const layout = layoutOf(root);
  return (await readdir(root)).flatMap((name) => {
    const path = join(root, name);
    const isWritten = [layout.lock, layout.hardState, layout.replaced].includes(path);
    return isWritten || classifyName(name).type === "generation" ? [path] : [];
  });
}
