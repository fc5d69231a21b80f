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
import { type FolderRules, foreverMs, patchRules, type RulesChange } from "../../../catalog/tables/rules.ts";
import { S3Error } from "../errors.ts";
import { combineRules, type LifecycleActions, pickKinds, ruleKinds, walkFolders } from "./combine-rules.ts";
import {
  findConfiguration,
  type LifecycleConfiguration,
  type S3Rule,
  serializeConfiguration,
} from "./configuration.ts";

export const dayMs = 86_400_000;

/** The rules of all folders, once the bucket whose files' names begin with `bucket` has this configuration; undefined: none. */
export function withConfiguration(
  allRules: readonly FolderRules[],
  bucket: string,
  configuration: LifecycleConfiguration | undefined,
): readonly FolderRules[] {
  const previous = requestedActions(findConfiguration(allRules, bucket));
  const next = requestedActions(configuration);
  const removals = expressibleRules(allRules, bucket).map(({ folder, keepFormerMs, ...actions }) => {
    // For how long former versions are kept stays where S3 did not say it.
    const isOwn = keepFormerMs !== undefined && previous.get(folder)?.keepFormerMs === keepFormerMs;
    const kept = isOwn ? defaultNoncurrentMs(allRules, bucket, folder) : undefined;
    return [folder, { ...removalChange(actions), keepFormerMs: kept }] as const;
  });
  const markers = markerChanges(allRules, bucket, configuration);
  const rules = dropOrphanedExceptions(withChanges(allRules, [...removals, ...next, ...markers]), bucket, next);
  // Without one, what others have said of former versions would look like S3's.
  const isNeeded = configuration !== undefined || expressibleRules(rules, bucket).length > 0;
  const lifecycle = isNeeded ? serializeConfiguration(configuration ?? { rules: [] }) : null;
  return patchRules(rules, bucket, { lifecycle });
}

/** Only a lifecycle makes rules for expired delete markers, so it replaces them all. */
function markerChanges(
  allRules: readonly FolderRules[],
  bucket: string,
  configuration: LifecycleConfiguration | undefined,
): readonly (readonly [folder: string, change: RulesChange])[] {
  const before = allRules.filter(({ folder, expiresLoneMarkers }) => expiresLoneMarkers && folder.startsWith(bucket));
  const after = (configuration?.rules ?? []).flatMap(({ asks, told }) =>
    String(told.Expiration?.ExpiredObjectDeleteMarker).trim() === "true" ? (asks ?? []) : [],
  );
  return [
    ...before.map(({ folder }) => [folder, { expiresLoneMarkers: null }] as const),
    ...after.map(({ folder }) => [folder, { expiresLoneMarkers: true }] as const),
  ];
}

/** `patchRules` for many folders, with one sort for all of them. */
function withChanges(
  allRules: readonly FolderRules[],
  changes: readonly (readonly [folder: string, change: RulesChange])[],
): readonly FolderRules[] {
  const byFolder = new Map<string, readonly FolderRules[]>(allRules.map((entry) => [entry.folder, [entry]]));
  for (const [folder, change] of changes) byFolder.set(folder, patchRules(byFolder.get(folder) ?? [], folder, change));
  return [...byFolder]
    .map(([folder, rules]) => ({ bytes: Buffer.from(folder), rules }))
    .sort((one, other) => Buffer.compare(one.bytes, other.bytes))
    .flatMap(({ rules }) => rules);
}

/** Without exceptions to rules that are gone: S3 would tell them now, and nobody has put them. */
function dropOrphanedExceptions(
  rules: readonly FolderRules[],
  bucket: string,
  next: ReadonlyMap<string, LifecycleActions>,
): readonly FolderRules[] {
  const removals: (readonly [string, RulesChange])[] = [];
  walkFolders(inWholeDays(rules, bucket), (folder, combined, [own = { folder }]) => {
    const isOrphaned = (kind: keyof LifecycleActions) =>
      kind !== "keepFormerMs" && next.get(folder)?.[kind] === undefined && isDeepStrictEqual(combined[kind], own[kind]);
    removals.push([folder, removalChange(pickKinds(own, isOrphaned))]);
    return [pickKinds(own, (kind) => !isOrphaned(kind))];
  });
  return withChanges(rules, removals);
}

function removalChange(rules: LifecycleActions): RulesChange {
  return Object.fromEntries(Object.keys(rules).map((kind) => [kind, null]));
}

/** The rules of a bucket as S3 tells them: as they were put, but for those that were changed in another way since. */
export function toS3Rules(allRules: readonly FolderRules[], bucket: string): readonly S3Rule[] {
  const configuration = findConfiguration(allRules, bucket);
  const existing = new Map(expressibleRules(allRules, bucket).map((entry) => [entry.folder, entry]));
  const isUnchanged = (actions: LifecycleActions, folder: string) =>
    ruleKinds.every((kind) => {
      const wanted = actions[kind];
      const isSetElsewhere = kind === "keepFormerMs" && configuration !== undefined && wanted === undefined;
      return isSetElsewhere || isDeepStrictEqual(existing.get(folder)?.[kind], wanted);
    });
  const changed = new Set<string>();
  const stored = configuration?.rules ?? [];
  const folders = [...existing.keys()].map((folder) => ({ folder }));
  walkFolders([...stored.flatMap(({ asks }) => asks ?? []), ...folders], (folder, combined, own) => {
    if (isUnchanged(combined, folder)) return own;
    changed.add(folder);
    // A rule that is left out does not shorten the times of those inside it.
    return [];
  });
  const unchanged = stored.filter(({ asks }) => asks === undefined || !changed.has(asks.folder));
  const others = [...existing.values()].filter(({ folder }) => changed.has(folder));
  return [...unchanged.map(({ told }) => told), ...others.map((rules) => toS3Rule(rules, bucket))];
}

/** What a configuration asks for, by folder. @throws {S3Error} `NotImplemented`: some objects would change their class twice */
function requestedActions(configuration: LifecycleConfiguration | undefined): ReadonlyMap<string, LifecycleActions> {
  const rules = configuration?.rules.flatMap(({ asks }) => asks ?? []) ?? [];
  const combined = combineRules(rules);
  const conflicting = rules.find(
    ({ later, folder }) => later !== undefined && combined.get(folder)?.later === undefined,
  );
  if (conflicting === undefined) return combined;
  throw new S3Error(
    "NotImplemented",
    `objects can have one Transition, and there are several for ${conflicting.folder}`,
  );
}

/** The rules of a bucket's folders, as far as S3 can say them. */
function expressibleRules(
  allRules: readonly FolderRules[],
  bucket: string,
): readonly (LifecycleActions & Pick<FolderRules, "folder">)[] {
  const inside = inWholeDays(allRules, bucket);
  const effective = combineRules(inside);
  return inside
    .map(({ folder, ...rule }) => {
      return { folder, ...pickKinds(rule, (kind) => isDeepStrictEqual(effective.get(folder)?.[kind], rule[kind])) };
    })
    .filter((entry) => Object.keys(entry).length > 1);
}

/** The rules of a bucket's folders, without the times that a lifecycle cannot express. */
function inWholeDays(
  allRules: readonly FolderRules[],
  bucket: string,
): readonly (LifecycleActions & Pick<FolderRules, "folder">)[] {
  const requested = requestedActions(findConfiguration(allRules, bucket));
  return allRules
    .filter(({ folder }) => folder.startsWith(bucket))
    .map(({ folder, ...rule }) => ({
      folder,
      ...pickKinds(rule, (kind) => isExpressible(rule[kind], requested.get(folder)?.[kind])),
    }));
}

/** S3 counts whole days, from 1 on where something ends. The longest time means "for ever", unless S3 has `said` it. */
function isExpressible(
  value: LifecycleActions[keyof LifecycleActions],
  requested: LifecycleActions[keyof LifecycleActions],
): boolean {
  if (typeof value === "object") return value.afterMs % dayMs === 0;
  return value !== undefined && value > 0 && value % dayMs === 0 && (value < foreverMs || value === requested);
}

/** For how long former versions are kept where S3 does not say it any more: for ever, where it has switched them on. */
function defaultNoncurrentMs(allRules: readonly FolderRules[], bucket: string, folder: string): number | null {
  const hasVersions =
    folder === bucket && allRules.some((entry) => entry.folder === bucket && entry.s3Versions !== undefined);
  return hasVersions ? foreverMs : null;
}

function toS3Rule(
  { folder, removeAfterMs, later, keepFormerMs, endUploadsMs }: LifecycleActions & Pick<FolderRules, "folder">,
  bucket: string,
): S3Rule {
  const days = (ms: number | undefined, name: string) => (ms === undefined ? undefined : { [name]: ms / dayMs });
  return {
    ID: folder.slice(-maxRuleIdLength),
    Filter: { Prefix: folder.slice(bucket.length) },
    Status: "Enabled",
    Expiration: days(removeAfterMs, "Days"),
    Transition: later && { Days: later.afterMs / dayMs, StorageClass: `REPLICAS_${later.replicas}` },
    NoncurrentVersionExpiration: days(keepFormerMs, "NoncurrentDays"),
    AbortIncompleteMultipartUpload: days(endUploadsMs, "DaysAfterInitiation"),
  };
}
export const maxRuleIdLength = 255;
