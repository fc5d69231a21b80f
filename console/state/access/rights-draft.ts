/** Converts the rights of a user or a policy to and from the rows of their form. */

import { type Action, type Preset, presetActions, type Right } from "../../../client/base/rights.ts";
import type { PolicyFolders } from "../../../client/policy-wire.ts";

export type Level = Preset | "replace" | "none";

/** A row with `none` denies its folder. */
export const levelActions: Readonly<Record<Level, readonly Action[]>> = {
  ...presetActions,
  replace: [...presetActions.add, "put"],
  none: [],
};

export const presets: readonly Preset[] = ["read", "add", "write", "full"];

/** A policy has one action for adding and replacing, and only a policy can deny. */
export const policyLevels: readonly Level[] = ["read", "replace", "write", "full", "none"];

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
export function levelOf(
  actions: readonly Action[],
  levels: readonly Level[] = [...presets, ...policyLevels],
): Level | undefined {
  const given = new Set(actions);
  return levels.find(
    (level) => levelActions[level].length === given.size && levelActions[level].every((each) => given.has(each)),
  );
}
