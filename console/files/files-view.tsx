/** The console's Files page: the toolbar, the contents of one folder, and the details panel of the open file. */

import { useEffect } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { ownKey, readOwnKey } from "../state/access/own-key.ts";
import { followListing } from "../state/files/listing.ts";
import { readPublicFolders } from "../state/files/public-folders.ts";
import { isViewing } from "../state/files/viewer.ts";
import { route } from "../state/route.ts";
import { owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { FileDetails } from "./details/file-details.tsx";
import { Viewer } from "./details/viewer.tsx";
import { FileList } from "./list/file-list.tsx";
import { Toolbar } from "./toolbar.tsx";

export function FilesView() {
  useEffect(followListing, []);
  const current = route.value;
  const folder = current.view === "files" ? current.folder : "";
  const file = current.view === "files" ? current.file : undefined;
  useEffect(() => {
    void readPublicFolders().catch(() => undefined); // optional here; the publish dialog reports errors
  }, [owner.value, folder]);
  useEffect(() => {
    void readOwnKey().catch(() => undefined); // without it, the node's refusal names the limit
  }, [owner.value]);
  return (
    <div class={file === undefined ? "files" : "files with-details"}>
      <div class="files-main">
        <Toolbar folder={folder} />
        <KeyNote />
        <FileList folder={folder} selected={file} />
      </div>
      {file !== undefined && <FileDetails key={file} name={file} />}
      {file !== undefined && isViewing.value && <Viewer name={file} />}
    </div>
  );
}

/** Tells a user who is signed in with a restricted key why files or actions are missing from the Files page. */
function KeyNote() {
  const key = ownKey.value;
  if (key === undefined || (key.can === "write" && key.folder === "")) return null;
  const { access } = text.value;
  const scope = key.folder === "" ? access.allFiles : escapeUnprintable(key.folder);
  return <p class="key-note dim">{access.signedInWith(access.rights[key.can], scope)}</p>;
}
