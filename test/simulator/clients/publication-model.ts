import type { Model, State } from "../../linearizability/model.ts";

/** What clients do with the public names that they share, and everyone with these. Each client has one folder with one file. */
export type PublicationOperation =
  /** `all`: everyone may read the file, whatever its own mark says. */
  | { readonly type: "publish"; readonly client: string; readonly name: string; readonly opens: "all" | "marked" }
  | { readonly type: "withdraw"; readonly client: string }
  | { readonly type: "mark"; readonly client: string; readonly isPublic: boolean }
  /** An earlier version comes back. */
  | { readonly type: "revert"; readonly client: string }
  | { readonly type: "look"; readonly name: string };

/** `nothing`: no folder has this name; else whose it is, and whether the file is shown. Only the model says `either`. */
export type PublicationResult = "done" | "taken" | "nothing" | `${Visibility} by ${string}`;
type Visibility = "shown" | "hidden" | "either";

interface Folder {
  readonly client: string;
  readonly name: string | undefined;
  readonly opens: "all" | "marked" | undefined;
  /** By the ACL of the current version. */
  readonly acl: Visibility;
  /** Whether any version may have an ACL that counts. */
  readonly hadPublic: boolean;
}

/** From level 4 on, an ACL counts only until its folder's ACLs are turned off. Where the level is raised meanwhile, it may outlive that. */
export function createPublicationModel({
  isUpgraded,
}: {
  readonly isUpgraded: boolean;
}): Model<PublicationOperation, PublicationResult> {
  return {
    perform: (state, operation) => perform(state, operation, isUpgraded),
    sameResult: (expected, found) => expected === found || expected === found.replace(/^(shown|hidden)/, "either"),
    isReadOnly: ({ type }) => type === "look",
    provesNoChange: (result) => result !== "done",
  };
}

function perform(
  state: State,
  operation: PublicationOperation,
  isUpgraded: boolean,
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
  // In this order, so that equal states are equal texts.
  const before: Folder = { client, name: undefined, opens: undefined, acl: "hidden", hadPublic: false, ...existing };
  const changed = applyOperation(before, operation);
  const all = [...others, changed.opens === "marked" ? changed : withoutAcls(changed, isUpgraded)];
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

function withoutAcls(folder: Folder, isUpgraded: boolean): Folder {
  if (!isUpgraded) return { ...folder, acl: "hidden", hadPublic: false };
  return { ...folder, acl: folder.acl === "shown" ? "either" : folder.acl };
}
