/**
 * Counts the files from below level 6 into their buckets' totals and their folders' rows
 * (`catalog/apply/decide-count-files.ts`). The catalog records how far the count has come, so the next leader proposes
 * only the remaining files.
 */

import { isCounted, readRecount } from "../catalog/tables/bucket-totals.ts";
import { allFilesRange, parseFileKey } from "../catalog/tables/keys.ts";
import { listedFile } from "../catalog/tables/listed-file.ts";
import { rangePages } from "../catalog/tables/range-pages.ts";
import type { Replication } from "../consensus/types.ts";

/** Kept small: every node applies a page in one step, and answers no heartbeat meanwhile. */
const pageRows = 256;

/** Proposes the uncounted files one page at a time, and yields a progress message after each. */
export async function* countFiles(options: {
  readonly cluster: Pick<Replication, "catalog" | "propose" | "totals">;
}): AsyncGenerator<string, void> {
  const { cluster } = options;
  const recount = readRecount(cluster.catalog);
  if (recount === undefined) return;
  const { since } = recount;
  let counted = 0;
  for await (const rows of rangePages(cluster, allFilesRange(undefined), pageRows)) {
    const files = rows.flatMap((row) => {
      const file = parseFileKey(row.key);
      return isCounted(listedFile(file.clientId, row, file.name), recount) ? [] : file;
    });
    // One page at a time: the catalog takes all files before a page's last one as counted.
    if (files.length > 0) await cluster.propose({ type: "count-files", since, files, isLast: false });
    counted += rows.length;
    yield `${counted} of ${cluster.totals().files} files are counted`;
  }
  await cluster.propose({ type: "count-files", since, files: [], isLast: true });
}
