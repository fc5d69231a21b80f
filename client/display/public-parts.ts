/**
 * Describes which part of a public folder is public, for the command line and the console. The node decides what
 * anonymous readers get; these functions only put its report into words and badges.
 */

import type { PublicFolderJson } from "../wire/publish.ts";

type Report = Pick<
  PublicFolderJson,
  | "folder"
  | "files"
  | "list"
  | "patterns"
  | "listedPrefixes"
  | "hasAcls"
  | "blocksNewAcls"
  | "hasExceptions"
  | "writePatterns"
>;

const maxShown = 3;

/** Whether anyone can read, list or write anything. Website settings alone also keep a folder's public name. */
export function isAnyPartPublic({ files, list, listedPrefixes = [], writePatterns = [] }: Report): boolean {
  return files !== "none" || list || listedPrefixes.length > 0 || writePatterns.length > 0;
}

/** Such as `some files (*.jpg, ACL), the list of names (docs/…)`. */
export function describePublicParts(
  { files, list, patterns = [], listedPrefixes = [], hasAcls, hasExceptions, writePatterns }: Report,
  words: Readonly<Record<PublicFolderJson["files"] | "list" | "exceptions" | "write", string>>,
): string {
  const reads = files === "some" ? [...abridged(patterns), ...(hasAcls === true ? ["ACL"] : [])] : [];
  if (hasExceptions === true) reads.push(words.exceptions);
  const lists = list ? [] : abridged(listedPrefixes.map((prefix) => `${prefix}…`));
  const withDetails = (text: string, details: readonly string[]) =>
    details.length === 0 ? text : `${text} (${details.join(", ")})`;
  const parts = [withDetails(words[files], reads)];
  if (list || lists.length > 0) parts.push(withDetails(words.list, lists));
  if (writePatterns !== undefined) parts.push(withDetails(words.write, abridged(writePatterns)));
  return parts.join(", ");
}

function abridged(items: readonly string[]): readonly string[] {
  return items.length > maxShown ? [...items.slice(0, maxShown), `+${items.length - maxShown}`] : items;
}

/** Whether a publication makes all or some of `folder` public, counting files that are not there yet. */
export function publicPartOf(publication: Report, folder: string): "all" | "some" | undefined {
  const { files, list, patterns = [], listedPrefixes = [], hasAcls, hasExceptions, writePatterns = [] } = publication;
  if (!isAnyPartPublic(publication)) return undefined;
  if (!folder.startsWith(publication.folder)) return publication.folder.startsWith(folder) ? "some" : undefined;
  if (files === "all") return "all";
  const inner = folder.slice(publication.folder.length);
  const name = Array.from(inner);
  if (patterns.some((pattern) => pattern.endsWith("*") && matches(Array.from(pattern), name)))
    return hasExceptions === true ? "some" : "all";
  const isListed = list || listedPrefixes.some((prefix) => prefix.startsWith(inner) || inner.startsWith(prefix));
  const mayMatch = [...patterns, ...writePatterns].some((pattern) => mayContinue(pattern, name));
  return isListed || hasAcls === true || mayMatch ? "some" : undefined;
}

/** How a move changes who can read a file. With "may", that depends on an ACL or on the names in a folder. */
export type PublicChange = "becomesPublic" | "mayBecomePublic" | "stopsBeingPublic" | "mayStopBeingPublic";

/** What a move of a file, or of a folder with its files, does to public access. Publications never move. */
export function publicChangeOf(publications: readonly Report[], from: string, to: string): PublicChange | undefined {
  const [before, after] = [accessAt(publications, from), accessAt(publications, to)];
  if (after.read === "all") return before.read === "all" ? undefined : "becomesPublic";
  // A move can keep a public ACL, but never adds one.
  if (before.read === "all")
    return after.read === "some" || after.keepsAcls ? "mayStopBeingPublic" : "stopsBeingPublic";
  if (after.read === "some") return "mayBecomePublic";
  return before.read === "some" || (before.hasAcls && !after.keepsAcls) ? "mayStopBeingPublic" : undefined;
}

/** Whether a move puts a name into a list that anyone can read. */
export function becomesListed(publications: readonly Report[], from: string, to: string): boolean {
  const isListed = (name: string) =>
    publications.some(({ folder, list, listedPrefixes = [] }) =>
      (list ? [""] : listedPrefixes).some((prefix) => name.startsWith(folder + prefix)),
    );
  return isListed(to) && !isListed(from);
}

/** Which files under the name are public whatever their ACL, and whether an ACL can make others public. */
function accessAt(publications: readonly Report[], name: string) {
  const parts = publications.map((publication) =>
    name.endsWith("/")
      ? publicPartOf({ ...publication, list: false, listedPrefixes: [], hasAcls: false, writePatterns: [] }, name)
      : publicPartOfFile(publication, name),
  );
  const withAcls = publications.filter(({ folder, hasAcls }) => hasAcls === true && name.startsWith(folder));
  return {
    read: parts.includes("all") ? "all" : parts.find((part) => part !== undefined),
    hasAcls: withAcls.length > 0,
    keepsAcls: withAcls.some(({ blocksNewAcls }) => blocksNewAcls !== true),
  };
}

function publicPartOfFile(
  { folder, files, patterns, hasExceptions }: Report,
  name: string,
): "all" | "some" | undefined {
  if (files === "none" || !name.startsWith(folder)) return undefined;
  if (files === "all" || patterns === undefined) return files;
  const inner = Array.from(name.slice(folder.length));
  if (!patterns.some((pattern) => matches(Array.from(pattern), inner))) return undefined;
  return hasExceptions === true ? "some" : "all";
}

/** Whether the pattern matches some name that starts with `prefix`. Its first star can absorb any difference. */
function mayContinue(pattern: string, prefix: readonly string[]): boolean {
  const head = Array.from(pattern.split("*")[0] ?? "");
  const agrees = head.slice(0, prefix.length).every((token, at) => token === "?" || token === prefix[at]);
  return agrees && (pattern.includes("*") || head.length >= prefix.length);
}

function matches(pattern: readonly string[], name: readonly string[]): boolean {
  let [at, star, absorbedTo] = [0, -1, 0];
  for (let read = 0; read < name.length;) {
    if (pattern[at] === "*") [star, at, absorbedTo] = [at, at + 1, read];
    else if (pattern[at] === "?" || pattern[at] === name[read]) [at, read] = [at + 1, read + 1];
    else if (star < 0) return false;
    else [at, read] = [star + 1, ++absorbedTo];
  }
  return pattern.slice(at).every((token) => token === "*");
}
