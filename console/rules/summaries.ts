/** Puts the node's summary of a folder's periods and replicas into the user's language. */

import { describeFilteredRule, type PlacedRule } from "../../client/display/filtered-rules.ts";
import type { FolderRulesJson, RulesSummary } from "../../client/index.ts";
import { period } from "../format.ts";
import { locale } from "../state/preferences.ts";
import type { SettingKind } from "../state/rules/settings.ts";
import { text } from "../text/text.ts";
import { describeHistory, describeValue, folderName } from "./describe.ts";

interface Described {
  readonly value: string;
  /** What deletes earlier than the folder's period. */
  readonly earlier: readonly string[];
}

/** Without a summary, and for a setting that it lacks, the value is that of the `effective` rules. */
export function describeSetting(
  effective: FolderRulesJson,
  kind: SettingKind,
  summary: RulesSummary | undefined,
): Described {
  const { config, bucket, values } = text.value.rules;
  if (summary !== undefined && kind === "replicas") {
    const { count, remote, backup } = summary.replicas;
    const place = remote === undefined ? backup && values.andBackup(backup) : values.onRemote(count, remote);
    return { value: [values.replicas(count), place].filter(Boolean).join(", "), earlier: [] };
  }
  const ofDays = (days: number) => describeValue({ folder: effective.folder, [kind]: days }, kind);
  if (summary !== undefined && kind === "endUploadsAfterDays") {
    const { age, idle } = summary.uploads;
    const ofIdleDays = (days: number) => bucket.uploads.afterIdle(period(days));
    const limits =
      age.days === 0 ? ofIdleDays(idle.days) : config.summary.bothLimits(period(age.days), period(idle.days));
    return qualified(idle.days === 0 ? ofDays(age.days) : limits, [
      ...shorter(age, ofDays),
      ...shorter(idle, ofIdleDays),
    ]);
  }
  if (summary !== undefined && kind === "keepVersionsDays") {
    const { history } = summary;
    const others = history.filtered.filter((rule) => !isTheAnswer(rule, effective.folder, history));
    const described = {
      value: describeHistory(history),
      earlier: [...others.map(ofRule), ...shorter(history, ofDays)],
    };
    // No rule can shorten a history that is not kept.
    return history.days === 0 ? described : qualified(described.value, described.earlier);
  }
  if (summary === undefined || kind !== "deleteAfterDays")
    return { value: describeValue(effective, kind), earlier: [] };
  const { expiry } = summary;
  return qualified(ofDays(expiry.days), [...expiry.filtered.map(ofRule), ...shorter(expiry, ofDays)]);
}

/** Whether `describeHistory` already says all that the rule does in `folder`. */
export function isTheAnswer(rule: PlacedRule, folder: string, history: RulesSummary["history"]): boolean {
  const { id: _, deletes: __, folder: ruled, keepsNewest, ...conditions } = rule;
  return folder.startsWith(ruled) && keepsNewest === history.keepsNewest && Object.keys(conditions).length === 0;
}

function ofRule(rule: PlacedRule): string {
  return describeFilteredRule(rule, locale.value);
}

function shorter({ shorterIn }: RulesSummary["uploads"]["age"], describe: (days: number) => string): readonly string[] {
  return shorterIn.map(({ folder, days }) => `${folderName(folder)}: ${describe(days)}`);
}

function qualified(value: string, earlier: readonly string[]): Described {
  return { value: earlier.length === 0 ? value : text.value.rules.config.summary.unless(value), earlier };
}
