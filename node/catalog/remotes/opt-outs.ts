/**
 * Any remote rule takes its folder out of the backup: it is an *opt-out*. From level 9, the folder's row says when that
 * rule was set, and whether an administrator has confirmed it. An earlier rule has no such record, and keeps its effect.
 *
 * A version counts as locked if its lock ends after that time. So no replica depends on the present time, and a version
 * whose retention has ended leaves the backup only when the rule is changed or confirmed.
 */

import type { ClientId } from "../../base/ids.ts";
import type { Folder, OptOut } from "../folders/folder.ts";
import { enclosingRules, readFolderRow } from "../folders/read-folders.ts";
import { isLocked, lockedUntil } from "../model/locks.ts";
import { originalName } from "../model/names.ts";
import type { CatalogReader, CatalogView, FileRecord, WallMs } from "../model/types.ts";
import { parseBucketKey, unconfirmedOptOutRange } from "../tables/keys.ts";
import { readClient } from "../tables/read-rows.ts";
import type { FolderRules, Rules } from "../tables/rules.ts";
import { readBackupRemote, readRemote, remoteByRule } from "./read-remotes.ts";

export type RuledVersion = Pick<FileRecord, "clientId" | "name" | "attributes" | "remote">;

export interface OptOutRequest {
  readonly at: WallMs;
  /** An administrator asks, so the remote rules that change are confirmed. */
  readonly confirmsOptOut?: true | undefined;
  /** The folder whose rule is then confirmed even if it does not change. */
  readonly named?: string | undefined;
}

/** The folder's opt-out after a request has left it with the rule `remote`. */
export function optOutAfter(
  before: Folder | undefined,
  remote: Rules["remote"],
  { at, confirmsOptOut, named }: OptOutRequest,
): OptOut | undefined {
  if (remote === undefined) return undefined;
  const isConfirmed = confirmsOptOut === true;
  if (before?.rules?.remote === remote && !(isConfirmed && before.prefix === named)) return before.optOut;
  return { at, isConfirmed };
}

/** The innermost of the sorted `rows` that gives the version a remote rule. */
export function remoteRuleOf(rows: readonly FolderRules[], { name }: RuledVersion): FolderRules | undefined {
  const original = originalName(name) ?? name;
  return rows.findLast(({ folder, remote }) => remote !== undefined && original.startsWith(folder));
}

function readOptOut(view: CatalogView, file: RuledVersion): OptOut | undefined {
  const rows = enclosingRules(view, readClient(view, file.clientId), originalName(file.name) ?? file.name);
  const rule = remoteRuleOf(rows, file);
  return rule && readFolderRow(view, file.clientId, rule.folder)?.optOut;
}

/**
 * The version's `rules`, without the remote rule if its lock overrides that. A locked version that the backup has, or
 * is about to get, stays there. Until the opt-out is confirmed, the backup also takes those that no remote would get.
 */
export function exemptLocked<T extends Pick<Rules, "remote">>(
  view: CatalogView,
  file: RuledVersion,
  rules: T,
  optOutOf = readOptOut,
): T {
  if (rules.remote === undefined || lockedUntil(file) === 0 || readBackupRemote(view) === undefined) return rules;
  const optOut = optOutOf(view, file);
  if (optOut === undefined || !isLocked(file, optOut.at)) return rules;
  const isExempt = file.remote?.isBackup || (!optOut.isConfirmed && remoteByRule(view, rules) === undefined);
  return isExempt ? { ...rules, remote: undefined } : rules;
}

/** Whether the rule names a remote that was removed or given up. */
export function namesGoneRemote(view: CatalogView, { rules }: Folder): boolean {
  return typeof rules?.remote === "number" && (readRemote(view, rules.remote)?.state ?? "lost") === "lost";
}

export interface UnconfirmedOptOut {
  readonly clientId: ClientId;
  readonly folder: string;
  readonly at: WallMs;
  readonly remote: Rules["remote"];
}

/** The first `limit` of them, by client and folder. */
export async function readUnconfirmedOptOuts(
  catalog: CatalogReader,
  limit: number,
): Promise<readonly UnconfirmedOptOut[]> {
  return (await catalog.range({ ...unconfirmedOptOutRange, limit })).flatMap(({ key }) => {
    const { clientId, bucket: folder } = parseBucketKey(key);
    const { optOut, rules } = readFolderRow(catalog, clientId, folder) ?? {};
    return optOut?.isConfirmed === false ? { clientId, folder, at: optOut.at, remote: rules?.remote } : [];
  });
}
