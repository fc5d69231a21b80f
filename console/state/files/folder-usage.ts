/** Loads the file count, size and modification time of each subfolder in the file list. */

import { effect, signal } from "@preact/signals";
import type { DepositoClient } from "../../../client/index.ts";
import { owner } from "../session.ts";
import type { UsageByFolder } from "./entries.ts";
import { nextRefreshAt } from "./refresh-throttle.ts";

/** The usage of the listed folders. It loads separately from the listing, and may arrive later. */
export const folderUsage = signal<UsageByFolder>(new Map());

let inFlight: { readonly folder: string; readonly controller: AbortController } | undefined;
/** The folder whose usage was loaded last, and the earliest time for a reload. */
let last: { readonly folder: string; readonly nextRefreshMs: number } | undefined;

// The next client that signs in must not see the previous client's data.
effect(() => {
  void owner.value;
  cancelUsageRefresh();
  last = undefined;
  folderUsage.value = new Map();
});

export function cancelUsageRefresh(): void {
  inFlight?.controller.abort();
  inFlight = undefined;
}

/** Summing millions of files is slow, so usage has its own request and its own throttle, separate from the listing. */
export async function refreshFolderUsage(folder: string, api: DepositoClient): Promise<void> {
  const isThrottled = last?.folder === folder && performance.now() < last.nextRefreshMs;
  if (inFlight?.folder === folder || isThrottled) return;
  cancelUsageRefresh();
  const request = { folder, controller: new AbortController() };
  inFlight = request;
  const startMs = performance.now();
  try {
    const { folders } = await api.usage({ prefix: folder, delimiter: "/", signal: request.controller.signal });
    if (inFlight !== request) return;
    folderUsage.value = new Map(
      // The list shows a folder's marker as a folder, not as a file.
      folders.map(({ prefix, modifiedAt, files, folderMarkers = 0, ...sum }) => [
        prefix,
        { ...sum, files: files - folderMarkers, changedMs: Date.parse(modifiedAt) },
      ]),
    );
  } catch {
    // The list works without usage, and reports node errors itself.
  } finally {
    if (inFlight === request) {
      inFlight = undefined;
      last = { folder, nextRefreshMs: nextRefreshAt(startMs) };
    }
  }
}
