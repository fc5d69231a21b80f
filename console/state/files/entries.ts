import type { FileRecordJson, RecordPage } from "../../../client/index.ts";

/** Where the replicas of a file are, and how it is. Files of which the same is true share one. */
export interface FileHealth extends Pick<FileRecordJson, "replicas" | "state" | "remedy"> {
  readonly placement: readonly Pick<FileRecordJson["placement"][number], "node" | "state">[];
}

/** A file as a list shows it, in a fifth of the memory of its record. */
export interface FileEntry {
  readonly type: "file";
  readonly name: string;
  /** By which it is found in the order of names. */
  readonly key: string;
  readonly size: number;
  readonly changedMs: number;
  readonly etag: string;
  readonly version: number;
  readonly health: FileHealth;
}

export interface FolderEntry {
  readonly type: "folder";
  /** Ends with `/`. */
  readonly name: string;
  readonly key: string;
}

export type Entry = FileEntry | FolderEntry;

/** All that is in a folder, and in those in it. */
export interface FolderUsage {
  readonly files: number;
  readonly bytes: number;
  readonly replicaBytes: number;
  readonly changedMs: number;
}

/** By the folder's name; some may not be known yet. */
export type UsageByFolder = ReadonlyMap<string, FolderUsage>;

/** By what a list is ordered; folders come first in each order. */
export interface SortOrder {
  readonly by: "name" | "size" | "changed";
  readonly isReversed: boolean;
}

export const byName: SortOrder = { by: "name", isReversed: false };

/** The entries of a page of what `folder` has. */
export function entriesOf({ records, prefixes }: Pick<RecordPage, "records" | "prefixes">, folder: string): Entry[] {
  const files = records
    // S3 programs make a folder as an empty file, which is nothing in it.
    .filter(({ name, size }) => name !== folder || size > 0)
    .map((record) => fileEntry(record, folder));
  return [...prefixes.map((prefix) => folderEntry(prefix, folder)), ...files];
}

export function fileEntry(record: FileRecordJson, folder: string): FileEntry {
  const { name, size, etag, version, modifiedAt = record.updatedAt } = record;
  const changedMs = Date.parse(modifiedAt);
  return {
    type: "file",
    name,
    key: naturalKey(name.slice(folder.length)),
    size,
    changedMs,
    etag,
    version,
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
      placement: placement.map((replica) => ({ node: replica.node, state: replica.state })),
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
 * A text in whose place names are compared, code unit by code unit, so that they stand as people read them: `day-2` before `day-10`, capitals and
 * accents beside their letters. Comparing a hundred thousand names by the rules of a language would take seconds.
 */
function naturalKey(name: string): string {
  const plain = asciiOnly.test(name) ? name : name.normalize("NFD").replaceAll(accents, "");
  // A number stands where its first digit would; of two numbers the longer one is the greater.
  return plain
    .toLowerCase()
    .replaceAll(numbers, (_, digits: string) => `0${String.fromCharCode(digits.length)}${digits}`);
}

const asciiOnly = /^[\0-\x7f]*$/;
const accents = /[\u0300-\u036f]/g;
const numbers = /0*(\d+)/g;
