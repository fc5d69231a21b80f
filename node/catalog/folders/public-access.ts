/**
 * Decides what anonymous readers may read and list. All public reads, lists, websites and badges use these checks.
 *
 * A file is public if it matches a pattern of its published folder, or if its own ACL is public. An ACL is valid only
 * in the *epoch* in which it was set: from the log entry that enabled the bucket's public ACLs until the bucket is
 * unpublished. Unpublishing a subfolder starts a new epoch for the names in it. So an old ACL does not become valid again
 * when the bucket is republished, or when the file is copied, moved or restored.
 */
import type { ClientId, LogIndex } from "../../base/ids.ts";
import { type Coverage, PatternSet } from "../../base/pattern-set.ts";
import { hasFeature } from "../model/level.ts";
import { originalName, type PublicName } from "../model/names.ts";
import type { CatalogView, ClientRecord, FileRecord } from "../model/types.ts";
import type { PublicationSettings } from "../tables/publications.ts";
import { readClient, readLevel } from "../tables/read-rows.ts";
import { type BucketSettings, bucketOf, type Folder } from "./folder.ts";
import { publishedFolder, readFolder } from "./read-folders.ts";

/**
 * What anonymous readers may do in one folder, after applying the bucket's public access blocks and ownership setting.
 */
export interface PublicAccess extends Pick<PublicationSettings, "name" | "indexPage" | "errorPage"> {
  readonly folder: string;
  /** Patterns of the readable names, relative to the folder. */
  readonly reads: readonly string[];
  /** The epoch whose ACLs are valid; undefined if none are. */
  readonly aclEpoch: number | undefined;
  readonly subfolderEpochs: Folder["subfolderEpochs"];
  /** Whether a file loses its public ACL when it is moved or restored here. */
  readonly blocksNewAcls?: boolean;
  /** The prefixes that everyone may list, relative to the folder. */
  readonly lists: readonly string[];
  /** Set if the bucket's policy decides. `reads` and `lists` then only bound it, and these `lists` are the ACL's. */
  readonly followsPolicy?: { readonly lists: readonly string[]; readonly allowsWrites: boolean };
}

type AclFields = Pick<FileRecord, "attributes" | "aclEpoch">;

/** Resolves a public name. Returns undefined if no folder is published under it, or if its client is disabled. */
export function publicAccess(
  view: CatalogView,
  name: PublicName,
): { readonly client: ClientRecord; readonly access: PublicAccess } | undefined {
  const found = publishedFolder(view, name);
  const client = found && readClient(view, found.clientId);
  if (found === undefined || client === undefined || client.isDisabled === true) return undefined;
  const access = accessTo(view, client.clientId, found.folder);
  return access && { client, access };
}

/** The public access to a folder; undefined if the folder is not published. */
export function accessTo(view: CatalogView, clientId: ClientId, folder: Folder): PublicAccess | undefined {
  const { publication, prefix } = folder;
  if (publication === undefined) return undefined;
  const settings = readFolder(view, clientId, bucketOf(prefix))?.settings ?? {};
  const { name, indexPage, errorPage, isListedByAcl } = publication;
  const {
    reads = [],
    lists = [],
    byPolicy,
  } = settings.blocks?.includes("RestrictPublicBuckets") === true ? {} : publication;
  const countsAcls = hasAcls(settings) && settings.blocks?.includes("IgnorePublicAcls") !== true;
  const isAllListed = isListedByAcl === true && countsAcls;
  return {
    name,
    folder: prefix,
    indexPage,
    errorPage,
    reads,
    aclEpoch: countsAcls ? epochOf(folder) : undefined,
    subfolderEpochs: folder.subfolderEpochs,
    ...(settings.blocks?.includes("BlockPublicAcls") === true && { blocksNewAcls: true }),
    lists: isAllListed ? [""] : lists,
    ...(byPolicy && { followsPolicy: { lists: isAllListed ? [""] : [], allowsWrites: byPolicy === "writes" } }),
  };
}

/** `BucketOwnerEnforced` turns ACLs off. */
export function hasAcls({ ownership }: BucketSettings = {}): boolean {
  return ownership !== "BucketOwnerEnforced";
}

/** Whether the folder's patterns make this relative name public, regardless of any file's ACL. */
export function matchesPublicReads({ reads }: PublicAccess, name: string): boolean {
  return patternSetOf(reads).matches(name);
}

/** Which files of the folder everyone may read. */
export function readableFiles({ reads, aclEpoch }: PublicAccess): Coverage {
  const coverage = patternSetOf(reads).coverage("");
  return coverage === "none" && aclEpoch !== undefined ? "some" : coverage;
}

export function mayRead(access: PublicAccess, file: AclFields & Pick<FileRecord, "name">): boolean {
  const { name } = file;
  return matchesPublicReads(access, name.slice(access.folder.length)) || isPublicIn(epochOfName(access, name), file);
}

/** Whether everyone may list all names in the folder that start with `prefix`. */
export function mayList({ lists }: PublicAccess, prefix: string): boolean {
  return lists.some((start) => prefix.startsWith(start));
}

/** The ACL epoch of a name; undefined if public ACLs are not enabled in its bucket. */
export function aclEpochAt(view: CatalogView, clientId: ClientId, name: string): number | undefined {
  const bucket = readFolder(view, clientId, bucketOf(name));
  return epochOfName({ aclEpoch: epochOf(bucket), subfolderEpochs: bucket?.subfolderEpochs }, name);
}

/** Whether the file's ACL is `public-read` in the bucket of `name`. Blocks and ownership may still override that. */
export function hasPublicAcl(view: CatalogView, clientId: ClientId, name: string, file: AclFields): boolean {
  return file.attributes?.isPublic === true && isPublicIn(aclEpochAt(view, clientId, name), file);
}

/**
 * Whether a version keeps its public ACL when it is moved or restored to `name`. An ACL that the bucket overrides or
 * blocks is dropped. So is that of a noncurrent version, if the epoch of `name` began after the ACL's.
 */
export function staysPublic(view: CatalogView, source: FileRecord, name: string): boolean {
  const { clientId } = source;
  const epochInForce = (fileName: string) => {
    const bucket = readFolder(view, clientId, bucketOf(fileName));
    const access = bucket && accessTo(view, clientId, bucket);
    return access && epochOfName(access, fileName);
  };
  if (source.attributes?.isPublic !== true) return false;
  const asOf = source.ended === undefined ? Number.MAX_SAFE_INTEGER : (source.aclEpoch ?? 0);
  if (hasFeature(readLevel(view), "datedAcls") && !isConsentValid(view, clientId, name, asOf)) return false;
  return isPublicIn(epochInForce(originalName(source.name) ?? source.name), source) && epochInForce(name) !== undefined;
}

/**
 * Whether a public ACL that was asked for as of the log entry `asOf` may still be set on this name. The upload or copy
 * may have been under way while the folder was unpublished or ACLs were blocked.
 */
export function isConsentValid(view: CatalogView, clientId: ClientId, name: string, asOf: number): boolean {
  return (
    (aclEpochAt(view, clientId, name) ?? Number.POSITIVE_INFINITY) <= asOf && takesPublicAcls(view, clientId, name)
  );
}

function takesPublicAcls(view: CatalogView, clientId: ClientId, name: string): boolean {
  const settings = readFolder(view, clientId, bucketOf(name))?.settings;
  return hasAcls(settings) && settings?.blocks?.includes("BlockPublicAcls") !== true;
}

/**
 * The epoch to store with a file that the entry at `index` makes public. If the bucket has no epoch, returns `index`,
 * which matches no epoch because none starts at that entry.
 */
export function epochForAcl(view: CatalogView, index: LogIndex, clientId: ClientId, name: string): number {
  return aclEpochAt(view, clientId, name) ?? index;
}

/**
 * Whether a folder's publication may expose any name that starts with `prefix`, a prefix inside the folder. The ACLs of
 * single files are ignored: finding them takes a scan, which is the proposer's job.
 */
export function exposes({ prefix: folder, publication }: Folder, prefix: string): boolean {
  if (publication === undefined || !prefix.startsWith(folder)) return false;
  const { reads = [], lists = [], isListedByAcl } = publication;
  const inner = prefix.slice(folder.length);
  const overlaps = (start: string) => inner.startsWith(start) || start.startsWith(inner);
  return isListedByAcl === true || lists.some(overlaps) || patternSetOf(reads).coverage(inner) !== "none";
}

/** Keyed by identity, which works because a folder's decoded row is cached. */
const patternSets = new WeakMap<readonly string[], PatternSet>();

function patternSetOf(reads: readonly string[]): PatternSet {
  const set = patternSets.get(reads) ?? new PatternSet(reads);
  patternSets.set(reads, set);
  return set;
}

/** Buckets and files from before level 4 store no epoch, and share epoch 0. */
function epochOf(folder: Folder | undefined): number | undefined {
  return folder?.publication?.readsMarked === true ? (folder.aclEpoch ?? 0) : undefined;
}

/** Every anonymous read of the bucket goes through the list. */
const maxSubfolderEpochs = 256;

/** The bucket's list of epochs with a new one for the subfolder; undefined if the list is full. */
export function withSubfolderEpoch(bucket: Folder, prefix: string, epoch: LogIndex): Folder["subfolderEpochs"] {
  const others = (bucket.subfolderEpochs ?? []).filter((each) => !each.prefix.startsWith(prefix));
  return others.length < maxSubfolderEpochs ? [...others, { prefix, epoch }] : undefined;
}

function epochOfName(
  { aclEpoch, subfolderEpochs = [] }: Pick<PublicAccess, "aclEpoch" | "subfolderEpochs">,
  name: string,
): number | undefined {
  // The list is in log order.
  return aclEpoch === undefined
    ? undefined
    : (subfolderEpochs.findLast(({ prefix }) => name.startsWith(prefix))?.epoch ?? aclEpoch);
}

function isPublicIn(epoch: number | undefined, { attributes, aclEpoch = 0 }: AclFields): boolean {
  return attributes?.isPublic === true && aclEpoch === epoch;
}
