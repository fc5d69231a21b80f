/**
 * Tells before a restore how many of the backup's files have no data on this disk. It compares the backup with the blobs
 * themselves, because the metadata that is being replaced may be damaged, or from another restore.
 */

import { basename } from "node:path";
import { counted } from "../../../client/display/counted.ts";
import type { ReadRows } from "../../backup/read.ts";
import type { BackupSurvey } from "../../backup/survey.ts";
import { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { isUploadFile } from "../../catalog/model/multipart-names.ts";
import { table } from "../../catalog/tables/key-space.ts";
import { blobOfRow } from "../../catalog/tables/read-rows.ts";
import { openBlobStore } from "../../storage/blobs/blob-store.ts";
import { listDirectory } from "../../storage/disk/directories.ts";
import { layoutOf } from "../../storage/disk/layout.ts";
import { systemDisk as disk } from "../../storage/system/system-disk.ts";
import type { BlobStore } from "../../storage/types.ts";
import type { StoppedNode } from "./backup.ts";

/** A stopped node whose directory this process has locked. */
export type LockedNode = StoppedNode & { readonly boots: number };

interface Counts {
  /** The versions that the backup has on this node, and those of them that the disk lacks. */
  expected: number;
  absent: number;
  /** The versions that the disk lacks, and that the backup has only on other nodes. */
  elsewhere: number;
}

/** Returns the warnings. A failure is one too, because a damaged disk must not prevent its restore. */
export async function describeAbsentFiles(node: LockedNode, read: ReadRows, survey: BackupSurvey): Promise<string[]> {
  try {
    return describe(node, await count(node, read), survey);
  } catch (error) {
    node.stop?.throwIfAborted();
    return [`could not count the files that this restore cannot bring back: ${(error as Error).message}`];
  }
}

function describe({ self }: LockedNode, { expected, absent, elsewhere }: Counts, survey: BackupSurvey): string[] {
  const hasPeers = survey.members.some(({ id }) => id !== self.id);
  const sources = [hasPeers && "another restored node", survey.hasRemotes && "a remote"].filter(Boolean).join(" or ");
  const condition = `They come back only if ${sources} has them`;
  const finding =
    sources === ""
      ? `this disk cannot bring back ${absent} of the backup's ${counted(expected, "file or version", "files and versions")}: their data was not found in ${self.dataDir}`
      : `${self.dataDir} lacks the data of ${absent} of the ${counted(expected, "file or version", "files and versions")} that the backup has on ${self.id}. ${condition}`;
  return [
    absent > 0 &&
      `${finding}. Deleting or encrypting a file removes its earlier data from all nodes, so use a newer backup if there is one`,
    elsewhere > 0 &&
      `the backup has ${elsewhere} of its files and versions on other nodes than ${self.id}. ${condition}`,
  ].filter((line) => line !== false);
}

/** The backup's blobs and those of the disk both come in the order of their ids. */
async function count(node: LockedNode, read: ReadRows): Promise<Counts> {
  const counts = { expected: 0, absent: 0, elsewhere: 0 };
  const stored = storedBlobIds(node);
  try {
    let next = await stored.next();
    await read(async (rows) => {
      node.stop?.throwIfAborted();
      for (const { blob, name, present } of rows.filter(({ key }) => key[0] === table.blob).map(blobOfRow)) {
        if (present.length === 0 || isUploadFile(name)) continue;
        while (next.done !== true && next.value < blob.blobId) next = await stored.next();
        const isExpected = present.includes(node.self.id);
        if (isExpected) counts.expected += 1;
        if (next.value !== blob.blobId) counts[isExpected ? "absent" : "elsewhere"] += 1;
      }
    });
    return counts;
  } finally {
    await stored.return();
  }
}

/** Undefined if the directory has no blobs. The caller must close the store. */
export async function openStoredBlobs({
  self: { dataDir },
  boots,
  logger,
}: LockedNode): Promise<BlobStore | undefined> {
  const { blobs, segments, segmentIndex } = layoutOf(dataDir);
  const names = await listDirectory(disk, dataDir);
  const exists = (path: string) => names.includes(basename(path));
  if (![blobs, segments, segmentIndex].some(exists)) return undefined;
  // Opening would create an index, which would not know the segments that are copied or mounted afterwards.
  if (!exists(segmentIndex)) throw new DepositoError("storage-unreadable", `${segmentIndex} is missing`);
  const onFatal = (error: unknown) => logger.warn({ error: String(error) }, "the blob store has failed");
  return await openBlobStore({ dataDir, boots, disk, logger, metrics: undefined, onFatal });
}

async function* storedBlobIds(node: LockedNode): AsyncGenerator<BlobId, void> {
  const store = await openStoredBlobs(node);
  if (store === undefined) return;
  try {
    for await (const blobIds of store.blobIds()) yield* blobIds;
  } finally {
    await store.close();
  }
}
