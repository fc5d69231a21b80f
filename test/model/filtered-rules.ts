/** The reference model's lifecycle rules by tag, size, date and number of versions. */
import { type Ages, type BucketName, bucketOf, dayMs, type Filtered, type Folder, folders } from "./steps.ts";

/** A rule whose date is no longer relative to its step. */
export type DatedRule = Filtered & { readonly date?: number | undefined };

interface Settings {
  readonly rules: Readonly<Record<Folder, Ages>>;
  readonly s3Days: Readonly<Partial<Record<Folder, number | undefined>>>;
  readonly buckets: Readonly<Record<BucketName, { readonly filtered?: readonly DatedRule[] | undefined }>>;
}

export function withDate(rule: Filtered, now: number): DatedRule {
  return { ...rule, date: rule.inDays === undefined ? undefined : Math.ceil(now / dayMs + rule.inDays) * dayMs };
}

/** The rules that reach a path, by their place in the configuration. A subfolder's own period of that kind stops them. */
export function reaching(settings: Settings, path: string, deletes: Filtered["deletes"]): Map<number, DatedRule> {
  const all = path === "" ? [] : (settings.buckets[bucketOf(path)].filtered ?? []);
  const own = (folder: Folder) =>
    deletes === "files" ? settings.rules[folder].deleteAfterDays : settings.s3Days[folder];
  const found = new Map<number, DatedRule>();
  for (const [at, rule] of all.entries()) {
    const inner = folders.filter((folder) => path.startsWith(folder) && folder.length > rule.folder.length);
    if (
      rule.deletes !== deletes ||
      !path.startsWith(rule.folder) ||
      inner.some((each) => typeof own(each) === "number")
    )
      continue;
    const trashes = deletes === "files" ? [] : inner.map((folder) => settings.rules[folder].keepVersionsDays ?? 0);
    found.set(at, { ...rule, days: Math.max(rule.days ?? 0, ...trashes) });
  }
  return found;
}

/** A delete marker has no size, and so meets no condition. */
export function matching(
  settings: Settings,
  deletes: Filtered["deletes"],
  { name, size = Number.NaN, tag }: { name: string; size?: number | undefined; tag?: string | undefined },
): readonly DatedRule[] {
  return [...reaching(settings, name, deletes).values()].filter(
    (rule) =>
      (rule.tag === undefined || rule.tag === tag) &&
      (rule.larger === undefined || size > rule.larger) &&
      (rule.smaller === undefined || size < rule.smaller),
  );
}

/** The rule's days, without its conditions. */
export function agesOf({ folder, deletes, days }: Filtered): Ages & { readonly folder: Folder } {
  return deletes === "files" ? { folder, deleteAfterDays: days } : { folder, keepVersionsDays: days };
}

export function hasFilteredRules(settings: Settings, folder: Folder): boolean {
  return settings.buckets[bucketOf(folder)].filtered?.some((rule) => rule.folder === folder) === true;
}
