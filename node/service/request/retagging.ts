/** Checks the rights to change a stored version's tags, in the same way for every request that can change them. */

import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { originalName } from "../../catalog/model/names.ts";
import type { CatalogView, FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import { matchingRules } from "../../catalog/tables/filtered-rules.ts";
import { type S3Action, versionActionOf } from "../policy/actions.ts";
import type { Grant } from "./grant.ts";
import { refuseIfDenied } from "./implied-actions.ts";

/**
 * Refuses a change of tags that a policy denies, whether the change is made in place or by copying a file onto itself.
 * @throws {DepositoError} `forbidden`
 */
export function checkTagChange(grant: Grant, version: FileRecord, attributes: FileAttributes): void {
  const { tags } = attributes;
  if (tags === undefined || isDeepStrictEqual({ ...tags }, { ...version.attributes?.tags })) return;
  const name = originalName(version.name) ?? version.name;
  const isCurrent = version.ended === undefined;
  const details = { attributes, isCurrent };
  const forVersion = (action: S3Action) => (isCurrent ? action : versionActionOf(action));
  if (Object.keys(tags).length === 0) {
    const action = forVersion("s3:DeleteObjectTagging");
    refuseIfDenied(grant, action, name, `remove the tags of ${name}`, details);
    if ([action, versionActionOf(action)].some((each) => grant.may("put", name, { ...details, action: each }))) return;
  }
  refuseIfDenied(grant, forVersion("s3:PutObjectTagging"), name, `change the tags of ${name}`, details);
}

/**
 * Checks an edit of a version's tags. If a lifecycle rule expires files with the tag `temp=yes`, adding that tag
 * deletes the file. So tags that bring a version under a further rule need the right to delete that version. The tags
 * of a new upload do not need that right.
 * @throws {DepositoError} `forbidden`
 */
export function requireRetagging(
  catalog: CatalogView,
  grant: Grant,
  version: FileRecord,
  { tags }: FileAttributes,
): void {
  if (tags === undefined) return;
  checkTagChange(grant, version, { tags });
  const name = originalName(version.name) ?? version.name;
  const { filtered, s3Versions } = rulesOf(catalog, { clientId: version.clientId, name });
  const applies = { files: version.ended === undefined, versions: s3Versions !== undefined };
  for (const target of ["files", "versions"] as const) {
    const before = new Set(matchingRules(filtered, target, version));
    const after = matchingRules(filtered, target, { blob: version.blob, attributes: { tags } });
    const rule = applies[target] ? after.find((each) => !before.has(each)) : undefined;
    const isVersion = target === "versions";
    if (rule !== undefined && !grant.may("delete", name, { isVersion }))
      throw new DepositoError(
        "forbidden",
        `these tags would let the lifecycle rule ${rule.id} delete ${name}, which this key may not delete: ask for s3:DeleteObject${isVersion ? "Version" : ""}, or set the tags with the upload`,
      );
  }
}
