/** A tag can put a stored version under a lifecycle rule. That is a way to delete it, and so needs the right to. */

import { DepositoError } from "../../base/errors.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { originalName } from "../../catalog/model/names.ts";
import type { CatalogView, FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import { matchingRules } from "../../catalog/tables/filtered-rules.ts";
import type { Grant } from "./grant.ts";

/** Checks an edit of a version's attributes. An upload may have any tags. @throws {DepositoError} `forbidden` */
export function requireRetagging(
  catalog: CatalogView,
  grant: Grant,
  version: FileRecord,
  { tags }: FileAttributes,
): void {
  if (tags === undefined) return;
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
