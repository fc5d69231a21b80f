/** Top-level folders, which S3 calls buckets. Unlike other folders they can exist without files, through their settings. */

import { type DepositoClient, DepositoProblem, type FolderRulesJson } from "../../../client/index.ts";
import { rulesAround } from "../../../client/operations/lists.ts";
import { may } from "../access/own-key.ts";
import { take } from "../take.ts";
import { isTopFolder, topFoldersOf } from "./names.ts";

export async function folderExists(api: DepositoClient, folder: string): Promise<boolean> {
  if ((await api.page({ prefix: folder, limit: 1 })).records.length > 0) return true;
  if (!isTopFolder(folder)) return false;
  const { prefixes } = await api.page({ prefix: folder.slice(0, -1), delimiter: "/", limit: 1000 });
  return prefixes.includes(folder);
}

/** Returns the top-level folders that storing these names would create, and that the user may give a trash. */
export async function newTopFolders(api: DepositoClient, names: Iterable<string>): Promise<readonly string[]> {
  const missing: string[] = [];
  for (const folder of topFoldersOf(names))
    if (may("configure", folder) && !(await folderExists(api, folder))) missing.push(folder);
  return missing;
}

/** Ends the links to deleted folders. An empty bucket can be deleted without the right to delete files. */
export async function endLinks(api: DepositoClient, folders: readonly string[]): Promise<void> {
  for (const folder of folders) if (may("delete", folder)) await api.folderLinks.endWithFolder(folder);
}

/** Returns those of the emptied folders that still exist. */
export async function remainingBuckets(api: DepositoClient, emptied: readonly string[]): Promise<readonly string[]> {
  const remaining: string[] = [];
  for (const folder of emptied) if (isTopFolder(folder) && (await folderExists(api, folder))) remaining.push(folder);
  return remaining;
}

const reasonsToStay = ["bucket-not-empty", "forbidden", "invalid-name"];

export function hasRulesBesidesTrash(rules: readonly FolderRulesJson[], bucket: string): boolean {
  return rules.some(
    ({ folder, ...kinds }) =>
      folder.startsWith(bucket) &&
      (folder !== bucket || Object.keys(kinds).some((kind) => kind !== "keepVersionsDays")),
  );
}

/** Only some rules return with a deleted bucket. Without the others, a restored file could expire earlier. */
async function trashNeedsRules(api: DepositoClient, bucket: string): Promise<boolean> {
  if (!hasRulesBesidesTrash((await rulesAround(api, [bucket])).folders, bucket)) return false;
  return (await take(api.versions.list({ prefix: bucket, deleted: true }), 1)).length > 0;
}

/** Deletes emptied buckets with their settings. The files in their trash keep their periods. Returns those that stay. */
export async function deleteBuckets(api: DepositoClient, buckets: readonly string[]): Promise<readonly string[]> {
  const staying: string[] = [];
  for (const folder of buckets) {
    try {
      if (may("bucket", folder) && !(await trashNeedsRules(api, folder))) await api.deleteBucket(folder.slice(0, -1));
      else staying.push(folder);
    } catch (error) {
      const slug = error instanceof DepositoProblem ? error.slug : "";
      if (reasonsToStay.includes(slug)) staying.push(folder);
      else if (slug !== "bucket-not-found") throw error;
    }
  }
  return staying;
}
