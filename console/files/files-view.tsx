/** The console's Files page: the toolbar, the contents of one folder, and the details panel of the open file. */

import { effect } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { DepositoProblem } from "../../client/index.ts";
import { Breadcrumbs } from "../components/breadcrumbs.tsx";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Icon } from "../components/icon.tsx";
import { SearchField } from "../components/search-field.tsx";
import { connection } from "../state/cluster.ts";
import { layout } from "../state/files/layout.ts";
import { followListing, listing, listingError } from "../state/files/listing.ts";
import { homeFolder, isDropFolder, mayAddTo } from "../state/files/own-folders.ts";
import { readPublicFolders } from "../state/files/public-folders.ts";
import { isViewing } from "../state/files/viewer.ts";
import { filesLink, replaceRoute, route, search, searchFor } from "../state/route.ts";
import { account, client, owner, type Session, session } from "../state/session.ts";
import { text } from "../text/text.ts";
import { newFolder } from "./actions/commands.ts";
import { FileDetails } from "./details/file-details.tsx";
import { Viewer } from "./details/viewer.tsx";
import { DropZone } from "./drop-zone.tsx";
import { FirstSteps, showsOnlySteps } from "./first-steps.tsx";
import { FolderMenu, PublicBadge } from "./folder-menu.tsx";
import { FileGrid } from "./grid/file-grid.tsx";
import { WithContextMenu } from "./list/context-menu.tsx";
import { FileTable } from "./list/file-table.tsx";
import { PublicWriteNote } from "./public-write-note.tsx";
import { UploadMenu } from "./upload-menu.tsx";

/** The session that has been led to its user's own folder. After that, *All files* stays open. */
let landed: Session | undefined;

function land(): void {
  if (homeFolder.value === "" || landed === session.value) return;
  landed = session.value;
  if (location.hash === filesLink("")) replaceRoute(filesLink(homeFolder.value));
}

export function FilesView() {
  useEffect(() => effect(land), []);
  useEffect(followListing, []);
  const current = route.value;
  const folder = current.view === "files" ? current.folder : "";
  const file = current.view === "files" ? current.file : undefined;
  useEffect(() => {
    void readPublicFolders([folder]).catch(() => undefined); // optional here; the publish dialog reports errors
  }, [owner.value, folder]);
  if (isDropFolder.value) return <DropZone folder={folder} />;
  return (
    <div class={file === undefined ? "files" : "files with-details"}>
      <div class="files-main">
        <Toolbar folder={folder} />
        <PublicWriteNote folder={folder} />
        <PartialNote folder={folder} />
        {client.value !== undefined && <FirstSteps client={client.value} />}
        {!showsOnlySteps.value && <FileList folder={folder} selected={file} />}
      </div>
      {file !== undefined && <FileDetails key={file} name={file} />}
      {file !== undefined && isViewing.value && <Viewer name={file} />}
    </div>
  );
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
    const error = listingError.value;
    // The user's rights decide whether a refused listing is an error.
    const awaitsRights = account.value === undefined && error instanceof DepositoProblem && error.slug === "forbidden";
    return error === undefined || awaitsRights ? <p class="loading">{loading}</p> : <ErrorMessage error={error} />;
  }
  if (shown.entries.length === 0 && shown.extent !== "coming")
    return (
      <WithContextMenu key={folder}>
        <div class="empty">
          <p>{shown.search === "" ? strings.empty : strings.noMatch(escapeUnprintable(shown.search))}</p>
          {shown.search === "" && mayAddTo(folder) && <p class="dim">{strings.drop}</p>}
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
  const offersAdding = mayAddTo(folder) && !showsOnlySteps.value;
  return (
    <div class="toolbar">
      <Breadcrumbs root={strings.root} folder={folder} link={filesLink} acceptsDrops />
      <PublicBadge key={`badge ${folder}`} folder={folder} />
      <SearchField label={strings.search} value={search.value} onInput={searchFor} />
      <LayoutSwitch />
      {offersAdding && (
        <Button
          class="new-folder"
          aria-label={newFolder.label(text.value)}
          title={newFolder.label(text.value)}
          data-key={newFolder.key}
          onClick={() => newFolder.run([])}
        >
          <Icon name={newFolder.icon} />
          <span class="caption">{newFolder.label(text.value)}</span>
        </Button>
      )}
      <FolderMenu key={`menu ${folder}`} folder={folder} />
      {offersAdding && <UploadMenu folder={folder} />}
    </div>
  );
}

/** The toolbar's button that switches between the list and the grid. */
function LayoutSwitch() {
  const other = layout.value === "list" ? "grid" : "list";
  const label = text.value.grid.showAs[other];
  return (
    <Button
      class="square"
      data-key="g"
      title={label}
      aria-label={label}
      onClick={() => {
        layout.value = other;
      }}
    >
      <Icon name={other} />
    </Button>
  );
}

function PartialNote({ folder }: { readonly folder: string }) {
  const isPartial = listing.value?.folder === folder && listing.value.isPartial;
  return isPartial ? <p class="key-note dim">{text.value.files.partial(folder)}</p> : null;
}
