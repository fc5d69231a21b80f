import { execFile } from "node:child_process";
import { readdir, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import type { Logger } from "../../base/telemetry/logger.ts";
import { classifyName, layoutOf } from "../disk/layout.ts";

/** The topmost folder of a path that is not there yet, or undefined: what a command makes there is all its own. */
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
 * Gives the metadata in a data directory to the account that owns the directory, and that the node runs as. What a command
 * wrote there as root, that node could not open. If the command has `created` the directory, or folders above it, all of that
 * goes to the owner of the folder where it lies. `chown` follows no link that this account may have made there meanwhile.
 */
export async function chownToDirectoryOwner(root: string, logger: Logger, created?: string): Promise<void> {
  if (process.getuid?.() !== 0) return;
  try {
    const { uid, gid } = await stat(created === undefined ? root : dirname(created));
    if (created !== undefined && uid === 0)
      logger.warn(
        { root },
        "the new data directory belongs to root, as the folder above does; if the node runs as another account, give it to that one",
      );
    const paths = created === undefined ? await metadataPaths(root) : [created];
    if (paths.length > 0) await promisify(execFile)("chown", ["-RhP", "--", `${uid}:${gid}`, ...paths]);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === "stat") return; // there is no directory
    logger.warn(
      { err: error, root },
      "files in the data directory may belong to root, and not to the account of the node",
    );
  }
}

async function metadataPaths(root: string): Promise<string[]> {
  const layout = layoutOf(root);
  return (await readdir(root)).flatMap((name) => {
    const path = join(root, name);
    return path === layout.lock || path === layout.hardState || classifyName(name).type === "generation" ? [path] : [];
  });
}
