/**
 * May an anonymous reader see this? Every read, list, website and badge asks here.
 *
 * A file is public by the patterns of a published folder, or by its own ACL. An ACL counts only in the *epoch* in which it was
 * set: the time from the entry that turned the bucket's public ACLs on until the bucket is unpublished. So neither publishing the
 * bucket again nor moving the file into another one revives it.
 */
import type { ClientId, LogIndex } from "../../base/ids.ts";
import { matchesWildcard } from "../../base/wildcard.ts";
import { originalName, type PublicName } from "../model/names.ts";
import type { CatalogView, ClientRecord, FileRecord } from "../model/types.ts";
import type { PublicationSettings } from "../tables/publications.ts";
import { readClient } from "../tables/read-rows.ts";
import { type BucketSettings, bucketOf, type Folder } from "./folder.ts";
import { publishedFolder, readFolder } from "./read-folders.ts";

/** What everyone may do with the files of one folder, after the bucket's blocks and ownership. */
export interface PublicAccess extends Pick<PublicationSettings, "name" | "indexPage" | "errorPage"> {
  readonly folder: string;
  /** Patterns of names in the folder. */
  readonly reads: readonly string[];
  /** The epoch whose ACLs count; undefined: none do. */
  readonly aclEpoch: number | undefined;
  /** What the names in the folder begin with that everyone may list. */
  readonly lists: readonly string[];
}

type AclFields = Pick<FileRecord, "attributes" | "aclEpoch">;

/** Undefined: no client has published a folder by this name, or its client is disabled. */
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

/** Undefined: the folder is not published. */
export function accessTo(view: CatalogView, clientId: ClientId, folder: Folder): PublicAccess | undefined {
  const { publication, prefix } = folder;
  if (publication === undefined) return undefined;
  const settings = readFolder(view, clientId, bucketOf(prefix))?.settings ?? {};
  const { name, indexPage, errorPage, isListedByAcl } = publication;
  const { reads = [], lists = [] } = settings.blocks?.includes("RestrictPublicBuckets") === true ? {} : publication;
  const countsAcls = hasAcls(settings) && settings.blocks?.includes("IgnorePublicAcls") !== true;
  return {
    name,
    folder: prefix,
    indexPage,
    errorPage,
    reads,
    aclEpoch: countsAcls ? epochOf(folder) : undefined,
    lists: isListedByAcl === true && countsAcls ? [""] : lists,
  };
}

/** `BucketOwnerEnforced` turns ACLs off. */
export function hasAcls({ ownership }: BucketSettings = {}): boolean {
  return ownership !== "BucketOwnerEnforced";
}

/** Whether everyone may read what is under this name in the folder, whatever it is. */
export function matchesPublicReads({ reads }: PublicAccess, name: string): boolean {
  return reads.some((pattern) => matchesWildcard(pattern, name));
}

export function mayRead(access: PublicAccess, file: AclFields & Pick<FileRecord, "name">): boolean {
  return matchesPublicReads(access, file.name.slice(access.folder.length)) || isPublicIn(access.aclEpoch, file);
}

/** Whether everyone may list all names in the folder that begin so. */
export function mayList({ lists }: PublicAccess, prefix: string): boolean {
  return lists.some((start) => prefix.startsWith(start));
}

/** The epoch of the bucket that a name lies in; undefined where public ACLs are not turned on. */
export function aclEpochAt(view: CatalogView, clientId: ClientId, name: string): number | undefined {
  return epochOf(readFolder(view, clientId, bucketOf(name)));
}

/** Whether the file's ACL is `public-read` in the bucket of `name`. Blocks and ownership may still override that. */
export function hasPublicAcl(view: CatalogView, clientId: ClientId, name: string, file: AclFields): boolean {
  return file.attributes?.isPublic === true && isPublicIn(aclEpochAt(view, clientId, name), file);
}

/** Whether a version that is moved or restored to `name` has a public ACL there. One that its bucket overrides is left behind. */
export function staysPublic(view: CatalogView, source: FileRecord, name: string): boolean {
  const { clientId } = source;
  const epochInForce = (fileName: string) => {
    const bucket = readFolder(view, clientId, bucketOf(fileName));
    return bucket && accessTo(view, clientId, bucket)?.aclEpoch;
  };
  if (source.attributes?.isPublic !== true) return false;
  return isPublicIn(epochInForce(originalName(source.name) ?? source.name), source) && epochInForce(name) !== undefined;
}

/** What to store with a file whose ACL the entry `index` makes public. No epoch begins with that entry, so it stands for none. */
export function epochForAcl(view: CatalogView, index: LogIndex, clientId: ClientId, name: string): number {
  return aclEpochAt(view, clientId, name) ?? index;
}

/**
 * Whether a folder's publication may show anything whose name begins with `prefix`, which lies below the folder. The ACLs of
 * single files are left out: finding them takes a scan, which is the proposer's job.
 */
export function exposes({ prefix: folder, publication }: Folder, prefix: string): boolean {
  if (publication === undefined || !prefix.startsWith(folder)) return false;
  const { reads = [], lists = [], isListedByAcl } = publication;
  const inner = prefix.slice(folder.length);
  const overlaps = (start: string) => inner.startsWith(start) || start.startsWith(inner);
  const mayMatch = (pattern: string) =>
    pattern.includes("*") ? overlaps(pattern.slice(0, pattern.indexOf("*"))) : pattern.startsWith(inner);
  return isListedByAcl === true || lists.some(overlaps) || reads.some(mayMatch);
}

/** Buckets and files from before level 4 store none, and share the epoch 0. */
function epochOf(folder: Folder | undefined): number | undefined {
  return folder?.publication?.readsMarked === true ? (folder.aclEpoch ?? 0) : undefined;
}

function isPublicIn(epoch: number | undefined, { attributes, aclEpoch = 0 }: AclFields): boolean {
  return attributes?.isPublic === true && aclEpoch === epoch;
}
