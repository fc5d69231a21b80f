/**
 * Writes folder rows (level 4). All folder changes go through this file, which keeps the bucket indexes, the public
 * names and the client's folder count consistent with the rows.
 */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import { encodeFields } from "../codec/fields.ts";
import { compareNames } from "../model/names.ts";
import { readBackupRemote } from "../remotes/read-remotes.ts";
import { changeRemoteRule, putRemoteScanDue } from "../remotes/write-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { folderIndexKey, folderKey, keptPeriodsKey, publicNameKey, unconfirmedOptOutKey } from "../tables/keys.ts";
import { encodePublicName } from "../tables/publications.ts";
import { readClient } from "../tables/read-rows.ts";
import { noteBucketPolicy } from "./bucket-policies.ts";
import { forgetBucket } from "./deleted-buckets.ts";
import { bucketOf, encodeFolder, type Folder } from "./folder.ts";
import { encodeKeptPeriods, type KeptPeriod } from "./kept-periods.ts";
import { readFolderRow, readPrefixes } from "./read-folders.ts";
import { endsReach, withoutReach } from "./version-counts.ts";

export function putFolder(draft: Draft, index: LogIndex, clientId: ClientId, folder: Folder): void {
  putFolders(draft, index, clientId, [folder]);
}

/** Writes the folders' rows, and deletes the rows in which nothing is set. Each bucket's index is written once. */
export function putFolders(draft: Draft, index: LogIndex, clientId: ClientId, folders: readonly Folder[]): void {
  const client = readClient(draft, clientId);
  if (client === undefined) return;
  const indexes = new Map<string, Set<string>>();
  const losingCounts = folders.filter(({ prefix, rules }) =>
    endsReach(readFolderRow(draft, clientId, prefix)?.rules, rules),
  );
  let count: number | undefined;
  for (const folder of folders) {
    const added = putRow(
      draft,
      index,
      clientId,
      folder.rules?.replicas === undefined ? { ...folder, countsVersions: undefined } : folder,
    );
    if (added === undefined) continue;
    count = (count ?? client.folders?.count ?? 0) + added;
    if (added === 0) continue;
    const bucket = bucketOf(folder.prefix);
    const prefixes = indexes.get(bucket) ?? new Set(readPrefixes(draft, clientId, bucket));
    indexes.set(bucket, prefixes);
    if (added > 0) prefixes.add(folder.prefix);
    else prefixes.delete(folder.prefix);
  }
  if (count !== undefined) draft.putClient({ ...client, folders: { count, changedBy: index } });
  for (const [bucket, prefixes] of indexes)
    draft.write(
      folderIndexKey(clientId, bucket),
      prefixes.size === 0 ? undefined : encodeFields([...prefixes].sort(compareNames)),
    );
  for (const { prefix } of losingCounts) putFolders(draft, index, clientId, withoutReach(draft, clientId, prefix));
}

/** Returns the change in the number of rows; undefined if the row exists neither before nor after. */
function putRow(draft: Draft, index: LogIndex, clientId: ClientId, folder: Folder): number | undefined {
  const { prefix, publication, optOut } = folder;
  const before = readFolderRow(draft, clientId, prefix);
  const value = encodeFolder(folder);
  if (before === undefined && value === undefined) return undefined;
  draft.write(folderKey(clientId, prefix), value);
  changeRemoteRule(draft, index, before?.rules?.remote, folder.rules?.remote);
  if (before?.optOut?.at !== optOut?.at || before?.optOut?.isConfirmed !== optOut?.isConfirmed) {
    draft.write(unconfirmedOptOutKey(clientId, prefix), optOut?.isConfirmed === false ? encodeFields([]) : undefined);
    if (readBackupRemote(draft) !== undefined) putRemoteScanDue(draft, index);
  }
  noteBucketPolicy(draft, index, clientId, before, folder);
  if (before?.publication !== undefined) draft.write(publicNameKey(before.publication.name), undefined);
  if (publication !== undefined) draft.write(publicNameKey(publication.name), encodePublicName(clientId, prefix));
  return Number(value !== undefined) - Number(before !== undefined);
}

export function putKeptPeriods(draft: Draft, clientId: ClientId, kept: readonly KeptPeriod[]): void {
  const key = keptPeriodsKey(clientId);
  if (kept.length > 0 || draft.get(key) !== undefined) draft.write(key, encodeKeptPeriods(kept));
}

/**
 * Cancels a pending deletion of the name's bucket, or forgets a finished one. Call it when a file, delete marker or
 * setting is written under the name.
 */
export function cancelBucketDeletion(draft: Draft, index: LogIndex, clientId: ClientId, name: string): void {
  const bucket = readFolderRow(draft, clientId, bucketOf(name));
  if (bucket === undefined) forgetBucket(draft, clientId, bucketOf(name));
  else if (bucket.unchangedSince !== undefined)
    putFolder(draft, index, clientId, { ...bucket, unchangedSince: undefined });
}
