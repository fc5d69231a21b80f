/**
 * Creates folders and lists subfolders. A folder exists while a file's name starts with it. An empty folder is kept by
 * a marker, an empty file with the folder's own name, which S3 tools also show as a folder.
 */

import { type DepositoClient, DepositoProblem } from "../../../client/index.ts";
import { client } from "../session.ts";
import { byName, type Entry, folderEntry, sortEntries } from "./entries.ts";
import { applyChange } from "./listing.ts";
import { markerType, parentOf } from "./names.ts";

/** Subfolders beyond this number are not listed. */
const maxSubfolders = 10_000;

/** Creates `folder`, which ends with `/`. Returns false if it exists, with or without a marker. */
export async function createFolder(folder: string): Promise<boolean> {
  const api = client.peek();
  if (api === undefined || (await api.page({ prefix: folder, limit: 1 })).records.length > 0) return false;
  try {
    applyChange(folder, await api.put(folder, "", { contentType: markerType, ifNoneMatch: "*" }));
    return true;
  } catch (error) {
    if (error instanceof DepositoProblem && error.slug === "precondition-failed") return false;
    throw error;
  }
}

/** Returns the folders directly in `folder`, in the order of the file list. */
export async function readSubfolders(folder: string, signal: AbortSignal): Promise<readonly Entry[]> {
  const found: Entry[] = [];
  for (let after: string | null | undefined; after !== null && found.length < maxSubfolders; ) {
    // A search for `/` skips the files.
    const page = await client.peek()?.page({ prefix: folder, delimiter: "/", search: "/", after, limit: 1000, signal });
    for (const prefix of page?.prefixes ?? []) found.push(folderEntry(prefix, folder));
    after = page?.next ?? null;
  }
  return sortEntries(found, byName);
}

/** Returns those of the emptied folders that are still listed. A top-level folder also exists through its settings. */
export async function remainingBuckets(api: DepositoClient, emptied: readonly Entry[]): Promise<readonly string[]> {
  const remaining: string[] = [];
  for (const { name } of emptied) {
    if (parentOf(name) !== "") continue;
    const { prefixes } = await api.page({ prefix: name.slice(0, -1), delimiter: "/", limit: 1000 });
    if (prefixes.includes(name)) remaining.push(name);
  }
  return remaining;
}
