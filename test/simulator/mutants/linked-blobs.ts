/** Planted bugs in linked blobs, which consist of hard links to their parts. */

import type { Mutant } from "./mutant.ts";

const multipartDefaults = { others: ["joiner"], durationMs: 4000 } as const;

export const linkedBlobMutants: readonly Mutant[] = [
  {
    name: "linked blob: its folder is not synced",
    ...multipartDefaults,
    foundBy: ["OnlySyncedReplicas"],
    edits: [{ file: "storage/blobs/shards/linked-writer.ts", from: "      await this.#syncFolder();\n", to: "" }],
  },
  {
    name: "linked blob: its parts are joined in the wrong order",
    ...multipartDefaults,
    foundBy: ["Uploads"],
    edits: [
      {
        file: "maintenance/disk/blob-holder.ts",
        from: "writer.join(parts,",
        to: "writer.join(parts.toReversed(),",
      },
    ],
  },
];
