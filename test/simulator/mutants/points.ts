/** Planted bugs in the order in which recovery points are written, in their thinning, and in collection. */

import type { Mutant } from "./mutant.ts";
import { blobLeak } from "./remotes.ts";

export const pointMutants: readonly Mutant[] = [
  {
    name: "points: a point is written before its last blob",
    restoresPoints: true,
    foundBy: ["PointsExact"],
    edits: [
      {
        file: "maintenance/remote-backup/schedule.ts",
        from: "coming.blobs.waiting.size > 0",
        to: "coming.blobs.waiting.size > 1",
      },
    ],
  },
  {
    name: "points: thinning goes by a point's own age, although it stands for later hours",
    restoresPoints: true,
    foundBy: ["PointsKept"],
    edits: [
      {
        file: "maintenance/remote-backup/retention.ts",
        from: "Math.max(stepOf(backup), stepOf(next)) >=",
        to: "stepOf(backup) >=",
      },
    ],
  },
  {
    name: "points: every object of blobs stays for the backups",
    restoresPoints: true,
    durationMs: 4000,
    foundBy: ["NoSurplus"],
    edits: blobLeak,
  },
  {
    name: "points: the span of a late upload reaches back to the oldest backup",
    restoresPoints: true,
    durationMs: 4000,
    foundBy: ["NoSurplus"],
    edits: [
      {
        file: "catalog/apply/decide-backups.ts",
        from: "widenSpans(draft, late.objects, awaited.index);",
        to: "for (const to of [awaited.index, kept[0].index]) widenSpans(draft, late.objects, to);",
      },
    ],
  },
  {
    name: "points: a check skips the dead part of a pack in use",
    restoresPoints: true,
    durationMs: 6000,
    foundBy: ["CheckIsTrue"],
    edits: [
      {
        file: "maintenance/remote/check-object.ts",
        from: "sum + sealedSize(sizeBytes), 0) >= object.sizeBytes",
        to: "sum + sealedSize(sizeBytes), 0) > 0",
      },
    ],
  },
  {
    name: "points: only the first read of a point keeps it",
    restoresPoints: true,
    durationMs: 4000,
    foundBy: ["ReadPointsStay"],
    edits: [
      {
        file: "maintenance/remote-backup/expire.ts",
        from: "lastRead !== undefined && Math.abs(at - lastRead.at) < readRenewalMs",
        to: "lastRead !== undefined",
      },
    ],
  },
  {
    name: "points: a point waits for a file that the remote refuses",
    restoresPoints: true,
    durationMs: 4000,
    foundBy: ["RefusedFileAlone"],
    edits: [{ file: "maintenance/remote/upload-queue.ts", from: "if (!isLasting) return;", to: "return;" }],
  },
];
