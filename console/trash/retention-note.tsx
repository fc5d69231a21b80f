/** Says for how long a folder keeps deleted and replaced files. If it keeps none, it leads to the setting. */

import { useState } from "preact/hooks";
import { describeFilteredRule, filteredRulesAround } from "../../client/display/filtered-rules.ts";
import { ruleFor } from "../../client/display/folder-rules.ts";
import type { FolderRulesJson, RulesSummary } from "../../client/index.ts";
import { rulesAround } from "../../client/operations/lists.ts";
import { useQuery } from "../components/async-hooks.ts";
import { period } from "../format.ts";
import { describeHistory } from "../rules/describe.ts";
import { SettingsDialog } from "../rules/settings-dialog.tsx";
import { isTheAnswer } from "../rules/summaries.ts";
import { may } from "../state/access/own-key.ts";
import { restorableDays } from "../state/files/restorable-days.ts";
import { locale } from "../state/preferences.ts";
import { readSummary } from "../state/rules/folder-details.ts";
import { maxDays } from "../state/rules/settings.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";

interface RetentionNoteProps {
  readonly folder: string;
  /** Called after the settings were open, because they decide what the page shows. */
  readonly onChange: () => void;
}

export function RetentionNote({ folder, onChange }: RetentionNoteProps) {
  const [isOpen, setOpen] = useState(false);
  const { data } = useQuery(`${isOpen}`, (signal) => readRetention(folder, signal));
  const { retention: strings } = text.value.versions;
  if (data === undefined) return null;
  const { rules, history, leastDays = 0 } = data;
  const isUnknown = data.leastDays === undefined;
  const days = ruleFor(rules, folder, "keepVersionsDays")?.value ?? 0;
  const inside = rules.filter((each) => each.folder.startsWith(folder) && each.keepVersionsDays !== undefined);
  const hasExceptions = inside.some(({ keepVersionsDays }) => keepVersionsDays !== days);
  const isOff = days === 0 && !hasExceptions;
  const isPeriod = history === undefined || (history.keepsNewest === undefined && days < maxDays);
  const others = filteredRulesAround(rules, folder).filter((rule) => isPeriod || !isTheAnswer(rule, folder, history));
  // Such a rule can delete a version before its period ends.
  const mayEndSooner = others.some(({ deletes }) => deletes === "versions");
  const allKeep = mayEndSooner ? strings.varies : strings.all(period(leastDays));
  const summary =
    days > 0
      ? strings[mayEndSooner ? "keptUpTo" : "kept"](period(days))
      : isOff
        ? strings.none
        : leastDays > 0
          ? allKeep
          : strings[isUnknown ? "varies" : "some"];
  const expiryDays = ruleFor(rules, folder, "deleteAfterDays")?.value ?? 0;
  const close = () => {
    setOpen(false);
    onChange();
  };
  return (
    <div class={isOff ? "history-note warning" : "history-note"}>
      <p>
        {isPeriod ? summary : strings.answer(describeHistory(history))}{" "}
        {days > 0 && hasExceptions && strings.exceptions} {expiryDays > 0 && strings.expiry(period(expiryDays))}
        {others.map((rule) => ` ${describeFilteredRule(rule, locale.value)}.`)}
      </p>
      {may("configure", folder) && (
        <button type="button" class={isOff ? "button" : "button quiet"} onClick={() => setOpen(true)}>
          {isOff || (days === 0 && data.leastDays === 0) ? strings.enable : strings.change}
        </button>
      )}
      {isOpen && <SettingsDialog folder={folder} initial="keepVersionsDays" onClose={close} />}
    </div>
  );
}

interface Retention {
  readonly rules: readonly FolderRulesJson[];
  readonly history: RulesSummary["history"] | undefined;
  /** The shortest period of the folder's present entries. Undefined if there are too many to tell. */
  readonly leastDays: number | undefined;
}

async function readRetention(folder: string, signal: AbortSignal): Promise<Retention | undefined> {
  const api = client.peek();
  if (api === undefined) return undefined;
  const { folders: rules } = await rulesAround(api, [folder], { signal });
  // Without versioning, the period says all.
  const history = ruleFor(rules, folder, "versioned") && (await readSummary(folder, signal))?.history;
  if (!may("list", folder)) return { rules, history, leastDays: 0 };
  const { records, prefixes, next } = await api.page({ prefix: folder, delimiter: "/", limit: 1000, signal });
  const entries = [...records.filter(({ name }) => name !== folder), ...prefixes.map((name) => ({ name }))];
  return { rules, history, leastDays: next === null ? (restorableDays(entries, rules) ?? 0) : undefined };
}
