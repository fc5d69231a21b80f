/** Planted bugs in the order in which recovery points are written, and in their thinning. */

import type { Mutant } from "./mutant.ts";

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
    edits: [{ file: "maintenance/remote-backup/retention.ts", from: "Math.max(own, later) >=", to: "own >=" }],
  },
];
