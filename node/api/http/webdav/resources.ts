/** Turns a WebDAV URL into the file or folder that it means. */

import { DepositoError } from "../../../base/errors.ts";
import { type FileName, parseFileName } from "../../../catalog/model/names.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import { parentOf } from "../../../catalog/webdav/dav-locks.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { lackOf } from "../../../service/request/missing-right.ts";
import { fileNotFound } from "../../../service/request/read-record.ts";
import type { Exchange } from "../../exchange.ts";
import { percentDecode, requestTarget } from "../../request-target.ts";
import type { RouteOptions } from "../route.ts";

export const davRoot = "/dav/";

/** One WebDAV request, with the rights of its sender. */
export interface DavCall {
  readonly options: RouteOptions;
  readonly exchange: Exchange;
  readonly grant: Grant;
}

/**
 * What a path refers to. `name` ends with `/` for a folder, and only then; the top folder's name is empty. `hasSlash`
 * says whether the request's path ended with `/`.
 */
export type Resource = { readonly name: FileName; readonly hasSlash: boolean } & (
  | { readonly kind: "file"; readonly record: FileRecord }
  | { readonly kind: "folder" | "missing" }
);

/** The decoded path below `/dav/`. @throws {DepositoError} `invalid-name` */
export function pathOf({ target }: Exchange): string {
  return percentDecode(target.path.slice(davRoot.length), "invalid-name");
}

/**
 * The path of a URL in a header; undefined if it is outside `/dav/`, or has a `?` that would cut a name short. The host
 * is not compared, because a proxy may have changed `Host`.
 */
export function pathOfUrl(url: string): string | undefined {
  if (url.includes("?")) return undefined;
  const { path } = requestTarget(url);
  return `${path}/`.startsWith(davRoot) ? percentDecode(path.slice(davRoot.length), "invalid-name") : undefined;
}

export function hrefOf(name: string): string {
  return davRoot + encodeURIComponent(name).replaceAll("%2F", "/");
}

/**
 * Finds the file or folder at `path`. Programs name a folder with or without its final slash. S3 allows a file and a
 * folder of the same name, and then a path with the slash means the folder.
 * @throws {DepositoError} `invalid-name`
 */
export async function resolve(call: DavCall, path: string): Promise<Resource> {
  if (path === "") return { kind: "folder", name: "" as FileName, hasSlash: true };
  const hasSlash = path.endsWith("/");
  const given = parseFileName(hasSlash ? path.slice(0, -1) : path);
  if (given.includes("//") || given.endsWith("/"))
    throw new DepositoError("invalid-name", "the path has two slashes in a row");
  const found = await lookUp(call, given, hasSlash);
  if (found.kind !== "missing" || !mayRespell(call, given)) return found;
  return await lookUp(call, await respell(call, given), hasSlash);
}

async function lookUp({ options: { service }, grant }: DavCall, name: FileName, hasSlash: boolean): Promise<Resource> {
  const record = service.findFile(grant, name);
  if ((hasSlash || record === undefined) && (await service.hasFolder(grant, `${name}/`)))
    return { kind: "folder", name: `${name}/` as FileName, hasSlash };
  return record === undefined ? { kind: "missing", name, hasSlash } : { kind: "file", name, record, hasSlash };
}

/**
 * Whether `path` may mean a name in another Unicode spelling. macOS asks for `é` as `e` and an accent (NFD), whatever a
 * listing said, and nearly everything else stores one character (NFC).
 *
 * Other programs get this only for downloads, because they take two spellings for two files. When rclone renames a file
 * from one to the other, it would find the destination already there, and delete the source.
 */
export function mayRespell({ exchange: { request } }: DavCall, path: string): boolean {
  if (/^[\0-\x7f]*$/.test(path)) return false;
  const isMacOs = /^WebDAV(FS|Lib)\//.test(request.headers["user-agent"] ?? "");
  return isMacOs || request.method === "GET" || request.method === "HEAD";
}

/**
 * Gives each part of the path the Unicode spelling under which it is stored. A part that does not exist yet gets NFC,
 * because other programs will look for that spelling.
 */
async function respell(call: DavCall, path: string): Promise<FileName> {
  let folder = "";
  for (const segment of path.split("/")) {
    const spellings = new Set([segment, segment.normalize("NFC"), segment.normalize("NFD")]);
    let stored: string | undefined;
    for (const spelling of spellings.size > 1 ? spellings : [])
      if (stored === undefined && (await lookUp(call, (folder + spelling) as FileName, true)).kind !== "missing")
        stored = spelling;
    folder += `${stored ?? segment.normalize("NFC")}/`;
  }
  return parseFileName(folder.slice(0, -1));
}

/**
 * Refuses a missing resource, and a file whose path ends with `/`.
 * @throws {DepositoError} `file-not-found`; `forbidden` if the key may not learn whether a folder has that name
 */
export function requireExisting({ grant }: DavCall, { kind, name, hasSlash }: Resource): void {
  if (kind === "folder" || (kind === "file" && !hasSlash)) return;
  if (grant.access.reach("list", `${name}/`) !== "none") throw fileNotFound();
  const refusal = lackOf(grant, "list", `${name}/`, { isPrefix: true });
  // As in the HTTP API, a file outside all of the key's rights looks missing.
  throw hasSlash || grant.covers(name) ? refusal : fileNotFound(refusal);
}

/**
 * Checks that the folder for a new name exists. Passes if the key may not list that folder whole, and so cannot know.
 * @throws {DepositoError} `folder-not-found`; `forbidden` for a file in the top folder
 */
export async function requireParent({ options: { service }, grant }: DavCall, name: string): Promise<void> {
  const parent = parentOf(name);
  // The top folder takes no files, because Finder would leave its own hidden files there.
  if (parent === "" && !name.endsWith("/"))
    throw new DepositoError("forbidden", "the top folder takes only buckets: put the file into one");
  if ((await service.hasFolder(grant, parent)) || grant.access.reach("list", parent) !== "all") return;
  throw new DepositoError("folder-not-found", "the folder for this name does not exist: create it first");
}
