/** The console's Files page: the toolbar, the contents of one folder, and the details panel of the open file. */

import { useEffect } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { Breadcrumbs } from "../components/breadcrumbs.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Icon } from "../components/icon.tsx";
import { SearchField } from "../components/search-field.tsx";
import { mayAdd, ownKey, readOwnKey } from "../state/access/own-key.ts";
import { connection } from "../state/cluster.ts";
import { layout } from "../state/files/layout.ts";
import { followListing, listing, listingError } from "../state/files/listing.ts";
import { readPublicFolders } from "../state/files/public-folders.ts";
import { isViewing } from "../state/files/viewer.ts";
import { filesLink, route, search, searchFor } from "../state/route.ts";
import { owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { newFolder } from "./actions/commands.ts";
import { FileDetails } from "./details/file-details.tsx";
import { Viewer } from "./details/viewer.tsx";
import { FolderMenu, PublicBadge } from "./folder-menu.tsx";
import { FileGrid } from "./grid/file-grid.tsx";
import { WithContextMenu } from "./list/context-menu.tsx";
import { FileTable } from "./list/file-table.tsx";
import { UploadMenu } from "./upload-menu.tsx";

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

interface FileListProps {
  readonly folder: string;
  readonly selected: string | undefined;
}

/** The files and subfolders of one folder, or the search results in it, as a list or as a grid. */
function FileList({ folder, selected }: FileListProps) {
  const { files: strings, loading } = text.value;
  const shown = listing.value;
  if (shown === undefined || shown.folder !== folder) {
    // The connection banner already shows the reason.
    if (connection.value === "lost" || connection.value === "refused") return null;
    return listingError.value === undefined ? (
      <p class="loading">{loading}</p>
    ) : (
      <ErrorMessage error={listingError.value} />
    );
  }
  if (shown.entries.length === 0 && shown.extent !== "coming")
    return (
      <WithContextMenu key={folder}>
        <div class="empty">
          <p>{shown.search === "" ? strings.empty : strings.noMatch(escapeUnprintable(shown.search))}</p>
          {shown.search === "" && mayAdd.value && <p class="dim">{strings.drop}</p>}
        </div>
      </WithContextMenu>
    );
  const View = layout.value === "grid" ? FileGrid : FileTable;
  return (
    <WithContextMenu key={folder}>
      <View shown={shown} opened={selected} />
      <p class="extent dim" role="status">
        {shown.extent === "coming" && strings.loading(shown.entries.length)}
        {shown.extent === "cut" && strings.truncated(shown.entries.length)}
      </p>
    </WithContextMenu>
  );
}

/** The toolbar of the Files page: where the user is, search, and what can be done with the open folder. */
function Toolbar({ folder }: { readonly folder: string }) {
  const { files: strings } = text.value;
  return (
    <div class="toolbar">
      <Breadcrumbs root={strings.root} folder={folder} link={filesLink} acceptsDrops />
      <PublicBadge key={`badge ${folder}`} folder={folder} />
      <SearchField label={strings.search} value={search.value} onInput={searchFor} />
      <LayoutSwitch />
      {mayAdd.value && (
        <button
          type="button"
          class="button new-folder"
          aria-label={newFolder.label(text.value)}
          title={newFolder.label(text.value)}
          data-key={newFolder.key}
          onClick={() => newFolder.run([])}
        >
          <Icon name={newFolder.icon} />
          <span class="caption">{newFolder.label(text.value)}</span>
        </button>
      )}
      <FolderMenu key={`menu ${folder}`} folder={folder} />
      {mayAdd.value && <UploadMenu folder={folder} />}
    </div>
  );
}

/** The toolbar's button that switches between the list and the grid. */
function LayoutSwitch() {
  const other = layout.value === "list" ? "grid" : "list";
  const label = text.value.grid.showAs[other];
  return (
    <button
      type="button"
      class="button square"
      data-key="g"
      title={label}
      aria-label={label}
      onClick={() => {
        layout.value = other;
      }}
    >
      <Icon name={other} />
    </button>
  );
}
