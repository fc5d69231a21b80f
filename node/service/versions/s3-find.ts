/**
 * Looks up the S3 versions and delete markers of one name, by version id or newest first. The S3 operations that read,
 * edit and delete versions build on it.
 */
import type { BlobId, ClientId } from "../../base/ids.ts";
import { isMigrated } from "../../catalog/apply/migrate.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { firstBlobId } from "../../catalog/model/seal.ts";
import { readVersionByBlob } from "../../catalog/tables/read-rows.ts";
import {
  type EntryRef,
  type HistoryEntry,
  isS3Version,
  readEvent,
  type S3Entry,
} from "../../catalog/versions/history-entries.ts";
import { readImported } from "../../catalog/versions/imported-entries.ts";
import { entryOf, readNullEntry } from "../../catalog/versions/read-history.ts";
import { type VersionId, versionIdOf } from "../../catalog/versions/s3-version-id.ts";
import { HistoryReader, type HistorySource, isCurrent } from "./history-reader.ts";

export type { S3Entry };

/** A file name of a client. The name need not have a current file. */
export interface NamedFile {
  readonly clientId: ClientId;
  readonly name: FileName;
}

const sizeHint = 4;

export function isListedByS3(entry: HistoryEntry): entry is S3Entry {
  if (entry.type === "moved") return false;
  return isCurrent(entry) || isS3Version(entry.type === "version" ? entry.record : entry);
}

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
  for (let entry = await reader.next(); entry !== undefined && !predatesVersioning(entry); entry = await reader.next())
    if (isListedByS3(entry) && !(after !== undefined && isCurrent(entry))) yield entry;
  return undefined;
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
  const { catalog } = source;
  switch (id.type) {
    case "null": {
      const entry = readNullEntry(catalog, file.clientId, file.name);
      return id.seen === undefined || id.seen === (entry && uniqueIdOf(entry)) ? entry : undefined;
    }
    case "version": {
      const record = readVersionByBlob(catalog, id.blobId);
      const entry = record?.clientId === file.clientId && versionIdOf(record) === id.blobId && entryOf(record);
      return entry && entry.name === file.name ? entry : readImported(catalog, file.clientId, file.name, id.blobId);
    }
    case "marker": {
      const marker = readEvent(catalog, file.clientId, file.name, id) ?? (await impliedMarkerAt(source, file, id));
      return marker?.type === "marker" && marker.id === id.id && marker.s3Version === "own" ? marker : undefined;
    }
  }
}

/** Returns an id that distinguishes the entry from any other past or future entry with the version id `null`. */
export function uniqueIdOf(entry: S3Entry): BlobId {
  return entry.type === "version" ? firstBlobId(entry.record) : entry.id;
}

/** A level 3 delete marker has no row until its version is migrated, so only `HistoryReader` can produce it. */
async function impliedMarkerAt(
  source: HistorySource,
  file: NamedFile,
  { id, position }: Extract<VersionId, { type: "marker" }>,
): Promise<S3Entry | undefined> {
  const record = readVersionByBlob(source.catalog, id);
  if (record === undefined || isMigrated(record)) return undefined;
  for await (const entry of s3EntriesOf(source, file))
    if (entry.position <= position && !isCurrent(entry)) return entry.position === position ? entry : undefined;
  return undefined;
}
