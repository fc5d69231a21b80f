/**
 * Enforces the limits on folder settings: how many folders can have rules or be public, and how large the rules can be.
 * A client that already exceeds a limit may still reduce its usage.
 */
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { allFolders } from "../../catalog/folders/read-folders.ts";
import { maxProposalBytes } from "../../catalog/model/limits.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { encodeRules, type FolderRules } from "../../catalog/tables/rules.ts";

export const folderLimits = {
  rules: { max: 1000, refusal: "folders already have rules, which is the limit: remove the rules of some" },
  publication: { max: 100, refusal: "folders are already public, which is the limit: unpublish some" },
} as const;
/** One command must hold all rules of a bucket, plus the bucket's name and a few other fields. */
const maxRulesBytes = maxProposalBytes - maxNameBytes - 256;

/**
 * Checks that `added` more folders of a client may get rules or be published.
 * @throws {DepositoError} `limit-reached`
 */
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

/**
 * Checks that the changed rules fit into one command, or at least have not grown.
 * @throws {DepositoError} `limit-reached`
 */
export function checkRulesSize(after: readonly FolderRules[], before: readonly FolderRules[], scope: string): void {
  const sizeBytes = encodeRules(after).length;
  if (sizeBytes <= maxRulesBytes || sizeBytes <= encodeRules(before).length) return;
  const limit = `the rules of ${scope} would take ${sizeBytes} bytes, and the limit is ${maxRulesBytes}`;
  throw new DepositoError("limit-reached", `${limit}: remove some, or shorten lifecycle configurations`);
}
