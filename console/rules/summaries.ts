/** Puts the node's summary of a folder's periods into the user's language. */

import { describeFilteredRule } from "../../client/display/filtered-rules.ts";
import type { FolderRulesJson, RulesSummary } from "../../client/index.ts";
import { period } from "../format.ts";
import { locale } from "../state/preferences.ts";
import type { SettingKind } from "../state/rules/settings.ts";
import { text } from "../text/text.ts";
import { describeValue, folderName } from "./describe.ts";

interface Described {
  readonly value: string;
  /** What deletes earlier than the folder's period. */
  readonly earlier: readonly string[];
}

/** Without a summary, and for a setting that is no period, the value is that of the `effective` rules. */
export function describeSetting(
  effective: FolderRulesJson,
  kind: SettingKind,
  summary: RulesSummary | undefined,
): Described {
  const { config, bucket } = text.value.rules;
  const ofDays = (days: number) => describeValue({ folder: effective.folder, [kind]: days }, kind);
  if (summary !== undefined && kind === "endUploadsAfterDays") {
    const { age, idle } = summary.uploads;
    const ofIdleDays = (days: number) => bucket.idleUploads.after(period(days));
    const limits =
      age.days === 0 ? ofIdleDays(idle.days) : config.summary.bothLimits(period(age.days), period(idle.days));
    return qualified(idle.days === 0 ? ofDays(age.days) : limits, [
      ...shorter(age, ofDays),
      ...shorter(idle, ofIdleDays),
    ]);
  }
  const part =
    kind === "keepVersionsDays" ? summary?.history : kind === "deleteAfterDays" ? summary?.expiry : undefined;
  if (part === undefined) return { value: describeValue(effective, kind), earlier: [] };
  const filtered = part.filtered.map((rule) => describeFilteredRule(rule, locale.value));
  const value = ofDays(part.days);
  const earlier = [...filtered, ...shorter(part, ofDays)];
  // No rule can shorten a history that is not kept.
  return kind === "keepVersionsDays" && part.days === 0 ? { value, earlier } : qualified(value, earlier);
}

function shorter({ shorterIn }: RulesSummary["uploads"]["age"], describe: (days: number) => string): readonly string[] {
  return shorterIn.map(({ folder, days }) => `${folderName(folder)}: ${describe(days)}`);
}

function qualified(value: string, earlier: readonly string[]): Described {
  return { value: earlier.length === 0 ? value : text.value.rules.config.summary.unless(value), earlier };
}
