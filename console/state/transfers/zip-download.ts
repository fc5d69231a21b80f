/** Downloads a folder or a selection as one zip archive, for the console and for the guest of a link. */

import { computed, effect, signal } from "@preact/signals";
import type { DepositoClient, FileRecordJson } from "../../../client/index.ts";
import type { Entry } from "../files/entries.ts";
import { baseNameOf, parentOf } from "../files/names.ts";
import { newTransferClient, owner } from "../session.ts";
import { clearFailure, downloads, fetchAs, zipKey } from "./downloads.ts";
import { type ListedFile, zipStream } from "./zip-stream.ts";

export interface ZipRun {
  /** Undefined while the files are listed. */
  readonly sizeBytes: number | undefined;
  /** Whether the download waits for a node to respond. */
  readonly isWaiting: boolean;
  readonly cancel: () => void;
}

/** What a saved archive lacks. */
export interface ZipGaps {
  /** Whether the key may list only a part of a selected folder. The hidden part may or may not have files. */
  readonly isPartial: boolean;
  /** The files that were listed or selected, but could not be read. */
  readonly leftOut: readonly string[];
}

/** The current or last zip download. Its progress and its failure are in `downloads`, under `zipKey`. */
export const zipRun = signal<ZipRun | undefined>(undefined);
/** Set when an incomplete archive is saved. */
export const zipGaps = signal<ZipGaps | undefined>(undefined);
export const isZipRunning = computed(() => "share" in (downloads.value.get(zipKey) ?? {}));

effect(() => {
  void owner.value;
  zipGaps.value = undefined;
});

/** How long a failing request is retried: long enough for a phone to pass a tunnel, or to change its network. */
const retryTimeoutMs = 2 * 60_000;

type Chosen = readonly Pick<Entry, "type" | "name">[];

export function downloadFolder(folder: string): Promise<void> {
  return downloadZip([{ type: "folder", name: folder }], folder);
}

/** Downloads entries that lie in `folder`. A single folder gives the archive its name. */
export async function downloadZip(entries: Chosen, folder: string): Promise<void> {
  const only = entries.length === 1 && entries[0]?.type === "folder" ? entries[0].name : undefined;
  const cancellation = new AbortController();
  let run: ZipRun = { sizeBytes: undefined, isWaiting: false, cancel: () => cancellation.abort() };
  const update = (change: Partial<ZipRun>) => {
    if (!cancellation.signal.aborted) zipRun.value = run = { ...run, ...change };
  };
  const api = newTransferClient({ timeoutMs: retryTimeoutMs, onRetry: () => update({ isWaiting: true }) });
  if (api === undefined) return;
  const gaps = { isPartial: false, leftOut: [] as string[] };
  zipGaps.value = undefined;
  update({});
  let isSignedOut = () => false;
  await fetchAs(zipKey, async (_, signOut, onProgress) => {
    isSignedOut = () => signOut.aborted;
    const aborted = AbortSignal.any([signOut, cancellation.signal]);
    const onLeftOut = (name: string) => void gaps.leftOut.push(name);
    const onPartial = () => void (gaps.isPartial = true);
    const files = await Array.fromAsync(recordsOf(api, entries, aborted, { onPartial, onLeftOut }), listedFileOf);
    const sizeBytes = files.reduce((sum, { size }) => sum + size, 0);
    update({ sizeBytes, isWaiting: false });
    let doneBytes = 0;
    const onBytes = (bytes: number) => {
      if (run.isWaiting) update({ isWaiting: false });
      onProgress((doneBytes += bytes), sizeBytes);
    };
    const base = only === undefined ? folder : parentOf(only);
    const stream = zipStream({ api, files, base, signal: aborted, onBytes, onLeftOut });
    return { name: `${baseNameOf(only ?? folder) || "files"}.zip`, size: sizeBytes, stream };
  });
  const isSaved = !downloads.value.has(zipKey);
  if (cancellation.signal.aborted) clearFailure(zipKey);
  cancellation.abort(); // after a failure, a batch can still be under way
  if (isSaved && !isSignedOut() && (gaps.isPartial || gaps.leftOut.length > 0)) zipGaps.value = gaps;
}

/**
 * Returns the number and the size of the files in a folder and its subfolders. Adds up a listing, because the guest of
 * a link may list files, but may not ask for totals.
 */
export async function totalsUnder(
  api: DepositoClient,
  prefix: string,
  aborted: AbortSignal,
): Promise<{ readonly files: number; readonly size: number }> {
  const totals = { files: 0, size: 0 };
  for await (const { name, size } of api.list({ prefix, signal: aborted })) {
    if (size > 0 || !name.endsWith("/")) totals.files++;
    totals.size += size;
  }
  return totals;
}

/**
 * Yields the record of each selected file, and of each file in the selected folders. Even the selected files are listed
 * again, because an `Entry` lacks the original file's time and mode.
 */
async function* recordsOf(
  api: DepositoClient,
  entries: Chosen,
  aborted: AbortSignal,
  { onPartial, onLeftOut }: { readonly onPartial: () => void; readonly onLeftOut: (name: string) => void },
): AsyncGenerator<FileRecordJson> {
  const folders = new Set(entries.filter(({ type }) => type === "folder").map(({ name }) => name));
  // Skip the entries inside a selected folder. The results of a search can have a folder together with its contents.
  const isCovered = (name: string): boolean =>
    name !== "" && (folders.has(parentOf(name)) || isCovered(parentOf(name)));
  const outermost = entries.filter(({ name }) => !isCovered(name));
  for (const { type, name: prefix } of outermost)
    if (type === "folder") yield* api.list({ prefix, onPartial, signal: aborted });
  const names = outermost.filter(({ type }) => type === "file").map(({ name }) => name);
  for (const [prefix, group] of Map.groupBy(names, (name) => name.slice(0, name.lastIndexOf("/") + 1))) {
    const wanted = new Set(group);
    for await (const entry of api.list({ prefix, delimiter: "/", signal: aborted })) {
      if ("name" in entry && wanted.delete(entry.name)) yield entry;
      if (wanted.size === 0) break;
    }
    for (const name of wanted) onLeftOut(name);
  }
}

/** Keeps only the fields that the archive needs, because a folder can have millions of records. */
function listedFileOf({ name, size, modifiedAt, updatedAt, sourceModifiedAt, sourceMode }: FileRecordJson): ListedFile {
  return { name, size, storedMs: Date.parse(modifiedAt ?? updatedAt), sourceModifiedAt, sourceMode };
}
