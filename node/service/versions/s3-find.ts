/**
 * Looks up the S3 versions and delete markers of one name, by version id or newest first. The S3 operations that read,
 * edit and delete versions build on it.
 */

import type { BlobId, ClientId } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { firstBlobId } from "../../catalog/model/seal.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readVersionByBlob } from "../../catalog/tables/read-rows.ts";
import { type EntryRef, type HistoryEntry, readEvent, type S3Entry } from "../../catalog/versions/history-entries.ts";
import { readImported } from "../../catalog/versions/imported-entries.ts";
import { isListedByS3 } from "../../catalog/versions/newer-entries.ts";
import { entryOf, readNullEntry } from "../../catalog/versions/read-history.ts";
import { type VersionId, versionIdOf } from "../../catalog/versions/s3-version-id.ts";
import { HistoryReader, type HistorySource, isCurrent } from "./history-reader.ts";

/** A file name of a client. The name need not have a current file. */
export interface NamedFile {
  readonly clientId: ClientId;
  readonly name: FileName;
}

/** Callers rarely need more than the newest few entries. */
const sizeHint = 4;

/** Whether the entry predates versioning. If it does, so do all older entries of its name. */
export function predatesVersioning(entry: HistoryEntry): boolean {
  if (entry.type === "moved" || isCurrent(entry)) return false;
  return (entry.type === "version" ? entry.record : entry).s3Version === undefined;
}

/** Yields the entries of a name that S3 lists, newest first. With `after`, yields only older noncurrent entries. */
export async function* s3EntriesOf(
  source: HistorySource,
  { clientId, name }: NamedFile,
  after?: EntryRef,
): AsyncGenerator<S3Entry, undefined> {
  const reader = new HistoryReader(source, {
    clientId,
    of: { name },
    after: after && { name, entry: after },
    sizeHint,
  });
  for (let entry = await reader.next(); entry !== undefined; entry = await reader.next()) {
    if (predatesVersioning(entry)) break;
    // A reader that resumes within a name returns its current version again.
    const isRepeated = after !== undefined && isCurrent(entry);
    if (isListedByS3(entry) && !isRepeated) yield entry;
  }
}

export async function firstS3Entry(
  source: HistorySource,
  file: NamedFile,
  after?: EntryRef,
): Promise<S3Entry | undefined> {
  return (await s3EntriesOf(source, file, after).next()).value;
}

/** Returns the entry with this version id; undefined if the name has none. */
export async function findS3Entry(source: HistorySource, file: NamedFile, id: VersionId): Promise<S3Entry | undefined> {
  switch (id.type) {
    case "null":
      return findNullEntry(source.catalog, file, id.seen);
    case "version":
      return (
        findVersion(source.catalog, file, id.blobId) ??
        readImported(source.catalog, file.clientId, file.name, id.blobId)
      );
    case "marker": {
      const marker = readEvent(source.catalog, file.clientId, file.name, id);
      return marker?.type === "marker" && marker.id === id.id && marker.s3Version === "own" ? marker : undefined;
    }
  }
}

/** With `seen`, it finds the entry only if that has not been replaced since the request saw it. */
function findNullEntry(view: CatalogView, file: NamedFile, seen: BlobId | "none" | undefined): S3Entry | undefined {
  const entry = readNullEntry(view, file.clientId, file.name);
  if (entry === undefined || seen === undefined) return entry;
  return uniqueIdOf(entry) === seen ? entry : undefined;
}

/** A version's id is the id of its first blob. That blob may belong to any client and any name. */
function findVersion(view: CatalogView, file: NamedFile, id: BlobId): S3Entry | undefined {
  const record = readVersionByBlob(view, id);
  if (record?.clientId !== file.clientId || versionIdOf(record) !== id) return undefined;
  const entry = entryOf(record);
  return entry.name === file.name ? entry : undefined;
}

/** Returns an id that distinguishes the entry from any other past or future entry with the version id `null`. */
export function uniqueIdOf(entry: S3Entry): BlobId {
  return entry.type === "version" ? firstBlobId(entry.record) : entry.id;
}
