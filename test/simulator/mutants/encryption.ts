/** Planted bugs in the encryption of files. */

import type { Mutant } from "./mutant.ts";

const defaults = { others: ["encrypter"], durationMs: 4000 } as const;

export const encryptionMutants: readonly Mutant[] = [
  {
    name: "encryption: holders copy a plain source into an encrypted file",
    ...defaults,
    foundBy: ["Oracle", "Contract"],
    upgrades: false,
    hasNoOtherFaults: true,
    edits: [
      {
        file: "service/deposit/pending-deposit.ts",
        from: "mayReuseBlobs(request, this.encryption)",
        to: "true",
      },
    ],
  },
  {
    name: "encryption: a small body is stored as it arrived",
    ...defaults,
    foundBy: ["NoPlaintext"],
    edits: [
      {
        file: "service/deposit/attempt-deposit.ts",
        from: "const sealed = sealer.end(bytes);",
        to: "const sealed = Buffer.concat([sealer.end(bytes), bytes]);",
      },
    ],
  },
  {
    name: "encryption: the job takes any space, and eviction does not wait for compaction",
    encryptsStore: true,
    foundBy: ["TrashStays"],
    edits: [
      { file: "service/encryption/job-space.ts", from: "return hasRoomFor", to: "return true || hasRoomFor" },
      { file: "maintenance/disk/capacity.ts", from: "freeBytes + reclaimableBytes", to: "freeBytes" },
    ],
  },
  {
    name: "encryption: erasing skips the segments",
    encryptsStore: true,
    foundBy: ["ErasedIsGone"],
    edits: [{ file: "service/encryption/erasure-job.ts", from: "blobs.eraseRemoved()", to: "Promise.resolve(true)" }],
  },
  {
    name: "encryption: erasing trims the log, but does not compact it",
    encryptsStore: true,
    foundBy: ["ErasedIsGone"],
    edits: [
      { file: "service/encryption/erasure-job.ts", from: "history.eraseLog(signal)", to: "Promise.resolve(true)" },
    ],
  },
];
