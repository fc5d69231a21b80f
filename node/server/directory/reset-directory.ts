/** Empties a directory of `deposito server`, so that its machine can join a cluster as a new one. */

import { mkdir, rename, rm } from "node:fs/promises";
import { silentLogger } from "../../base/telemetry/logger.ts";
import { syncFolder } from "../../storage/system/atomic-file.ts";
import { chownToDirectoryOwner } from "../../storage/system/directory-owner.ts";
import type { ServerDirectory } from "./server-directory.ts";
import { lockServerDirectory } from "./write-directory.ts";

/** Deletes the node with all its replicas. @throws {DepositoError} `data-directory-in-use`, `config-invalid` */
export async function resetDirectory({ layout, facts }: ServerDirectory): Promise<void> {
  const discarded = `${layout.state}-discarded`;
  const lock = await lockServerDirectory(layout);
  try {
    await rm(discarded, { recursive: true, force: true });
    // In one step, because a start would take what an interruption has left for a restored node.
    await rename(layout.state, discarded);
    await syncFolder(layout.root);
  } finally {
    await lock.release();
  }
  await rm(discarded, { recursive: true });
  // This marks one of several disks as new. A store that was founded by mistake may lie on a bare mount point.
  if (facts.disks.length === 0 || facts.formerMember !== undefined) return;
  await mkdir(layout.state, { mode: 0o700 });
  await chownToDirectoryOwner(layout.root, silentLogger, layout.state);
}
