/**
 * Reads folder settings and resolves the rules for a file name, at any cluster level and during the migration to level
 * 4. Every function can throw `catalog-damaged`.
 */

import type { ClientId } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { isHidden, type PublicName } from "../model/names.ts";
import type { CatalogReader, CatalogView, ClientRecord, FileRecord } from "../model/types.ts";
import { folderIndexKey, folderIndexRange, folderKey, folderRange, textAfterClient } from "../tables/keys.ts";
import { readPublications, readPublicName } from "../tables/publications.ts";
import { rangePages } from "../tables/range-pages.ts";
import { readClient } from "../tables/read-rows.ts";
import { type FileRules, type FolderRules, readRules, rulesFor } from "../tables/rules.ts";
import { bucketOf, decodeFolder, decodePrefixes, type Folder } from "./folder.ts";
import { bucketFromMarkerFile, hasLegacyRows, legacyFolders } from "./legacy-folders.ts";

const pageRows = 256;
const folders = new DecodeCache<Folder>();
const indexes = new DecodeCache<readonly string[]>();

/** Reads only the folder's own row, without falling back to the level 3 format. */
export function readFolderRow(view: CatalogView, clientId: ClientId, prefix: string): Folder | undefined {
  const value = view.get(folderKey(clientId, prefix));
  return value === undefined ? undefined : folders.getOrDecode(value, () => decodeFolder(prefix, value));
}

/** The bucket's prefixes that have a folder row, in byte order. */
export function readPrefixes(view: CatalogView, clientId: ClientId, bucket: string): readonly string[] {
  const value = view.get(folderIndexKey(clientId, bucket));
  return value === undefined ? [] : indexes.getOrDecode(value, decodePrefixes);
}

/** The bucket's configured folders that pass `isWanted`, starting with the bucket itself. */
export function foldersIn(
  view: CatalogView,
  clientId: ClientId,
  bucket: string,
  isWanted: (prefix: string) => boolean = () => true,
): readonly Folder[] {
  const prefixes = readPrefixes(view, clientId, bucket);
  if (prefixes.length === 0 && hasLegacyRows(view))
    return legacyFolders(view, clientId, bucket).filter(({ prefix }) => isWanted(prefix));
  return prefixes.filter(isWanted).flatMap((prefix) => readFolderRow(view, clientId, prefix) ?? []);
}

export function readFolder(view: CatalogView, clientId: ClientId, prefix: string): Folder | undefined {
  return foldersIn(view, clientId, bucketOf(prefix), (candidate) => candidate === prefix)[0];
}

/** The folder that is published under a name. */
export function publishedFolder(
  view: CatalogView,
  name: PublicName,
): { readonly clientId: ClientId; readonly folder: Folder } | undefined {
  const row = readPublicName(view, name);
  if (row === undefined) return undefined;
  const { clientId } = row;
  const prefix = row.folder ?? readPublications(view, clientId).find((candidate) => candidate.name === name)?.folder;
  const folder = prefix === undefined ? undefined : readFolder(view, clientId, prefix);
  return folder && { clientId, folder };
}

/** The effective rules for a file of this name. */
export function rulesOf(view: CatalogView, { clientId, name }: Pick<FileRecord, "clientId" | "name">): FileRules {
  return rulesOfClient(view, readClient(view, clientId), name);
}

/** Like `rulesOf`, for a client that is already loaded. A client without settings needs no further reads. */
export function rulesOfClient(view: CatalogView, client: ClientRecord | undefined, name: string): FileRules {
  return rulesFor(enclosingRules(view, client, name), name);
}

/** The rules of at least those folders that contain the name, the outermost first. */
export function enclosingRules(
  view: CatalogView,
  client: ClientRecord | undefined,
  name: string,
): readonly FolderRules[] {
  if (client?.folders === undefined || isHidden(name)) return readRules(view, client);
  const { clientId } = client;
  const enclosing: FolderRules[] = [];
  const bucket = bucketOf(name);
  const add = (prefix: string): void => {
    const rules = name.startsWith(prefix) ? readFolderRow(view, clientId, prefix)?.rules : undefined;
    if (rules !== undefined) enclosing.push({ folder: prefix, ...rules });
  };
  readPrefixes(view, clientId, "").forEach(add);
  if (bucket !== "") readPrefixes(view, clientId, bucket).forEach(add);
  return enclosing;
}

/** The configured folders that a change of rules in the bucket can affect or inherit from. */
export function foldersAround(view: CatalogView, clientId: ClientId, bucket: string): readonly Folder[] {
  return [...new Set(["", bucket])].flatMap((each) => foldersIn(view, clientId, each));
}

/** All configured folders of a client, sorted by prefix. Buckets that have only a marker file are omitted. */
export async function allFolders(catalog: CatalogReader, clientId: ClientId): Promise<readonly Folder[]> {
  if (readClient(catalog, clientId)?.folders === undefined) return legacyFolders(catalog, clientId);
  const found: Folder[] = [];
  for await (const rows of rangePages({ catalog }, folderRange(clientId), pageRows))
    for (const { key, value } of rows) found.push(decodeFolder(textAfterClient(key), value));
  return found;
}

/** Extracts the rules from the given folders. */
export function rulesIn(rows: readonly Folder[]): readonly FolderRules[] {
  return rows.flatMap(({ prefix, rules }) => (rules === undefined ? [] : { folder: prefix, ...rules }));
}

/**
 * Lists up to `limit` buckets that have folder rows, start with `prefix` and sort after `after`. Each name ends with
 * `/`.
 */
export async function configuredBuckets(
  catalog: CatalogReader,
  clientId: ClientId,
  { prefix, after, limit }: { readonly prefix: string; readonly after: string | undefined; readonly limit: number },
): Promise<readonly string[]> {
  // Starting after "" skips the index row of the folders that are in no bucket.
  const rows = await catalog.range({ ...folderIndexRange(clientId, prefix, after ?? ""), limit });
  return rows.map(({ key }) => textAfterClient(key));
}

/** Whether the bucket has settings, and so exists even without files. */
export function isConfigured(view: CatalogView, clientId: ClientId, bucket: string): boolean {
  if (readPrefixes(view, clientId, bucket).length > 0) return true;
  return hasLegacyRows(view) && bucketFromMarkerFile(view, clientId, bucket) !== undefined;
}
