/** Lengthens a bucket's trash, and turns a shared period into the trash's. See `docs/reference/rules.md`. */
import {
  type FileRules,
  type FolderRules,
  inheritRules,
  ownS3VersionsMs,
  patchRules,
  restorableMsOf,
  withOwnRules,
} from "../../catalog/tables/rules.ts";
import { configuredActions } from "./lifecycle/folder-rules.ts";

/** Returns the bucket's rules with a trash of at least `atLeastMs`. `inForce` includes the inherited rules. */
export function withTrash(
  rules: readonly FolderRules[],
  bucket: string,
  { inForce, atLeastMs }: { readonly inForce: FileRules; readonly atLeastMs: number },
): readonly FolderRules[] {
  if (restorableMsOf(inForce) >= atLeastMs) return rules;
  const row = rules.find(({ folder }) => folder === bucket);
  const versionsPatch = withOwnRules(row, { s3VersionsMs: atLeastMs }, row);
  const { trashMs = 0, s3Versions } = inForce;
  return patchRules(rules, bucket, {
    ...(s3Versions === "enabled" && versionsPatch),
    trashMs: Math.max(atLeastMs, trashMs),
  });
}

/**
 * Prepares a bucket for its first S3 versions. A shared period in a bucket without versioning was meant for the trash.
 * It moves to `trashMs`, because it would otherwise expire the new S3 versions too.
 */
export function withSeparateTrash(rules: readonly FolderRules[], bucket: string): readonly FolderRules[] {
  const isVersioned = rules.some(({ folder, s3Versions }) => folder === bucket && s3Versions !== undefined);
  if (isVersioned) return rules;
  const configured = configuredActions(rules, bucket);
  return rules.map((row) => {
    if (!row.folder.startsWith(bucket) || ownS3VersionsMs(row) === undefined) return row;
    const { s3VersionsMs, own: { s3VersionsMs: _, ...own } = {}, ...others } = row;
    const separated = { ...others, trashMs: row.trashMs ?? inheritRules({}, row).trashMs };
    if (configured.get(row.folder)?.s3VersionsMs !== undefined)
      return { ...separated, s3VersionsMs, own: { ...own, s3VersionsMs: null } };
    return Object.keys(own).length === 0 ? separated : { ...separated, own };
  });
}
