/**
 * The names and contents of the access sequences. Each is a marker: a word that is too long to occur by chance, so a
 * response that contains it has revealed it.
 */

export const buckets = ["apricots", "bilberry", "cherries"] as const;
export const names = [
  "apricots/anchovy",
  "apricots/drawers/bassoon",
  "apricots/drawers/caravan",
  "apricots/drawing",
  "bilberry/emerald",
  "bilberry/flannel",
  "cherries/giraffe",
] as const;
export const folders = ["", "apricots/", "apricots/drawers/", "bilberry/", "cherries/"] as const;
/** A right may also end inside a name. */
export const prefixes = [...folders, "apricots/anchovy", "apricots/draw", "apricots/drawers/bassoon", "bil"] as const;

export type Bucket = (typeof buckets)[number];
export type Name = (typeof names)[number];
export type Folder = (typeof folders)[number];
export type Prefix = (typeof prefixes)[number];

export const bucketOf = (path: string): string => path.split("/")[0] ?? "";
/** The word that only this file or folder has. */
export const wordOf = (path: string): string => path.replace(/\/$/, "").split("/").at(-1) ?? "";

/** The files and folders that a text mentions. */
export function pathsIn(text: string): readonly string[] {
  return [...folders, ...names].filter((path) => path !== "" && text.includes(wordOf(path)));
}

export type ContentKind = "bytes" | "metadata" | "description" | "tag";

export const contentMarker = (kind: ContentKind, stepNumber: number): string => `${kind}-of-step-${stepNumber}-end`;

export function contentIn(text: string): readonly string[] {
  return [...new Set(text.match(/(?:bytes|metadata|description|tag)-of-step-\d+-end/g))];
}
