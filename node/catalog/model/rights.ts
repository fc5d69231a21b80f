/**
 * What a key may do: a list of prefixes, each with its actions. Rights only add up; none takes another away. The log
 * applies these rules, so they are not shared with the library, which may change freely.
 */
import { compareNames } from "./names.ts";

/**
 * Stored by position, so new actions may only be appended.
 *
 *   list        see names, sizes and times
 *   get         read bytes, metadata and tags, also of noncurrent versions
 *   add         deposit under a new name
 *   put         also replace and edit files
 *   delete      delete files and versions
 *   lock        set retention and legal holds, and bypass governance
 *   bucket      create a bucket, delete an empty one, and change the settings that neither destroy nor publish
 *   configure   change rules, versioning and what is public
 */
export const actions = ["list", "get", "add", "put", "delete", "lock", "bucket", "configure"] as const;
export type Action = (typeof actions)[number];

/** Allows `actions` on every name that begins with `prefix`, which need not end in `/`. */
export interface Right {
  readonly prefix: string;
  readonly actions: readonly Action[];
}

/** As `normalizeRights` returns them. */
export type Rights = readonly Right[];

/** The most prefixes that a user or a policy can have. */
export const maxRights = 200;

/** The permissions of an access key, which apply to all its folders. Stored by position. */
export const permissions = ["read", "add", "write"] as const;
export type Permission = (typeof permissions)[number];

export const presetActions: Readonly<Record<Permission | "full", readonly Action[]>> = {
  read: ["list", "get"],
  add: ["list", "get", "add"],
  write: ["list", "get", "add", "put", "delete", "lock", "bucket"],
  full: actions,
};

export const allRights: Rights = [{ prefix: "", actions }];

/** Whether the rights allow the action on a name, or on everything under a prefix. */
export function allows(rights: Rights, action: Action, name: string): boolean {
  return rights.some((right) => name.startsWith(right.prefix) && right.actions.includes(action));
}

/**
 * Returns one right for each prefix that has actions, in UTF-8 order, with the actions in the order of `actions`, and
 * `add` wherever there is `put`.
 */
export function normalizeRights(rights: readonly Right[]): Rights {
  return [...Map.groupBy(rights, ({ prefix }) => prefix)]
    .map(([prefix, group]) => {
      const given = new Set(group.flatMap((right) => right.actions));
      if (given.has("put")) given.add("add");
      return { prefix, actions: actions.filter((action) => given.has(action)) };
    })
    .filter((right) => right.actions.length > 0)
    .sort((one, other) => compareNames(one.prefix, other.prefix));
}

/** The rights that allow exactly what both lists allow. */
export function intersectRights(one: Rights, other: Rights): Rights {
  const within = (inner: Rights, outer: Rights): Rights =>
    inner.map(({ prefix, actions: own }) => ({ prefix, actions: own.filter((each) => allows(outer, each, prefix)) }));
  return normalizeRights([...within(one, other), ...within(other, one)]);
}

/** The prefixes under which the action, or any action, is allowed: in UTF-8 order, and none inside another. */
export function prefixesOf(rights: Rights, action?: Action): readonly string[] {
  const prefixes: string[] = [];
  for (const { prefix, actions: own } of rights) {
    const last = prefixes.at(-1);
    const isInside = last !== undefined && prefix.startsWith(last);
    if (!isInside && (action === undefined || own.includes(action))) prefixes.push(prefix);
  }
  return prefixes;
}
