/**
 * Translates between a bucket's S3 lifecycle configuration and the catalog's folder rules, in both directions. They
 * describe the same actions, but resolve overlapping rules differently:
 *
 *   S3         all rules that match a file apply, and the first that is due acts
 *   deposito   for each kind of rule, the longest matching folder decides
 *
 * So each folder that has an S3 rule of some kind gets the shortest time of all matching rules of that kind. For example,
 * S3 rules of 30 days on `logs/` and of 90 days on `logs/audit/` give both folders 30 days.
 *
 * A configuration never erases a folder's own rule. An overridden own rule is saved in `Rules.own`, and returns when the
 * configuration is deleted. Filtered rules need no translation: all that match apply.
 */
import { isDeepStrictEqual } from "node:util";
import type { OrNull } from "../../../catalog/codec/optional-fields.ts";
import {
  type FolderRules,
  foreverMs,
  lifecycleKinds,
  type OwnRules,
  ownS3VersionsMs,
  patchRules,
  type RowPatch,
} from "../../../catalog/tables/rules.ts";
import type { RemoteName } from "../../remotes/types.ts";
import { combineRules, type LifecycleActions, pickKinds, type TransitionRules, walkFolders } from "./combine-rules.ts";
import {
  expiresMarkers,
  findConfiguration,
  type LifecycleConfiguration,
  type LifecycleRule,
  type S3Rule,
  serializeConfiguration,
} from "./configuration.ts";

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
  const next = requestedActions(configuration);
  const markerFolders = new Set(expiredMarkerFolders(configuration));
  const byFolder = Map.groupBy(
    configuration?.rules.flatMap(({ effect }) => effect ?? []) ?? [],
    ({ folder }) => folder,
  );
  const remoteFolders = new Set(replaced?.remoteFolders);
  const rows = new Map(joinRemotes(storedRules, previous).map((row) => [row.folder, row]));
  for (const folder of [...next.keys(), ...markerFolders]) rows.set(folder, rows.get(folder) ?? { folder });
  const rules = sortedByFolder(
    [...rows.values()].flatMap((row) => {
      const { folder } = row;
      if (!folder.startsWith(bucket)) return row;
      const own = ownRulesOf(row, previous.get(folder), remoteFolders.has(folder));
      const filtered = byFolder.get(folder)?.flatMap((effect) => effect.filtered ?? []) ?? [];
      return withActions(row, own, next.get(folder) ?? {}, {
        expiresLoneMarkers: markerFolders.has(folder) || null,
        filtered: filtered.length === 0 ? null : filtered,
      });
    }),
  );
  const gotRemote = rules
    .filter(({ later, remote }: TransitionRules) => later?.remote !== undefined && later.remote !== remote)
    .map(({ folder }) => folder);
  const stored = configuration && { ...configuration, ...(gotRemote.length > 0 && { remoteFolders: gotRemote }) };
  return patchRules(splitRemotes(rules), bucket, { lifecycle: stored ? serializeConfiguration(stored) : null });
}

interface SeparatedRules {
  /** The rules as they would be without the configurations. */
  readonly own: readonly FolderRules[];
  /** The folders for which a configuration has an action. */
  readonly configured: ReadonlySet<string>;
}

/** Tells the folders' own rules from the actions of these buckets' configurations. */
export function separateLifecycle(storedRules: readonly FolderRules[], buckets: readonly string[]): SeparatedRules {
  const configured = new Set<string>();
  let own = storedRules;
  for (const bucket of new Set(buckets)) {
    const configuration = findConfiguration(storedRules, bucket);
    if (configuration === undefined) continue;
    for (const folder of requestedActions(configuration).keys()) configured.add(folder);
    own = withConfiguration(own, bucket, undefined);
  }
  return { own, configured };
}

/** The actions of the bucket's configuration that are in force, by folder. */
export function configuredActions(
  storedRules: readonly FolderRules[],
  bucket: string,
): ReadonlyMap<string, LifecycleActions> {
  const requested = requestedActions(findConfiguration(storedRules, bucket));
  return new Map(
    joinRemotes(storedRules, requested).map((row) => [row.folder, actionsInForce(row, requested.get(row.folder))]),
  );
}

/** The actions that a configuration `requested` for the folder, less those that were changed outside S3 since. */
function actionsInForce(row: TransitionRules, requested: LifecycleActions = {}): LifecycleActions {
  const withoutRemote = (later: LifecycleActions["later"]) => later && [later.afterMs, later.replicas];
  // If only the remote of a transition was changed, its count is still the configuration's.
  const hasCount = isDeepStrictEqual(withoutRemote(row.later), withoutRemote(requested.later));
  return pickKinds(row, (kind) => kind in requested && (kind === "later" ? hasCount : row[kind] === requested[kind]));
}

/** The change that takes the configuration's actions out of a folder's rules, and puts its own rules back in force. */
function ownRulesOf(row: TransitionRules, requested: LifecycleActions | undefined, gotRemote: boolean): RowPatch {
  const actions = actionsInForce(row, requested);
  const losesRemote = gotRemote && actions.later?.remote !== undefined && row.remote === requested?.later?.remote;
  const [catalogRow = row] = splitRemotes([row]);
  const inForce = { ...catalogRow, s3VersionsMs: ownS3VersionsMs(row) };
  // A configuration from before level 5 has overwritten the own rules, so nothing returns for it.
  const own = lifecycleKinds.map((kind) => [kind, (kind in actions ? row.own : inForce)?.[kind] ?? null]);
  return { ...Object.fromEntries(own), ...(losesRemote && { remote: null }) };
}

/**
 * Puts `actions` in force over the folder's own rules, and sets `exclusive`, which only a configuration can. Returns no
 * row if nothing is left in it.
 */
function withActions(
  row: FolderRules,
  ownRules: RowPatch,
  actions: LifecycleActions,
  exclusive: OrNull<Pick<FolderRules, "expiresLoneMarkers" | "filtered">>,
): readonly TransitionRules[] {
  const isSavedInOwn = (kind: keyof OwnRules) =>
    kind in actions || (kind === "s3VersionsMs" && row.s3Versions !== undefined && ownRules[kind] === foreverMs);
  const own = lifecycleKinds.filter(isSavedInOwn).map((kind) => [kind, ownRules[kind]] as const);
  return patchRules([row], row.folder, {
    ...ownRules,
    ...actions,
    ...exclusive,
    own: own.length === 0 ? null : Object.fromEntries(own),
  });
}

function expiredMarkerFolders(configuration: LifecycleConfiguration | undefined): readonly string[] {
  return (configuration?.rules ?? []).flatMap(({ effect, s3Rule }) =>
    expiresMarkers(s3Rule) ? (effect?.folder ?? []) : [],
  );
}

function sortedByFolder(rules: readonly TransitionRules[]): readonly TransitionRules[] {
  return rules
    .map((row) => ({ bytes: Buffer.from(row.folder), row }))
    .sort((one, other) => Buffer.compare(one.bytes, other.bytes))
    .map(({ row }) => row);
}

/**
 * Returns the bucket's lifecycle rules. A rule is returned as it was put, unless its folder's rules have since been
 * changed outside S3; then it is rebuilt from those of its actions that are still in force.
 */
export function toS3Rules(
  storedRules: readonly FolderRules[],
  bucket: string,
  remotes: readonly RemoteName[] = [],
): readonly S3Rule[] {
  const configuration = findConfiguration(storedRules, bucket);
  const inForce = new Map(
    configuredActions(storedRules, bucket)
      .entries()
      .map(([folder, actions]) => [folder, withoutRemovedRemote(actions, remotes)]),
  );
  const changed: string[] = [];
  const stored = configuration?.rules ?? [];
  walkFolders(
    stored.flatMap(({ effect }) => effect ?? []),
    (folder, combined, own) => {
      if (isDeepStrictEqual(combined, inForce.get(folder) ?? {})) return own;
      changed.push(folder);
      // An omitted rule must not shorten the times of its subfolders.
      return [];
    },
  );
  const isChanged = new Set(changed);
  const rebuilt = changed.flatMap((folder) => {
    const actions = inForce.get(folder) ?? {};
    return Object.keys(actions).length === 0 ? [] : toS3Rule({ folder, ...actions }, bucket, remotes);
  });
  const kept = stored.flatMap((rule) =>
    rule.effect && isChanged.has(rule.effect.folder) ? filteredPartOf(rule) : rule.s3Rule,
  );
  return [...kept, ...rebuilt];
}

/** The rule with only its filtered actions, which no folder's own rule overrides. Empty if it has none. */
function filteredPartOf({ effect, s3Rule }: LifecycleRule): readonly S3Rule[] {
  const targets = new Set(effect?.filtered?.map(({ deletes }) => deletes));
  if (targets.size === 0) return [];
  const {
    Expiration,
    NoncurrentVersionExpiration,
    Transition: _,
    AbortIncompleteMultipartUpload: __,
    ...rest
  } = s3Rule;
  return [
    {
      ...rest,
      ...(targets.has("files") && { Expiration }),
      ...(targets.has("versions") && { NoncurrentVersionExpiration }),
    },
  ];
}

/** A transition to a remote that was removed only lowers the count. */
function withoutRemovedRemote(actions: LifecycleActions, remotes: readonly RemoteName[]): LifecycleActions {
  if (actions.later?.remote === undefined) return actions;
  const { remote, ...later } = actions.later;
  return remotes.some(({ id }) => id === remote) ? actions : { ...actions, later };
}

/** Returns the actions that a configuration requests, by folder. */
function requestedActions(configuration: LifecycleConfiguration | undefined): ReadonlyMap<string, LifecycleActions> {
  return combineRules(configuration?.rules.flatMap(({ effect }) => effect ?? []) ?? []);
}

export function toS3Rule(
  { folder, removeAfterMs, later, s3VersionsMs, endUploadsMs }: LifecycleActions & Pick<FolderRules, "folder">,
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
    NoncurrentVersionExpiration: days(s3VersionsMs, "NoncurrentDays"),
    AbortIncompleteMultipartUpload: days(endUploadsMs, "DaysAfterInitiation"),
  };
}
export const maxRuleIdLength = 255;

// A transition to a storage class that is named after a remote stands for two folder rules: `remote`, and a later count
// of 1. While rules are translated, the remote travels inside `later`, so that the pair is compared and combined as one.

/** Puts each folder's remote into its transition to 1 replica, unless the configuration `requested` that count alone. */
function joinRemotes(
  allRules: readonly FolderRules[],
  requested: ReadonlyMap<string, LifecycleActions>,
): readonly TransitionRules[] {
  return allRules.map((rules) => {
    const { folder, later, remote } = rules;
    if (later?.replicas !== 1 || remote === undefined || remote === "none") return rules;
    return isDeepStrictEqual(requested.get(folder)?.later, later) ? rules : { ...rules, later: { ...later, remote } };
  });
}

/** The inverse of `joinRemotes`. */
function splitRemotes(allRules: readonly TransitionRules[]): readonly FolderRules[] {
  return allRules.map((rules) => {
    if (rules.later?.remote === undefined) return rules;
    const { remote, ...later } = rules.later;
    return { ...rules, later, remote };
  });
}
