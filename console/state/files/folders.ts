/**
 * Creates folders and lists subfolders. A folder exists while a file's name starts with it. An empty folder is kept by
 * a marker, an empty file with the folder's own name, which S3 tools also show as a folder. A bucket needs none.
 */

import { isBucketName } from "../../../client/base/bucket-names.ts";
import { DepositoProblem } from "../../../client/index.ts";
import { bucketList, rulesAround } from "../../../client/operations/lists.ts";
import { may } from "../access/own-key.ts";
import { client } from "../session.ts";
import { byName, type Entry, folderEntry, sortEntries } from "./entries.ts";
import { applyChange, readListing } from "./listing.ts";
import { baseNameOf, isTopFolder, markerType } from "./names.ts";
import { ownSubfolders } from "./own-folders.ts";
import { folderExists, newTopFolders } from "./top-folders.ts";
import { getsTrash, type TrashChoice, trashDaysFor, turnOnTrash } from "./trash-period.ts";

/** Subfolders beyond this number are not listed. */
const maxSubfolders = 10_000;
const pageSize = 1000;

/**
 * Creates `folder`, which ends with `/`. Returns false if it exists, with or without a marker. `trash` applies if this
 * creates a top-level folder.
 */
export async function createFolder(folder: string, trash: TrashChoice): Promise<boolean> {
  const api = client.peek();
  if (api === undefined || (await folderExists(api, folder))) return false;
  if (isTopFolder(folder) && isBucketName(baseNameOf(folder))) {
    const isKeeping = may("configure", folder) && getsTrash((await rulesAround(api, [folder])).folders, folder, trash);
    await api.createBucket(baseNameOf(folder), isKeeping ? { trashDays: await trashDaysFor(api, folder) } : {});
    await readListing();
    return true;
  }
  await turnOnTrash(api, await newTopFolders(api, [folder]), trash);
  try {
    applyChange(folder, await api.put(folder, "", { contentType: markerType, ifNoneMatch: "*" }));
    return true;
  } catch (error) {
    if (error instanceof DepositoProblem && error.slug === "precondition-failed") return false;
    throw error;
  }
}

/**
 * Returns the folders directly in `folder`, in the order of the file list. The top level can have very many, so it gives
 * its first page and what the node finds for `search`. The caller filters the result.
 */
export async function readSubfolders(folder: string, search: string, signal: AbortSignal): Promise<readonly Entry[]> {
  const api = client.peek();
  const found = new Set(ownSubfolders(folder));
  const addFolders = async (prefix: string, max: number) => {
    for (let after: string | null | undefined, count = 0; after !== null && count < max;) {
      // A search for `/` skips the files.
      const page = await api?.page({ prefix, delimiter: "/", search: "/", after, limit: pageSize, signal });
      for (const name of page?.prefixes ?? []) found.add(name);
      count += page?.prefixes.length ?? 0;
      after = page?.next ?? null;
    }
  };
  await addFolders(folder, folder === "" ? pageSize : maxSubfolders);
  if (folder === "" && api !== undefined) {
    // Finds the folders that are not buckets, by the start of their names.
    if (found.size >= pageSize && /^[^/]+$/.test(search)) await addFolders(search, pageSize);
    // A listing of files does not find empty buckets.
    const buckets = await bucketList(api)({ search: search || undefined, limit: pageSize, signal });
    for (const { name } of buckets.entries) found.add(`${name}/`);
  }
  return sortEntries(
    [...found].map((name) => folderEntry(name, folder)),
    byName,
  );
}

/** Whether all `names` are folders that hold nothing but empty folders. False if there are too many to tell. */
export async function areEmptyFolders(names: readonly string[]): Promise<boolean> {
  for (const prefix of names) {
    const page = prefix.endsWith("/") ? await client.peek()?.page({ prefix }) : undefined;
    if (page?.next !== null || page.records.some(({ name, size }) => size > 0 || !name.endsWith("/"))) return false;
  }
  return true;
}
