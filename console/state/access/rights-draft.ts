/** Converts a user's rights to and from the rows of their form. */

import { type Action, type Preset, presetActions, type Right } from "../../../client/base/rights.ts";

export const presets: readonly Preset[] = ["read", "add", "write", "full"];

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

/** The preset that has exactly these actions. */
export function presetOf(actions: readonly Action[]): Preset | undefined {
  const given = new Set(actions);
  return presets.find(
    (preset) => presetActions[preset].length === given.size && presetActions[preset].every((each) => given.has(each)),
  );
}
