/**
 * Reads folder settings stored in the level 3 format and presents them as `Folder`s. Level 3 has one row with all of a
 * client's rules and one with all its publications, and keeps bucket settings in the metadata of an empty marker file.
 */

import type { ClientId } from "../../base/ids.ts";
import { decodeFields, integerOf, listOf } from "../codec/fields.ts";
import { decodeLifecycleRule, type StoredLifecycleRule } from "../codec/released-names.ts";
import { hasFolderAndVersionRows } from "../model/level.ts";
import type { FileName } from "../model/names.ts";
import { compareNames } from "../model/names.ts";
import { originOf } from "../model/record-updates.ts";
import type { CatalogView, FileAttributes } from "../model/types.ts";
import { migrationKey } from "../tables/keys.ts";
import { readPublications } from "../tables/publications.ts";
import { readClient, readFile, readLevel } from "../tables/read-rows.ts";
import { type FolderRules, type Rules, readRules } from "../tables/rules.ts";
import { type BucketSettings, bucketOf, type Folder, ownerships, publicBlocks } from "./folder.ts";

/** The user metadata keys under which the marker file stores each setting. */
export const markerFields = {
  cors: "cors-rules",
  ownership: "setting-ownershipcontrols",
  blocks: "setting-publicaccessblock",
  isSuspended: "setting-versioning",
} as const;

/** Whether the catalog may still have settings or versions in the level 3 format. */
export function hasLegacyRows(view: CatalogView): boolean {
  return !hasFolderAndVersionRows(readLevel(view)) || view.get(migrationKey) !== undefined;
}

/**
 * The folders of `bucket`, or of all buckets with a rule or a publication if `bucket` is omitted. Sorted by prefix
 * bytes.
 */
export function legacyFolders(view: CatalogView, clientId: ClientId, bucket?: string): readonly Folder[] {
  const found = new Map<string, Folder>();
  const isWanted = ({ folder }: { readonly folder: string }) => bucket === undefined || bucketOf(folder) === bucket;
  const add = (prefix: string, fields: Omit<Folder, "prefix">) =>
    found.set(prefix, { ...found.get(prefix), prefix, ...fields });
  const publications = readPublications(view, clientId).filter(isWanted);
  const folderRules = readRules(view, readClient(view, clientId)).filter(isWanted);
  for (const { folder, ...rules } of folderRules) add(folder, { rules });
  // Level 3 has no `expiresLoneMarkers` rule, because it removes delete markers together with their versions. Derive
  // the rule from the lifecycle configuration.
  for (const { effect, s3Rule } of folderRules
    .filter(({ lifecycle }) => lifecycle?.includes("DeleteMarker"))
    .flatMap(lifecycleOf))
    if (effect !== undefined && s3Rule?.Expiration?.ExpiredObjectDeleteMarker?.trim() === "true")
      add(effect.folder, { rules: { ...found.get(effect.folder)?.rules, expiresLoneMarkers: true } });
  for (const { folder, blocks: _, ...publication } of publications) add(folder, { publication });
  for (const prefix of new Set(bucket === undefined ? [...found.keys()].map(bucketOf) : [bucket])) {
    const fromMarker = bucketFromMarkerFile(view, clientId, prefix);
    if (fromMarker !== undefined) add(prefix, fromMarker);
    // Level 3 copies the public access blocks into publications, and that copy can outlive the marker file.
    const copied = publications.flatMap(({ folder, blocks = [] }) => (bucketOf(folder) === prefix ? blocks : []));
    const blocks = publicBlocks.filter(
      (block) => copied.includes(block) || fromMarker?.settings?.blocks?.includes(block),
    );
    if (copied.length > 0) add(prefix, { settings: { ...fromMarker?.settings, blocks } });
  }
  return [...found.values()].toSorted((one, other) => compareNames(one.prefix, other.prefix));
}

/** What level 3 reads of a lifecycle rule. */
interface LegacyLifecycleRule {
  /** The folder rules that the lifecycle rule translates to; omitted if it is disabled. */
  readonly effect?: FolderRules;
  /** The rule as the client sent it, with S3's field names. */
  readonly s3Rule?: { readonly Expiration?: { readonly ExpiredObjectDeleteMarker?: string } };
}

/** Parses the stored lifecycle configuration. The log accepts any text there, so invalid JSON yields no rules. */
export function lifecycleOf({ lifecycle }: Rules = {}): readonly LegacyLifecycleRule[] {
  return storedRulesIn(lifecycle).map(decodeLifecycleRule) as readonly LegacyLifecycleRule[];
}

function storedRulesIn(lifecycle: string | undefined): readonly StoredLifecycleRule[] {
  if (lifecycle === undefined) return [];
  try {
    const { rules } = JSON.parse(lifecycle) as { readonly rules?: readonly StoredLifecycleRule[] };
    return Array.isArray(rules) ? rules : [];
  } catch {
    return [];
  }
}

/** Reads a bucket's settings from its marker file; undefined if it has no marker file. */
export function bucketFromMarkerFile(view: CatalogView, clientId: ClientId, bucket: string): Folder | undefined {
  const file = bucket === "" ? undefined : readFile(view, clientId, bucket as FileName);
  if (file === undefined || originOf(file).version > migrationStartIndex(view)) return undefined;
  return { prefix: bucket, createdAt: file.createdAt, settings: settingsIn(file.attributes) };
}

/**
 * The index of the entry that started the migration. A file deposited later under a bucket's name is an ordinary file.
 */
function migrationStartIndex(view: CatalogView): number {
  const value = view.get(migrationKey);
  const [index] = value === undefined ? [] : decodeFields(value, "catalog-damaged", "the migration", listOf);
  return index === undefined ? Number.POSITIVE_INFINITY : integerOf(index);
}

/**
 * Parses the settings in a marker file. A client could write anything under these keys, so invalid values are ignored.
 */
function settingsIn({ tags, metadata = {} }: FileAttributes = {}): BucketSettings | undefined {
  const blocks = metadata[markerFields.blocks];
  const settings = {
    tags,
    cors: metadata[markerFields.cors],
    ownership: ownerships.find((candidate) => metadata[markerFields.ownership]?.includes(`"${candidate}"`)),
    blocks: blocks === undefined ? undefined : publicBlocks.filter((block) => blocks.includes(`"${block}":true`)),
    isSuspended: metadata[markerFields.isSuspended] === '"Suspended"' || undefined,
  } as const;
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  return given.length === 0 ? undefined : Object.fromEntries(given);
}
