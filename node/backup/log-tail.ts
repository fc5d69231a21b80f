/**
 * Applies the remaining log entries of a stopped node to an in-memory overlay of its catalog, so that a backup taken
 * from its data directory includes the latest changes.
 */

import { logIndex } from "../base/ids.ts";
import { applyEntries, type CatalogMeta, readMeta } from "../catalog/apply/apply.ts";
import { commandRing } from "../catalog/journal/ring.ts";
import type { CatalogReader } from "../catalog/model/types.ts";
import { commandJournalRange } from "../catalog/tables/keys.ts";
import type { Entry } from "../raft/types.ts";
import type { LogStore } from "../storage/types.ts";
import { CatalogOverlay } from "./catalog-overlay.ts";

const readBytes = 1 << 20;

/**
 * Returns the catalog as if the whole log were committed. Nothing is written to disk, because the node may still rejoin
 * its cluster, which may overwrite the last entries.
 *
 * The result contains every acknowledged change that reached this node, and possibly changes whose clients got no
 * response. `committed` is the state at the last entry that is known to be committed.
 */
export async function withLogTail(
  catalog: CatalogReader,
  log: LogStore,
): Promise<{ readonly view: CatalogReader; readonly committed: CatalogMeta }> {
  const overlay = new CatalogOverlay(
    catalog,
    await catalog.range({ ...commandJournalRange, limit: commandRing.slots }),
  );
  let meta: CatalogMeta = readMeta(catalog);
  const applyThrough = async (last: number): Promise<CatalogMeta> => {
    for (;;) {
      const read: readonly Entry[] = await log.read(logIndex(meta.applied.index + 1), readBytes);
      const entries = read.filter(({ index }) => index <= last);
      if (entries.length === 0) return meta;
      const applied = applyEntries(overlay, meta, entries);
      overlay.write(applied.writes);
      meta = applied.meta;
    }
  };
  const committed = await applyThrough(log.recovered.commitIndex);
  await applyThrough(Number.POSITIVE_INFINITY);
  return { view: overlay, committed };
}
