import { effect, signal } from "@preact/signals";
import type { DepositoClient } from "../../../client/index.ts";
import { owner } from "../session.ts";
import type { UsageByFolder } from "./entries.ts";
import { nextRefreshAt } from "./refresh-throttle.ts";

/** What the folders of the list have in them; they are known after the list. */
export const folderUsage = signal<UsageByFolder>(new Map());

let inFlight: { readonly folder: string; readonly controller: AbortController } | undefined;
/** The folder whose sums are known, and when they are due again. */
let last: { readonly folder: string; readonly nextRefreshMs: number } | undefined;

// The next client that signs in must not see this one's.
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

/** Adding up millions of files takes a node long: that is asked for by itself, and less often than a short list. */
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
      folders.map(({ prefix, modifiedAt, ...sum }) => [prefix, { ...sum, changedMs: Date.parse(modifiedAt) }]),
    );
  } catch {
    // The list is as good without sums, and says what is wrong with a node.
  } finally {
    if (inFlight === request) {
      inFlight = undefined;
      last = { folder, nextRefreshMs: nextRefreshAt(startMs) };
    }
  }
}
