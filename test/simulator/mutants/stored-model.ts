/** Planted bugs in the version history and ACL rules. */

import type { Mutant } from "./mutant.ts";

const versioningDefaults = { others: ["versioner"], durationMs: 4000, foundBy: ["HistoryStays"] } as const;

export const storedModelMutants: readonly Mutant[] = [
  {
    name: "history: S3 versions are evicted to free space",
    ...versioningDefaults,
    edits: [
      {
        file: "catalog/apply/destruction-guards.ts",
        from: "return file.ended !== undefined && !isS3Version(file);",
        to: "return file.ended !== undefined || isS3Version(file);",
      },
      { file: "maintenance/leader/version-expiry.ts", from: "undoBytesOf(client) > 0", to: "undoBytesOf(client) >= 0" },
    ],
  },
  {
    name: "history: a delete marker expires before the version that it hides",
    ...versioningDefaults,
    edits: [
      {
        file: "maintenance/leader/version-expiry.ts",
        from: 'if (event.type !== "marker" || !isS3Version(event)) return isExpired;',
        to: 'if (event.type !== "marker" || isS3Version(event)) return isExpired;',
      },
    ],
  },
  {
    name: "history: an undeleted version gets a new time",
    ...versioningDefaults,
    upgrades: false,
    edits: [{ file: "catalog/apply/decide-remove.ts", from: "modifiedAt: modifiedAtOf(file)", to: "modifiedAt: at" }],
  },
  {
    name: "history: an ACL stays valid after its folder is unpublished",
    others: ["publishers"],
    upgrades: false,
    durationMs: 8000,
    foundBy: ["Published"],
    edits: [
      {
        file: "catalog/folders/public-access.ts",
        from: "&& aclEpoch === epoch;",
        to: "&& epoch !== undefined && aclEpoch >= 0;",
      },
    ],
  },
];
