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

/** Responses give all files as an empty prefix. A request must write `/`, so that an unset variable gives no rights. */
export function rightsToSend(rights: readonly Right[]): Right[] {
  return rights.map((right) => ({ ...right, prefix: right.prefix || "/" }));
}

/** Whether one of the rights allows the action on a name, or on everything under a prefix. */
export function allows(rights: readonly Right[], action: Action, name: string): boolean {
  return rights.some(
    (right) =>
      name.startsWith(right.prefix) &&
      (right.actions.includes(action) || (action === "add" && right.actions.includes("put"))),
  );
}
