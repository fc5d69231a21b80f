/**
 * Downloads files and ZIP archives in the console. The page fetches the whole content, tracks the progress, and then
 * hands the result to the browser to save.
 */

import { computed, effect, signal } from "@preact/signals";
import { iterateChunks, toReadableStream } from "../../../client/base/source.ts";
import type { DepositoClient, Retrieval } from "../../../client/index.ts";
import { guestLink } from "../guest/credentials.ts";
import { owner, transferClient } from "../session.ts";
import { warnBeforeUnload } from "./warn-before-unload.ts";

/** The fraction downloaded, from 0 to 1, or the error that ended the download. */
type Download = { readonly share: number } | { readonly error: unknown };

/** Keyed by file name. A download continues after the file's details panel is closed. */
export const downloads = signal<ReadonlyMap<string, Download>>(new Map());

warnBeforeUnload(computed(() => [...downloads.value.values()].some((state) => "share" in state)));

let abortController = new AbortController();
effect(() => {
  void owner.value;
  abortController = new AbortController();
  downloads.value = new Map();
  return () => abortController.abort();
});

/** The key in `downloads`. No name contains NUL. */
export function downloadKey(name: string, version?: number): string {
  return version === undefined ? name : `${name}\0${version}`;
}

export function parseDownloadKey(key: string): { readonly name: string; readonly version: number | undefined } {
  const [name = "", version] = key.split("\0");
  return { name, version: version === undefined ? undefined : Number(version) };
}

/** Fetches a file or one of its versions, and hands it to the browser to be saved. */
export async function download(name: string, version?: number): Promise<void> {
  await fetchAs(downloadKey(name, version), async (api, signal, onBytes) => {
    const onProgress = ({ bytes, total = 0 }: { bytes: number; total?: number | undefined }) => onBytes(bytes, total);
    return await api.get(name, { version, onProgress, signal });
  });
}

/** The key of the archive in `downloads`. No file has an empty name, and only one archive downloads at a time. */
export const zipKey = "";

type Fetched = Pick<Retrieval, "name" | "size" | "stream">;

/** Saves what `open` returns, and keeps its progress or its failure in `downloads`. */
export async function fetchAs(
  key: string,
  open: (api: DepositoClient, signal: AbortSignal, onBytes: (bytes: number, total: number) => void) => Promise<Fetched>,
): Promise<void> {
  const api = transferClient.value;
  if (api === undefined) return;
  const { signal: abortSignal } = abortController;
  const setState = (state: Download | undefined) => {
    if (abortSignal.aborted) return;
    const others = [...downloads.value].filter(([other]) => other !== key);
    downloads.value = new Map(state === undefined ? others : [...others, [key, state]]);
  };
  setState({ share: 0 });
  try {
    const fetched = await open(api, abortSignal, (bytes, total) =>
      setState({ share: total === 0 ? 1 : Math.min(bytes / total, 1) }),
    );
    await save(fetched, abortSignal);
    setState(undefined);
  } catch (error) {
    setState({ error });
  }
}

/** Forgets a failed download. Call it after the user has seen the error. */
export function clearFailure(name: string): void {
  const failed = downloads.value.get(name);
  if (failed !== undefined && "error" in failed)
    downloads.value = new Map([...downloads.value].filter(([other]) => other !== name));
}

/** Larger files are buffered on disk instead of in memory. */
const maxInMemoryBytes = 64 * 1024 * 1024;
const folderName = "downloads";
/** The browser keeps reading a download after the link is clicked, and does not report when it has finished. */
const cleanupDelayMs = 10 * 60_000;

/**
 * Hands a file to the browser to save, once it is complete and its digest is verified. A direct link would not work,
 * because its URL would have to contain the secret.
 */
async function save(retrieval: Fetched, abortSignal: AbortSignal): Promise<void> {
  const bytes = await readToBlob(retrieval);
  abortSignal.throwIfAborted();
  const link = document.createElement("a");
  link.href = URL.createObjectURL(bytes);
  link.download = retrieval.name.slice(retrieval.name.lastIndexOf("/") + 1);
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), cleanupDelayMs);
}

/**
 * A `blob:` URL has the console's origin, so it gets a type that browsers neither display nor run. The saved file's
 * name still indicates its real type.
 */
const type = "application/octet-stream";

async function readToBlob({ stream, size }: Fetched): Promise<Blob> {
  const directory = size > maxInMemoryBytes ? await privateDirectory() : undefined;
  if (directory === undefined) return await readInMemory(stream);
  const name = crypto.randomUUID();
  const handle = await directory.getFileHandle(name, { create: true });
  await stream.pipeTo(await handle.createWritable());
  setTimeout(() => void directory.removeEntry(name), cleanupDelayMs);
  const file = await handle.getFile();
  return file.slice(0, file.size, type);
}

/** Chromium replaces the error of a response's stream with "Failed to fetch", so this keeps the original. */
function readInMemory(stream: Fetched["stream"]): Promise<Blob> {
  const { promise: failure, reject } = Promise.withResolvers<never>();
  async function* chunks() {
    try {
      yield* iterateChunks(stream);
    } catch (error) {
      reject(error);
      throw error;
    }
  }
  const response = new Response(toReadableStream(chunks()), { headers: { "content-type": type } });
  return Promise.race([failure, response.blob()]);
}

/**
 * Returns a directory in the origin private file system. Returns undefined if that file system is missing (plain HTTP),
 * not writable (Safari before 26), or denied (private windows). A guest never uses it: it is shared by all who use this
 * browser, and outlives the visit.
 */
async function privateDirectory(): Promise<FileSystemDirectoryHandle | undefined> {
  if (guestLink !== undefined) return undefined;
  if (!("createWritable" in (globalThis.FileSystemFileHandle?.prototype ?? {}))) return undefined;
  try {
    const root = await navigator.storage?.getDirectory?.();
    return await root?.getDirectoryHandle(folderName, { create: true });
  } catch {
    return undefined; // fall back to memory
  }
}

/** Deletes buffer files left by earlier tabs. Recent files are kept, because another tab may be using them. */
export async function removeOldDownloads(): Promise<void> {
  const directory = await privateDirectory();
  if (directory === undefined) return;
  for await (const [name, handle] of directory.entries()) {
    const isOld =
      handle instanceof FileSystemFileHandle && (await handle.getFile()).lastModified < Date.now() - cleanupDelayMs;
    if (isOld) await directory.removeEntry(name);
  }
}
