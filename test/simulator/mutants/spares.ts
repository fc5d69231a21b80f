/** Planted bugs in writing the catalog's spare, and in the repair from it. Only a crash in that step shows them. */

import type { Mutant } from "./mutant.ts";

export const spareMutants: readonly Mutant[] = [
  {
    name: "spares: the old spare goes before the new one is written",
    damagesSoleNode: true,
    foundBy: ["HealsItself"],
    edits: [
      {
        file: "backup/spare-catalog.ts",
        from: "this.#writingAt = applied.index;",
        to: "this.#writingAt = applied.index; await this.#options.disk.unlink(this.path);",
      },
    ],
  },
  {
    name: "spares: a repair gives up the spare before it is complete",
    damagesSoleNode: true,
    foundBy: ["HealsItself"],
    edits: [
      {
        file: "startup/repair-metadata.ts",
        from: "await installer.complete();",
        to: "await spare.remove(); await installer.complete();",
      },
    ],
  },
];
