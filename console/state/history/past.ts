/**
 * Time travel: reads a folder as it was and what has changed in it since, arranges both as rows, and restores them. The
 * node decides what each name held, in the same way as for a revert.
 */

import type { DepositoClient, FolderRevertResult, PastFile, PastOptions } from "../../../client/index.ts";

/** The most entries that are read for one listing. */
export const maxPastEntries = 100_000;

export interface PastListing {
  readonly files: readonly PastFile[];
  readonly folders: readonly string[];
  readonly completeSinceMs: number;
  readonly isTruncated: boolean;
  /** The key may not list every name in the folder. */
  readonly isPartial: boolean;
}

export async function readPast(api: DepositoClient, options: PastOptions): Promise<PastListing> {
  const files: PastFile[] = [];
  const folders: string[] = [];
  let [completeSinceMs, isTruncated, isPartial] = [0, false, false];
  for await (const page of api.versions.pastPages(options)) {
    files.push(...page.files);
    folders.push(...page.prefixes);
    completeSinceMs = Date.parse(page.completeSince);
    isTruncated = page.next !== null && files.length + folders.length >= maxPastEntries;
    isPartial ||= page.isPartial === true;
    if (isTruncated) break;
  }
  return { files, folders, completeSinceMs, isTruncated, isPartial };
}

export type Change = Exclude<PastFile["change"], "unchanged">;
/** How many files have changed in each way. */
export type Tally = Partial<Record<Change, number>>;

export type PastRow =
  | { readonly type: "folder"; readonly name: string; readonly existed: boolean; readonly tally: Tally }
  | { readonly type: "file"; readonly name: string; readonly file: PastFile; readonly movedFrom: string | undefined };

/** Maps the present name of each moved file to its earlier one. */
function originsOf(changes: readonly PastFile[]): ReadonlyMap<string, string> {
  return new Map(changes.flatMap(({ name, movedTo }) => (movedTo === undefined ? [] : [[movedTo, name]])));
}

/** Counts the changes. A move within them counts once, although it concerns two names. */
export function tallyOf(changes: readonly PastFile[]): Tally {
  const origins = originsOf(changes);
  const tally: Tally = {};
  for (const { name, change, past } of changes)
    if (change !== "unchanged" && !(past === null && change !== "lost" && origins.has(name)))
      tally[change] = (tally[change] ?? 0) + 1;
  return tally;
}

/** Returns a row for each changed name, at any depth. */
export function changeRows(changes: readonly PastFile[]): readonly PastRow[] {
  const origins = originsOf(changes);
  return changes.map((file) => ({ type: "file", name: file.name, file, movedFrom: origins.get(file.name) }));
}

const collator = new Intl.Collator(undefined, { numeric: true });

/** Returns the subfolders and files that `folder` had, together with those that were added since. */
export function folderRows(
  then: Pick<PastListing, "files" | "folders">,
  changes: readonly PastFile[],
  folder: string,
): readonly PastRow[] {
  const origins = originsOf(changes);
  const byParent = Map.groupBy(changes, ({ name }) => name.slice(0, name.indexOf("/", folder.length) + 1));
  const existed = new Set(then.folders);
  const folders = [...new Set([...existed, ...byParent.keys()])].filter((name) => name !== "");
  const files = new Map([...then.files, ...(byParent.get("") ?? [])].map((file) => [file.name, file]));
  // An empty file with the folder's own name stands for the folder.
  files.delete(folder);
  return [
    ...folders.sort(collator.compare).map(
      (name): PastRow => ({
        type: "folder",
        name,
        existed: existed.has(name),
        tally: tallyOf(byParent.get(name) ?? []),
      }),
    ),
    ...[...files.values()]
      .sort((one, other) => collator.compare(one.name, other.name))
      .map((file): PastRow => ({ type: "file", name: file.name, file, movedFrom: origins.get(file.name) })),
  ];
}

/** Whether restoring the row would change anything. */
export function isRestorable(row: PastRow): boolean {
  const changes = row.type === "file" ? [row.file.change] : Object.keys(row.tally);
  return changes.some((change) => !["unchanged", "lost", "unknown"].includes(change));
}

/** Whether the row had content at that time. Even an unchanged one can be restored into another folder. */
export function hasPast(row: PastRow): boolean {
  return row.type === "folder" ? row.existed : row.file.past !== null;
}

/** A folder with everything in it, or one file. */
export type RestoreTarget = Pick<PastRow, "type" | "name">;

/** What a restore can do to a file, in the order of display. */
export const outcomeKinds = [
  "reverted",
  "doubtful",
  "deleted",
  "lost",
  "busy",
  "refused",
  "unconfirmed",
  "published",
  "destroyed",
] as const;

type NameLists = Readonly<Record<`${(typeof outcomeKinds)[number]}Names`, readonly string[]>>;
export type RestoreOutcome = NameLists & { readonly plannedAt?: string | undefined };

/** Joins the results of several targets. */
export function outcomeOf(
  results: readonly { readonly [List in keyof NameLists]?: NameLists[List] | undefined }[],
): NameLists {
  const lists = outcomeKinds.map((kind) => [`${kind}Names`, results.flatMap((each) => each[`${kind}Names`] ?? [])]);
  return Object.fromEntries(lists) as NameLists;
}

interface RestoreOptions {
  readonly to: Date;
  readonly dryRun?: boolean;
  readonly signal?: AbortSignal;
  /** Called with the number of files restored or removed so far. */
  readonly onProgress?: (files: number) => void;
}

/** Reverts the targets one after another. After an error, calling it again continues the work. */
export async function restorePast(
  api: DepositoClient,
  targets: readonly RestoreTarget[],
  { onProgress, ...options }: RestoreOptions,
): Promise<RestoreOutcome> {
  const results: FolderRevertResult[] = [];
  let done = 0;
  for (const { type, name } of targets) {
    const result = await api.versions.revertFolder({
      ...options,
      prefix: name,
      all: name === "",
      exact: type === "file",
      onProgress: ({ reverted, deleted }) => onProgress?.(done + reverted + deleted),
    });
    done += result.reverted + result.deleted;
    results.push(result);
  }
  return { ...outcomeOf(results), plannedAt: results.at(-1)?.plannedAt };
}

/** Formats a time for a `datetime-local` field, in the browser's time zone. */
export function localTimeValue(timeMs: number): string {
  return new Date(timeMs - new Date(timeMs).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}
