/** Works out what a move or a rename does to public access. A publication belongs to a path, not to the files in it. */

import { becomesListed, type PublicChange, publicChangeOf } from "../../../client/display/public-parts.ts";
import type { PublicFolderJson } from "../../../client/index.ts";

export type MoveWarning = PublicChange | "becomesListed";

/** `names` has the new name of each file and folder that is moved. */
export function moveWarnings(
  names: ReadonlyMap<string, string>,
  publications: readonly PublicFolderJson[],
): MoveWarning[] {
  const warnings = new Set<MoveWarning>();
  for (const [from, to] of names) {
    const change = publicChangeOf(publications, from, to);
    if (change !== undefined) warnings.add(change);
    if (change !== "becomesPublic" && becomesListed(publications, from, to)) warnings.add("becomesListed");
  }
  if (warnings.has("becomesPublic")) warnings.delete("mayBecomePublic");
  if (warnings.has("stopsBeingPublic")) warnings.delete("mayStopBeingPublic");
  return [...warnings];
}
