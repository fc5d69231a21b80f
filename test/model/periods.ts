/** The reference model's periods: how long noncurrent entries are kept, and what a change of settings does to that. */
import { type DatedRule, matching, reaching } from "./filtered-rules.ts";
import { type Ages, type BucketName, bucketOf, dayMs, type Folder, folders, type Rules, type Step } from "./steps.ts";

export const foreverDays = 36_500;
export const ageKinds = ["deleteAfterDays", "keepVersionsDays", "endUploadsAfterDays"] as const;

/** The settings that give periods. */
export interface Settings {
  /** The folders' own rules. Their `keepVersionsDays` is the period of the trash. */
  readonly rules: Readonly<Record<Folder, Rules>>;
  /** The folders' own periods for S3 versions. */
  readonly s3Days: Readonly<Partial<Record<Folder, number | undefined>>>;
  /** What lifecycle configurations have put in force over them. */
  readonly lifecycle: Readonly<Partial<Record<Folder, Ages>>>;
  readonly buckets: Readonly<
    Record<
      BucketName,
      { readonly status?: string; readonly versioned?: boolean; readonly filtered?: readonly DatedRule[] | undefined }
    >
  >;
}

/** What decides how long an entry is kept. */
export interface Aging {
  readonly name: string;
  readonly s3: "id" | "null" | undefined;
  readonly isOfS3?: boolean;
  /** Filtered rules apply only to real entries, which have a kind. */
  readonly kind?: string;
  /** The periods that folders had when a step shortened them without naming them. */
  kept?: readonly { readonly folder: Folder; readonly days: number; readonly isS3: boolean }[] | undefined;
}

const around = (path: string) => folders.filter((folder) => path.startsWith(folder));
export const isEnabled = ({ buckets }: Settings, folder: Folder): boolean =>
  folder !== "" && buckets[bucketOf(folder)].status === "Enabled";
const isS3 = ({ s3, isOfS3 }: Aging) => s3 !== undefined || isOfS3 === true;

/** The rule that is in force for the folder itself. */
export function ruleOf<K extends keyof Rules>(
  { rules, lifecycle }: Settings,
  folder: Folder,
  kind: K,
): NonNullable<Rules[K]> | undefined {
  const actions: Rules | undefined = lifecycle[folder];
  return actions?.[kind] ?? rules[folder][kind] ?? undefined;
}

/** The innermost folder around the path that has a rule of this kind in force. */
function ruledBy(settings: Settings, path: string, kind: keyof Rules): Folder {
  return around(path).findLast((folder) => ruleOf(settings, folder, kind) !== undefined) ?? "";
}

export function ruleFor<K extends keyof Rules>(
  settings: Settings,
  path: string,
  kind: K,
): NonNullable<Rules[K]> | undefined {
  return ruleOf(settings, ruledBy(settings, path, kind), kind);
}

/** What a lifecycle configuration puts in force. As at Amazon, the shortest time of all matching rules applies. */
export function actionsOf(rules: NonNullable<Step<"lifecycle">["rules"]>, folder: Folder): Ages {
  const matching = rules.filter((rule) => folder.startsWith(rule.folder));
  const kinds = ageKinds.filter((kind) => rules.some((rule) => rule.folder === folder && kind in rule));
  return Object.fromEntries(kinds.map((kind) => [kind, Math.min(...matching.map((rule) => rule[kind] ?? Infinity))]));
}

/** The period for S3 versions that is in force for the folder itself. */
export function s3DaysOf({ lifecycle, s3Days }: Settings, folder: Folder): number | undefined {
  return lifecycle[folder]?.keepVersionsDays ?? s3Days[folder];
}

/** The period that the folder gives its S3 versions: its own, or its trash's if that is the longer one. */
export function versionDays(settings: Settings, folder: Folder): number | undefined {
  if (folder === "" || settings.buckets[bucketOf(folder)].versioned !== true) return undefined;
  const { folder: ruled, days } = periodOf(settings, folder, true);
  return ruled === folder || days === settings.rules[folder].keepVersionsDays ? days : undefined;
}

/** The folder's `keepVersionsDays` in the HTTP API: the period that it gives a file that is deleted now. */
export function restorableDays(settings: Settings, folder: Folder): number | undefined {
  if (isEnabled(settings, folder)) return versionDays(settings, folder);
  const lengthened = settings.s3Days[folder] === undefined ? settings.lifecycle[folder]?.keepVersionsDays : undefined;
  return settings.rules[folder].keepVersionsDays ?? lengthened ?? undefined;
}

/** The period that the settings give S3's versions or the undo history under a path, and the folder that sets it. */
function periodOf(settings: Settings, path: string, isOfS3: boolean): { folder: Folder; days: number } {
  if (isOfS3 && settings.buckets[bucketOf(path)].versioned === true) {
    // Rules above a bucket do not apply to its versions.
    const folder =
      around(path).findLast((each) => s3DaysOf(settings, each) !== undefined) ?? (`${bucketOf(path)}/` as const);
    // A folder further inside inherits no period that is shorter than its trash's.
    const inner = around(path).filter((each) => each.length > folder.length);
    const trashes = inner.map((each) => settings.rules[each].keepVersionsDays ?? 0);
    return { folder, days: Math.max(s3DaysOf(settings, folder) ?? foreverDays, ...trashes) };
  }
  // A lifecycle configuration can only lengthen the undo history, in a folder that has no period of its own.
  const folder = ruledBy({ ...settings, lifecycle: {} }, path, "keepVersionsDays");
  const inside = around(path).filter(
    (each) => each.startsWith(folder) && (settings.rules[each].keepVersionsDays ?? settings.s3Days[each]) === undefined,
  );
  const lengthened = inside.map((each) => settings.lifecycle[each]?.keepVersionsDays ?? 0);
  return { folder, days: Math.max(settings.rules[folder].keepVersionsDays ?? 0, ...lengthened) };
}

/**
 * How long a noncurrent entry is kept that has so many newer noncurrent ones. A period that it kept counts unless a
 * folder further inside sets one.
 */
export function keepMs(settings: Settings, entry: Aging, newer = 0): number {
  const { folder, days } = periodOf(settings, entry.name, isS3(entry));
  const kept = (entry.kept ?? []).filter((each) => each.isS3 === isS3(entry) && each.folder.startsWith(folder));
  const filtered = entry.kind !== undefined && entry.s3 !== undefined ? matching(settings, "versions", entry) : [];
  const shorter = filtered.filter(({ keeps = 0 }) => keeps <= newer).map((rule) => Number(rule.days));
  return dayMs * Math.max(Math.min(days, ...shorter), ...kept.map((each) => each.days));
}

/** The longest period that the folder's S3 versions lose to a filtered rule which the step has not named. */
function daysLostToFilters(step: Step, before: Settings, after: Settings, folder: Folder): number {
  if (step.operation === "lifecycle" || before.buckets[bucketOf(folder)].versioned !== true) return 0;
  const old = reaching(before, folder, "versions");
  const lost = [...reaching(after, folder, "versions")].map(([at, { days }]) => {
    const oldDays = Math.min(old.get(at)?.days ?? Infinity, periodOf(before, folder, true).days);
    return Number(days) < oldDays ? oldDays : 0;
  });
  return Math.max(0, ...lost);
}

/** Whether the step itself gives the folder a period of this kind. */
function sets(step: Step, folder: Folder, kind: keyof Ages): boolean {
  if (step.operation === "lifecycle") return kind in actionsOf(step.rules ?? [], folder);
  return step.operation === "rule" && step.folder === folder && typeof step.rules[kind] === "number";
}

/** Why the step, which has changed the settings from `before` to `after`, must be refused. */
export function refusalOfPeriods(step: Step, before: Settings, after: Settings): string | undefined {
  const isAccepted =
    ["deleteBucket", "davDeleteFolder", "rename", "davMoveFolder"].includes(step.operation) ||
    (step.operation === "rule" && step.accept === true);
  for (const folder of folders) {
    for (const kind of ["deleteAfterDays", "endUploadsAfterDays"] as const) {
      const age = (settings: Settings) => ruleFor(settings, folder, kind) || Infinity;
      if (age(after) < age(before) && !isAccepted && !sets(step, ruledBy(after, folder, kind), kind))
        return "earlier expiry";
    }
    const isExposed = reaching(after, folder, "files").size > reaching(before, folder, "files").size;
    if (isExposed && !isAccepted && step.operation !== "lifecycle") return "earlier expiry";
    if (isEnabled(after, folder) && periodOf(after, folder, true).days === 0) return "versioning without versions";
  }
  return undefined;
}

/** Lets the noncurrent entries keep the periods that the step has shortened without naming them. */
export function keepPeriods(step: Step, before: Settings, after: Settings, noncurrent: readonly Aging[]): void {
  for (const entry of noncurrent) {
    const names = (folder: Folder, isOfS3: boolean) =>
      sets(step, folder, "keepVersionsDays") &&
      (step.operation === "rule" ? isOfS3 === isEnabled(after, folder) : isOfS3);
    const kept = (entry.kept ?? []).filter((each) => !names(each.folder, each.isS3));
    const isOfS3 = isS3(entry);
    let outerDays = 0;
    for (const folder of around(entry.name).filter((each) => each !== "" || !isOfS3)) {
      const [old, next] = [periodOf(before, folder, isOfS3), periodOf(after, folder, isOfS3)];
      const isInherited = old.folder !== folder && next.folder !== folder && old.days === outerDays;
      if (!isInherited && next.days < old.days && !names(next.folder, isOfS3))
        kept.push({ folder, days: old.days, isS3: isOfS3 });
      const lostDays = isOfS3 ? daysLostToFilters(step, before, after, folder) : 0;
      if (lostDays > 0 && !names(next.folder, isOfS3)) kept.push({ folder, days: lostDays, isS3: true });
      // A period that the folder gets unasked must not cut off those that the entry has kept further out.
      if (old.folder !== folder && next.folder === folder && !names(folder, isOfS3))
        for (const each of entry.kept ?? [])
          if (each.folder.startsWith(old.folder) && folder.startsWith(each.folder) && each.isS3 === isOfS3)
            kept.push({ ...each, folder });
      outerDays = old.days;
    }
    entry.kept = kept.length === 0 ? undefined : kept;
  }
}
