/** Warns of the buckets in which anyone may write: of all on the top level, and in a bucket of that one. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { publicFolders } from "../state/files/public-folders.ts";
import { text } from "../text/text.ts";

export function PublicWriteNote({ folder }: { readonly folder: string }) {
  const open = (publicFolders.value ?? []).filter(
    (each) => each.writePatterns !== undefined && (folder === "" || folder.startsWith(each.folder)),
  );
  if (open.length === 0) return null;
  const buckets = open.map((each) => escapeUnprintable(each.folder)).join(", ");
  return (
    <div class="dry-run" role="status">
      <p class="caution">{text.value.publish.writeWarning(buckets)}</p>
    </div>
  );
}
