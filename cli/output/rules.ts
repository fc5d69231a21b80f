/** Formats folder rules as a table, and the effects of changing them as sentences. */

import { describeFilteredRule, filteredRuleLabels, filteredRulesIn } from "../../client/display/filtered-rules.ts";
import type { RuleEffect } from "../../client/display/folder-rules.ts";
import { ageText } from "../../client/display/format.ts";
import { sizeText } from "../../client/display/sizes.ts";
import type { FolderRulesJson } from "../../client/index.ts";
import type { Output } from "./output.ts";
import { plainFilesLines } from "./plain-files.ts";

export const daySeconds = 86_400;
/** Object Lock without a default retention, as `--lock` takes it and the table shows it. */
export const onRequest = "on-request";

interface Column {
  readonly title: string;
  readonly cell: (rules: FolderRulesJson) => string;
  /** The column is left out unless some folder has this rule. */
  readonly onlyWith?: keyof FolderRulesJson;
}

/** One line for each folder. Filtered rules fit no column, and follow below. */
export async function rulesTable(folders: readonly FolderRulesJson[], output: Output): Promise<readonly string[]> {
  const columns = allColumns(output).filter(
    ({ onlyWith }) => onlyWith === undefined || folders.some((rules) => rules[onlyWith] !== undefined),
  );
  const table = await output.table(
    columns.map((column) => column.title),
    folders.map((rules) => columns.map(({ cell }) => cell(rules))),
  );
  const { locale } = output.texts;
  const filtered = filteredRulesIn(folders).map((rule) => `  ${describeFilteredRule(rule, locale)}`);
  const { title, hint } = filteredRuleLabels(locale);
  return filtered.length === 0 ? table : [...table, "", `${title}:`, ...filtered, hint];
}

function allColumns(output: Output): readonly Column[] {
  const { columns, remotes, replicasAfterAge } = output.texts;
  return [
    { title: columns.folder, cell: ({ folder }) => folder || "/" },
    { title: columns.replicas, cell: ({ replicas }) => String(replicas ?? "-") },
    {
      title: columns.later,
      cell: ({ later }) => (later === undefined ? "-" : replicasAfterAge(later.replicas, daysText(later.afterDays))),
    },
    { title: columns.deleted, cell: ({ deleteAfterDays }) => daysText(deleteAfterDays) },
    { title: columns.versions, cell: (rules) => versionsText(rules, output) },
    { title: columns.uploads, cell: ({ endUploadsAfterDays }) => daysText(endUploadsAfterDays) },
    { title: remotes.column, cell: ({ remote }) => remote ?? "-", onlyWith: "remote" },
    { title: columns.encryption, cell: ({ encryption }) => encryption ?? "-", onlyWith: "encryption" },
    { title: columns.lock, cell: ({ lock }) => lockText(lock), onlyWith: "lock" },
  ];
}

function daysText(days: number | undefined): string {
  if (days === undefined) return "-";
  return days === 0 ? "0" : ageText(days * daySeconds);
}

/** The restorable period is either the trash's or the S3 versions'. The node reports the other one if it differs. */
function versionsText({ keepVersionsDays, trashDays, s3VersionsDays }: FolderRulesJson, { texts }: Output): string {
  const restorable = daysText(keepVersionsDays);
  if (trashDays !== undefined) return texts.buckets.besidesTrash(restorable, daysText(trashDays));
  if (s3VersionsDays !== undefined) return texts.buckets.besidesVersions(restorable, daysText(s3VersionsDays));
  return restorable;
}

function lockText(lock: FolderRulesJson["lock"]): string {
  if (lock === undefined) return "-";
  // S3 can set a retention in years, which is not a whole number of days.
  return lock.retention === undefined ? onRequest : `${lock.retention.mode} ${Math.ceil(lock.retention.days)} d`;
}

export function describeEffect(effect: RuleEffect, { texts }: Output): string {
  const size = (bytes: number) => sizeText(bytes, texts.locale);
  switch (effect.type) {
    case "delete-files":
      return texts.wouldDelete(effect.count, size(effect.bytes));
    case "delete-versions":
      return texts.wouldDeleteVersions(effect.count, size(effect.bytes));
    case "shorten-versions":
      return texts.wouldShortenVersions(effect.count);
    case "abort-uploads":
      return texts.wouldAbortUploads(effect.count);
    case "earlier-expiry":
      return texts.wouldExpireEarlier;
    case "recount":
      return texts.wouldChangeReplicas(effect.count, size(effect.bytesToCopy), size(effect.bytesToFree));
    case "stay-plain":
      return plainFilesLines(effect, texts).join("; ");
    case "keep-count":
      return texts.wouldKeepCount(effect.count);
    case "upload":
      return texts.remotes.wouldUpload(effect.count, size(effect.bytes));
    case "return":
      return texts.remotes.wouldReturn(effect.count, size(effect.bytes));
    case "only-on-remote":
      return texts.remotes.wouldBeCold(effect.count, size(effect.bytes));
    case "cold-rule":
      return texts.remotes.coldRule(effect.remote);
  }
}
