/**
 * What a client's folders say of the files in them. From level 4 on they are part of each folder's row (`folders/folder.ts`);
 * before, each client has one row with all of them:
 *
 *   28 clientId    [[folder, its rules], …] in the order of the folders, so that a longer one comes after those it lies in
 */
import { hash } from "node:crypto";
import type { ReplicaCount, Sha256 } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, fieldsOf, flagOf, listOf, replicaCountOf, textOf } from "../codec/fields.ts";
import { choice, type Field, integer, rowOf, verbatim } from "../codec/layouts.ts";
import { type Definitions, OptionalFields, type OrNull, orNull, patchFolderList } from "../codec/optional-fields.ts";
import { isHidden, maxNameBytes } from "../model/names.ts";
import {
  type CatalogView,
  type ClientRecord,
  type FileRecord,
  type Retention,
  retentionModes,
} from "../model/types.ts";
import { rulesKey } from "./keys.ts";

/** The rules for a file. Of each kind, that of the longest folder that has one decides. */
export interface Rules {
  /** How many replicas a file has for which no count was asked. */
  readonly replicas?: ReplicaCount | undefined;
  /** The same for files of some age. */
  readonly later?: AgedReplicaCount | undefined;
  /** Files of this age are removed; 0: none are. */
  readonly removeAfterMs?: number | undefined;
  /** For so long a file that was replaced or removed is kept as a former version; 0: not at all. */
  readonly keepFormerMs?: number | undefined;
  /** Set where S3 has switched versions on: then each deposit is a version of its own; see `FileRecord.s3Version`. */
  readonly s3Versions?: S3Versions | undefined;
  /** Versions may be locked (`locks.ts`); this cannot be switched off. */
  readonly hasLocks?: true | undefined;
  /** New files are locked for so long, unless they say otherwise. */
  readonly retention?: DefaultRetention | undefined;
  /** Uploads in parts by S3 that are unfinished after so long are given up. */
  readonly endUploadsMs?: number | undefined;
  /** A delete marker of S3 is removed once it is the only entry that S3 lists for its name. */
  readonly expiresLoneMarkers?: true | undefined;
  /** What S3's lifecycle configuration of a bucket says, in its own words: the door reads it. */
  readonly lifecycle?: string | undefined;
}
const s3Versions = ["enabled", "suspended"] as const;
export type S3Versions = (typeof s3Versions)[number];
/** What holds for a file. */
export interface FileRules extends Rules {
  /** `keepFormerMs` for what S3 shows as no version: where a bucket keeps its versions for ever, that of the folders around it. */
  readonly keepUndoMs?: number | undefined;
}
export interface DefaultRetention extends Pick<Retention, "mode"> {
  readonly forMs: number;
}
export interface AgedReplicaCount {
  readonly afterMs: number;
  readonly replicas: ReplicaCount;
}
/** What the names begin with that it is for, usually with `/` at its end; empty: all. */
export interface FolderRules extends Rules {
  readonly folder: string;
}
export type RulesChange = OrNull<Rules>;

/** A hundred years: for so long what is kept for ever is kept. */
export const foreverMs = 36_500 * 86_400_000;
/** In characters. */
export const maxLifecycleLength = 65_536;

const level = 3;
const count = verbatim(replicaCountOf);
const definitions: Definitions<Rules> = {
  replicas: { number: 1, level, ...count },
  later: { number: 2, level, ...rowOf<AgedReplicaCount>({ afterMs: integer, replicas: count }) },
  removeAfterMs: { number: 3, level, ...integer },
  keepFormerMs: { number: 4, level, ...integer },
  s3Versions: { number: 5, level, ...choice(s3Versions) },
  hasLocks: { number: 6, level, ...verbatim(flagOf) },
  retention: { number: 7, level, ...rowOf<DefaultRetention>({ mode: choice(retentionModes), forMs: integer }) },
  endUploadsMs: { number: 8, level, ...integer },
  lifecycle: { number: 10, level, ...verbatim((value) => textOf(value, maxLifecycleLength)) },
  expiresLoneMarkers: { number: 12, level: 4, ...verbatim(flagOf) }, // a command has other fields 9, 11 and 13
};
export const ruleFields = new OptionalFields(definitions);
/** As a command has them. */
export const ruleChangeFields = orNull(definitions);

const decodeCache = new DecodeCache<readonly FolderRules[]>();

/** All rules of a client that has not been migrated to level 4. @throws {DepositoError} `catalog-damaged` */
export function readRules(view: CatalogView, client: ClientRecord | undefined): readonly FolderRules[] {
  const value = client?.hasRules === true ? view.get(rulesKey(client.clientId)) : undefined;
  return value === undefined ? [] : decodeCache.getOrDecode(value, () => decodeRules(value));
}

/** Those that hold for a file of this name; none for a hidden one, which a door keeps for itself. */
export function rulesFor(ruleList: readonly FolderRules[], name: string): FileRules {
  const rules: FileRules = {};
  if (ruleList.length === 0 || isHidden(name)) return rules;
  for (const { folder, ...own } of ruleList) {
    if (!name.startsWith(folder)) continue;
    const { keepFormerMs } = own;
    Object.assign(rules, own, keepFormerMs === undefined || keepsOnlyVersions(own) ? {} : { keepUndoMs: keepFormerMs });
  }
  return rules;
}

/** Whether a folder says nothing of what S3 shows as no version. */
export function keepsOnlyVersions({ s3Versions, keepFormerMs }: Rules): boolean {
  return s3Versions !== undefined && keepFormerMs === foreverMs;
}

/**
 * The count of new bytes for which none is asked. One that was asked for the file before stays; what a rule has made of
 * it with the time ends with the old bytes.
 */
export function defaultReplicaCount(
  rules: Rules,
  existing: Pick<FileRecord, "replicas" | "hasDefaultCount"> | undefined,
  defaultReplicas: number,
): number {
  if (existing !== undefined && existing.hasDefaultCount !== true) return existing.replicas;
  return rules.replicas ?? (rules.later === undefined ? existing?.replicas : undefined) ?? defaultReplicas;
}

/** `ruleList` with the change of one folder's rules. */
export function patchRules(
  ruleList: readonly FolderRules[],
  folder: string,
  change: RulesChange,
): readonly FolderRules[] {
  const changed = patchFolderList(ruleList, folder, change, ({ folder: _, ...rules }) => Object.keys(rules).length > 0);
  return changed.map(withVersionsKept);
}

/** The versions of S3 stay for ever where the folder does not say for how long. */
export function withVersionsKept<T extends Rules>(rules: T): T {
  return rules.s3Versions === undefined || rules.keepFormerMs !== undefined
    ? rules
    : { ...rules, keepFormerMs: foreverMs };
}

/** All rules of a client, in a row and in a command. */
export const rulesField: Field<readonly FolderRules[]> = {
  write: (ruleList) => ruleList.map((entry) => [entry.folder, ruleFields.list(entry)]),
  read: (value) =>
    listOf(value).map((entry) => {
      const [folder, encoded] = fieldsOf(entry, 2);
      return { folder: textOf(folder, maxNameBytes), ...ruleFields.readList(encoded) };
    }),
};

export function encodeRules(ruleList: readonly FolderRules[]): Uint8Array {
  return encodeFields(listOf(rulesField.write(ruleList)));
}

/** Tells rules from what they are after any change. */
export function rulesDigest(ruleList: readonly FolderRules[]): Sha256 {
  return hash("sha256", encodeRules(ruleList), "hex") as Sha256;
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeRules(value: Uint8Array): readonly FolderRules[] {
  return decodeFields(value, "catalog-damaged", "the rules of a client", rulesField.read);
}
