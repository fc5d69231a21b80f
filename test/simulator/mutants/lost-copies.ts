import type { Mutant } from "./mutant.ts";

/** A sealed segment goes by what the index says of it, without having been compared. */
const skipSegmentReconciliation = {
  file: "storage/blobs/segments/segment-compactor.ts",
  from: "const { reindexed, blobIds, hasLiveRecords } = await reconcileSegment(\n      this.#options,\n      segment,\n      this.#stopping.signal,\n    );\n    if (reindexed > 0) return;",
  to: "const blobIds: BlobId[] = [];\n    const hasLiveRecords = recordBytes > 0;",
};

/** Known ways to destroy the last good copy of a file. They show where any copy may be hurt. */
export const lostCopyMutants: readonly Mutant[] = [
  {
    name: "a replica goes by the word of a record that another is present",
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
    name: "identical bytes are not stored though no holder has them any more",
    hurtsCopies: true,
    foundBy: ["LastCopy"],
    edits: [
      {
        file: "service/deposit/commit-deposit.ts",
        from: "if (!(await hasReadableReplica(options, existing))) return undefined;",
        to: "",
      },
    ],
  },
  {
    name: "what tells of a sealed segment is written over its first record",
    hurtsCopies: true,
    durationMs: 4000,
    foundBy: ["NothingLost"],
    edits: [
      {
        file: "storage/blobs/segments/segment-files.ts",
        from: "disk.write(fd, [bytes], offset)",
        to: "disk.write(fd, [bytes], offset && firstRecordAt)",
      },
    ],
  },
  {
    name: "what no row names after a restore goes without a proof",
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
    name: "segments that were away for one start are taken for needless",
    hurtsCopies: true,
    durationMs: 8000,
    // The first segment that goes mostly has replicas that are counted on, but not the last ones.
    foundBy: ["LastCopy", "OnlySyncedReplicas"],
    edits: [
      skipSegmentReconciliation,
      {
        file: "storage/blobs/mount-checks.ts",
        from: "if (!names.includes(basename(segmentIndex))) return;",
        to: "if (!names.includes(basename(segments))) await disk.removeTree(segmentIndex);\n  return;",
      },
      // Or the next start would replay them all, and know them again.
      { file: "storage/blobs/segments/segment-recovery.ts", from: " && !files.mayBeUnmounted", to: "" },
    ],
  },
  {
    name: "a segment that cannot be read now is taken for an empty one",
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
    name: "a LevelDB that cannot be read now is taken for a damaged one",
    hurtsCopies: true,
    durationMs: 8000,
    foundBy: ["LastCopy", "Liveness"],
    edits: [
      {
        file: "storage/disk/leveldb-store.ts",
        from: "throw failStop.fail(unreadableAtStartMessage(path), error);",
        to: 'throw new (await import("./storage-disk.ts")).LevelDbDamagedError(String(error));',
      },
      {
        file: "storage/catalog/catalog-generations.ts",
        from: "await context.failStop.guard(unreadableAtStartMessage(path), () => context.disk.repairLevelDb(path));",
        to: "await context.disk.repairLevelDb(path).catch(() => undefined);",
      },
    ],
  },
];
