/** The folders that a person can open through WebDAV, and their addresses as each file manager wants them. */

import type { Right } from "../../../client/base/rights.ts";

/** What takes the place of `http` in each program's address. With TLS, an `s` follows. */
const schemes = { finder: "http", explorer: "http", gnome: "dav", kde: "webdav" } as const;

export type FileManager = keyof typeof schemes;
export const fileManagers = Object.keys(schemes) as readonly FileManager[];

/**
 * The folders to offer an address for, where "" is the top folder. WebDAV opens a folder only for a caller who may list
 * all of it, except that the top folder shows the buckets that the caller may list. So:
 *
 * - A right on the bucket `docs/` is reached through the top folder.
 * - A right on `docs/ana/` needs its own address, because `docs/` does not open.
 * - A right on `docs/a*` covers no whole folder, and gets no address.
 */
export function connectableFolders(rights: readonly Right[]): readonly string[] {
  const listed = rights.filter(({ actions }) => actions.includes("list")).map(({ prefix }) => prefix);
  const folders = listed
    .filter((prefix) => !listed.some((outer) => outer !== prefix && prefix.startsWith(outer)))
    .map((prefix) => (prefix.slice(0, -1).includes("/") ? prefix : ""))
    .filter((prefix) => prefix === "" || prefix.endsWith("/"));
  return [...new Set(folders)].toSorted();
}

/** A path in `server` is left out, because WebDAV's responses name every file by a path that starts with `/dav/`. */
export function webdavAddress(program: FileManager, server: URL, folder: string): string {
  const path = folder.split("/").map(encodeURIComponent).join("/");
  return `${server.origin.replace("http", schemes[program])}/dav/${path}`;
}
