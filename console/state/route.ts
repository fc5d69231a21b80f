import { computed, signal } from "@preact/signals";

// The view that is shown, as the part of the address after `#`, which never leaves the browser:
// #/cluster, #/access, #/files/photos/ for a folder, #/files/photos/cat.jpg for a file in it.

export type Route =
  | { readonly view: "cluster" | "access" }
  /** `folder` is empty or ends with `/`; `file` is a whole name. */
  | { readonly view: "files"; readonly folder: string; readonly file: string | undefined };

export const route = signal<Route>(parse(location.hash));
addEventListener("hashchange", () => {
  route.value = parse(location.hash);
});

/** The folder that is shown, while files are. */
export const folder = computed(() => (route.value.view === "files" ? route.value.folder : undefined));

function parse(hash: string): Route {
  const [, view, ...segments] = hash.split("/");
  if (view !== "files") return { view: view === "access" ? view : "cluster" };
  const name = segments.map(decode).join("/");
  const folder = name.slice(0, name.lastIndexOf("/") + 1);
  return { view, folder, file: name === folder ? undefined : name };
}

/** A typed address may not be a valid encoding. */
function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** The link to a folder, which is empty or ends with `/`, or to a file. */
export function filesLink(name: string): string {
  return `#/files/${name.split("/").map(encodeURIComponent).join("/")}`;
}

export function navigate(link: string): void {
  location.hash = link;
}

/** The same without a step for the browser's way back, as while moving through a list. */
export function replaceRoute(link: string): void {
  location.replace(link);
}
