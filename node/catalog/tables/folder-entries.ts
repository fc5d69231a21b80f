/**
 * Two rows for each folder that has a current file at any depth, from level 6 on. A listing reads them instead of
 * seeking past each folder's files.
 *
 *   39 clientId prefix            for each initial: how many of the folder's own files and subfolders begin with it
 *   3A depth:1 clientId prefix    nothing; the depth comes first, so a folder's subfolders are adjacent
 *
 * The first row counts only direct entries, so a change reaches the parent only if the folder appears or disappears.
 * Listings scan the second, which is never overwritten: LevelDB steps through every old value that it still has. The
 * top level is the folder "", and has only the first.
 *
 * Like the buckets' totals, the rows cover the files for which `isCounted` holds, and so all once `areBucketsCounted`.
 */

import type { ClientId } from "../../base/ids.ts";
import { decodeFields, emptyValue, encodeFields, integerOf } from "../codec/fields.ts";
import type { CatalogView } from "../model/types.ts";
import type { KeyRange } from "./key-space.ts";
import { fileRangeOfInitials, folderEntriesKey, subfolderKey } from "./keys.ts";
import type { Overlay } from "./overlay.ts";

/**
 * Deeper folders have no rows, because each row repeats the path: a name of 500 segments would need 500 KB of keys.
 * Their files count as files of the last folder that has a row. It is a rule of the level, and must not change.
 */
const maxDepth = 16;

/** The entries of a folder whose own names begin with one byte. */
export interface InitialCount {
  /** The first byte of UTF-8 after the folder's prefix. 0 stands for the file that has the folder's own name. */
  readonly initial: number;
  files: number;
  folders: number;
}

/** One flat list of numbers, because every deposit of a new name rewrites a row. */
function encodeFolderEntries(counts: readonly InitialCount[]): Uint8Array {
  const fields: number[] = [];
  for (const { initial, files, folders } of counts) fields.push(initial, files, folders);
  return encodeFields(fields);
}

/** The counts in ascending order of their initials. @throws {DepositoError} `catalog-damaged` */
export function decodeFolderEntries(value: Uint8Array): InitialCount[] {
  return decodeFields(value, "catalog-damaged", "the entries of a folder", (fields) => {
    const counts: InitialCount[] = [];
    for (let at = 0; at < fields.length; at += 3)
      counts.push({
        initial: integerOf(fields[at]),
        files: integerOf(fields[at + 1]),
        folders: integerOf(fields[at + 2]),
      });
    return counts;
  });
}

/** Undefined if the folder is too deep to have a row. */
export function hasCurrentFiles(view: CatalogView, clientId: ClientId, folder: string): boolean | undefined {
  if (view.get(folderEntriesKey(clientId, folder)) !== undefined) return true;
  return folder.split("/").length > maxDepth + 1 ? undefined : false;
}

/**
 * The ranges of file keys in `folder` that have none of its own files, and at least `minFolders` subfolders. They are
 * in ascending order, and no subfolder is partly in one.
 * @throws {DepositoError} `catalog-damaged`
 */
export function subfolderRuns(
  view: CatalogView,
  clientId: ClientId,
  folder: string,
  minFolders: number,
): readonly KeyRange[] {
  const value = view.get(folderEntriesKey(clientId, folder));
  const runs: KeyRange[] = [];
  let after: number | undefined;
  let count = 0;
  const endRun = (before: number | undefined) => {
    if (count >= minFolders) runs.push(fileRangeOfInitials(clientId, folder, after, before));
    [after, count] = [before, 0];
  };
  for (const { initial, files, folders } of value === undefined ? [] : decodeFolderEntries(value))
    if (files > 0) endRun(initial);
    else count += folders;
  endRun(undefined);
  return runs;
}

/** Collects the changes to one client's folders, so that a batch of log entries writes each row once. */
export class FolderEntriesDelta {
  /** For each depth, the changes by folder and initial. */
  readonly #depths: Map<string, Map<number, InitialCount>>[] = [];

  countFile(name: string, sign: 1 | -1): void {
    let depth = 0;
    let end = 0;
    for (; depth < maxDepth && name.includes("/", end); depth += 1) end = name.indexOf("/", end) + 1;
    this.#changeOf(depth, name, end).files += sign;
  }

  /** Writes the deepest rows first, because one that appears or disappears changes its parent. */
  write(rows: Overlay, clientId: ClientId): void {
    for (let depth = this.#depths.length - 1; depth >= 0; depth -= 1)
      for (const [folder, changes] of this.#depths[depth] ?? []) {
        const rowChange = updateRow(rows, clientId, folder, [...changes.values()].filter(isNonzero));
        if (rowChange === 0 || depth === 0) continue;
        rows.write(subfolderKey(clientId, folder), rowChange > 0 ? emptyValue : undefined, rowChange > 0);
        this.#changeOf(depth - 1, folder, folder.lastIndexOf("/", folder.length - 2) + 1).folders += rowChange;
      }
  }

  /** The change for the entry `name` of the folder that is its first `end` characters. */
  #changeOf(depth: number, name: string, end: number): InitialCount {
    const folders = (this.#depths[depth] ??= new Map());
    const folder = name.slice(0, end);
    const initial = initialAt(name, end);
    let changes = folders.get(folder);
    if (changes === undefined) folders.set(folder, (changes = new Map()));
    let change = changes.get(initial);
    if (change === undefined) changes.set(initial, (change = { initial, files: 0, folders: 0 }));
    return change;
  }
}

/** Returns 1 if the row appears, -1 if it disappears, and otherwise 0. */
function updateRow(rows: Overlay, clientId: ClientId, folder: string, changes: readonly InitialCount[]): number {
  if (changes.length === 0) return 0;
  const key = folderEntriesKey(clientId, folder);
  const before = rows.get(key);
  const counts = before === undefined ? [] : decodeFolderEntries(before);
  for (const change of changes) {
    const count = counts.find(({ initial }) => initial === change.initial);
    if (count === undefined) counts.push(change);
    else {
      count.files += change.files;
      count.folders += change.folders;
    }
  }
  const after = counts.filter(isNonzero).sort((one, other) => one.initial - other.initial);
  rows.write(key, after.length === 0 ? undefined : encodeFolderEntries(after));
  return Number(after.length > 0) - Number(before !== undefined);
}

function isNonzero({ files, folders }: InitialCount): boolean {
  return files !== 0 || folders !== 0;
}

function initialAt(name: string, at: number): number {
  const codePoint = name.codePointAt(at) ?? 0;
  return codePoint < 0x80 ? codePoint : Buffer.from(String.fromCodePoint(codePoint)).readUInt8(0);
}
