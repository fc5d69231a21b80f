/** The limits on the settings of folders. A client that is beyond one already may still shrink. */
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { allFolders } from "../../catalog/folders/read-folders.ts";
import { maxProposalBytes } from "../../catalog/model/limits.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { encodeRules, type FolderRules } from "../../catalog/tables/rules.ts";

const folderLimits = {
  rules: { max: 1000, refusal: "folders can have rules: remove those of some" },
  publication: { max: 100, refusal: "folders are public: unpublish some" },
} as const;
/** One command carries all rules of a bucket, besides the bucket's name and a few fields of its own. */
const maxRulesBytes = maxProposalBytes - maxNameBytes - 256;

/** Before `added` more folders of a client get rules, or are published. @throws {DepositoError} `limit-reached` */
export async function checkFolderLimit(
  catalog: CatalogReader,
  clientId: ClientId,
  kind: keyof typeof folderLimits,
  added: number,
): Promise<void> {
  const { max, refusal } = folderLimits[kind];
  const rows = readClient(catalog, clientId)?.folders?.count;
  if (added <= 0 || (rows !== undefined && rows + added <= max)) return;
  const folders = await allFolders(catalog, clientId);
  if (folders.filter((folder) => folder[kind] !== undefined).length + added > max)
    throw new DepositoError("limit-reached", `${max} ${refusal}`);
}

/** For rules that one command may have to carry. @throws {DepositoError} `limit-reached` */
export function checkRulesSize(after: readonly FolderRules[], before: readonly FolderRules[], scope: string): void {
  const sizeBytes = encodeRules(after).length;
  if (sizeBytes <= maxRulesBytes || sizeBytes <= encodeRules(before).length) return;
  const limit = `the rules of ${scope} would take ${sizeBytes} bytes, and the limit is ${maxRulesBytes}`;
  throw new DepositoError("limit-reached", `${limit}: remove some, or shorten lifecycle configurations`);
}
