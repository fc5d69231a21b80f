/** Works out what a move or a rename does besides changing names. Settings belong to a path, not to the files in it. */

import { publicPartOf } from "../../../client/display/public-parts.ts";
import type { PublicFolderJson } from "../../../client/index.ts";
import { parentOf } from "./names.ts";

export type MoveWarning = "becomesPublic" | "mayBecomePublic" | "settingsStay";

interface Settings {
  readonly rules: readonly { readonly folder: string }[];
  readonly publications: readonly PublicFolderJson[];
}

/** `names` has the new name of each file and folder that is moved. */
export function moveWarnings(names: ReadonlyMap<string, string>, { rules, publications }: Settings): MoveWarning[] {
  const configured = [...rules, ...publications].map(({ folder }) => folder);
  const warnings = new Set<MoveWarning>();
  for (const [from, to] of names) {
    const part = publicPartAt(to, publications);
    if (part !== undefined && publicPartAt(from, publications) !== "all")
      warnings.add(part === "all" ? "becomesPublic" : "mayBecomePublic");
    if (from.endsWith("/") && configured.some((folder) => folder.startsWith(from))) warnings.add("settingsStay");
  }
  if (warnings.has("becomesPublic")) warnings.delete("mayBecomePublic");
  return [...warnings];
}

function publicPartAt(name: string, publications: readonly PublicFolderJson[]): "all" | "some" | undefined {
  // A public folder beside a file makes their parent partly public, but not the file.
  const parts = name.endsWith("/")
    ? publications.map((publication) => publicPartOf(publication, name))
    : publications.filter(({ folder }) => name.startsWith(folder)).map((each) => publicPartOf(each, parentOf(name)));
  return parts.includes("all") ? "all" : parts.find((part) => part !== undefined);
}
