/**
 * What a key may do: a list of prefixes, each with its actions. Rights only add up; none takes another away. The log
 * applies these rules, so they are not shared with the library, which may change freely.
 */

import { compareNames } from "./names.ts";
import { enclosingIn, outermost } from "./sorted-prefixes.ts";

/**
 * Stored by position, so new actions may only be appended.
 *
 *   list        see names, sizes and times
 *   get         read bytes, metadata and tags; beside `put` or `delete`, also of noncurrent versions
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

/** The most prefixes that a user or a policy can have, and the most bytes in all of them together. */
export const maxRights = 100;
export const maxRightsBytes = 8192;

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
  return enclosingPrefix(rights, action, name) !== undefined;
}

/** The one of `prefixesOf` that the name begins with. Takes logarithmic time, except in the first call for a list. */
export function enclosingPrefix(rights: Rights, action: Action | undefined, name: string): string | undefined {
  return enclosingIn(indexOf(rights, action).searchable, name);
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
      const own = actions.filter((action) => given.has(action));
      // The users who have a policy share its objects, which would otherwise take most of their memory.
      const same = group.find(
        (right) => own.length === right.actions.length && own.every((each, at) => each === right.actions[at]),
      );
      return same ?? { prefix, actions: own };
    })
    .filter((right) => right.actions.length > 0)
    .sort((one, other) => compareNames(one.prefix, other.prefix));
}

/** The rights that allow exactly what both lists allow. */
export function intersectRights(one: Rights, other: Rights): Rights {
  const within = (inner: Rights, outer: Rights): Rights =>
    inner.map((right) => {
      const shared = right.actions.filter((action) => allows(outer, action, right.prefix));
      return shared.length === right.actions.length ? right : { prefix: right.prefix, actions: shared };
    });
  return normalizeRights([...within(one, other), ...within(other, one)]);
}

/** The prefixes under which the action, or any action, is allowed: in UTF-8 order, and none inside another. */
export function prefixesOf(rights: Rights, action?: Action): readonly string[] {
  return indexOf(rights, action).prefixes;
}

interface PrefixIndex {
  readonly prefixes: readonly string[];
  /** The same in the order of `<`, which `enclosingIn` needs. */
  readonly searchable: readonly string[];
}

const indexes = new WeakMap<Rights, Map<Action | undefined, PrefixIndex>>();

function indexOf(rights: Rights, action: Action | undefined): PrefixIndex {
  const byAction = indexes.get(rights) ?? new Map<Action | undefined, PrefixIndex>();
  const known = byAction.get(action);
  if (known !== undefined) return known;
  const all = rights
    .filter((right) => action === undefined || right.actions.includes(action))
    .map(({ prefix }) => prefix);
  const index = { prefixes: outermost(all), searchable: outermost(all.toSorted()) };
  indexes.set(rights, byAction.set(action, index));
  return index;
}
