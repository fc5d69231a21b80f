/** The folders that a person can open through WebDAV, and their addresses as each file manager wants them. */

import type { Right } from "../../../client/base/rights.ts";

/** What takes the place of `http` in each program's address. With TLS, an `s` follows. */
const schemes = { finder: "http", explorer: "http", gnome: "dav", kde: "webdav" } as const;

export type FileManager = keyof typeof schemes;
export const fileManagers = Object.keys(schemes) as readonly FileManager[];

/**
 * A listing is whole or refused. So the top folder leads to every bucket that may be listed whole, but a right on
 * `docs/ana/` needs an address of its own, and a right on `docs/a*` has none.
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
