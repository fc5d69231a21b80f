/** The contents of the trash: deleted and replaced files that are still kept, as rows for one folder or for a search. */

import { nameMatcher } from "../../../client/base/name-search.ts";
import type { AuthorJson, FileVersion } from "../../../client/index.ts";
import { lockEndMs } from "../files/lock-end.ts";

/** The most deleted files that are read for one folder, including its subfolders. */
export const maxTrashFiles = 100_000;

/** A deleted file, or a folder with deleted files in it. */
export interface TrashRow {
  readonly name: string;
  /** Tells apart the rows of one name. Set only for a replaced file, because its name can have several rows. */
  readonly id?: string;
  readonly files: readonly FileVersion[];
  readonly size: number;
  /** When the last of the files was deleted. */
  readonly deletedMs: number;
  /** When the first of the files expires; infinite if none does. */
  readonly expiresMs: number;
}

/** Counts the files, without the markers of folders. */
export function fileCount(entries: readonly { readonly name: string }[]): number {
  return entries.filter(({ name }) => !name.endsWith("/")).length;
}

/** Who deleted all of `files`; `several` if that differs, also if it is known only for some. */
export function deleterOf(files: readonly FileVersion[]): AuthorJson | "several" | undefined {
  const first = files[0]?.deletedBy;
  const isSame = ({ deletedBy: other }: FileVersion) =>
    other?.type === first?.type && other?.id === first?.id && other?.removed === first?.removed;
  return files.every(isSame) ? first : "several";
}

function expiryMs(file: FileVersion): number {
  return Math.max(Date.parse(file.keptUntil ?? ""), lockEndMs(file));
}

/**
 * What holds for all of `files` beyond their expiry: they stay while among the `count` newest of their names, until
 * `atMostMs`, which may be infinite. Undefined if one of them has no such rule.
 */
export function keptAmongNewest(files: readonly FileVersion[]): { count: number; atMostMs: number } | undefined {
  let [count, atMostMs] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  for (const file of files) {
    if (file.whileAmongNewest === undefined) return undefined;
    count = Math.min(count, file.whileAmongNewest);
    if (file.keptAtMostUntil !== undefined)
      atMostMs = Math.min(atMostMs, Math.max(Date.parse(file.keptAtMostUntil), lockEndMs(file)));
  }
  return { count, atMostMs };
}

/**
 * Returns the rows of `folder`, most recently deleted first. With a search, the rows are the files at any depth whose
 * paths match all its words.
 */
export function trashRows(deleted: readonly FileVersion[], folder: string, search: string): readonly TrashRow[] {
  const words = search.match(/\S+/g) ?? [];
  const isMatch = nameMatcher(words);
  // An empty file with the folder's own name stands for the folder, whose row is in the parent.
  const matches = deleted.filter(({ name }) => name !== folder && isMatch(name.slice(folder.length)));
  const groups = Map.groupBy(matches, ({ name }) => {
    const slash = words.length > 0 ? -1 : name.indexOf("/", folder.length);
    return slash === -1 ? name : name.slice(0, slash + 1);
  });
  return [...groups]
    .map(([name, files]) => ({
      name,
      files,
      size: files.reduce((sum, { size }) => sum + size, 0),
      deletedMs: files.reduce((latest, { endedAt }) => Math.max(latest, Date.parse(endedAt ?? "")), 0),
      expiresMs: files.reduce((first, file) => Math.min(first, expiryMs(file)), Number.POSITIVE_INFINITY),
    }))
    .sort((one, other) => other.deletedMs - one.deletedMs);
}

/**
 * Returns a row for each of the `kept` versions that is not among the `deleted` files: it was replaced, or was deleted
 * and its name was used again. The rows are those at any depth that match the search, most recently ended first.
 */
export function replacedRows(
  kept: readonly FileVersion[],
  deleted: readonly FileVersion[],
  folder: string,
  search: string,
): readonly TrashRow[] {
  const listed = new Set(deleted.map(versionId));
  const isMatch = nameMatcher(search.match(/\S+/g) ?? []);
  return kept
    .filter(
      (file) => !file.name.endsWith("/") && !listed.has(versionId(file)) && isMatch(file.name.slice(folder.length)),
    )
    .map((file) => ({
      name: file.name,
      id: versionId(file),
      files: [file],
      size: file.size,
      deletedMs: Date.parse(file.endedAt ?? ""),
      expiresMs: expiryMs(file),
    }))
    .sort((one, other) => other.deletedMs - one.deletedMs);
}

function versionId({ name, version }: FileVersion): string {
  return `${version}/${name}`;
}
