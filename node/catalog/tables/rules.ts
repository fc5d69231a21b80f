/**
 * Folder rules: the default replica count, expiry, versioning and retention for the files in a folder. This file
 * encodes the rules and resolves those that apply to a name. `docs/reference/rules.md` explains the periods.
 *
 * Where the rules are stored depends on the cluster's feature level (`model/level.ts`). From feature level 4 on, they
 * are part of each folder's row (`folders/folder.ts`). Before that, one row in table 28 holds all rules of a client:
 *
 *   28 clientId    [[folder, its rules], …]    sorted by folder, so a subfolder follows its parents
 */

import { hash } from "node:crypto";
import type { ReplicaCount, Sha256 } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, fieldsOf, flagOf, listOf, replicaCountOf, textOf } from "../codec/fields.ts";
import { choice, type Field, integer, rowOf, verbatim } from "../codec/layouts.ts";
import { type Definitions, OptionalFields, type OrNull, orNull, patchFolderList } from "../codec/optional-fields.ts";
import { featureLevels, hasFeature } from "../model/level.ts";
import { isHidden, maxNameBytes } from "../model/names.ts";
import { prefixLookup } from "../model/prefix-lookup.ts";
import type { RemoteId } from "../model/remote-types.ts";
import {
  type CatalogView,
  type ClientRecord,
  type FileRecord,
  type Retention,
  retentionModes,
  type ServerSealKind,
  serverSealKinds,
} from "../model/types.ts";
import { remoteRuleField } from "../remotes/remote-codec.ts";
import { type FilteredRule, filteredRulesField } from "./filtered-rules.ts";
import { rulesKey } from "./keys.ts";

/** The rules of a folder. For each kind of rule, the innermost folder that sets it wins. */
export interface Rules {
  /** The replica count of files for which the client requested none. */
  readonly replicas?: ReplicaCount | undefined;
  /** The default replica count that replaces `replicas` once a file reaches a given age. */
  readonly later?: AgedReplicaCount | undefined;
  /** Files are deleted at this age; 0 means never. */
  readonly removeAfterMs?: number | undefined;
  /** How long noncurrent S3 versions are kept; 0 means not at all. See also `sharedPeriodMs`. */
  readonly s3VersionsMs?: number | undefined;
  /**
   * How long the trash keeps a replaced or deleted file. `inherited` says that the folder sets no such period, and
   * that `s3VersionsMs` is not a shared period. Read it with `trashPeriodMs`.
   */
  readonly trashMs?: number | "inherited" | undefined;
  /**
   * The S3 versioning state, set once versioning has been enabled. While it is enabled, each deposit is a separate
   * version; see `FileRecord.s3Version`.
   */
  readonly s3Versions?: S3Versions | undefined;
  /** Object Lock is enabled (`locks.ts`). It cannot be disabled again. */
  readonly hasLocks?: true | undefined;
  /** The retention of new files that do not specify their own. */
  readonly retention?: DefaultRetention | undefined;
  /** Unfinished S3 multipart uploads are aborted at this age. */
  readonly endUploadsMs?: number | undefined;
  /** An S3 delete marker is removed once it is the only entry that S3 lists for its name. */
  readonly expiresLoneMarkers?: true | undefined;
  /** Set only by the bucket's lifecycle configuration. In `FileRules`, it includes those of enclosing folders. */
  readonly filtered?: readonly FilteredRule[] | undefined;
  /** The bucket's S3 lifecycle configuration in S3's own terms, for the S3 API to read. */
  readonly lifecycle?: string | undefined;
  /** The remote that holds one replica of each file and version; `none` exempts a folder. See `uploadTarget`. */
  readonly remote?: RemoteId | "none" | undefined;
  /** New files are encrypted. Read it with `defaultEncryption`. */
  readonly encryption?: ServerSealKind | undefined;
  /**
   * The folder's own rules that a lifecycle configuration overrides; null where the folder had none. They return when
   * the configuration is deleted. For example, a lifecycle rule of 7 days over an own rule of 90 is stored as
   * `removeAfterMs` of 7 days and `own.removeAfterMs` of 90.
   *
   * An own `s3VersionsMs` of `foreverMs` is stored here too, because it looks like a versioned bucket's default.
   */
  readonly own?: OwnRules | undefined;
}
/** The kinds of rule that both a folder and its bucket's lifecycle configuration can set. */
export const lifecycleKinds = ["removeAfterMs", "s3VersionsMs", "endUploadsMs", "later"] as const;
export type OwnRules = OrNull<Pick<Rules, (typeof lifecycleKinds)[number]>>;
const s3Versions = ["enabled", "suspended"] as const;
export type S3Versions = (typeof s3Versions)[number];
/** The effective rules for one file. */
export interface FileRules extends Omit<Rules, "own" | "trashMs"> {
  /** The trash's period. Versioning does not change it, and a lifecycle configuration can only lengthen it. */
  readonly trashMs?: number | undefined;
}
export interface DefaultRetention extends Pick<Retention, "mode"> {
  readonly forMs: number;
}
export interface AgedReplicaCount {
  readonly afterMs: number;
  readonly replicas: ReplicaCount;
}
/** Rules and the name prefix that they apply to. The prefix usually ends with `/`, and is empty for all files. */
export interface FolderRules extends Rules {
  readonly folder: string;
}
/** What a request changes in one folder. `storedChange` translates it into a `RowPatch`. */
export type RulesChange = OrNull<RequestedRules>;
interface RequestedRules extends CommonRules {
  /** How long a file that is replaced or deleted now can be restored, be it from the trash or as an S3 version. */
  readonly restorableMs?: number | undefined;
}
/** The rules that mean the same in a request and in a row. */
type CommonRules = Omit<Rules, "own" | "trashMs" | "s3VersionsMs" | "filtered">;
/** A change of a folder's row. The `never` keeps an untranslated request out, whose period would be lost. */
export type RowPatch = OrNull<Rules> & { readonly restorableMs?: never };

/** A hundred years: the longest period, and that of S3 versions to which no rule gives one. */
export const foreverMs = 36_500 * 86_400_000;
/** In characters. */
export const maxLifecycleLength = 65_536;

const level = featureLevels.folderRules;
const count = verbatim(replicaCountOf);
const periodField = { number: 4, level, ...integer };
const definitions: Definitions<CommonRules> = {
  replicas: { number: 1, level, ...count },
  later: { number: 2, level, ...rowOf<AgedReplicaCount>({ afterMs: integer, replicas: count }) },
  removeAfterMs: { number: 3, level, ...integer },
  s3Versions: { number: 5, level, ...choice(s3Versions) },
  hasLocks: { number: 6, level, ...verbatim(flagOf) },
  retention: { number: 7, level, ...rowOf<DefaultRetention>({ mode: choice(retentionModes), forMs: integer }) },
  endUploadsMs: { number: 8, level, ...integer },
  lifecycle: { number: 10, level, ...verbatim((value) => textOf(value, maxLifecycleLength)) },
  expiresLoneMarkers: { number: 12, level: featureLevels.folderAndVersionRows, ...verbatim(flagOf) }, // commands use numbers 9, 11 and 13 for other fields
  remote: { number: 14, level: featureLevels.remotes, ...remoteRuleField },
  encryption: { number: 19, level: featureLevels.encryption, ...choice(serverSealKinds) },
};
/** The fields in a command, where each may also be null. */
export const ruleChangeFields = orNull<RequestedRules>({ ...definitions, restorableMs: periodField });
const patchFields = orNull<CommonRules & Pick<Rules, "s3VersionsMs">>({ ...definitions, s3VersionsMs: periodField });
const ownFields = new OptionalFields(
  Object.fromEntries(lifecycleKinds.map((kind) => [kind, patchFields[kind]])) as Definitions<OwnRules>,
);
export const ruleFields = new OptionalFields<Rules>({
  ...definitions,
  s3VersionsMs: periodField,
  own: {
    number: 15,
    level: featureLevels.guardedPeriods,
    write: (own) => ownFields.list(own),
    read: (value) => ownFields.readList(value),
  },
  trashMs: {
    number: 17,
    level: featureLevels.separatePeriods,
    write: (ms) => (ms === "inherited" ? null : ms),
    read: (value) => (value === null ? "inherited" : integer.read(value)),
  },
  filtered: { number: 18, level: featureLevels.filteredLifecycle, ...filteredRulesField },
});

const decodeCache = new DecodeCache<readonly FolderRules[]>();

/** All rules of a client that has not been migrated to level 4. @throws {DepositoError} `catalog-damaged` */
export function readRules(view: CatalogView, client: ClientRecord | undefined): readonly FolderRules[] {
  const value = client?.hasRules === true ? view.get(rulesKey(client.clientId)) : undefined;
  return value === undefined ? [] : decodeCache.getOrDecode(value, () => decodeRules(value));
}

/** Selects the rules of the folders that contain a name. */
export const rulesContaining = prefixLookup<FolderRules>(({ folder }) => folder);

/** Resolves the effective rules for a name. No rules apply to hidden files, which are internal and stay on the nodes. */
export function rulesFor(ruleList: readonly FolderRules[], name: string): FileRules {
  if (isHidden(name)) return { remote: "none" };
  let rules: FileRules = {};
  if (ruleList.length === 0) return rules;
  for (const row of rulesContaining(ruleList, name)) rules = inheritRules(rules, row);
  return rules;
}

/** The effective rules in a folder, given those of the folder that contains it. */
export function inheritRules(outer: FileRules, row: FolderRules | undefined): FileRules {
  if (row === undefined) return outer;
  const { folder: _, own: __, trashMs: rowTrashMs, ...inForce } = row;
  // Enabling versioning must not shorten the time for which the files of a folder with a trash can be restored.
  const trashOutlastsVersions = typeof rowTrashMs === "number" && rowTrashMs > (outer.s3VersionsMs ?? rowTrashMs);
  const inherited = trashOutlastsVersions ? { ...outer, s3VersionsMs: rowTrashMs } : outer;
  const trashMs = effectiveTrashMs(outer, row);
  const rules = trashMs === undefined ? { ...inherited, ...inForce } : { ...inherited, ...inForce, trashMs };
  if (outer.filtered === undefined) return rules;
  return { ...rules, filtered: [...inheritFiltered(outer.filtered, row), ...(row.filtered ?? [])] };
}

/** Where a row does not store the two periods apart, a lifecycle rule for S3 versions also lengthens the trash. */
function effectiveTrashMs(outer: FileRules, row: Rules): number | undefined {
  const trashMs = trashPeriodMs(row) ?? outer.trashMs;
  if (row.s3VersionsMs === undefined || hasSeparatePeriods(row)) return trashMs;
  return Math.max(row.s3VersionsMs, trashMs ?? 0);
}

function hasSeparatePeriods(row: Rules): boolean {
  return row.trashMs !== undefined || keepsVersionsForever(row);
}

/**
 * The filtered rules that a folder inherits. A folder with its own period for files, or for versions, inherits no rule
 * that deletes those. An inherited rule for versions waits at least for the period of the folder's trash.
 */
function inheritFiltered(outer: readonly FilteredRule[], row: Rules): readonly FilteredRule[] {
  const { removeAfterMs = row.removeAfterMs ?? null } = row.own ?? {};
  const hasOwn = { files: removeAfterMs !== null, versions: ownS3VersionsMs(row) !== undefined };
  const trashMs = typeof row.trashMs === "number" ? row.trashMs : 0;
  return outer
    .filter(({ deletes }) => !hasOwn[deletes])
    .map((rule) => (rule.deletes === "versions" && rule.afterMs < trashMs ? { ...rule, afterMs: trashMs } : rule));
}

/** The one period for both the trash and S3 versions that a folder got below level 6, if it still has it. */
function sharedPeriodMs(row: Rules): number | undefined {
  return row.trashMs === undefined ? ownS3VersionsMs(row) : undefined;
}

/** How long a file that is replaced or deleted now can be restored. With versioning, it becomes an S3 version. */
export function restorableMsOf({ s3Versions, s3VersionsMs = 0, trashMs = 0 }: FileRules): number {
  return s3Versions === "enabled" ? s3VersionsMs : trashMs;
}

/** The period that the folder gives its trash. */
export function trashPeriodMs(rules: Rules): number | undefined {
  return rules.trashMs === "inherited" ? undefined : (rules.trashMs ?? sharedPeriodMs(rules));
}

/** The period that the folder gives its S3 versions. `inForce` is its effective rules. */
export function s3VersionsPeriodMs(rules: Rules, inForce: FileRules): number | undefined {
  if (inForce.s3Versions === undefined) return undefined;
  return rules.s3VersionsMs ?? (rules.trashMs === inForce.s3VersionsMs ? inForce.s3VersionsMs : undefined);
}

/** The period that the folder gives a file that is replaced or deleted now: `keepVersionsDays` in the HTTP API. */
export function restorablePeriodMs(rules: Rules, inForce: FileRules): number | undefined {
  if (inForce.s3Versions === "enabled") return s3VersionsPeriodMs(rules, inForce);
  return hasSeparatePeriods(rules) ? trashPeriodMs(rules) : rules.s3VersionsMs;
}

/** The `s3VersionsMs` that was set for the folder itself, and not by S3's versioning or lifecycle. */
export function ownS3VersionsMs(rules: Rules): number | undefined {
  if (rules.own?.s3VersionsMs !== undefined) return rules.own.s3VersionsMs ?? undefined;
  return keepsVersionsForever(rules) ? undefined : rules.s3VersionsMs;
}

/** Whether a versioned bucket has the period that it gets by default. Only `own` tells whether a request set it. */
export function keepsVersionsForever({ s3Versions, s3VersionsMs }: Rules): boolean {
  return s3Versions !== undefined && s3VersionsMs === foreverMs;
}

/**
 * What a request's change does to a folder's row at this level. `bucket` is the rules of its bucket. The first line
 * that applies says what `restorableMs` does:
 *
 *   below level 6, or the row has a shared period    sets or removes the shared period
 *   null                                             removes both periods
 *   versioning is not enabled                        sets `trashMs`
 *   versioning is enabled                            sets `s3VersionsMs`
 */
export function storedChange(
  clusterLevel: number,
  before: Rules | undefined,
  change: RulesChange,
  bucket: Rules | undefined,
): RowPatch {
  if (!hasFeature(clusterLevel, "guardedPeriods")) return asRowPatch(change);
  const { restorableMs, ...others } = change;
  const patch = withOwnRules(before, asRowPatch(change), bucket);
  const isShared = !hasFeature(clusterLevel, "separatePeriods") || sharedPeriodMs(before ?? {}) !== undefined;
  if (restorableMs === undefined || isShared) return patch;
  if (restorableMs === null) return { ...patch, trashMs: null };
  if ((change.s3Versions ?? bucket?.s3Versions) !== "enabled")
    return { ...withOwnRules(before, others, bucket), trashMs: restorableMs };
  return before?.trashMs === undefined ? { ...patch, trashMs: "inherited" } : patch;
}

/** Puts the request's period into `s3VersionsMs`, which is also where a row holds a shared period. */
export function asRowPatch({ restorableMs, ...others }: RulesChange): RowPatch {
  return restorableMs === undefined ? others : { ...others, s3VersionsMs: restorableMs };
}

/** Extends a change of a folder's own rules by what it means for `Rules.own`. `bucket` is the rules of its bucket. */
export function withOwnRules(before: Rules | undefined, change: RowPatch, bucket: Rules | undefined): RowPatch {
  const own: Record<string, unknown> = { ...before?.own };
  for (const kind of lifecycleKinds) {
    if (change[kind] === null) delete own[kind];
    else if (change[kind] !== undefined && (kind in own || bucket?.lifecycle !== undefined)) own[kind] = change[kind];
  }
  const periodMs = change.s3VersionsMs === undefined ? ownS3VersionsMs(before ?? {}) : change.s3VersionsMs;
  if (periodMs === foreverMs && (change.s3Versions ?? before?.s3Versions) !== undefined) own["s3VersionsMs"] = periodMs;
  return { ...change, own: Object.keys(own).length === 0 ? null : own };
}

/**
 * The replica count for new bytes when the request gives none. A count that the client requested for the existing file
 * is kept. A count that came from the age rule (`later`) is not, because it belonged to the old bytes.
 */
export function defaultReplicaCount(
  rules: Rules,
  existing: Pick<FileRecord, "replicas" | "hasDefaultCount" | "cappedFrom"> | undefined,
  defaultReplicas: number,
): number {
  if (existing !== undefined && existing.hasDefaultCount !== true) return existing.replicas;
  const inherited = rules.later === undefined ? (existing?.cappedFrom ?? existing?.replicas) : undefined;
  return rules.replicas ?? inherited ?? defaultReplicas;
}

/** Applies a change to one folder's rules and returns the new list. */
export function patchRules(ruleList: readonly FolderRules[], folder: string, change: RowPatch): readonly FolderRules[] {
  const changed = patchFolderList(ruleList, folder, change, ({ folder: _, ...rules }) => Object.keys(rules).length > 0);
  return changed.map(withVersionsKept);
}

/** Makes a versioned folder keep its S3 versions forever, unless it sets its own duration. */
export function withVersionsKept<T extends Rules>(rules: T): T {
  return rules.s3Versions === undefined || rules.s3VersionsMs !== undefined
    ? rules
    : { ...rules, s3VersionsMs: foreverMs };
}

/** Encodes all rules of a client, in a row or in a command. */
export const rulesField: Field<readonly FolderRules[]> = {
  write: (ruleList) => ruleList.map((entry) => [entry.folder, ruleFields.list(entry)]),
  read: (value) =>
    listOf(value).map((entry) => {
      const [folder, encoded] = fieldsOf(entry, 2);
      return { folder: textOf(folder, maxNameBytes), ...ruleFields.readList(encoded) };
    }),
  levelOf: (ruleList) =>
    ruleList.reduce(
      (lowest, { own, trashMs, filtered, encryption }) =>
        Math.max(lowest, ruleFields.levelOf({ own, trashMs, filtered, encryption })),
      1,
    ),
};

export function encodeRules(ruleList: readonly FolderRules[]): Uint8Array {
  return encodeFields(listOf(rulesField.write(ruleList)));
}

/** A hash of the rules, used to detect concurrent changes. */
export function rulesDigest(ruleList: readonly FolderRules[]): Sha256 {
  return hash("sha256", encodeRules(ruleList), "hex") as Sha256;
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeRules(value: Uint8Array): readonly FolderRules[] {
  return decodeFields(value, "catalog-damaged", "the rules of a client", rulesField.read);
}
