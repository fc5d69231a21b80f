/** Planted bugs in the order in which recovery points are written, in their thinning, and in collection. */

import type { Mutant } from "./mutant.ts";
import { blobLeak } from "./remotes.ts";

export const pointMutants: readonly Mutant[] = [
  {
    name: "points: a point is written before its last blob",
    restoresPoints: true,
    foundBy: ["PointsRestore"],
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
];
