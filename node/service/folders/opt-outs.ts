/** Who may confirm that a folder stays out of the backup (`catalog/remotes/opt-outs.ts`). */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { foldersIn, readFolder } from "../../catalog/folders/read-folders.ts";
import { administers } from "../../catalog/tables/key-rights.ts";
import type { Grant } from "../request/grant.ts";
import { proposeOnce } from "../request/propose-once.ts";
import type { FolderOptions } from "./options.ts";

/** The command's flag for a remote rule that this grant sets. Programs hold access keys, also ones with full access. */
export function confirmationBy({ replication }: FolderOptions, grant: Grant): { readonly confirmsOptOut?: true } {
  const { key, hasFullAccess, temporaryKey } = grant;
  const isOwner = key === undefined || key.isRoot === true || administers(replication.catalog, key);
  const isAdministrator = isOwner && hasFullAccess && temporaryKey === undefined;
  return isAdministrator ? { confirmsOptOut: true } : {};
}

/** Whether the folder or one of its subfolders has an opt-out that nobody has confirmed. */
export function hasUnconfirmedOptOut({ replication }: FolderOptions, { clientId }: Grant, folder: string): boolean {
  const rows = foldersIn(replication.catalog, clientId, bucketOf(folder), (prefix) => prefix.startsWith(folder));
  return rows.some(({ optOut }) => optOut?.isConfirmed === false);
}

/** An operator confirms any client's opt-out. @throws {DepositoError} `precondition-failed` if there is no such rule */
export async function confirmOptOut(
  { replication, clock }: FolderOptions,
  clientId: ClientId,
  named: string,
): Promise<void> {
  await replication.barrier();
  // Commands write `/` for all files, but it can also be a prefix of its own.
  const isAll = named === "/" && readFolder(replication.catalog, clientId, named)?.optOut?.isConfirmed !== false;
  const folder = isAll ? "" : named;
  const row = readFolder(replication.catalog, clientId, folder);
  if (row?.rules?.remote === undefined)
    throw new DepositoError(
      "precondition-failed",
      "this client has no remote rule for this folder: deposito status lists the rules to confirm",
    );
  if (row.optOut === undefined) return;
  const command = { type: "set-rules", clientId, folder, at: clock.wallMs(), confirmsOptOut: true } as const;
  const outcome = await proposeOnce(replication, command, {}, "operator");
  if (outcome.type === "refused") throw refusalError(outcome);
}
