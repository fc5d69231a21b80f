/** Warns of what changes for a file that gets another name: who can read it, and when a rule deletes it. */

import { bucketMoveWarnings } from "../../client/display/bucket-move.ts";
import { describeFilteredRule, filteredRuleLabels, filteredRulesIn } from "../../client/display/filtered-rules.ts";
import { ruleFor } from "../../client/display/folder-rules.ts";
import { becomesListed, publicChangeOf } from "../../client/display/public-parts.ts";
import type { FolderRulesJson, PublicFolderJson } from "../../client/index.ts";
import { readMovedBucket, readRightHolders } from "../../client/operations/bucket-move.ts";
import { publicationsAround, rulesAround } from "../../client/operations/lists.ts";
import type { Session } from "../session.ts";
import { isForbidden } from "./resolve-name.ts";

/** Those that reach `names`. */
export function readPublications(session: Session, names: readonly string[]): Promise<readonly PublicFolderJson[]> {
  return unlessHidden(publicationsAround(session.client(), names, { signal: session.signal }));
}

/** Those that reach `names`. */
export function readRules(session: Session, names: readonly string[]): Promise<readonly FolderRulesJson[]> {
  const overview = rulesAround(session.client(), names, { signal: session.signal });
  return unlessHidden(overview.then(({ folders }) => folders));
}

/** A restricted key may not see every kind of setting. */
export async function unlessHidden<Setting>(settings: Promise<readonly Setting[]>): Promise<readonly Setting[]> {
  try {
    return await settings;
  } catch (error) {
    if (isForbidden(error)) return [];
    throw error;
  }
}

/** If `from` is a bucket, names what stays with its name. It asks nothing, because scripts move buckets too. */
export async function warnOfBucketMove(session: Session, from: string, to: string): Promise<void> {
  const { output, signal } = session;
  const bucket = await readMovedBucket(session.client(), from, { signal });
  if (bucket === undefined) return;
  const holders = await readRightHolders(session.client(), { signal });
  for (const { message, ...fields } of bucketMoveWarnings(bucket, to, holders, output.texts.locale))
    output.warning({ ...fields, to }, message);
}

export function warnOfPublicChange(
  { output }: Session,
  folders: readonly PublicFolderJson[],
  name: string,
  to: string,
): void {
  // The marker of a folder has no content to read.
  const change = name.endsWith("/") ? undefined : publicChangeOf(folders, name, to);
  const isListed = change !== "becomesPublic" && becomesListed(folders, name, to);
  for (const warning of [change, isListed ? ("becomesListed" as const) : undefined])
    if (warning !== undefined) output.warning({ warning, name, to }, output.texts.publicChanges[warning](to));
}

/** Returns a function that warns, once for each rule, if a file is deleted earlier at its new name than at its old one. */
export function earlierDeletionWarner(
  { output }: Session,
  rules: readonly FolderRulesJson[],
): (name: string, to: string) => void {
  const named = new Set<string>();
  const unmentioned = new Set(filteredRulesIn(rules).filter(({ deletes }) => deletes === "files"));
  return (name, to) => {
    const [before, after] = [name, to].map((each) => ruleFor(rules, each, "deleteAfterDays"));
    for (const rule of unmentioned) {
      // A subfolder's own period keeps the rule out. The node does not say which periods are a folder's own.
      const [wasInner, isInner] = [before, after].map((period) => (period?.folder.length ?? 0) > rule.folder.length);
      const leavesPeriod = wasInner && !(isInner && after?.value === before?.value);
      const isNew = !name.startsWith(rule.folder) || leavesPeriod;
      if (!to.startsWith(rule.folder) || !isNew) continue;
      unmentioned.delete(rule);
      const { locale } = output.texts;
      const message = filteredRuleLabels(locale).atDestination(describeFilteredRule(rule, locale));
      output.warning({ warning: "filteredRule", folder: rule.folder, id: rule.id }, message);
    }
    if (!after?.value || after.value >= (before?.value || Number.POSITIVE_INFINITY) || named.has(after.folder)) return;
    const { folder, value: days } = after;
    named.add(folder);
    output.warning({ warning: "deletedEarlier", folder, days }, output.texts.deletedEarlier(folder || "/", days));
  };
}
