/** The files and subfolders of one folder, or the search results in it, as a list or as a grid. */

import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { mayAdd } from "../../state/access/own-key.ts";
import { connection } from "../../state/cluster.ts";
import { layout } from "../../state/files/layout.ts";
import { listing, listingError } from "../../state/files/listing.ts";
import { text } from "../../text/text.ts";
import { FileGrid } from "../grid/file-grid.tsx";
import { WithContextMenu } from "./context-menu.tsx";
import { FileTable } from "./file-table.tsx";

interface FileListProps {
  readonly folder: string;
  readonly selected: string | undefined;
}

export function FileList({ folder, selected }: FileListProps) {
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
