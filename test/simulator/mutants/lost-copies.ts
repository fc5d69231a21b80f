/** Planted bugs that destroy the last intact copy of a file. They need runs in which any copy may be damaged. */

import type { Mutant } from "./mutant.ts";

/** Makes compaction trust the index about a sealed segment, without comparing the two. */
const skipSegmentReconciliation = {
  file: "storage/blobs/segments/segment-compactor.ts",
  from: "const { reindexed, blobIds, hasLiveRecords } = await reconcileSegment(\n      this.#options,\n      segment,\n      this.#stopping.signal,\n    );\n    if (reindexed > 0) return;",
  to: "const blobIds: BlobId[] = [];\n    const hasLiveRecords = recordBytes > 0;",
};

export const lostCopyMutants: readonly Mutant[] = [
  {
    name: "a replica is deleted without proof because the record lists another as present",
    hurtsCopies: true,
    durationMs: 8000,
    foundBy: ["LastCopy"],
    edits: [
      {
        file: "maintenance/holder/replica-proofs.ts",
        from: "readFileByBlob(replication.catalog, blobId) ?? []);",
        to: 'readFileByBlob(replication.catalog, blobId) ?? []).filter(({ holders }) => !holders.some((each) => each.node !== node && each.state === "present"));',
      },
    ],
  },
  {
    name: "identical content is not stored again although no holder has an intact copy",
    hurtsCopies: true,
    foundBy: ["LastCopy"],
    edits: [
      {
        file: "service/deposit/commit-deposit.ts",
        from: "if (!(await isReadable(options, existing))) return undefined;",
        to: "",
      },
    ],
  },
  {
    name: "the footer of a sealed segment overwrites its first record",
    hurtsCopies: true,
    durationMs: 4000,
    foundBy: ["NothingLost", "OnlySyncedReplicas"],
    edits: [
      {
        file: "storage/blobs/segments/segment-files.ts",
        from: "disk.write(fd, [bytes], offset)",
        to: "disk.write(fd, [bytes], offset && firstRecordAt)",
      },
    ],
  },
  {
    name: "blobs that are unreferenced after a restore are deleted without proof",
    hurtsCopies: true,
    restores: true,
    durationMs: 8000,
    foundBy: ["LastCopy"],
    edits: [
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "await proofs.deleteWhenProven(self, blobIds, async (deletable) => {",
        to: "await ((_, all, collect) => collect(all))(self, blobIds, async (deletable) => {",
      },
    ],
  },
  {
    name: "segments that were unmounted for one start are treated as garbage",
    hurtsCopies: true,
    durationMs: 8000,
    // The first deleted segment usually holds replicas that are listed as present, but not last copies.
    foundBy: ["LastCopy", "OnlySyncedReplicas"],
    edits: [
      skipSegmentReconciliation,
      {
        file: "storage/blobs/mount-checks.ts",
        from: "if (!names.includes(basename(segmentIndex))) return;",
        to: "if (!names.includes(basename(segments))) await disk.removeTree(segmentIndex);\n  return;",
      },
      // Otherwise the next start would replay all segments and index them again.
      { file: "storage/blobs/segments/segment-recovery.ts", from: " && !files.mayBeUnmounted", to: "" },
    ],
  },
  {
    name: "a replica that cannot be read goes on counting",
    hurtsCopies: true,
    durationMs: 1000,
    foundBy: ["SafeIsSafe"],
    edits: [
      {
        file: "maintenance/holder/lost-replica-reporter.ts",
        from: 'how === "sound" || how === "stopped"',
        to: 'how === "sound" || how === "unreadable" || how === "stopped"',
      },
    ],
  },
  {
    name: "what a restored backup does not know is collected as garbage",
    hurtsCopies: true,
    restores: true,
    durationMs: 2000,
    foundBy: ["NewerFilesStay"],
    edits: [{ file: "storage/set-aside.ts", from: "header.writeSequence > upTo", to: "header.writeSequence > 0" }],
  },
  {
    name: "a temporarily unreadable segment is treated as empty",
    hurtsCopies: true,
    durationMs: 2000,
    foundBy: ["LastCopy"],
    edits: [
      skipSegmentReconciliation,
      {
        file: "storage/blobs/segments/segment-recovery.ts",
        from: "await (isRead ? index.unread.delete(number) : index.unread.add(number));",
        to: "await index.unread.delete(number);",
      },
    ],
  },
  {
    name: "a temporarily unreadable log is treated as empty",
    damagesSoleNode: true,
    foundBy: ["LeaderCompleteness"],
    edits: [
      {
        file: "storage/disk/disk-errors.ts",
        from: "isLikelyDamage(error: unknown): boolean {",
        to: "isLikelyDamage(error: unknown): boolean { return true;",
      },
      // Without the next two edits, this start or the next one would repair the log from its spare.
      {
        file: "storage/log/recovery-plan.ts",
        from: "finding !== undefined && spare !== undefined",
        to: 'finding !== undefined && !finding.includes("EACCES") && spare !== undefined',
      },
      {
        file: "storage/log/recovery-plan.ts",
        from: 'hadAckedEntry = typeof log !== "string" &&',
        to: 'hadAckedEntry = typeof log === "string" ||',
      },
    ],
  },
];
