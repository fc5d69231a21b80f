/**
 * Brings rows from the form of level 3 into that of level 4. Raising the level only notes that a migration is due. The leader
 * then proposes the rows a few at a time, and any command migrates the rows that it touches first. Each step is idempotent, and
 * readers see the same before and after it, so clients go on and the next leader resumes.
 */
import type { ClientId, LogIndex } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { bucketOf } from "../folders/folder.ts";
import { bucketFromMarkerFile, hasLegacyRows, legacyFolders } from "../folders/legacy-folders.ts";
import { readPrefixes } from "../folders/read-folders.ts";
import { putFolder, putFolders } from "../folders/write-folders.ts";
import { originalName } from "../model/names.ts";
import { originOf } from "../model/record-updates.ts";
import type { CatalogView, DeleteMarker, FileRecord, Outcome } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { migrationKey, publicationsKey } from "../tables/keys.ts";
import { readClient, readFile } from "../tables/read-rows.ts";
import { isS3Version, namedAtOf, readMarkerPositions } from "../versions/history-entries.ts";
import { changeEvent } from "../versions/write-history.ts";

export function decideMigrate(
  draft: Draft,
  index: LogIndex,
  { clientId, buckets, versions }: CommandOf<"migrate">,
): Outcome {
  for (const bucket of ["", ...buckets]) migrateBucket(draft, index, clientId, bucketOf(bucket));
  for (const { name, isNewest } of versions) {
    const file = readFile(draft, clientId, name);
    if (file !== undefined) migrateVersion(draft, file, isNewest);
  }
  return { type: "done" };
}

export function decideFinishMigration(draft: Draft): Outcome {
  draft.write(migrationKey, undefined);
  return { type: "done" };
}

/** Migrates all rules and publications of the client, and the marker file of one bucket, which stays as an ordinary file. */
export function migrateBucket(draft: Draft, index: LogIndex, clientId: ClientId, bucket: string): void {
  const client = readClient(draft, clientId);
  if (client === undefined || !hasLegacyRows(draft)) return;
  if (client.hasRules === true || draft.get(publicationsKey(clientId)) !== undefined) {
    const folders = legacyFolders(draft, clientId);
    draft.putPublications(clientId, []);
    draft.putRules(client, []);
    putFolders(draft, index, clientId, folders);
  }
  const fromMarker =
    readPrefixes(draft, clientId, bucket).length === 0 ? bucketFromMarkerFile(draft, clientId, bucket) : undefined;
  if (fromMarker !== undefined) putFolder(draft, index, clientId, fromMarker);
}

/** Level 4 stores `namedAt` with every noncurrent version. */
export function isMigrated({ ended, namedAt }: FileRecord): boolean {
  return ended === undefined || namedAt !== undefined;
}

/** Stores the delete marker that a noncurrent version implies, and returns the version as it is then. */
export function migrateVersion(draft: Draft, file: FileRecord, isNewest = false): FileRecord {
  if (isMigrated(file)) return file;
  changeEvent(draft, undefined, impliedMarker(draft, file, isNewest));
  // A key that may only add could leave a name with two versions `null`.
  const current =
    file.s3Version === "null" ? readFile(draft, file.clientId, originalName(file.name) ?? file.name) : undefined;
  const isSecondNull = current !== undefined && current.s3Version !== "own";
  const migrated: FileRecord = { ...file, namedAt: namedAtOf(file), ...(isSecondNull && { s3Version: "own" }) };
  draft.changeFile(file, migrated);
  return migrated;
}

/**
 * Level 3 stores no delete markers. It shows one behind a version that was deleted, and behind the newest version of S3 where the
 * name has no file. Its id is made of the version's, which S3's clients may hold, and so stays.
 */
export function impliedMarker(view: CatalogView, file: FileRecord, isNewest: boolean): DeleteMarker | undefined {
  const { clientId, ended } = file;
  const name = originalName(file.name);
  if (ended === undefined || name === undefined || isMigrated(file)) return undefined;
  const isListed = isS3Version(file);
  const isLatest = () =>
    readFile(view, clientId, name) === undefined && readMarkerPositions(view, clientId, name).latest === undefined;
  if (ended.how !== "removed" && !(isListed && isNewest && isLatest())) return undefined;
  return {
    type: "marker",
    clientId,
    name,
    position: originOf(file).version,
    id: file.blob.blobId,
    at: ended.at,
    namedAt: namedAtOf(file),
    s3Version: isListed ? "own" : undefined,
    movedTo: undefined,
  };
}
