/**
 * Defines and encodes the row that holds a folder's rules, publication and bucket settings. A folder is a name prefix,
 * usually ending in `/`. A bucket is a top-level folder, and exists while it has a file or a folder row at or below it.
 *
 *   2D clientId prefix    rules, publication, bucket settings
 *   2E clientId bucket    the bucket's prefixes that have rows; the bucket "" lists prefixes without a `/`
 *
 * `decide` can only read single rows, so it uses the second table to find the folders that contain a name.
 */

import type { LogIndex } from "../../base/ids.ts";
import { decodeFields, encodeFields, flagOf, listOf, textOf } from "../codec/fields.ts";
import { bool, choice, integer, logIndex, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { type Definitions, OptionalFields, type OrNull, orNull } from "../codec/optional-fields.ts";
import { type Subscription, subscriptionsField } from "../events/subscriptions.ts";
import { featureLevels } from "../model/level.ts";
import { maxAttributeLength, maxPolicyBytes } from "../model/limits.ts";
import { maxNameBytes } from "../model/names.ts";
import type { WallMs } from "../model/types.ts";
import { type PublicationSettings, publicationFields } from "../tables/publications.ts";
import { type Rules, ruleFields } from "../tables/rules.ts";

/** The names of S3's Block Public Access settings. */
export const publicBlocks = [
  "BlockPublicAcls",
  "IgnorePublicAcls",
  "BlockPublicPolicy",
  "RestrictPublicBuckets",
] as const;
export type PublicBlock = (typeof publicBlocks)[number];

export const ownerships = ["BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter"] as const;
export type Ownership = (typeof ownerships)[number];

/** Amazon's limit for a CORS configuration. */
export const maxCorsLength = 65_536;

/** A bucket's S3 settings, other than its rules and its publication. */
export interface BucketSettings {
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** The CORS rules as JSON; only the S3 API reads them. */
  readonly cors?: string | undefined;
  readonly ownership?: Ownership | undefined;
  /** Empty if the client stored a configuration that blocks nothing. */
  readonly blocks?: readonly PublicBlock[] | undefined;
  /** Versioning was suspended without ever being enabled. That changes nothing but the status that S3 reports. */
  readonly isSuspended?: true | undefined;
  /** S3 requests reach keys as they do in MinIO, which drops leading slashes. */
  readonly hasMinioKeys?: true | undefined;
  /** A multipart upload is aborted when it has received no part for this long; 0 means never. Overrides the store's. */
  readonly idleUploadsMs?: number | undefined;
  readonly quotaBytes?: number | undefined;
  readonly subscriptions?: readonly Subscription[] | undefined;
}
export type BucketChange = OrNull<BucketSettings>;

export interface Folder {
  readonly prefix: string;
  readonly rules?: Rules | undefined;
  readonly publication?: PublicationSettings | undefined;
  /** A bucket policy that says more than a publication can, as it was written. */
  readonly policy?: string | undefined;
  /** The log entry that enabled public ACLs; omitted if that was before level 4. See `public-access.ts`. */
  readonly aclEpoch?: LogIndex | undefined;
  /** The subfolders that were unpublished during `aclEpoch`. Each has had an epoch of its own since. */
  readonly subfolderEpochs?: readonly SubfolderEpoch[] | undefined;
  /** Set if the bucket was created or configured through S3. */
  readonly createdAt?: WallMs | undefined;
  readonly settings?: BucketSettings | undefined;
  /** The time from which the history was complete when the folder's period was set. See `history-completeness.ts`. */
  readonly historySince?: WallMs | undefined;
  /** When S3 versioning was first enabled; omitted if that was before level 6, or with the bucket's creation. */
  readonly versionedAt?: WallMs | undefined;
  /** Set while the bucket is about to be deleted: nothing has been written to it since this log entry. */
  readonly unchangedSince?: LogIndex | undefined;
  /** Set while the folder has a remote rule from level 9 or later. */
  readonly optOut?: OptOut | undefined;
  /** Set while the folder's replica count reaches its noncurrent versions. See `version-counts.ts`. */
  readonly countsVersions?: true | undefined;
}

/** See `remotes/opt-outs.ts`. */
export interface OptOut {
  /** When the rule was last changed or confirmed. */
  readonly at: WallMs;
  readonly isConfirmed: boolean;
}

export interface SubfolderEpoch {
  readonly prefix: string;
  readonly epoch: LogIndex;
}

const level = featureLevels.folderAndVersionRows;
const text = (maxLength: number) => verbatim((value) => textOf(value, maxLength));
const pairs = repeated(repeated(text(maxAttributeLength)));
const settingDefinitions: Definitions<BucketSettings> = {
  tags: {
    number: 1,
    level,
    write: (tags) => pairs.write(Object.entries(tags)),
    read: (value) => Object.fromEntries(pairs.read(value).map(([name = "", tag = ""]) => [name, tag])),
  },
  cors: { number: 2, level, ...text(maxCorsLength) },
  ownership: { number: 3, level, ...choice(ownerships) },
  blocks: { number: 4, level, ...repeated(choice(publicBlocks)) },
  isSuspended: { number: 5, level, ...verbatim(flagOf) },
  hasMinioKeys: { number: 6, level: featureLevels.bucketOptions, ...verbatim(flagOf) },
  idleUploadsMs: { number: 7, level: featureLevels.bucketOptions, ...integer },
  quotaBytes: { number: 8, level: featureLevels.bucketOptions, ...integer },
  subscriptions: { number: 9, level: featureLevels.events, ...subscriptionsField },
};

/** Encodes an object of optional fields as a single field of a row or a command. */
export function nested<T extends object>(fields: OptionalFields<T>) {
  const levelOf = (value: T) => Math.max(level, fields.levelOf(value));
  return {
    // An optional field reports its level as `level`, and a required one as `levelOf`.
    level: levelOf,
    levelOf,
    write: (value: T) => fields.list(value),
    read: (value: unknown) => fields.readList(value),
  };
}

export const bucketSettingsField = nested(new OptionalFields(settingDefinitions));
export const bucketChangeField = nested(new OptionalFields(orNull(settingDefinitions)));

const folderFields = new OptionalFields<Omit<Folder, "prefix">>({
  rules: { number: 1, ...nested(ruleFields) },
  publication: { number: 2, ...nested(publicationFields) },
  aclEpoch: { number: 3, level, ...logIndex },
  createdAt: { number: 4, level, ...integer },
  settings: { number: 5, ...bucketSettingsField },
  unchangedSince: { number: 6, level, ...logIndex },
  historySince: { number: 7, level, ...integer },
  subfolderEpochs: {
    number: 8,
    level: featureLevels.datedAcls,
    ...repeated(rowOf<SubfolderEpoch>({ prefix: text(maxNameBytes), epoch: logIndex })),
  },
  versionedAt: { number: 9, level: featureLevels.separatePeriods, ...integer },
  policy: { number: 10, level: featureLevels.exactPolicies, ...text(maxPolicyBytes) },
  optOut: { number: 11, level: featureLevels.optOuts, ...rowOf<OptOut>({ at: integer, isConfirmed: bool }) },
  countsVersions: { number: 12, level: featureLevels.versionCounts, ...verbatim(flagOf) },
});

/** A folder with its prefix, inside another row. */
export const folderField = rowOf<{ readonly prefix: string; readonly fields: Omit<Folder, "prefix"> }>({
  prefix: text(maxNameBytes),
  fields: nested(folderFields),
});

/** Returns undefined if nothing is set, in which case the folder has no row. */
export function encodeFolder(folder: Folder): Uint8Array | undefined {
  const fields = folderFields.list(folder);
  return fields.length === 0 ? undefined : encodeFields(fields);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeFolder(prefix: string, value: Uint8Array): Folder {
  return decodeFields(value, "catalog-damaged", "a folder", (fields) => ({ prefix, ...folderFields.readList(fields) }));
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodePrefixes(value: Uint8Array): readonly string[] {
  return decodeFields(value, "catalog-damaged", "the folders of a bucket", (fields) =>
    listOf(fields).map((prefix) => textOf(prefix, maxNameBytes)),
  );
}

/** The top-level folder of a name or prefix, including its `/`; empty if the name has no `/`. */
export function bucketOf(name: string): string {
  return name.slice(0, name.indexOf("/") + 1);
}

/** Applies `change` to `before`; null removes a field. Returns undefined if no field is left. */
export function applyPatch<T extends object>(before: T | undefined, change: OrNull<T>): T | undefined {
  const given = Object.entries(change).filter(([, value]) => value !== undefined);
  const fields = Object.entries({ ...before, ...Object.fromEntries(given) }).filter(([, value]) => value !== null);
  return fields.length === 0 ? undefined : (Object.fromEntries(fields) as T);
}
