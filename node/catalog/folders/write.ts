import type { ClientId, LogIndex } from "../../base/ids.ts";
import type { Draft } from "../draft.ts";
import { encodeFields } from "../fields.ts";
import { folderIndexKey, folderKey, publicNameKey } from "../keys.ts";
import { encodePublicName } from "../publications.ts";
import { readClient } from "../tables.ts";
import { bucketOf, encodeFolder, type Folder } from "./folder.ts";
import { readFolderRow, readPrefixes } from "./lookup.ts";

/**
 * Writes a folder's row, or removes it if nothing is set. Folders change only here, which keeps the bucket's index, the
 * public names and the client's count in step with the rows.
 */
export function putFolder(draft: Draft, index: LogIndex, clientId: ClientId, folder: Folder): void {
  const { prefix } = folder;
  const before = readFolderRow(draft, clientId, prefix);
  const value = encodeFolder(folder);
  const client = readClient(draft, clientId);
  if (client === undefined || (before === undefined && value === undefined)) return;
  draft.write(folderKey(clientId, prefix), value);
  if (before?.publication !== undefined) draft.write(publicNameKey(before.publication.name), undefined);
  if (folder.publication !== undefined)
    draft.write(publicNameKey(folder.publication.name), encodePublicName(clientId, prefix));
  const added = Number(value !== undefined) - Number(before !== undefined);
  draft.putClient({ ...client, folders: { count: (client.folders?.count ?? 0) + added, changedBy: index } });
  if (added === 0) return;
  const bucket = bucketOf(prefix);
  const others = readPrefixes(draft, clientId, bucket).filter((each) => each !== prefix);
  const prefixes = added > 0 ? [...others, prefix].toSorted(byBytes) : others;
  draft.write(folderIndexKey(clientId, bucket), prefixes.length === 0 ? undefined : encodeFields(prefixes));
}

/** A file, a delete marker or a setting arrives under this name, which calls off a deletion of its bucket that is being prepared. */
export function noteArrival(draft: Draft, index: LogIndex, clientId: ClientId, name: string): void {
  const bucket = bucketBeingDeleted(draft, clientId, name);
  if (bucket !== undefined) putFolder(draft, index, clientId, { ...bucket, unchangedSince: undefined });
}

export function bucketBeingDeleted(draft: Draft, clientId: ClientId, name: string): Folder | undefined {
  const bucket = readFolderRow(draft, clientId, bucketOf(name));
  return bucket?.unchangedSince === undefined ? undefined : bucket;
}

function byBytes(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}
