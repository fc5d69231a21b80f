import type { Mutant } from "./mutant.ts";

/** Bugs in the journal of recent commands. */
export const journalMutants: readonly Mutant[] = [
  {
    name: "journal: the index is not built at a start",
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
    name: "journal: an apply does not know its own commands",
    foundBy: ["DecidedOnce", "EqualCatalogs"],
    edits: [{ file: "catalog/journal/journal.ts", from: "this.#added.set(id, index);", to: "" }],
  },
];
