/** Planted bugs in the order in which a mirror gets and loses its objects, and in how it is shared with another cluster. */

import type { Mutant } from "./mutant.ts";

const shortRun = { copiesToMirrors: true, durationMs: 2000 };

export const mirrorMutants: readonly Mutant[] = [
  {
    name: "mirrors: a cover is copied before its objects",
    ...shortRun,
    foundBy: ["PointsRestore"],
    edits: [
      {
        file: "maintenance/mirror/mirror-job.ts",
        from: "if (!(await this.#copier.catchUp(target))) return false;",
        to: `for (const backup of wanted) await this.#copyCover(target, backup);
          if (!(await this.#copier.catchUp(target))) return false;`,
      },
    ],
  },
  {
    name: "mirrors: objects are deleted before their covers",
    ...shortRun,
    foundBy: ["PointsKept"],
    edits: [
      {
        file: "maintenance/mirror/prune-mirror.ts",
        from: "await remote.store.delete(freedIds.map(backupKey), signal);",
        to: `await remote.store.delete(this.#surplus.map(dataKey), signal);
          await remote.store.delete(freedIds.map(backupKey), signal);`,
      },
    ],
  },
  {
    name: "mirrors: a mirror keeps the objects that the backup has deleted",
    ...shortRun,
    foundBy: ["NoSurplus"],
    edits: [
      {
        file: "maintenance/mirror/prune-mirror.ts",
        from: "if (knowsNeeds) await remote",
        to: "if (false) await remote",
      },
    ],
  },
  {
    name: "mirrors: a mirror frees the objects that only an unknown point needs",
    ...shortRun,
    mishaps: ["rollback"],
    foundBy: ["PointsKept"],
    edits: [{ file: "maintenance/remote/unknown-points.ts", from: "this.ids.add(objectId);", to: ";" }],
  },
  {
    name: "mirrors: the status names a time although a restore takes an unknown point",
    ...shortRun,
    mishaps: ["rollback"],
    foundBy: ["StatusIsTrue"],
    edits: [
      {
        file: "service/remotes/mirror-status.ts",
        from: "record.isForeign ?? record.isOutranked",
        to: "record.isForeign",
      },
    ],
  },
];
