/**
 * The leader's job that raises replica counts after nodes have joined. It finds the files whose default count was capped
 * at the number of nodes, and proposes `raise-counts` for them. The holders then make the new replicas as for any other
 * change of count.
 *
 * The catalog's totals tell how many files are due, so the job reads no file unless one is, and repeats its scan until
 * none is left. It persists no state: the next leader finds the same work in the catalog.
 */

import type { Clock } from "../../base/clock.ts";
import { type ReplicaCount } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import { countFilesToRaise, dueReplicaCount } from "../../catalog/placement/replica-count.ts";
import { allFilesRange, parseFileKey } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { Replication } from "../../consensus/types.ts";
import { rankCandidates } from "../replica-ranking.ts";
import type { DiskFillOptions } from "./disk-fills.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";

export interface CountGrowthOptions extends DiskFillOptions {
  readonly cluster: Pick<Replication, "catalog" | "members" | "propose" | "totals">;
  readonly clock: Pick<Clock, "wallMs">;
}

/** Kept small: every node applies a command in one step, and clients wait meanwhile. */
const batchFiles = 64;

export function countGrowth(options: CountGrowthOptions): ScanStep {
  const { cluster } = options;
  return inSteps({
    pass: () => raiseFiles(options, (file) => dueReplicaCount(file, cluster.members()) > file.replicas),
    isWanted: () => countFilesToRaise(cluster.totals(), cluster.members()) > 0,
  });
}

/** Scans all records, including noncurrent versions and the parts of uploads. Yields after each page and each batch. */
export async function* raiseFiles(
  options: CountGrowthOptions,
  isChosen: (file: FileRecord) => boolean,
  assumedDefault?: ReplicaCount,
): AsyncGenerator<void, void> {
  const { cluster, clock } = options;
  for await (const rows of rangePages(cluster, allFilesRange(undefined))) {
    const chosen = rows.map((row) => listedFile(parseFileKey(row.key).clientId, row)).filter(isChosen);
    if (chosen.length === 0) yield;
    for (let offset = 0; offset < chosen.length; offset += batchFiles) {
      const placement = placementMembers(cluster.members());
      const capacity = { ...options, totals: cluster.totals() };
      // A file is raised even if no node has space for it. It is then reported as short of replicas, which it is.
      const files = chosen.slice(offset, offset + batchFiles).map((file) => {
        const { fit, overcommitted, unfit } = rankCandidates(file, placement, capacity);
        return { blobId: file.blob.blobId, ranking: [...fit, ...overcommitted, ...unfit] };
      });
      await cluster.propose({ type: "raise-counts", files, at: clock.wallMs(), assumedDefault });
      yield;
    }
  }
}
