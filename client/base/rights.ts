/** What a user or key may do, for programs that show or edit it. The node decides; this only predicts its answer. */

/** `put` includes `add`, which allows new names only. */
export const actions = ["list", "get", "add", "put", "delete", "lock", "bucket", "configure"] as const;
export type Action = (typeof actions)[number];

/** Allows `actions` on every name that begins with `prefix`. */
export interface Right {
  readonly prefix: string;
  readonly actions: readonly Action[];
}

export type Preset = "read" | "add" | "write" | "full";

export const presetActions: Readonly<Record<Preset, readonly Action[]>> = {
  read: ["list", "get"],
  add: ["list", "get", "add"],
  write: ["list", "get", "add", "put", "delete", "lock", "bucket"],
  full: actions,
};

/** Whether one of the rights allows the action on a name, or on everything under a prefix. */
export function allows(rights: readonly Right[], action: Action, name: string): boolean {
  return rights.some(
    (right) =>
      name.startsWith(right.prefix) &&
      (right.actions.includes(action) || (action === "add" && right.actions.includes("put"))),
  );
}

/** The folders that can no longer be listed, while S3 still lists their bucket and omits them without an error. */
export function narrowedFolders(before: readonly Right[], after: readonly Right[]): readonly string[] {
  const listed = (rights: readonly Right[]) =>
    rights.filter((right) => right.actions.includes("list")).map(({ prefix }) => prefix);
  return listed(before).filter((folder) => {
    const bucket = folder.slice(0, folder.indexOf("/") + 1);
    return !allows(after, "list", folder) && listed(after).some((prefix) => prefix.startsWith(bucket));
  });
}

export interface UserRights {
  readonly name: string;
  readonly effectiveRights: readonly Right[];
}

/** Compares two lists of users, for a change of a policy or a group. See `narrowedFolders`. */
export function narrowedUsers(
  before: readonly UserRights[],
  after: readonly UserRights[],
): readonly { readonly user: string; readonly folder: string }[] {
  const earlier = new Map(before.map(({ name, effectiveRights }) => [name, effectiveRights]));
  return after.flatMap(({ name, effectiveRights }) =>
    narrowedFolders(earlier.get(name) ?? [], effectiveRights).map((folder) => ({ user: name, folder })),
  );
}
