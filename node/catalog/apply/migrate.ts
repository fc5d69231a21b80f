/**
 * Migrates catalog rows from the level 3 format to the level 4 format. Raising the level only records that a migration
 * is due; the leader then proposes the rows in small batches, and every command first migrates the rows that it
 * touches. Each step is idempotent and invisible to readers, so clients keep working and a new leader can resume.
 */
import type { ClientId, LogIndex } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { bucketOf } from "../folders/folder.ts";
import { bucketFromMarkerFile, hasLegacyRows, legacyFolders } from "../folders/legacy-folders.ts";
import { readPrefixes } from "../folders/read-folders.ts";
import { putFolder, putFolders } from "../folders/write-folders.ts";
import { originalName } from "../model/names.ts";
import type { FileRecord, Outcome } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { migrationKey, publicationsKey } from "../tables/keys.ts";
import { readClient, readFile } from "../tables/read-rows.ts";
import { namedAtOf } from "../versions/history-entries.ts";
import { impliedMarker, isMigrated } from "../versions/legacy-versions.ts";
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

/**
 * Migrates all rules and publications of the client, and the marker file of one bucket. The marker remains as an
 * ordinary file.
 */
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

/** Stores the delete marker that a level 3 noncurrent version implies, and returns the migrated version. */
export function migrateVersion(draft: Draft, file: FileRecord, isNewest = false): FileRecord {
  if (isMigrated(file)) return file;
  changeEvent(draft, undefined, impliedMarker(draft, file, isNewest));
  // At level 3, an add-only key could leave a name with two `null` versions.
  const current =
    file.s3Version === "null" ? readFile(draft, file.clientId, originalName(file.name) ?? file.name) : undefined;
  const isSecondNull = current !== undefined && current.s3Version !== "own";
  const migrated: FileRecord = { ...file, namedAt: namedAtOf(file), ...(isSecondNull && { s3Version: "own" }) };
  draft.changeFile(file, migrated);
  return migrated;
}
