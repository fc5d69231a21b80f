/**
 * Reads folder settings and resolves the rules for a file name, at any cluster level and during the migration to level
 * 4. Every function can throw `catalog-damaged`.
 */

import type { ClientId } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { compareNames, isHidden, type PublicName } from "../model/names.ts";
import { prefixLookup } from "../model/prefix-lookup.ts";
import type { CatalogReader, CatalogView, ClientRecord, FileRecord } from "../model/types.ts";
import {
  folderIndexKey,
  folderIndexRange,
  folderKey,
  folderRange,
  keyAfter,
  rangeFrom,
  textAfterClient,
} from "../tables/keys.ts";
import { readPublications, readPublicName } from "../tables/publications.ts";
import { rangePages } from "../tables/range-pages.ts";
import { readClient } from "../tables/read-rows.ts";
import { type FileRules, type FolderRules, readRules, rulesFor } from "../tables/rules.ts";
import { bucketOf, decodeFolder, decodePrefixes, type Folder } from "./folder.ts";
import { bucketFromMarkerFile, hasLegacyRows, legacyFolders } from "./legacy-folders.ts";

const pageRows = 256;
const folders = new DecodeCache<Folder>();
const indexes = new DecodeCache<readonly string[]>();
const prefixesOf = prefixLookup<string>((prefix) => prefix);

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
  if (!hasLegacyRows(view)) return readFolderRow(view, clientId, prefix);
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
  // Every request comes here, so this does without the lists of `enclosingRows` and `rulesIn`.
  const { clientId } = client;
  const enclosing: FolderRules[] = [];
  const add = (prefix: string): void => {
    const rules = readFolderRow(view, clientId, prefix)?.rules;
    if (rules !== undefined) enclosing.push({ folder: prefix, ...rules });
  };
  const bucket = bucketOf(name);
  prefixesOf(readPrefixes(view, clientId, ""), name).forEach(add);
  if (bucket !== "") prefixesOf(readPrefixes(view, clientId, bucket), name).forEach(add);
  return enclosing;
}

/** The rows of the folders that contain the name, the outermost first. */
export function enclosingRows(view: CatalogView, clientId: ClientId, name: string): readonly Folder[] {
  const bucket = bucketOf(name);
  const rows: Folder[] = [];
  for (const each of bucket === "" ? [""] : ["", bucket])
    for (const prefix of prefixesOf(readPrefixes(view, clientId, each), name)) {
      const row = readFolderRow(view, clientId, prefix);
      if (row !== undefined) rows.push(row);
    }
  return rows;
}

/** The configured folders that a change of rules in the bucket can affect or inherit from. */
export function foldersAround(view: CatalogView, clientId: ClientId, bucket: string): readonly Folder[] {
  return [...new Set(["", bucket])].flatMap((each) => foldersIn(view, clientId, each));
}

/**
 * Yields the configured folders that contain one of the prefixes or lie under one, and sort after `after`. They come
 * sorted by prefix. Buckets that have only a marker file are omitted.
 */
export async function* folderPages(
  catalog: CatalogReader,
  clientId: ClientId,
  prefixes: readonly string[],
  after?: string,
): AsyncGenerator<readonly Folder[], void> {
  let last = after;
  const isNew = ({ prefix }: Folder) => last === undefined || compareNames(prefix, last) > 0;
  if (readClient(catalog, clientId)?.folders === undefined) {
    const isWanted = ({ prefix }: Folder) =>
      prefixes.some((each) => each.startsWith(prefix) || prefix.startsWith(each));
    return yield legacyFolders(catalog, clientId).filter((row) => isWanted(row) && isNew(row));
  }
  for (const prefix of [...new Set(prefixes)].sort(compareNames)) {
    const outer = enclosingRows(catalog, clientId, prefix).filter(isNew);
    last = outer.at(-1)?.prefix ?? last;
    yield outer;
    // The index is in memory, and usually spares the range.
    const bucket = bucketOf(prefix);
    if (bucket !== "" && readPrefixes(catalog, clientId, bucket).every((each) => prefix.startsWith(each))) continue;
    const inside = folderRange(clientId, prefix);
    const range = last === undefined ? inside : rangeFrom(inside, keyAfter(folderKey(clientId, last)));
    if (Buffer.compare(range.from, range.before) >= 0) continue;
    for await (const rows of rangePages({ catalog }, range, pageRows)) {
      const page = rows.map(({ key, value }) => decodeFolder(textAfterClient(key), value));
      last = page.at(-1)?.prefix ?? last;
      yield page;
    }
  }
}

/** All of `folderPages`. It reads every bucket for the prefix `""`, and only one for a prefix that has a `/`. */
export async function foldersAlong(
  catalog: CatalogReader,
  clientId: ClientId,
  prefixes: readonly string[],
): Promise<readonly Folder[]> {
  return (await Array.fromAsync(folderPages(catalog, clientId, prefixes))).flat();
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
