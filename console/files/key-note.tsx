/** Tells a user who is signed in with a restricted key why files or actions are missing from the Files page. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { ownKey } from "../state/access/own-key.ts";
import { text } from "../text/text.ts";

export function KeyNote() {
  const key = ownKey.value;
  if (key === undefined || (key.can === "write" && key.folder === "")) return null;
  const { access } = text.value;
  const scope = key.folder === "" ? access.allFiles : escapeUnprintable(key.folder);
  return <p class="key-note dim">{access.signedInWith(access.rights[key.can], scope)}</p>;
}
