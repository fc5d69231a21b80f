/** The file `lock/erased`: up to which events this node has erased what encryption left on its disk. */

import { z } from "zod";
import { DepositoError } from "../base/errors.ts";
import type { Incarnation } from "../base/ids.ts";
import { readDispensable, type StateFileOptions, writeCheckedJson } from "./disk/checked-json-file.ts";
import { layoutOf } from "./disk/layout.ts";

export const erasureMarks = z.object({
  /** The log entry that began a run of the encryption job, or its last rewrite; or 0. */
  files: z.int().min(0),
  /** The `revision` of the cluster's keys, or 0. */
  keys: z.int().min(0),
});
export type ErasureMarks = Readonly<z.output<typeof erasureMarks>>;

export interface ErasureFile {
  /** Undefined until something has been erased. */
  readonly erased: ErasureMarks | undefined;
  /** @throws {DepositoError} `storage-unreadable` */
  save(change: Partial<ErasureMarks>): Promise<void>;
}

const schema = z.object({ incarnation: z.string(), erased: erasureMarks });

/** A damaged file, or one from before a restore, counts as none, so the node erases again. */
export async function openErasureFile(
  options: StateFileOptions & { readonly incarnation: Incarnation },
): Promise<ErasureFile> {
  const { dataDir, disk, logger, incarnation } = options;
  const path = layoutOf(dataDir).erased;
  const found = await readDispensable(options, path, schema).catch((error: unknown) => {
    logger.warn({ path, error: String(error) }, "the file is unusable; erasing again");
  });
  const file = {
    erased: found?.incarnation === incarnation ? found.erased : undefined,
    async save(change: Partial<ErasureMarks>): Promise<void> {
      const erased = { files: 0, keys: 0, ...file.erased, ...change };
      await writeCheckedJson(disk, path, { incarnation, erased }).catch((cause: unknown) => {
        throw new DepositoError("storage-unreadable", `cannot write ${path}: ${String(cause)}`, { cause });
      });
      file.erased = erased;
    },
  };
  return file;
}
