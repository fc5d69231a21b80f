/** Finds out what a disk's directory holds, and where it really is. Writes nothing. */

import { access, constants, readdir, realpath, stat } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { DepositoError } from "../../base/errors.ts";
import { inspectDirectory } from "../directory/inspect-directory.ts";
import type { MinioState } from "../directory/minio-state.ts";
import {
  explainAccessError,
  findServerDirectory,
  type ServerDirectory,
  serverLayout,
} from "../directory/server-directory.ts";
import type { ServerSettings } from "../settings/server-settings.ts";

export interface DiskLocation {
  /** Without symbolic links. */
  readonly realPath: string;
  readonly device: string;
  /** That of `.deposito`, if it exists. It may be another disk. */
  readonly dataDevice?: string | undefined;
  /** Absent if the directory does not exist. */
  readonly inode?: string | undefined;
}

interface UsableDisk {
  readonly location: DiskLocation;
  readonly minio?: MinioState;
}

export type DiskState =
  | (UsableDisk & { readonly type: "member"; readonly directory: ServerDirectory })
  /** Empty or missing. `isMarked`: it has a `.deposito` folder, which an unused mount point would not have. */
  | (UsableDisk & { readonly type: "blank"; readonly isMarked: boolean })
  /** Blank, and cannot be written. */
  | { readonly type: "unwritable"; readonly reason: string }
  /** It holds something that is not deposito's. */
  | { readonly type: "foreign"; readonly reason: string }
  /** What it holds is unknown. */
  | { readonly type: "unreadable"; readonly reason: string };

export async function inspectDisk(
  path: string,
  settings: Pick<ServerSettings, "tls" | "node" | "secrets">,
): Promise<DiskState> {
  const layout = serverLayout(path);
  let failure: "unreadable" | "foreign" | "unwritable" = "unreadable";
  try {
    const { existing, location: place } = await locate(layout.root);
    const names = existing === layout.root ? await readdir(layout.root) : [];
    const isMarked = names.includes(relative(layout.root, layout.state));
    const location = isMarked ? { ...place, dataDevice: (await locate(layout.state)).location.device } : place;
    // A damaged manifest is a failure of the disk, not a mistake in the command.
    if (!isMarked || findServerDirectory(layout.root)?.manifest.lent !== undefined) failure = "foreign";
    const { stored, minio } = await inspectDirectory(layout.root, settings);
    if (stored !== undefined) return { type: "member", location, directory: stored, minio };
    failure = "unwritable";
    await access(isMarked ? layout.state : existing, constants.W_OK);
    return { type: "blank", location, isMarked, minio };
  } catch (error) {
    const type = failure === "foreign" && !(error instanceof DepositoError) ? "unreadable" : failure;
    return { type, reason: (explainAccessError(layout, error) as Error).message };
  }
}

/** A directory that does not exist is located by its nearest ancestor that does. */
async function locate(root: string): Promise<{ readonly existing: string; readonly location: DiskLocation }> {
  for (let existing = root; ; existing = dirname(existing)) {
    try {
      const { dev, ino } = await stat(existing, { bigint: true });
      const realPath = join(await realpath(existing), relative(existing, root));
      return { existing, location: { realPath, device: `${dev}`, inode: existing === root ? `${ino}` : undefined } };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT" || existing === dirname(existing)) throw error;
    }
  }
}
