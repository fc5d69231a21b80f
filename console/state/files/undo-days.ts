import type { FolderRulesJson } from "../../../client/index.ts";
import type { Entry } from "./entries.ts";

/** For how many days all of it can be had back after it was deleted; undefined where the rules are not known. */
export function undoDays(
  entries: readonly Pick<Entry, "name">[],
  rules: readonly FolderRulesJson[] | undefined,
): number | undefined {
  if (rules === undefined) return undefined;
  const versioned = rules.filter(({ keepVersionsDays }) => keepVersionsDays !== undefined);
  const daysOf = ({ name }: Pick<Entry, "name">) => {
    // The longest folder decides for a file; a folder may have others in it that keep less.
    const ancestors = versioned.filter(({ folder }) => name.startsWith(folder));
    const nearest = ancestors.toSorted((one, other) => other.folder.length - one.folder.length).slice(0, 1);
    const inside = name.endsWith("/") ? versioned.filter(({ folder }) => folder.startsWith(name)) : [];
    const days = [...nearest, ...inside].map(({ keepVersionsDays = 0 }) => keepVersionsDays);
    return nearest.length === 0 ? 0 : Math.min(...days);
  };
  return entries.length === 0 ? 0 : Math.min(...new Set(entries.map(daysOf)));
}
