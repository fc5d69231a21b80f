/** Lists the S3 lifecycle rules that delete in a folder by tag, size, date or number of versions. */

import { describeFilteredRule, filteredRuleLabels, filteredRulesAround } from "../../client/display/filtered-rules.ts";
import type { FolderRulesJson } from "../../client/index.ts";
import { locale } from "../state/preferences.ts";

interface FilteredRulesProps {
  readonly folders: readonly FolderRulesJson[];
  readonly folder: string;
}

export function FilteredRules({ folders, folder }: FilteredRulesProps) {
  const lines = filteredRulesAround(folders, folder).map((rule) => describeFilteredRule(rule, locale.value));
  const { title, hint } = filteredRuleLabels(locale.value);
  if (lines.length === 0) return null;
  return (
    <section class="filtered-rules" aria-label={title}>
      <p>
        <strong>{title}</strong>
      </p>
      <ul>
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
      <p class="dim">{hint}</p>
    </section>
  );
}
