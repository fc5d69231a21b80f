/** Loads the file count, size and modification time of each subfolder in the file list. */

import { effect, signal } from "@preact/signals";
import type { DepositoClient } from "../../../client/index.ts";
import { account, owner } from "../session.ts";
import type { FolderUsage, UsageByFolder } from "./entries.ts";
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
    const { signal: aborted } = request.controller;
    const stored = folder === "" ? await storedUsage(api, aborted) : undefined;
    const usage = stored ?? (await scannedUsage(api, folder, aborted));
    if (inFlight === request) folderUsage.value = usage;
  } catch {
    // The list works without usage, and reports node errors itself.
  } finally {
    if (inFlight === request) {
      inFlight = undefined;
      last = { folder, nextRefreshMs: nextRefreshAt(startMs) };
    }
  }
}

/** Up to this many files a scan is quick, and worth making because it also finds when each bucket last changed. */
const maxScannedFiles = 100_000;

/** The stored totals of the buckets. Undefined if they have few files, or if a top-level folder has no such totals. */
async function storedUsage(api: DepositoClient, aborted: AbortSignal): Promise<UsageByFolder | undefined> {
  // The list of buckets can be long, so it is not read only to learn that they have few files.
  if ((account.peek() ?? (await api.account({ signal: aborted }))).files <= maxScannedFiles) return undefined;
  const buckets = (await api.buckets({ signal: aborted }).catch(() => [])).flatMap(({ name, usage }) =>
    usage ? { name, ...usage } : [],
  );
  if (buckets.length === 0) return undefined;
  const stored = new Map(buckets.map((bucket) => [`${bucket.name}/`, shownUsage(bucket)]));
  // A search for `/` skips the files.
  for await (const entry of api.list({ delimiter: "/", search: "/", signal: aborted }))
    if ("prefix" in entry && !stored.has(entry.prefix)) return undefined;
  return stored;
}

async function scannedUsage(api: DepositoClient, folder: string, aborted: AbortSignal): Promise<UsageByFolder> {
  const { folders } = await api.usage({ prefix: folder, delimiter: "/", signal: aborted });
  return new Map(folders.map((sum) => [sum.prefix, { ...shownUsage(sum), changedMs: Date.parse(sum.modifiedAt) }]));
}

/** The list shows a folder's marker as a folder, not as a file. */
function shownUsage(sum: FolderUsage & { readonly folderMarkers?: number | undefined }): FolderUsage {
  return { files: sum.files - (sum.folderMarkers ?? 0), bytes: sum.bytes, replicaBytes: sum.replicaBytes };
}
