/** Takes the names of files and folders apart. A folder's name ends with `/`, and the top folder's name is empty. */

/** The type that s3fs and Hadoop give a marker: the empty file, with a folder's own name, that keeps the folder. */
export const markerType = "application/x-directory";

/** Returns the folder that holds a file or a folder. It is empty or ends with `/`. */
export function parentOf(name: string): string {
  return name.length < 2 ? "" : name.slice(0, name.lastIndexOf("/", name.length - 2) + 1);
}

/** Returns the last segment of a name, without a folder's final `/`. */
export function baseNameOf(name: string): string {
  return name.slice(parentOf(name).length, name.endsWith("/") ? -1 : undefined);
}

/** Whether `name` can be one segment of a path. */
export function isBaseName(name: string): boolean {
  return !/^\.{0,2}$|\//.test(name);
}

/** Gives `image (2).jpg` for `image.jpg` and 2, and `photos (2)/` for `photos/`. */
export function withSuffix(name: string, suffix: string | number): string {
  if (name.endsWith("/")) return `${name.slice(0, -1)} (${suffix})/`;
  const dot = name.lastIndexOf(".");
  const end = dot > parentOf(name).length ? dot : name.length;
  return `${name.slice(0, end)} (${suffix})${name.slice(end)}`;
}

export function isTopFolder(name: string): boolean {
  return name.endsWith("/") && parentOf(name) === "";
}

/** Returns the top-level folders that are or contain these names. */
export function topFoldersOf(names: Iterable<string>): readonly string[] {
  const folders = new Set(Array.from(names, (name) => name.slice(0, name.indexOf("/") + 1)));
  return [...folders].filter((folder) => folder !== "");
}

/** Search results can list a folder beside its own contents. An action on the folder covers those. */
export function outermost<Item extends { readonly name: string }>(items: readonly Item[]): readonly Item[] {
  const names = new Set(items.map(({ name }) => name));
  return items.filter(({ name }) => {
    for (let parent = parentOf(name); parent !== ""; parent = parentOf(parent)) if (names.has(parent)) return false;
    return true;
  });
}
