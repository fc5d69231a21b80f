import type { Mutant } from "./mutant.ts";

const ofJoiner = { others: ["joiner"], durationMs: 4000 } as const;

/** Bugs in blobs that consist of their parts. */
export const linkedBlobs: readonly Mutant[] = [
  {
    name: "linked blob: its folder is not synced",
    ...ofJoiner,
    foundBy: ["OnlySyncedReplicas"],
    edits: [{ file: "storage/blobs/shards/linked-writer.ts", from: "      await this.#syncFolder();\n", to: "" }],
  },
  {
    name: "linked blob: its parts are joined in the wrong order",
    ...ofJoiner,
    foundBy: ["Uploads"],
    edits: [
      {
        file: "maintenance/disk/blob-holder.ts",
        from: "const part of parts)",
        to: "const part of parts.toReversed())",
      },
    ],
  },
];
