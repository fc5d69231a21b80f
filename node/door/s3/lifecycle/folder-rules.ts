/**
 * S3's lifecycle configuration of a bucket and the rules of its folders are the same rules, but S3 combines them in another way:
 *
 *   S3         all rules for a file hold, and the first that is due acts
 *   deposito   of each kind, the rule of the longest folder decides
 *
 * So each folder for which S3 has a rule of a kind gets the shortest time of all such rules that hold for it. Some rules of folders S3
 * cannot say, such as a longer time inside a shorter one: it neither tells nor changes them.
 */
import { isDeepStrictEqual } from "node:util";
import { changedRules, type FolderRules, forEverMs, type RulesChange } from "../../../catalog/rules.ts";
import { S3Error } from "../errors.ts";
import { type Kinds, kinds, only, shortest, walkFolders } from "./combine.ts";
import { configurationOf, type LifecycleConfiguration, type ToldRule, textOfConfiguration } from "./configuration.ts";

export const dayMs = 86_400_000;

/** The rules of all folders, once the bucket whose files' names begin with `bucket` has this configuration; undefined: none. */
export function withConfiguration(
  all: readonly FolderRules[],
  bucket: string,
  configuration: LifecycleConfiguration | undefined,
): readonly FolderRules[] {
  const former = asked(configurationOf(all, bucket));
  const next = asked(configuration);
  const removals = sayable(all, bucket).map(({ folder, keepFormerMs, ...said }) => {
    // For how long former versions are kept stays where S3 did not say it.
    const isOwn = keepFormerMs !== undefined && former.get(folder)?.keepFormerMs === keepFormerMs;
    const kept = isOwn ? usualKeep(all, bucket, folder) : undefined;
    return [folder, { ...removing(said), keepFormerMs: kept }] as const;
  });
  const markers = markerChanges(all, bucket, configuration);
  const rules = withoutOthers(withChanges(all, [...removals, ...next, ...markers]), bucket, next);
  // Without one, what others have said of former versions would look like S3's.
  const isNeeded = configuration !== undefined || sayable(rules, bucket).length > 0;
  const lifecycle = isNeeded ? textOfConfiguration(configuration ?? { rules: [] }) : null;
  return changedRules(rules, bucket, { lifecycle });
}

/** Only a lifecycle makes rules for expired delete markers, so it replaces them all. */
function markerChanges(
  all: readonly FolderRules[],
  bucket: string,
  configuration: LifecycleConfiguration | undefined,
): readonly (readonly [folder: string, change: RulesChange])[] {
  const before = all.filter(({ folder, expiresLoneMarkers }) => expiresLoneMarkers && folder.startsWith(bucket));
  const after = (configuration?.rules ?? []).flatMap(({ asks, told }) =>
    String(told.Expiration?.ExpiredObjectDeleteMarker).trim() === "true" ? (asks ?? []) : [],
  );
  return [
    ...before.map(({ folder }) => [folder, { expiresLoneMarkers: null }] as const),
    ...after.map(({ folder }) => [folder, { expiresLoneMarkers: true }] as const),
  ];
}

/** `changedRules` for many folders, with one sort for all of them. */
function withChanges(
  all: readonly FolderRules[],
  changes: readonly (readonly [folder: string, change: RulesChange])[],
): readonly FolderRules[] {
  const byFolder = new Map<string, readonly FolderRules[]>(all.map((each) => [each.folder, [each]]));
  for (const [folder, change] of changes)
    byFolder.set(folder, changedRules(byFolder.get(folder) ?? [], folder, change));
  return [...byFolder]
    .map(([folder, rules]) => ({ bytes: Buffer.from(folder), rules }))
    .sort((one, other) => Buffer.compare(one.bytes, other.bytes))
    .flatMap(({ rules }) => rules);
}

/** Without exceptions to rules that are gone: S3 would tell them now, and nobody has put them. */
function withoutOthers(
  rules: readonly FolderRules[],
  bucket: string,
  next: ReadonlyMap<string, Kinds>,
): readonly FolderRules[] {
  const removals: (readonly [string, RulesChange])[] = [];
  walkFolders(inWholeDays(rules, bucket), (folder, combined, [own = { folder }]) => {
    const isOther = (kind: keyof Kinds) =>
      kind !== "keepFormerMs" && next.get(folder)?.[kind] === undefined && isDeepStrictEqual(combined[kind], own[kind]);
    removals.push([folder, removing(only(own, isOther))]);
    return [only(own, (kind) => !isOther(kind))];
  });
  return withChanges(rules, removals);
}

function removing(rules: Kinds): RulesChange {
  return Object.fromEntries(Object.keys(rules).map((kind) => [kind, null]));
}

/** The rules of a bucket as S3 tells them: as they were put, but for those that were changed in another way since. */
export function toldRules(all: readonly FolderRules[], bucket: string): readonly ToldRule[] {
  const configuration = configurationOf(all, bucket);
  const standing = new Map(sayable(all, bucket).map((each) => [each.folder, each]));
  const isAsSaid = (said: Kinds, folder: string) =>
    kinds.every((kind) => {
      const wanted = said[kind];
      const isOthers = kind === "keepFormerMs" && configuration !== undefined && wanted === undefined;
      return isOthers || isDeepStrictEqual(standing.get(folder)?.[kind], wanted);
    });
  const changed = new Set<string>();
  const stored = configuration?.rules ?? [];
  const folders = [...standing.keys()].map((folder) => ({ folder }));
  walkFolders([...stored.flatMap(({ asks }) => asks ?? []), ...folders], (folder, combined, own) => {
    if (isAsSaid(combined, folder)) return own;
    changed.add(folder);
    // A rule that is left out does not shorten the times of those inside it.
    return [];
  });
  const put = stored.filter(({ asks }) => asks === undefined || !changed.has(asks.folder));
  const others = [...standing.values()].filter(({ folder }) => changed.has(folder));
  return [...put.map(({ told }) => told), ...others.map((rules) => ruleFor(rules, bucket))];
}

/** What a configuration asks for, by folder. @throws {S3Error} `NotImplemented`: some objects would change their class twice */
function asked(configuration: LifecycleConfiguration | undefined): ReadonlyMap<string, Kinds> {
  const rules = configuration?.rules.flatMap(({ asks }) => asks ?? []) ?? [];
  const combined = shortest(rules);
  const torn = rules.find(({ later, folder }) => later !== undefined && combined.get(folder)?.later === undefined);
  if (torn === undefined) return combined;
  throw new S3Error("NotImplemented", `objects can have one Transition, and there are several for ${torn.folder}`);
}

/** The rules of a bucket's folders, as far as S3 can say them. */
function sayable(all: readonly FolderRules[], bucket: string): readonly (Kinds & Pick<FolderRules, "folder">)[] {
  const inside = inWholeDays(all, bucket);
  const meant = shortest(inside);
  return inside
    .map(({ folder, ...its }) => {
      return { folder, ...only(its, (kind) => isDeepStrictEqual(meant.get(folder)?.[kind], its[kind])) };
    })
    .filter((each) => Object.keys(each).length > 1);
}

/** The rules of a bucket's folders, without the times that a lifecycle cannot express. */
function inWholeDays(all: readonly FolderRules[], bucket: string): readonly (Kinds & Pick<FolderRules, "folder">)[] {
  const said = asked(configurationOf(all, bucket));
  return all
    .filter(({ folder }) => folder.startsWith(bucket))
    .map(({ folder, ...its }) => ({ folder, ...only(its, (kind) => isSayable(its[kind], said.get(folder)?.[kind])) }));
}

/** S3 counts whole days, from 1 on where something ends. The longest time means "for ever", unless S3 has `said` it. */
function isSayable(value: Kinds[keyof Kinds], said: Kinds[keyof Kinds]): boolean {
  if (typeof value === "object") return value.afterMs % dayMs === 0;
  return value !== undefined && value > 0 && value % dayMs === 0 && (value < forEverMs || value === said);
}

/** For how long former versions are kept where S3 does not say it any more: for ever, where it has switched them on. */
function usualKeep(all: readonly FolderRules[], bucket: string, folder: string): number | null {
  const hasVersions = folder === bucket && all.some((each) => each.folder === bucket && each.s3Versions !== undefined);
  return hasVersions ? forEverMs : null;
}

function ruleFor(
  { folder, removeAfterMs, later, keepFormerMs, endUploadsMs }: Kinds & Pick<FolderRules, "folder">,
  bucket: string,
): ToldRule {
  const days = (ms: number | undefined, name: string) => (ms === undefined ? undefined : { [name]: ms / dayMs });
  return {
    ID: folder.slice(-longestId),
    Filter: { Prefix: folder.slice(bucket.length) },
    Status: "Enabled",
    Expiration: days(removeAfterMs, "Days"),
    Transition: later && { Days: later.afterMs / dayMs, StorageClass: `REPLICAS_${later.replicas}` },
    NoncurrentVersionExpiration: days(keepFormerMs, "NoncurrentDays"),
    AbortIncompleteMultipartUpload: days(endUploadsMs, "DaysAfterInitiation"),
  };
}
export const longestId = 255;
