/** Works out what a move would destroy or open, beyond giving files the names that the caller has asked for. */

import { bucketOf } from "../../catalog/folders/folder.ts";
import { foldersIn, rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { shownSha256 } from "../../encryption/digests.ts";
import { type Rename, renamesOutOfDenials } from "../access/lasting-denials.ts";
import { linksAround, linksUnder } from "../access/links/link-reach.ts";
import { reportOf } from "../access/public-report.ts";
import { type Consequence, consequence } from "../request/consent.ts";
import type { Grant } from "../request/grant.ts";
import type { FolderOptions } from "./options.ts";
import type { RuleOperations } from "./rules.ts";
import { recordsUnder } from "./rules-plan.ts";

type MoveOptions = FolderOptions & { readonly rules: Pick<RuleOperations, "move"> };

export interface FolderMoveRequest extends Rename {
  readonly mayReplace: boolean;
  readonly isAborted: () => boolean;
}

/** Who gains access to files or folders by their new names. */
export async function openingsOf(
  options: FolderOptions,
  grant: Grant,
  renames: readonly Rename[],
): Promise<readonly Consequence[]> {
  if (renames.length === 0) return [];
  const undenied = await renamesOutOfDenials(options, grant, renames);
  const [first] = undenied;
  const denial = first === undefined ? [] : [consequence("denial-left", first.from, undenied.length, { to: first.to })];
  return [...denial, ...(await linksReached(options, grant, renames))];
}

/** The guests of a link that shows a folder also see whatever is moved there. */
async function linksReached(options: FolderOptions, grant: Grant, renames: readonly Rename[]): Promise<Consequence[]> {
  const links = await linksAround(options, grant.clientId, "");
  const shown = new Set(links.flatMap(({ link }) => (link.kind === "view" ? link.folder : [])));
  const reached: Rename[] = [];
  for (const { from, to } of shown.size === 0 ? [] : renames) {
    await options.ticks.acquire();
    const isNew = (folder: string) =>
      (to.startsWith(folder) || (to.endsWith("/") && folder.startsWith(to))) && !from.startsWith(folder);
    // Only a caller who may add files at the destination learns of the link, and never which folder the link shows.
    if (shown.values().some(isNew) && grant.access.reach("add", to, { isPrefix: to.endsWith("/") }) !== "none")
      reached.push({ from, to });
  }
  return reached[0] === undefined ? [] : [consequence("moved-under-link", reached[0].to, reached.length)];
}

export async function folderMoveConsequences(
  options: MoveOptions,
  grant: Grant,
  request: FolderMoveRequest,
): Promise<readonly Consequence[]> {
  return [
    ...(request.mayReplace ? await replacements(options, grant, request) : []),
    ...(await openingsOf(options, grant, [request])),
    ...(await periodsLeft(options, grant, request)),
    ...publicationsLeft(options, grant, request.from),
    ...(await linksEnded(options, grant, request.from)),
  ];
}

async function linksEnded(options: FolderOptions, grant: Grant, from: string): Promise<readonly Consequence[]> {
  const links = await linksUnder(options, grant.clientId, from);
  const ending = links.filter(({ link }) => grant.access.reach("delete", link.folder, { isPrefix: true }) === "all");
  return ending.length === 0 ? [] : [consequence("links-ended", from, ending.length)];
}

/** The files at the destination whose content would be gone for good. */
async function replacements(
  options: FolderOptions,
  grant: Grant,
  { from, to, isAborted }: FolderMoveRequest,
): Promise<readonly Consequence[]> {
  const { catalog } = options.replication;
  const { clientId } = grant;
  if ((await catalog.range({ ...fileRange(clientId, to, undefined), limit: 1 })).length === 0) return [];
  let [count, example] = [0, ""];
  for await (const source of recordsUnder(options, { clientId, isAborted }, from)) {
    const target = readFile(catalog, clientId, (to + source.name.slice(from.length)) as FileName);
    if (target === undefined) continue;
    await grant.pacer?.next();
    if (!isDestroyedBy(options, grant, source, target)) continue;
    count += 1;
    example ||= target.name;
  }
  return count === 0 ? [] : [consequence("files-replaced", to, count, { example })];
}

function isDestroyedBy(options: FolderOptions, grant: Grant, source: FileRecord, target: FileRecord): boolean {
  const { replication, clusterKeys } = options;
  const { trashMs = 0, s3Versions } = rulesOf(replication.catalog, target);
  if (trashMs > 0 || s3Versions === "enabled") return false;
  // The move skips a file that the key may not list or replace, so the consequence must not name that file.
  if (!grant.mayAlso("list", source.name) || !grant.mayAlso("put", target.name)) return false;
  // Replacing a file by the same bytes destroys nothing. But a key that may not read the target must not learn that the
  // bytes are the same, so it is warned in any case.
  const mayCompare = grant.mayAlso("get", target.name);
  return !mayCompare || shownSha256(clusterKeys, source.blob) !== shownSha256(clusterKeys, target.blob);
}

/**
 * The folders whose files would expire sooner, because their rule cannot follow them to the new name. For example,
 * `logs/keep/` is exempt from the 30 days of `logs/`, and the exemption stays behind in a move to `logs/kept/`.
 */
async function periodsLeft(options: MoveOptions, grant: Grant, request: FolderMoveRequest): Promise<Consequence[]> {
  const { catalog } = options.replication;
  const { clientId } = grant;
  const { from, to } = request;
  const shortened = foldersIn(catalog, clientId, bucketOf(from)).filter(({ prefix, rules }) => {
    if (!prefix.startsWith(from) || rules?.removeAfterMs === undefined || !grant.hasRightIn(prefix)) return false;
    const { removeAfterMs } = rulesOf(catalog, { clientId, name: (to + prefix.slice(from.length)) as FileName });
    return (removeAfterMs || Number.POSITIVE_INFINITY) < (rules.removeAfterMs || Number.POSITIVE_INFINITY);
  });
  if (shortened[0] === undefined) return [];
  const { outcome } = await options.rules.move(grant, { ...request, isDryRun: true });
  return outcome === "stayed" ? [consequence("deleted-earlier", shortened[0].prefix, shortened.length, { to })] : [];
}

/** The publications that stay on the old name, and so would show whatever is stored there next. */
function publicationsLeft({ replication: { catalog } }: FolderOptions, grant: Grant, from: string): Consequence[] {
  const left = foldersIn(catalog, grant.clientId, bucketOf(from)).filter((folder) => {
    const report = folder.prefix.startsWith(from) && reportOf(catalog, grant.clientId, folder);
    return report && report.reads.length + report.lists.length > 0 && grant.hasRightIn(folder.prefix);
  });
  return left[0] === undefined ? [] : [consequence("publication-stays", left[0].prefix, left.length)];
}
