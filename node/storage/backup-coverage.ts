/**
 * The file `coverage`: whether a metadata backup was made since the encryption job last replaced a blob. An earlier
 * backup names the plain blob, which is deleted.
 *
 * Both log indexes only grow. Nodes gossip them and keep the highest, so they outlast the node that made the backup, and
 * reach a node that has skipped the entries. A restore starts anew, because it changes the incarnation. The file lies in
 * the lock's folder, because the `restore` of earlier releases refuses a directory with a name that it does not know.
 */

import { z } from "zod";
import type { Incarnation } from "../base/ids.ts";
import { readDispensable, type StateFileOptions, writeCheckedJson } from "./disk/checked-json-file.ts";
import { layoutOf } from "./disk/layout.ts";

export const coverageSchema = z.object({
  /** The last log entry that replaced a blob. */
  rewrittenAt: z.int().min(0),
  /** The last log entry in the newest backup file. Backups on remotes are in the catalog instead. */
  backedUpAt: z.int().min(0),
});
const fileSchema = z.object({ incarnation: z.string(), coverage: coverageSchema });

export type Coverage = Readonly<z.output<typeof coverageSchema>>;

export interface BackupCoverage {
  /** Undefined until a blob has been replaced, or a backup saved. */
  current(): Coverage | undefined;
  /** Takes over the higher indexes, and saves them in the background. */
  raise(seen: Partial<Coverage>): void;
  /** Calls `listener` whenever `raise` has changed an index. Returns the function that ends this. */
  onRaised(listener: () => void): () => void;
  /** Waits for the saves so far. A failed save is only logged. */
  saved(): Promise<void>;
}

export async function openBackupCoverage(
  options: StateFileOptions & { readonly incarnation: Incarnation },
): Promise<BackupCoverage> {
  const { dataDir, incarnation, disk, logger } = options;
  const path = layoutOf(dataDir).coverage;
  const warn = (verb: string) => (error: unknown) =>
    logger.warn({ path, error: String(error) }, `could not ${verb} whether a new metadata backup is needed`);
  const found = await readDispensable(options, path, fileSchema).catch(warn("read"));
  let coverage = found?.incarnation === incarnation ? found.coverage : { rewrittenAt: 0, backedUpAt: 0 };
  let saving = Promise.resolve();
  let isQueued = false;
  const listeners = new Set<() => void>();
  const save = () => {
    isQueued = false;
    return writeCheckedJson(disk, path, { incarnation, coverage }).catch(warn("save"));
  };
  return {
    current: () => (coverage.rewrittenAt + coverage.backedUpAt === 0 ? undefined : coverage),
    raise({ rewrittenAt = 0, backedUpAt = 0 }) {
      if (rewrittenAt <= coverage.rewrittenAt && backedUpAt <= coverage.backedUpAt) return;
      coverage = {
        rewrittenAt: Math.max(rewrittenAt, coverage.rewrittenAt),
        backedUpAt: Math.max(backedUpAt, coverage.backedUpAt),
      };
      for (const listener of listeners) listener();
      if (isQueued) return;
      isQueued = true;
      saving = saving.then(save);
    },
    onRaised(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    saved: () => saving,
  };
}
