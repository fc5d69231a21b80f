/** Converts the rights of a key, user, group or policy to and from the rows of their form. */

import {
  type Action,
  allows,
  type Preset,
  presetActions,
  type Right,
  rightsToSend,
} from "../../../client/base/rights.ts";
import type { KeyRequest } from "../../../client/index.ts";
import type { PolicyFolders } from "../../../client/wire/policy.ts";

/** A choice in a row of the form: a named set of actions. */
type Level = Preset | "replace" | "none";

/** A row with `none` denies its folder. */
export const levelActions: Readonly<Record<Level, readonly Action[]>> = {
  ...presetActions,
  replace: [...presetActions.add, "put"],
  none: [],
};

/** The levels that every form offers. Each includes the actions of those before it, except `none`. */
export const levels: readonly Level[] = ["read", "add", "replace", "write", "full", "none"];

/** Stands for all files. An empty field does not, so that a forgotten one grants nothing. */
export const allFiles = "/";

export interface RightRow {
  readonly id: number;
  /** The text of the folder field. */
  readonly folder: string;
  readonly actions: readonly Action[];
  /** The right that the row was made from. It may have a prefix or actions that the form cannot produce. */
  readonly saved?: Right;
}

export function rowsOf(rights: readonly Right[]): readonly RightRow[] {
  return rights.map((saved, id) => ({ id, folder: folderText(saved.prefix), actions: saved.actions, saved }));
}

export function withNewRow(rows: readonly RightRow[]): readonly RightRow[] {
  return [...rows, { id: (rows.at(-1)?.id ?? -1) + 1, folder: "", actions: presetActions.read }];
}

/** A row whose folder was not edited keeps its prefix exactly. A row without a folder grants nothing. */
export function rightsOf(rows: readonly RightRow[]): Right[] {
  return rows.flatMap(({ folder, actions, saved }) => {
    const prefix = saved !== undefined && folder === folderText(saved.prefix) ? saved.prefix : prefixOf(folder);
    return prefix === undefined ? [] : [{ prefix, actions: [...actions] }];
  });
}

/** The names of the buckets of the rows whose folder was typed in this form. */
export function newBucketsOf(rows: readonly RightRow[]): string[] {
  const typed = rows.filter(({ folder, saved }) => saved === undefined || folder !== folderText(saved.prefix));
  return [...new Set(rightsOf(typed).flatMap(({ prefix }) => /^[^/]+(?=\/)/.exec(prefix) ?? []))];
}

export function rowsOfFolders({ rights, denied }: PolicyFolders = { rights: [], denied: [] }): readonly RightRow[] {
  return rowsOf([...rights, ...denied.map((prefix) => ({ prefix, actions: levelActions.none }))]);
}

export function foldersOf(rows: readonly RightRow[]): PolicyFolders {
  const all = rightsOf(rows);
  return {
    rights: all.filter(({ actions }) => actions.length > 0),
    denied: all.filter(({ actions }) => actions.length === 0).map(({ prefix }) => prefix),
  };
}

export function foldersToSend({ rights, denied }: PolicyFolders): PolicyFolders {
  return { rights: rightsToSend(rights), denied };
}

/** A prefix that is no folder ends in `*`, as in a policy: `logs*` also covers `logs-2026/`. */
export function folderText(prefix: string): string {
  if (prefix === "") return allFiles;
  return prefix.endsWith("/") && prefix !== allFiles ? prefix : `${prefix}*`;
}

function prefixOf(folder: string): string | undefined {
  const typed = folder.trim();
  if (typed === "") return undefined;
  const path = typed.replace(/^\/+/, "");
  if (path.endsWith("*")) return path.slice(0, -1);
  return path === "" || path.endsWith("/") ? path : `${path}/`;
}

/** The one of `levels` that has exactly these actions. */
export function levelOf(actions: readonly Action[]): Level | undefined {
  const given = new Set(actions);
  return levels.find(
    (level) => levelActions[level].length === given.size && levelActions[level].every((each) => given.has(each)),
  );
}

export function isSubfolder(prefix: string): boolean {
  return prefix.slice(0, -1).includes("/");
}

/**
 * The rights of a new key. If all rows are whole folders with the same level `read`, `add` or `write`, the key gets
 * that preset instead of custom rights. A preset is better in two ways: the key goes on working when the key that made
 * it is gone, and an `add` key may delete restic's lock files.
 */
export function keyRightsOf(rows: readonly RightRow[]): Pick<KeyRequest, "can" | "folders" | "rights" | "denied"> {
  const all = rightsOf(rows);
  const can = (["read", "add", "write"] as const).find((each) => all.every(({ actions }) => levelOf(actions) === each));
  const folders = all.map(({ prefix }) => prefix || allFiles);
  return can !== undefined && folders.every((folder) => folder.endsWith("/"))
    ? { can, folders }
    : { can: "custom", ...foldersToSend(foldersOf(rows)) };
}

/**
 * Who gets the rights. A group counts as `policy`, because its rights are stored as an S3 policy. A key's rights are
 * stored as one too if a row denies a folder.
 */
export type Holder = "user" | "key" | "policy";

type Conflict =
  | { readonly type: "denied-above" | "more-above"; readonly prefix: string }
  | { readonly type: "not-in-policy" | "not-with-denial" };

/**
 * Why the row would not have the effect that it shows, if there is a reason. Rights only add up, and a denial overrides
 * them all.
 *
 * - `denied-above`: another row denies this folder or one that contains it.
 * - `more-above`: another row allows more there, so `read` on `docs/old/` does not limit `write` on `docs/`.
 * - `not-in-policy`: an S3 policy cannot express the row's level.
 * - `not-with-denial`: the same, for a key that becomes a policy because it has a denial.
 */
export function conflictOf(row: RightRow, rows: readonly RightRow[], holder: Holder): Conflict | undefined {
  const [right] = rightsOf([row]);
  const level = levelOf(row.actions);
  if (right === undefined || level === undefined || level === "none") return undefined;
  const { rights, denied } = foldersOf(rows);
  const denial = denied.find((prefix) => right.prefix.startsWith(prefix));
  if (denial !== undefined) return { type: "denied-above", prefix: denial };
  const wider = rights.find(
    ({ prefix, actions }) =>
      right.prefix.startsWith(prefix) && !actions.every((each) => allows([right], each, right.prefix)),
  );
  if (wider !== undefined) return { type: "more-above", prefix: wider.prefix };
  // A policy cannot express two levels: `add`, because S3 has one action for adding and replacing, and `full` on a
  // subfolder, because S3 has no action for a subfolder's rules.
  if (level !== "add" && !(level === "full" && isSubfolder(right.prefix))) return undefined;
  if (holder === "policy") return { type: "not-in-policy" };
  return holder === "key" && denied.length > 0 ? { type: "not-with-denial" } : undefined;
}
