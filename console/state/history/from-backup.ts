/** Finds deleted files in the backup, and restores the chosen files and folders from a recovery point. */

import { sleep } from "../../../client/base/abortable.ts";
import type { DepositoClient, PointRevertResult, SavedFile } from "../../../client/index.ts";
import type { RestoreTarget } from "./past.ts";

/** What a search of the backup has found so far. */
export interface BackupSearch {
  readonly files: readonly SavedFile[];
  /** The name up to which it has searched; null at the end. */
  readonly next: string | null | undefined;
  readonly damagedPoints: number;
  readonly unknownPoints: number;
}

export const noSearch: BackupSearch = { files: [], next: undefined, damagedPoints: 0, unknownPoints: 0 };

const typingMs = 400;
/** One step of a search ends after so many files or requests, so that a large store is read only as far as asked. */
const [filesPerStep, pagesPerStep] = [100, 5];

/** Delays a request that reads from the remote until the user has stopped typing. */
export function waitForTyping(signal: AbortSignal): Promise<void> {
  return sleep(typingMs, signal);
}

/** Continues a search for deleted files by one step. */
export async function searchFurther(
  api: DepositoClient,
  soFar: BackupSearch,
  request: { readonly prefix: string; readonly words: string; readonly signal: AbortSignal },
): Promise<BackupSearch> {
  let search = soFar;
  for (let pages = 0; pages < pagesPerStep && search.next !== null; pages++) {
    const limit = soFar.files.length + filesPerStep - search.files.length;
    if (limit === 0) break;
    const after = search.next;
    const page = await api.versions.searchPoints({ ...request, only: "deleted", after, limit, retry: false });
    search = {
      files: [...search.files, ...page.files],
      next: page.next,
      damagedPoints: Math.max(search.damagedPoints, page.points.filter(({ isDamaged }) => isDamaged).length),
      unknownPoints: search.unknownPoints + page.unknownPoints.length,
    };
  }
  return search;
}

interface PointRestore {
  readonly point: string;
  /** The folder that is or holds all targets. */
  readonly folder: string;
  readonly targets: readonly RestoreTarget[];
  /** Replaces `folder` in the names of the restored files. */
  readonly into: string | undefined;
  readonly keepAdded: boolean;
  /** The result of the dry run that the user has confirmed. Without it, this call is the dry run. */
  readonly plan?: readonly PointRevertResult[];
  readonly signal: AbortSignal;
  readonly onProgress?: (soFar: readonly PointRevertResult[]) => void;
}

/** Returns one result for each target. After an error, calling it again continues the work. */
export async function restoreFromPoint(
  api: DepositoClient,
  { folder, targets, into, plan, onProgress, ...options }: PointRestore,
): Promise<readonly PointRevertResult[]> {
  const results: PointRevertResult[] = [];
  for (const [index, { type, name }] of targets.entries()) {
    const confirmed = plan?.[index];
    const result = await api.versions.revertToPoint({
      ...options,
      prefix: name,
      all: name === "",
      exact: type === "file",
      into: into?.concat(name.slice(folder.length)),
      dryRun: confirmed === undefined,
      confirmed,
      onProgress: (soFar) => onProgress?.([...results, soFar]),
    });
    results.push(result);
  }
  return results;
}
