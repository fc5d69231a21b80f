/** Planted bugs in the journal of recent commands. */

import type { Mutant } from "./mutant.ts";

export const journalMutants: readonly Mutant[] = [
  {
    name: "journal: the index is not built at startup",
    foundBy: ["DecidedOnce", "EqualCatalogs"],
    edits: [
      {
        file: "storage/catalog/catalog-store.ts",
        from: "for (const { key, value } of commands) this.commands.onWrite(key, value);",
        to: "",
      },
    ],
  },
  {
    name: "journal: commands of the current batch are not indexed",
    foundBy: ["DecidedOnce", "EqualCatalogs"],
    edits: [{ file: "catalog/journal/journal.ts", from: "this.#added.set(id, index);", to: "" }],
  },
];
