/**
 * The sequential model of public names and ACLs, for the linearizability checker. Each client has one folder with one
 * file.
 */

import type { Model, State } from "../../linearizability/model.ts";

/** Operations by the clients that compete for public names, and by anonymous readers. */
export type PublicationOperation =
  /** With `all`, everyone may read the file regardless of its ACL. */
  | { readonly type: "publish"; readonly client: string; readonly name: string; readonly opens: "all" | "marked" }
  | { readonly type: "withdraw"; readonly client: string }
  | { readonly type: "mark"; readonly client: string; readonly isPublic: boolean }
  /** Restores an earlier version. */
  | { readonly type: "revert"; readonly client: string }
  | { readonly type: "look"; readonly name: string };

/**
 * A read returns `nothing` if no folder has the name, and otherwise the file's visibility and owner. Only the model
 * returns `either`.
 */
export type PublicationResult = "done" | "taken" | "nothing" | `${Visibility} by ${string}`;
type Visibility = "shown" | "hidden" | "either";

interface Folder {
  readonly client: string;
  readonly name: string | undefined;
  readonly opens: "all" | "marked" | undefined;
  /** The visibility according to the current version's ACL. */
  readonly acl: Visibility;
  /** Whether any version may have a public ACL that is still valid. */
  readonly hadPublic: boolean;
}

/**
 * Turning off a folder's ACLs invalidates them.
 */
export function createPublicationModel(): Model<PublicationOperation, PublicationResult> {
  return {
    perform,
    sameResult: (expected, found) => expected === found || expected === found.replace(/^(shown|hidden)/, "either"),
    isReadOnly: ({ type }) => type === "look",
    provesNoChange: (result) => result !== "done",
  };
}

function perform(
  state: State,
  operation: PublicationOperation,
): { readonly state: State; readonly result: PublicationResult } {
  const folders = state === undefined ? [] : (JSON.parse(state) as readonly Folder[]);
  if (operation.type === "look") {
    const found = folders.find(({ name }) => name === operation.name);
    if (found === undefined) return { state, result: "nothing" };
    return { state, result: `${found.opens === "all" ? "shown" : found.acl} by ${found.client}` };
  }
  const { client } = operation;
  const existing = folders.find((folder) => folder.client === client);
  const others = folders.filter((folder) => folder.client !== client);
  if (operation.type === "publish" && others.some(({ name }) => name === operation.name))
    return { state, result: "taken" };
  // The key order is fixed, so that equal states serialize to equal strings.
  const before: Folder = { client, name: undefined, opens: undefined, acl: "hidden", hadPublic: false, ...existing };
  const changed = applyOperation(before, operation);
  const all = [...others, changed.opens === "marked" ? changed : withoutAcls(changed)];
  return { state: JSON.stringify(all.toSorted((one, other) => (one.client < other.client ? -1 : 1))), result: "done" };
}

function applyOperation(folder: Folder, operation: Exclude<PublicationOperation, { readonly type: "look" }>): Folder {
  switch (operation.type) {
    case "publish":
      return { ...folder, name: operation.name, opens: operation.opens };
    case "withdraw":
      return { ...folder, name: undefined, opens: undefined };
    case "mark":
      return operation.isPublic ? { ...folder, acl: "shown", hadPublic: true } : { ...folder, acl: "hidden" };
    case "revert":
      return { ...folder, acl: folder.hadPublic ? "either" : "hidden" };
  }
}

function withoutAcls(folder: Folder): Folder {
  return { ...folder, acl: "hidden", hadPublic: false };
}
