/**
 * Three checks that know nothing of routes. They look only at a key's rights, at what it receives, and at the owner's view
 * before and after its step:
 *
 * - It receives no bytes, metadata or tags without `get`, no name for which it has no action, and none that is closed.
 * - It receives authors only of files whose folder it may configure, and no other user's name anywhere else.
 * - The view changes only where it has the matching action, and gains no content that it could not read.
 */
import { Violation } from "../findings.ts";
import { type Abilities, type Action, actions, type Holder, users } from "./accounts.ts";
import { contentIn, pathsIn } from "./markers.ts";
import type { Fact, View } from "./view.ts";

/** Knows under which names each content marker has been. The history of a name keeps what was moved away from it. */
export class Whereabouts {
  readonly #names = new Map<string, Set<string>>();
  readonly #published = new Set<string>();

  /** Whether a version with these bytes has had a public ACL. */
  readonly wasPublic = (bytes: string): boolean => this.#published.has(bytes);

  /** Returns the markers that are under a name for the first time. */
  learn(view: View): readonly { readonly marker: string; readonly name: string }[] {
    const arrivals = [];
    for (const { kind, path: name, value } of view.facts.values()) {
      if (kind === "acl") this.#published.add(value);
      for (const marker of contentIn(value)) {
        const known = this.#names.get(marker) ?? new Set();
        if (!known.has(name)) arrivals.push({ marker, name });
        this.#names.set(marker, known.add(name));
      }
    }
    return arrivals;
  }

  /** Notes the markers that the owner has sent, because the view lacks the metadata of the undo history. */
  place(text: string, name: string): void {
    for (const marker of contentIn(text)) this.#names.set(marker, new Set([name]));
  }

  readableWith({ may }: Abilities): readonly string[] {
    return [...this.#names].flatMap(([marker, known]) => ([...known].some((name) => may("get", name)) ? marker : []));
  }
}

/** `known` is a text with the markers that the key may have. @throws {Violation} */
export function checkReceived(what: string, received: string, abilities: Abilities, known: string): void {
  const isVisible = (path: string) =>
    !abilities.isClosed?.(path) && actions.some((action) => abilities.mayWithin(action, path));
  const [path] = pathsIn(received).filter((each) => !isVisible(each) && !pathsIn(known).includes(each));
  if (path !== undefined) throw new Violation(`${what} reveals a name`, `${path} in ${received}`);
  const [marker] = contentIn(received).filter((each) => !known.includes(each));
  if (marker !== undefined) throw new Violation(`${what} reveals ${marker.split("-")[0]}`, `${marker} in ${received}`);
}

const authorFields = ["author", "deletedBy", "by"];

/** @throws {Violation} */
export function checkIdentities(what: string, body: string, abilities: Abilities, caller: Holder): void {
  const rest = withoutAllowedAuthors(body, abilities);
  if (authorFields.some((field) => rest.includes(`"${field}":`)))
    throw new Violation(`${what} reveals an author`, body);
  // A service account may know its parent, and the reverse.
  if (users.some((user) => !caller.startsWith(user) && rest.includes(`"${user}`)))
    throw new Violation(`${what} reveals another user`, body);
}

/** Removes the author fields of each entry whose file is in a folder that the caller may configure. */
function withoutAllowedAuthors(body: string, { may }: Abilities): string {
  function keep(this: { readonly name?: unknown }, field: string, value: unknown): unknown {
    const file = typeof this.name === "string" ? this.name : undefined;
    const isAllowedAuthor = authorFields.includes(field) && file && may("configure", file.replace(/[^/]+$/, ""));
    return isAllowedAuthor ? undefined : value;
  }
  try {
    return JSON.stringify(JSON.parse(body, keep));
  } catch (error) {
    if (error instanceof SyntaxError) return body;
    throw error;
  }
}

/** @throws {Violation} */
export function checkChanges(
  what: string,
  before: View,
  after: View,
  abilities: Abilities,
  whereabouts: Whereabouts,
): void {
  for (const [key, fact] of new Map([...before.facts, ...after.facts])) {
    const [was, is] = [before.facts.get(key)?.value, after.facts.get(key)?.value];
    if (was === is) continue;
    const change = was === undefined ? "adds" : is === undefined ? "removes" : "changes";
    if (!isAllowed(fact, change, before, after, abilities, whereabouts))
      throw new Violation(`${what} ${change} a fact of the kind '${fact.kind}'`, `${key}: from ${was} to ${is}`);
  }
}

function isAllowed(
  { kind, path, id, value }: Fact,
  change: "adds" | "removes" | "changes",
  before: View,
  after: View,
  { may, mayWithin, mayMakePrivate, maySetBucket, locksUploads }: Abilities,
  { wasPublic }: Whereabouts,
): boolean {
  const has = (action: Action) => may(action, path);
  const makesPrivate = has("put") || mayMakePrivate?.(path) === true;
  const [oldFile, newFile] = [before, after].map((view) => view.get("file", path)?.value);
  const [bytes = ""] = value.split(" ");
  const mayWrite = has(oldFile === undefined ? "add" : "put");
  // Deleting the newest version or a delete marker uncovers the version below.
  const uncovers = has("delete") && before.get("stored", path, bytes) !== undefined && losesEntry(before, after, path);
  // A write or a deletion takes the place of the entry that has no version id.
  const nullVersion = before.get("object", path, "null")?.value;
  const isOverwritten = mayWrite && [oldFile, nullVersion].some((each) => each?.startsWith(bytes));
  const isVersionGone =
    after.get("object", path, id)?.value.split(" ")[0] !== before.get("object", path, id)?.value.split(" ")[0];
  switch (kind) {
    case "file":
      return change === "removes" ? has("delete") : mayWrite || uncovers;
    case "stored":
      return change === "adds" ? mayWrite : has("delete") || (isOverwritten && has("put"));
    case "object":
      if (change === "removes") return has("delete") || (id === "null" && has("put"));
      return change === "adds" ? mayWrite || uncovers : has("put");
    case "marker":
      return has("delete") || (change === "removes" && id === "null" && mayWrite);
    case "lock":
      return has("lock") || (locksUploads === true && change === "adds" && oldFile === undefined && mayWrite);
    case "acl":
      // A version keeps its ACL when it is moved or restored.
      if (has("configure")) return true;
      if (change === "adds") return wasPublic(value);
      return makesPrivate || (isVersionGone && has("delete"));
    case "upload":
      return has("add") || (change === "removes" && (has("delete") || has("bucket")));
    case "anonymous":
      // Whatever lets anonymous readers in is a fact of its own.
      return (
        has("configure") ||
        oldFile !== newFile ||
        (change === "removes" && makesPrivate) ||
        losesEntry(before, after, path)
      );
    case "bucket":
      // A bucket that nobody has created exists as long as it has files or rules.
      return (
        maySetBucket(path) || mayWithin("configure", path) || mayWithin(change === "adds" ? "add" : "delete", path)
      );
    case "bucket setting":
      return maySetBucket(path);
    case "configuration":
      // A bucket's lifecycle shows the rules in it and above it, which are facts of their own.
      if (
        id === "lifecycle" &&
        (mayWithin("configure", path) || !before.get("bucket", path) || !after.get("bucket", path))
      )
        return true;
      // Suspending the versioning of a bucket that never had it changes no period.
      return has("configure") || (maySetBucket(path) && change === "adds" && value.includes(">Suspended<"));
    case "effective rights":
      // A bucket's policy goes with the bucket. Both are facts of their own.
      return [...before.facts.values()].some((fact) => fact.id === "policy" && !after.get("bucket", fact.path));
    case "accounts":
      return false;
  }
}

function losesEntry(before: View, after: View, name: string): boolean {
  return before.all(["object", "marker"], name).some(({ kind, id }) => after.get(kind, name, id) === undefined);
}
