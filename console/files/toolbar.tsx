/** The toolbar of the Files page: where the user is, search, and what can be done with the open folder. */

import { Breadcrumbs } from "../components/breadcrumbs.tsx";
import { Icon } from "../components/icon.tsx";
import { SearchField } from "../components/search-field.tsx";
import { mayAdd } from "../state/access/own-key.ts";
import { layout } from "../state/files/layout.ts";
import { filesLink, search, searchFor } from "../state/route.ts";
import { text } from "../text/text.ts";
import { newFolder } from "./actions/commands.ts";
import { FolderMenu, PublicBadge } from "./folder-menu.tsx";
import { UploadMenu } from "./upload-menu.tsx";

export function Toolbar({ folder }: { readonly folder: string }) {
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
