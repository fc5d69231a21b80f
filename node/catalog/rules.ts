/**
 * What a client's folders say of the files in them. From level 4 on they are part of each folder's row (`folders/folder.ts`);
 * before, each client has one row with all of them:
 *
 *   28 clientId    [[folder, its rules], …] in the order of the folders, so that a longer one comes after those it lies in
 */
import { hash } from "node:crypto";
import type { ReplicaCount, Sha256 } from "../base/ids.ts";
import { type Retention, retentionModes } from "./attributes.ts";
import { decodeFields, encodeFields, fieldsOf, listOf, markOf, replicaCountOf, textOf } from "./fields.ts";
import { rulesKey } from "./keys.ts";
import { choice, type Field, rowOf, same, whole } from "./layouts.ts";
import { isHidden, maxNameBytes } from "./names.ts";
import { changedFolder, type Definitions, OptionalFields, type OrNull, orNull } from "./optional-fields.ts";
import { Remembered } from "./remembered.ts";
import type { CatalogView, ClientRecord, FileRecord } from "./types.ts";

/** The rules for a file. Of each kind, that of the longest folder that has one decides. */
export interface Rules {
  /** How many replicas a file has for which no count was asked. */
  readonly replicas?: ReplicaCount | undefined;
  /** The same for files of some age. */
  readonly later?: LaterCount | undefined;
  /** Files of this age are removed; 0: none are. */
  readonly removeAfterMs?: number | undefined;
  /** For so long a file that was replaced or removed is kept as a former version; 0: not at all. */
  readonly keepFormerMs?: number | undefined;
  /** Set where S3 has switched versions on: then each deposit is a version of its own; see `FileRecord.s3Version`. */
  readonly s3Versions?: S3Versions | undefined;
  /** Versions may be locked (`locks.ts`); this cannot be switched off. */
  readonly hasLocks?: true | undefined;
  /** New files are locked for so long, unless they say otherwise. */
  readonly retention?: UsualRetention | undefined;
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
export interface UsualRetention extends Pick<Retention, "mode"> {
  readonly forMs: number;
}
export interface LaterCount {
  readonly afterMs: number;
  readonly replicas: ReplicaCount;
}
/** What the names begin with that it is for, usually with `/` at its end; empty: all. */
export interface FolderRules extends Rules {
  readonly folder: string;
}
export type RulesChange = OrNull<Rules>;

/** A hundred years: for so long what is kept for ever is kept. */
export const forEverMs = 36_500 * 86_400_000;
/** In characters. */
export const maxLifecycleLength = 65_536;

const level = 3;
const count = same(replicaCountOf);
const definitions: Definitions<Rules> = {
  replicas: { number: 1, level, ...count },
  later: { number: 2, level, ...rowOf<LaterCount>({ afterMs: whole, replicas: count }) },
  removeAfterMs: { number: 3, level, ...whole },
  keepFormerMs: { number: 4, level, ...whole },
  s3Versions: { number: 5, level, ...choice(s3Versions) },
  hasLocks: { number: 6, level, ...same(markOf) },
  retention: { number: 7, level, ...rowOf<UsualRetention>({ mode: choice(retentionModes), forMs: whole }) },
  endUploadsMs: { number: 8, level, ...whole },
  lifecycle: { number: 10, level, ...same((value) => textOf(value, maxLifecycleLength)) },
  expiresLoneMarkers: { number: 12, level: 4, ...same(markOf) }, // a command has other fields 9, 11 and 13
};
export const ruleKinds = new OptionalFields(definitions);
/** As a command has them. */
export const changedKinds = orNull(definitions);

const remembered = new Remembered<readonly FolderRules[]>();

/** All rules of a client that has not been migrated to level 4. @throws {DepositoError} `catalog-damaged` */
export function readRules(view: CatalogView, client: ClientRecord | undefined): readonly FolderRules[] {
  const value = client?.hasRules === true ? view.get(rulesKey(client.clientId)) : undefined;
  return value === undefined ? [] : remembered.of(value, () => decodeRules(value));
}

/** Those that hold for a file of this name; none for a hidden one, which a door keeps for itself. */
export function rulesFor(all: readonly FolderRules[], name: string): FileRules {
  const rules: FileRules = {};
  if (all.length === 0 || isHidden(name)) return rules;
  for (const { folder, ...its } of all) {
    if (!name.startsWith(folder)) continue;
    const { keepFormerMs } = its;
    Object.assign(rules, its, keepFormerMs === undefined || keepsOnlyVersions(its) ? {} : { keepUndoMs: keepFormerMs });
  }
  return rules;
}

/** Whether a folder says nothing of what S3 shows as no version. */
export function keepsOnlyVersions({ s3Versions, keepFormerMs }: Rules): boolean {
  return s3Versions !== undefined && keepFormerMs === forEverMs;
}

/**
 * The count of new bytes for which none is asked. One that was asked for the file before stays; what a rule has made of
 * it with the time ends with the old bytes.
 */
export function usualCount(
  rules: Rules,
  standing: Pick<FileRecord, "replicas" | "hasUsualCount"> | undefined,
  defaultReplicas: number,
): number {
  if (standing !== undefined && standing.hasUsualCount !== true) return standing.replicas;
  return rules.replicas ?? (rules.later === undefined ? standing?.replicas : undefined) ?? defaultReplicas;
}

/** `all` with the change of one folder's rules. */
export function changedRules(all: readonly FolderRules[], folder: string, change: RulesChange): readonly FolderRules[] {
  const changed = changedFolder(all, folder, change, ({ folder: _, ...rules }) => Object.keys(rules).length > 0);
  return changed.map(withVersionsKept);
}

/** The versions of S3 stay for ever where the folder does not say for how long. */
export function withVersionsKept<T extends Rules>(rules: T): T {
  return rules.s3Versions === undefined || rules.keepFormerMs !== undefined
    ? rules
    : { ...rules, keepFormerMs: forEverMs };
}

/** All rules of a client, in a row and in a command. */
export const rulesField: Field<readonly FolderRules[]> = {
  write: (all) => all.map((each) => [each.folder, ruleKinds.list(each)]),
  read: (value) =>
    listOf(value).map((each) => {
      const [folder, its] = fieldsOf(each, 2);
      return { folder: textOf(folder, maxNameBytes), ...ruleKinds.readList(its) };
    }),
};

export function encodeRules(all: readonly FolderRules[]): Uint8Array {
  return encodeFields(listOf(rulesField.write(all)));
}

/** Tells rules from what they are after any change. */
export function markOfRules(all: readonly FolderRules[]): Sha256 {
  return hash("sha256", encodeRules(all), "hex") as Sha256;
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeRules(value: Uint8Array): readonly FolderRules[] {
  return decodeFields(value, "catalog-damaged", "the rules of a client", rulesField.read);
}
