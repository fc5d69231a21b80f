/**
 * Tells a data directory that was copied file by file from its original. The file `place` names the inode and the birth
 * time of the folder that it was written in. Both differ in a copy, and neither does after a rename or a new mount. One
 * alone proves nothing, because some file systems make up inode numbers and others lack birth times. A copy of the whole
 * device goes unnoticed.
 */

import { z } from "zod";
import type { StateFileOptions } from "./disk/checked-json-file.ts";
import { readDispensable, writeCheckedJson } from "./disk/checked-json-file.ts";
import { layoutOf } from "./disk/layout.ts";

const placeSchema = z.object({ inode: z.string(), bornAt: z.string() });

export interface CopiedDirectory {
  /** From the next start on, the directory no longer counts as a copy. Never rejects. */
  accept(): Promise<void>;
}

/** Undefined unless the directory is a copy. Never rejects. */
export async function findCopiedDirectory(options: StateFileOptions): Promise<CopiedDirectory | undefined> {
  const { dataDir, disk, logger } = options;
  const { lock, place: path } = layoutOf(dataDir);
  const warn = (error: unknown): undefined => {
    logger.warn({ path, error: String(error) }, "a file is unusable");
  };
  const here = await disk.placeOf?.(lock).catch(warn);
  if (here === undefined) return undefined;
  const known = await readDispensable(options, path, placeSchema).catch(warn);
  const accept = () => writeCheckedJson(disk, path, here).catch(warn);
  if (known !== undefined && known.inode !== here.inode && known.bornAt !== here.bornAt) return { accept };
  if (known?.inode !== here.inode || known.bornAt !== here.bornAt) await accept();
  return undefined;
}
