/**
 * Translates between a bucket's S3 lifecycle configuration and the catalog's folder rules, in both directions. They
 * describe the same actions, but resolve overlapping rules differently:
 *
 *   S3         all rules that match a file apply, and the first that is due acts
 *   deposito   for each kind of rule, the longest matching folder decides
 *
 * So each folder that has an S3 rule of some kind gets the shortest time of all matching rules of that kind. S3 cannot
 * express some folder rules, such as a longer time nested inside a shorter one. The S3 API neither reports nor changes
 * those.
 */
import { isDeepStrictEqual } from "node:util";
import { type FolderRules, foreverMs, patchRules, type RulesChange } from "../../../catalog/tables/rules.ts";
import type { RemoteName } from "../../../service/remotes/types.ts";
import { S3Error } from "../errors.ts";
import {
  combineRules,
  type LifecycleActions,
  pickKinds,
  ruleKinds,
  type TransitionRules,
  walkFolders,
} from "./combine-rules.ts";
import {
  findConfiguration,
  type LifecycleConfiguration,
  type S3Rule,
  serializeConfiguration,
} from "./configuration.ts";
import { joinRemotes, splitRemotes } from "./remote-transitions.ts";

export const dayMs = 86_400_000;

/**
 * Returns the rules of all folders after applying `configuration` to the bucket with the file name prefix `bucket`. An
 * undefined configuration deletes the existing one.
 */
export function withConfiguration(
  storedRules: readonly FolderRules[],
  bucket: string,
  configuration: LifecycleConfiguration | undefined,
): readonly FolderRules[] {
  const replaced = findConfiguration(storedRules, bucket);
  const previous = requestedActions(replaced);
  const allRules = joinRemotes(storedRules, previous);
  const next = requestedActions(configuration);
  const removals = expressibleRules(allRules, bucket).map(({ folder, keepFormerMs, ...actions }) => {
    // Keep the retention time of noncurrent versions, unless the previous lifecycle configuration set it.
    const isOwn = keepFormerMs !== undefined && previous.get(folder)?.keepFormerMs === keepFormerMs;
    const kept = isOwn ? defaultNoncurrentMs(allRules, bucket, folder) : undefined;
    const remote = actions.later?.remote;
    const losesRemote =
      remote !== undefined &&
      remote === previous.get(folder)?.later?.remote &&
      replaced?.remoteFolders?.includes(folder);
    return [folder, { ...removalChange(actions), keepFormerMs: kept, ...(losesRemote && { remote: null }) }] as const;
  });
  const markers = markerChanges(allRules, bucket, configuration);
  const rules = dropOrphanedExceptions(withChanges(allRules, [...removals, ...next, ...markers]), bucket, next);
  // Store an empty configuration if rules remain. Otherwise a retention time for noncurrent versions that was set
  // outside S3 would be reported as a lifecycle rule.
  const isNeeded = configuration !== undefined || expressibleRules(rules, bucket).length > 0;
  const remoteFolders = rules
    .filter(({ later, remote }: TransitionRules) => later?.remote !== undefined && later.remote !== remote)
    .map(({ folder }) => folder);
  const stored = { rules: [], ...configuration, ...(remoteFolders.length > 0 && { remoteFolders }) };
  return patchRules(splitRemotes(rules), bucket, { lifecycle: isNeeded ? serializeConfiguration(stored) : null });
}

/** Replaces all of the bucket's rules for expired delete markers, since only a lifecycle configuration creates them. */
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

/** Applies `patchRules` to many folders, and sorts only once. */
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

/**
 * Removes folder rules that were exceptions to a deleted rule. They would otherwise appear in the lifecycle
 * configuration, although no S3 client put them there.
 */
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

/**
 * Returns the bucket's rules in S3's form. A rule is returned as it was put, unless its folder's rules have since been
 * changed outside S3; then it is rebuilt from the folder's rules.
 */
export function toS3Rules(
  storedRules: readonly FolderRules[],
  bucket: string,
  remotes: readonly RemoteName[] = [],
): readonly S3Rule[] {
  const configuration = findConfiguration(storedRules, bucket);
  // A transition to a remote that was removed only lowers the count.
  const withoutRemoved = storedRules.map((rules) =>
    remotes.some(({ id }) => id === rules.remote) ? rules : { ...rules, remote: undefined },
  );
  const allRules = joinRemotes(withoutRemoved, requestedActions(configuration));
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
    // An omitted rule must not shorten the times of its subfolders.
    return [];
  });
  const unchanged = stored.filter(({ asks }) => asks === undefined || !changed.has(asks.folder));
  const others = [...existing.values()].filter(({ folder }) => changed.has(folder));
  return [...unchanged.map(({ told }) => told), ...others.map((rules) => toS3Rule(rules, bucket, remotes))];
}

/**
 * Returns the actions that a configuration requests, by folder.
 * @throws {S3Error} `NotImplemented` if some objects would change their storage class twice
 */
function requestedActions(configuration: LifecycleConfiguration | undefined): ReadonlyMap<string, LifecycleActions> {
  const rules = configuration?.rules.flatMap(({ asks }) => asks ?? []) ?? [];
  const combined = combineRules(rules);
  const conflicting = rules.find(
    ({ later, folder }) => later !== undefined && combined.get(folder)?.later === undefined,
  );
  if (conflicting === undefined) return combined;
  throw new S3Error(
    "NotImplemented",
    `only one Transition per object is supported, but several apply to ${conflicting.folder}`,
  );
}

/** Returns those rules of the bucket's folders that S3 can express. */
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

/** Returns the rules of the bucket's folders, without the durations that a lifecycle configuration cannot express. */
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

/**
 * S3 counts in whole days, and an expiration needs at least one. `foreverMs` means "never expires" and is not
 * expressible, unless the configuration `requested` exactly that duration.
 */
function isExpressible(
  value: LifecycleActions[keyof LifecycleActions],
  requested: LifecycleActions[keyof LifecycleActions],
): boolean {
  if (typeof value === "object") return value.afterMs % dayMs === 0;
  return value !== undefined && value > 0 && value % dayMs === 0 && (value < foreverMs || value === requested);
}

/**
 * Returns the retention time of noncurrent versions once their lifecycle rule is removed: forever on the folder of a
 * bucket with S3 versioning, and otherwise unset.
 */
function defaultNoncurrentMs(allRules: readonly FolderRules[], bucket: string, folder: string): number | null {
  const hasVersions =
    folder === bucket && allRules.some((entry) => entry.folder === bucket && entry.s3Versions !== undefined);
  return hasVersions ? foreverMs : null;
}

function toS3Rule(
  { folder, removeAfterMs, later, keepFormerMs, endUploadsMs }: LifecycleActions & Pick<FolderRules, "folder">,
  bucket: string,
  remotes: readonly RemoteName[],
): S3Rule {
  const remoteClass = remotes.find(({ id }) => id === later?.remote)?.name.toUpperCase();
  const days = (ms: number | undefined, name: string) => (ms === undefined ? undefined : { [name]: ms / dayMs });
  return {
    ID: folder.slice(-maxRuleIdLength),
    Filter: { Prefix: folder.slice(bucket.length) },
    Status: "Enabled",
    Expiration: days(removeAfterMs, "Days"),
    Transition: later && { Days: later.afterMs / dayMs, StorageClass: remoteClass ?? `REPLICAS_${later.replicas}` },
    NoncurrentVersionExpiration: days(keepFormerMs, "NoncurrentDays"),
    AbortIncompleteMultipartUpload: days(endUploadsMs, "DaysAfterInitiation"),
  };
}
export const maxRuleIdLength = 255;
