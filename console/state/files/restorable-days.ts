/** Computes from the folder rules how long a deletion can be undone, for the delete confirmation dialog. */

import { filteredRulesAround } from "../../../client/display/filtered-rules.ts";
import { ruleFor } from "../../../client/display/folder-rules.ts";
import type { FolderRulesJson } from "../../../client/index.ts";
import type { Entry } from "./entries.ts";

/**
 * Returns the number of days for which all `entries` can be restored after deletion, or undefined if the rules are
 * unknown.
 */
export function restorableDays(
  entries: readonly Pick<Entry, "name">[],
  rules: readonly FolderRulesJson[] | undefined,
): number | undefined {
  if (rules === undefined) return undefined;
  const versioned = rules.filter(({ keepVersionsDays }) => keepVersionsDays !== undefined);
  const daysOf = ({ name }: Pick<Entry, "name">) => {
    // A folder may contain subfolders with a shorter retention.
    const inside = name.endsWith("/") ? versioned.filter(({ folder }) => folder.startsWith(name)) : [];
    const own = ruleFor(rules, name, "keepVersionsDays")?.value ?? 0;
    // A file that is deleted now is the newest of its name, which a rule that counts versions keeps.
    const filtered = filteredRulesAround(rules, name).flatMap(({ deletes, keepsNewest, afterDays = 0 }) =>
      deletes === "versions" && keepsNewest === undefined ? afterDays : [],
    );
    return Math.min(own, ...filtered, ...inside.map(({ keepVersionsDays = 0 }) => keepVersionsDays));
  };
  return entries.length === 0 ? 0 : Math.min(...new Set(entries.map(daysOf)));
}

/** Whether a rule keeps at least some of `entries` after deletion. */
export function keepsSome(entries: readonly Pick<Entry, "name">[], rules: readonly FolderRulesJson[]): boolean {
  const keeps = ({ keepVersionsDays = 0 }: FolderRulesJson) => keepVersionsDays > 0;
  return entries.some(
    ({ name }) =>
      (ruleFor(rules, name, "keepVersionsDays")?.value ?? 0) > 0 ||
      (name.endsWith("/") && rules.some((rule) => rule.folder.startsWith(name) && keeps(rule))),
  );
}
