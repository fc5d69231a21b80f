/**
 * The console's router. The current page is stored in the URL fragment, which is never sent to a node:
 *
 *     #/files/photos/                           a folder
 *     #/files/photos/cat.jpg                    a file
 *     #/files/photos/?search=cat&file=a%2Fb     a search in a folder, with one of its results open
 *     #/trash/photos/                           what was deleted from a folder
 *     #/past/2026-05-01T09:30:00.000Z/photos/   a folder as it was at that time
 *     #/past/TIME@ID/photos/                    a folder in a recovery point of the backup
 *     #/buckets  #/access  #/activity  #/cluster
 *     #/link/ID.SECRET/2026/cat.jpg             for a guest: a file or folder, relative to the link's folder
 */

import { computed, effect, signal } from "@preact/signals";
import { readTime } from "../../client/display/typed-time.ts";
import { belongsToAnother, guestLink } from "./guest/credentials.ts";
import { linkFolder } from "./guest/link.ts";

/** `folder` is empty or ends with `/`; `file` is a full name, including the folder. */
interface Path {
  readonly folder: string;
  readonly file: string | undefined;
}

export type Route =
  /** `home` is any fragment that names no page. Where it leads depends on who is signed in. */
  | { readonly view: "home" | "buckets" | "access" | "activity" | "cluster" }
  /** During a search, `file` may lie in a subfolder of `folder`. */
  | ({ readonly view: "files"; readonly search?: string } & Path)
  | ({ readonly view: "trash" } & Path)
  | ({ readonly view: "past"; readonly timeMs: number; readonly point?: string } & Path);

export const homeLink = "#/";
export const bucketsLink = "#/buckets";
export const accessLink = "#/access";
export const activityLink = "#/activity";
export const clusterLink = "#/cluster";

export const route = signal<Route>(parseRoute(location.hash));
addEventListener("hashchange", () => {
  if (belongsToAnother(location.hash)) location.reload();
  else route.value = parseRoute(location.hash);
});
// A guest's route also depends on the link's folder, which is read later.
if (guestLink !== undefined)
  effect(() => {
    route.value = parseRoute(location.hash);
  });

/** The current folder, or undefined outside the Files page. */
export const folder = computed(() => (route.value.view === "files" ? route.value.folder : undefined));

/** The search text, which is matched against the names of files and folders at any depth. */
export const search = computed(() => (route.value.view === "files" ? (route.value.search ?? "") : ""));

export function parseRoute(hash: string): Route {
  if (guestLink !== undefined)
    return { view: "files", ...parsePath([linkFolder.value + hash.split("/").slice(3).map(decode).join("/")]) };
  const [, path, query] = /^#\/files\/(.*?)\?(search=.*)$/.exec(hash) ?? [];
  if (path !== undefined) return parseSearch(path, new URLSearchParams(query));
  const [, view, ...segments] = hash.split("/").map(decode);
  if (view === "buckets" || view === "access" || view === "activity" || view === "cluster") return { view };
  if (view === "files" || view === "trash") return { view, ...parsePath(segments) };
  if (view === "past") {
    const [moment = "", ...path] = segments;
    const [time = "", point] = moment.split("@");
    const span = readTime(time);
    if (!("problem" in span))
      return {
        view,
        timeMs: (span.isDay ? span.end : span.start).getTime(),
        ...(point && { point }),
        ...parsePath(path),
      };
  }
  return { view: "home" };
}

function parseSearch(path: string, query: URLSearchParams): Route {
  const { folder: searched } = parsePath(path.split("/").map(decode));
  const file = query.get("file");
  return {
    view: "files",
    folder: searched,
    file: file ? searched + file : undefined,
    search: query.get("search") ?? "",
  };
}

function parsePath(segments: readonly string[]): Path {
  const name = segments.join("/");
  const folder = name.slice(0, name.lastIndexOf("/") + 1);
  return { folder, file: name === folder ? undefined : name };
}

/** A URL typed by hand may contain invalid percent-encoding. */
function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function encodePath(name: string): string {
  return name.split("/").map(encodeURIComponent).join("/");
}

/** Returns the link to a file or a folder. A folder name is empty or ends with `/`. */
export function filesLink(name: string): string {
  if (guestLink !== undefined) return `${guestLink.base}/${encodePath(name.slice(linkFolder.value.length))}`;
  return `#/files/${encodePath(name)}`;
}

/** Returns the link that opens an entry of the list, or that closes the open file. A search ends only at a folder. */
export function listLink(name: string | undefined, text = search.value): string {
  const shown = folder.value ?? "";
  if (text === "" || name?.endsWith("/") === true) return filesLink(name ?? shown);
  const query = new URLSearchParams({ search: text, ...(name !== undefined && { file: name.slice(shown.length) }) });
  return `${filesLink(shown)}?${query.toString()}`;
}

/** Searches the open folder. An empty text ends the search. */
export function searchFor(text: string): void {
  const file = route.value.view === "files" ? route.value.file : undefined;
  // Without a search, an open file in a subfolder would lead there.
  const staysOpen = text !== "" || parsePath([file ?? ""]).folder === folder.value;
  const link = listLink(staysOpen ? file : undefined, text);
  replaceRoute(link);
  // `hashchange` comes later. Until then, rendering would put the previous text back into the field.
  route.value = parseRoute(link);
}

/** Returns the link to a deleted file, or to what was deleted from a folder. */
export function trashLink(name: string): string {
  return `#/trash/${encodePath(name)}`;
}

/** Returns the link to a file or a folder as it was at a time, in the history or in that time's recovery point. */
export function pastLink(timeMs: number, name: string, point?: string): string {
  return `#/past/${new Date(timeMs).toISOString()}${point === undefined ? "" : `@${point}`}/${encodePath(name)}`;
}

export function navigate(link: string): void {
  location.hash = link;
}

/** Navigates without adding a browser history entry, for example while the user steps through a list. */
export function replaceRoute(link: string): void {
  location.replace(link);
}
