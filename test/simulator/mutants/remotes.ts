/** Planted bugs in the code that writes, reads and deletes replicas on a remote. */

import type { Mutant } from "./mutant.ts";

const remoteDefaults = { remotes: true, upgrades: false, restores: false, durationMs: 4000 } as const;

export const blobLeak: Mutant["edits"] = [
  {
    file: "catalog/remotes/backups.ts",
    from: "if (deadAtIndex === undefined) return false;",
    to: "if (deadAtIndex === undefined) return false; if (!isRun(object)) return true;",
  },
];

export const remoteMutants: readonly Mutant[] = [
  {
    name: "remote: an object is finished without being read back",
    ...remoteDefaults,
    faults: ["damage new objects"],
    // In a shorter run, the fault seldom meets an upload.
    durationMs: 20_000,
    foundBy: ["OnlyVerifiedObjects"],
    edits: [
      {
        file: "maintenance/remote/write-pack.ts",
        from: "await requireIntact(context, { objectId, keyNumber, entries, range: undefined });",
        to: "",
      },
    ],
  },
  {
    name: "remote: the last local copy is deleted without the remote's proof",
    ...remoteDefaults,
    foundBy: ["LastCopy"],
    edits: [
      {
        file: "maintenance/holder/replica-proofs.ts",
        from: "await this.#remoteProver.prove(replicas, this.#closing.signal);",
        to: "replicas.map(({ blobId }) => blobId);",
      },
    ],
  },
  {
    name: "remote: an object that a retained backup needs is deleted",
    ...remoteDefaults,
    foundBy: ["BackupsComplete"],
    edits: [
      {
        file: "catalog/remotes/backups.ts",
        from: "backups.some((backup) => mayRefer(backup, object))",
        to: "backups.slice(-1).some((backup) => mayRefer(backup, object))",
      },
    ],
  },
  {
    name: "remote: a block that fails authentication is returned",
    ...remoteDefaults,
    foundBy: ["Oracle", "OnlyVerifiedObjects"],
    edits: [{ file: "remote/format/blocks.ts", from: "decipher.final();", to: "" }],
  },
  {
    name: "remote: an object is named after a blob",
    ...remoteDefaults,
    foundBy: ["RemoteLearnsNothing"],
    edits: [{ file: "maintenance/remote/write-pack.ts", from: "context.newObjectId();", to: "items[0].blobId;" }],
  },
  {
    name: "remote: a copy of the cluster does not compare the marks",
    ...remoteDefaults,
    fork: "copy",
    foundBy: ["OnlyOwnerWrites"],
    edits: [{ file: "remote/marks.ts", from: "[own.name, own.previous].includes(newest)", to: "true" }],
  },
  {
    name: "remote: a quiet original does not object to its copy",
    ...remoteDefaults,
    fork: "copy",
    foundBy: ["OnlyOwnerWrites"],
    edits: [{ file: "remote/open-remote.ts", from: "await objectToCopy(context, marks);", to: "" }],
  },
  {
    name: "remote: a rehearsal forgets that it is read-only",
    ...remoteDefaults,
    fork: "rehearsal",
    foundBy: ["OnlyOwnerWrites"],
    edits: [
      {
        file: "remote/backups/restored-rows.ts",
        from: "takeOverFrom: takeOver && (takeOver.owner ?? cover.clusterId),",
        to: "takeOverFrom: cover.clusterId,",
      },
      { file: "maintenance/remote-ownership.ts", from: "record().isReadOnly === true", to: "false" },
    ],
  },
  {
    name: "remote: the inventory after a fork deletes unknown objects",
    ...remoteDefaults,
    fork: "rollback",
    foundBy: ["BackupsComplete", "LastCopy"],
    edits: [
      {
        file: "maintenance/remote/inventory.ts",
        from: "unknown.objects += found.length;",
        to: "if (found.length > 0) await (await context.openForDeleting()).store.delete(found.map(({ key }) => key), context.signal);",
      },
    ],
  },
  {
    name: "remote: an unknown backup holds no objects after a fork",
    ...remoteDefaults,
    fork: "take-over",
    foundBy: ["BackupsComplete"],
    edits: [{ file: "maintenance/remote/unknown.ts", from: "(storedAtIndex ?? 0) <= upTo", to: "false" }],
  },
  {
    name: "remote: a dead object of blobs is never collected",
    ...remoteDefaults,
    foundBy: ["NoSurplus"],
    edits: blobLeak,
  },
];
