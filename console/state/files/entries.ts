/**
 * The entries of the file list: compact forms of file records and folders, and their sort orders, including the natural
 * order of names.
 */

import type { FileRecordJson, RecordPage } from "../../../client/index.ts";
import { lockEndMs } from "./lock-end.ts";

/** A file's replica placement and health. Files with equal values share one object, to save memory. */
export interface FileHealth extends Pick<FileRecordJson, "replicas" | "state" | "remedy"> {
  readonly placement: readonly Pick<FileRecordJson["placement"][number], "node" | "remote" | "backup" | "state">[];
}

/** The fields of a file that the list needs. An entry takes a fifth of the memory of a full record. */
export interface FileEntry {
  readonly type: "file";
  readonly name: string;
  /** The sort key for the name; see `naturalKey`. */
  readonly key: string;
  readonly size: number;
  readonly contentType: string;
  readonly changedMs: number;
  readonly etag: string;
  readonly version: number;
  /** See `lockEndMs`. */
  readonly lockEndMs: number;
  readonly health: FileHealth;
}

export interface FolderEntry {
  readonly type: "folder";
  /** Ends with `/`. */
  readonly name: string;
  readonly key: string;
}

export type Entry = FileEntry | FolderEntry;

/** The totals of a folder, including its subfolders. */
export interface FolderUsage {
  readonly files: number;
  readonly bytes: number;
  readonly replicaBytes: number;
  /** Only a scan of the files finds it. */
  readonly changedMs?: number;
}

/** Keyed by folder name. Folders whose usage has not loaded yet are absent. */
export type UsageByFolder = ReadonlyMap<string, FolderUsage>;

/** The sort column and direction. Folders always come first. */
export interface SortOrder {
  readonly by: "name" | "size" | "changed";
  readonly isReversed: boolean;
}

export const byName: SortOrder = { by: "name", isReversed: false };

/** Converts one page of the listing of `folder` to entries. */
export function entriesOf({ records, prefixes }: Pick<RecordPage, "records" | "prefixes">, folder: string): Entry[] {
  const files = records
    // S3 tools create a folder as an empty file with the folder's name. Hide that marker.
    .filter(({ name, size }) => name !== folder || size > 0)
    .map((record) => fileEntry(record, folder));
  return [...prefixes.map((prefix) => folderEntry(prefix, folder)), ...files];
}

export function fileEntry(record: FileRecordJson, folder: string): FileEntry {
  const { name, size, contentType, etag, version, modifiedAt = record.updatedAt } = record;
  const changedMs = Date.parse(modifiedAt);
  return {
    type: "file",
    name,
    key: naturalKey(name.slice(folder.length)),
    size,
    contentType,
    changedMs,
    etag,
    version,
    lockEndMs: lockEndMs(record),
    health: internHealth(record),
  };
}

export function folderEntry(prefix: string, folder: string): FolderEntry {
  return { type: "folder", name: prefix, key: naturalKey(prefix.slice(folder.length, -1)) };
}

const internedHealth = new Map<string, FileHealth>();

function internHealth({ replicas, state, remedy, placement }: FileRecordJson): FileHealth {
  const text = `${replicas} ${state} ${remedy} ${placement.map((replica) => `${replica.node} ${replica.state}`).join()}`;
  let cached = internedHealth.get(text);
  if (cached === undefined) {
    cached = {
      replicas,
      state,
      remedy,
      placement: placement.map((replica) => ({
        node: replica.node,
        state: replica.state,
        ...(replica.remote === true && { remote: true }),
        ...(replica.backup === true && { backup: true }),
      })),
    };
    internedHealth.set(text, cached);
  }
  return cached;
}

export function sortEntries(
  entries: readonly Entry[],
  { by, isReversed }: SortOrder,
  usage: UsageByFolder = new Map(),
): readonly Entry[] {
  const sign = isReversed ? -1 : 1;
  const sortValue = sortValues[by];
  return entries.toSorted((one, other) => {
    if (one.type !== other.type) return one.type === "folder" ? -1 : 1;
    const difference = sortValue(one, usage) - sortValue(other, usage);
    return sign * (difference || compare(one.key, other.key) || compare(one.name, other.name));
  });
}

const sortValues: Readonly<Record<SortOrder["by"], (entry: Entry, usage: UsageByFolder) => number>> = {
  name: () => 0,
  size: (entry, usage) => (entry.type === "file" ? entry.size : (usage.get(entry.name)?.bytes ?? 0)),
  changed: (entry, usage) => (entry.type === "file" ? entry.changedMs : (usage.get(entry.name)?.changedMs ?? 0)),
};

function compare(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}

/**
 * Returns a sort key that gives natural order when compared by code unit: `day-2` sorts before `day-10`, and case and
 * accents are ignored. Locale-aware comparison would take seconds for a hundred thousand names.
 */
function naturalKey(name: string): string {
  const plain = asciiOnly.test(name) ? name : name.normalize("NFD").replaceAll(accents, "");
  // Each number is prefixed with `0`, so that it sorts among the digits, and with its length, so that longer numbers
  // sort later.
  return plain
    .toLowerCase()
    .replaceAll(numbers, (_, digits: string) => `0${String.fromCharCode(digits.length)}${digits}`);
}

const asciiOnly = /^[\0-\x7f]*$/;
const accents = /[\u0300-\u036f]/g;
const numbers = /0*(\d+)/g;
