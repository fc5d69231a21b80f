/**
 * The console's router. The current page is stored in the URL fragment, which is never sent to a node: `#/cluster`,
 * `#/access`, `#/files/photos/` for a folder, and `#/files/photos/cat.jpg` for a file.
 */

import { computed, signal } from "@preact/signals";

export type Route =
  | { readonly view: "cluster" | "access" }
  /** `folder` is empty or ends with `/`; `file` is a full name, including the folder. */
  | { readonly view: "files"; readonly folder: string; readonly file: string | undefined };

export const route = signal<Route>(parse(location.hash));
addEventListener("hashchange", () => {
  route.value = parse(location.hash);
});

/** The current folder, or undefined outside the Files page. */
export const folder = computed(() => (route.value.view === "files" ? route.value.folder : undefined));

function parse(hash: string): Route {
  const [, view, ...segments] = hash.split("/");
  if (view !== "files") return { view: view === "access" ? view : "cluster" };
  const name = segments.map(decode).join("/");
  const folder = name.slice(0, name.lastIndexOf("/") + 1);
  return { view, folder, file: name === folder ? undefined : name };
}

/** A URL typed by hand may contain invalid percent-encoding. */
function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** Returns the link to a file or a folder. A folder name is empty or ends with `/`. */
export function filesLink(name: string): string {
  return `#/files/${name.split("/").map(encodeURIComponent).join("/")}`;
}

export function navigate(link: string): void {
  location.hash = link;
}

/** Navigates without adding a browser history entry, for example while the user steps through a list. */
export function replaceRoute(link: string): void {
  location.replace(link);
}
