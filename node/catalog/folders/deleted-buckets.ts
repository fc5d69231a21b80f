/**
 * Remembers the folders of a deleted bucket while its trash lasts, so that a revert can bring the bucket back with its
 * settings. Nothing in this row is in force.
 *
 *   3B clientId bucket    [[prefix, the folder's fields], …]
 *
 * The row is deleted when a bucket of that name is created again. It is also deleted with the bucket's last kept period
 * (`kept-periods.ts`), which the leader forgets when the trash is empty. So a remembered bucket always has a kept
 * period, even if that period is 0 ms long.
 */
import type { ClientId, LogIndex } from "../../base/ids.ts";
import { decodeFields, encodeFields, listOf } from "../codec/fields.ts";
import { repeated } from "../codec/layouts.ts";
import type { CatalogView } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { deletedBucketKey } from "../tables/keys.ts";
import { trashPeriodMs } from "../tables/rules.ts";
import { bucketOf, type Folder, folderField } from "./folder.ts";
import type { KeptPeriod } from "./kept-periods.ts";

const foldersField = repeated(folderField);

/**
 * The folders that a deleted bucket had. Empty if the bucket is not remembered.
 * @throws {DepositoError} `catalog-damaged`
 */
export function readDeletedBucket(view: CatalogView, clientId: ClientId, bucket: string): readonly Folder[] {
  const value = view.get(deletedBucketKey(clientId, bucket));
  if (value === undefined) return [];
  const folders = decodeFields(value, "catalog-damaged", "a deleted bucket", foldersField.read);
  return folders.map(({ prefix, fields }) => ({ ...fields, prefix }));
}

/**
 * Stores the folders of a bucket that is being deleted, if the bucket may have a trash. `around` has the bucket's
 * folders and those that contain it, as they were before the deletion. `kept` has the client's kept periods after the
 * deletion. Returns `kept`, with a period for the bucket if the bucket is remembered.
 */
export function rememberBucket(
  draft: Draft,
  {
    clientId,
    folder: bucket,
    index,
  }: { readonly clientId: ClientId; readonly folder: string; readonly index: LogIndex },
  around: readonly Folder[],
  kept: readonly KeptPeriod[],
): readonly KeptPeriod[] {
  const hasTrash =
    around.some(({ rules }) => rules !== undefined && (trashPeriodMs(rules) ?? 0) > 0) ||
    kept.some(({ prefix }) => bucketOf(prefix) === bucket || bucket.startsWith(prefix));
  const folders = around
    .filter(({ prefix }) => bucketOf(prefix) === bucket)
    .map(({ prefix, ...fields }) => ({ prefix, fields }));
  if (!hasTrash || folders.length === 0) return kept;
  draft.write(deletedBucketKey(clientId, bucket), encodeFields(listOf(foldersField.write(folders))));
  if (kept.some(({ prefix, upTo }) => prefix === bucket && upTo === index)) return kept;
  const others = kept.filter(({ prefix, periodMs }) => prefix !== bucket || periodMs > 0);
  return [...others, { prefix: bucket, part: "trash", periodMs: 0, upTo: index }];
}

export function forgetBucket(draft: Draft, clientId: ClientId, bucket: string): void {
  const key = deletedBucketKey(clientId, bucket);
  if (draft.get(key) !== undefined) draft.write(key, undefined);
}

/**
 * Gives each folder of a recreated bucket its old `historySince` and `versionedAt`, if its periods are as before the
 * deletion. Nothing was stored in the bucket while it was deleted, so the version history has no gap.
 */
export function withUnbrokenHistory(rows: readonly Folder[], deleted: readonly Folder[]): readonly Folder[] {
  const before = new Map(deleted.map((row) => [row.prefix, row]));
  const periods = ["trashMs", "s3VersionsMs", "s3Versions"] as const;
  return rows.map((row) => {
    const old = before.get(row.prefix);
    const isSame = old !== undefined && periods.every((kind) => old.rules?.[kind] === row.rules?.[kind]);
    return isSame && row.rules !== undefined
      ? { ...row, historySince: old.historySince, versionedAt: old.versionedAt }
      : row;
  });
}
