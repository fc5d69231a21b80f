/** The file and folder rows of the file list, including selection with the mouse. */

import type { ComponentChildren } from "preact";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { ReplicaMap } from "../../components/replica-map.tsx";
import { Time } from "../../components/time.tsx";
import { bytes } from "../../format.ts";
import type { Entry, FileEntry, FolderEntry } from "../../state/files/entries.ts";
import { folderUsage } from "../../state/files/folder-usage.ts";
import { publicCoverage } from "../../state/files/public-folders.ts";
import { cursor, isEntrySelected, moveCursor, selectRangeTo, setSelection } from "../../state/files/selection.ts";
import { filesLink, navigate } from "../../state/route.ts";
import { text } from "../../text/text.ts";

interface RowProps {
  /** The folder that the list shows. */
  readonly folder: string;
  readonly index: number;
  /** Only one link in the list is a tab stop. The arrow keys reach the others. */
  readonly isTabStop: boolean;
  readonly measure: (row: HTMLElement | null) => void;
}

export function FolderRow({ entry, folder, ...rowProps }: RowProps & { readonly entry: FolderEntry }) {
  const sum = folderUsage.value.get(entry.name);
  const part = publicCoverage(entry.name);
  const badge = part && text.value.publish.badges[part];
  return (
    <Row entry={entry} displayName={escapeUnprintable(entry.name.slice(folder.length))} badge={badge} {...rowProps}>
      <td class="size">{sum && bytes(sum.bytes)}</td>
      <td class="replicas dim">{sum && text.value.files.inFolder(sum.files)}</td>
      <td class="changed">{sum && <Time at={sum.changedMs} />}</td>
    </Row>
  );
}

interface FileRowProps extends RowProps {
  readonly entry: FileEntry;
  readonly isSelected: boolean;
}

export function FileRow({ entry, folder, isSelected, ...rowProps }: FileRowProps) {
  const { name, size, health, changedMs } = entry;
  // S3 tools create a folder as a file that has the folder's own name.
  const displayName = escapeUnprintable(name === folder ? name : name.slice(folder.length));
  return (
    <Row entry={entry} displayName={displayName} isSelected={isSelected} {...rowProps}>
      <td class="size">{bytes(size)}</td>
      <td class="replicas">
        <ReplicaMap record={health} />
      </td>
      <td class="changed">
        <Time at={changedMs} />
      </td>
    </Row>
  );
}

interface AnyRowProps extends Omit<RowProps, "folder"> {
  readonly entry: Entry;
  readonly displayName: string;
  readonly isSelected?: boolean;
  /** Shown after the name. */
  readonly badge?: string | undefined;
  /** The cells after the name. */
  readonly children: ComponentChildren;
}

function Row({ entry, displayName, isSelected = false, badge, index, isTabStop, measure, children }: AnyRowProps) {
  const { name, type } = entry;
  const toggle = () => {
    setSelection([entry], !isEntrySelected(entry));
    moveCursor(entry);
  };
  /** As in a file manager, Shift selects a range, and Ctrl or ⌘ toggles this row. */
  const onRowClick = (event: MouseEvent & { readonly currentTarget: HTMLElement }) => {
    if (event.shiftKey || event.ctrlKey || event.metaKey) {
      event.preventDefault(); // the link would open a new window, which has no session
      return event.shiftKey ? selectRangeTo(entry) : toggle();
    }
    moveCursor(entry);
    event.currentTarget.querySelector<HTMLElement>("a.name")?.focus({ preventScroll: true });
    navigate(filesLink(name));
  };
  return (
    <tr
      ref={measure}
      data-index={index}
      aria-rowindex={index + 2}
      aria-selected={isEntrySelected(entry)}
      class={isSelected ? "selected" : undefined}
      onClick={onRowClick}
      onMouseDown={(event) => event.shiftKey && event.preventDefault()} // prevents text selection
    >
      <td class="tick" onClick={(event) => event.stopPropagation()}>
        <input
          type="checkbox"
          tabIndex={-1}
          aria-label={text.value.selection.selectOne(displayName)}
          checked={isEntrySelected(entry)}
          onClick={({ shiftKey }) => (shiftKey ? selectRangeTo(entry) : toggle())}
        />
      </td>
      <th scope="row">
        <a
          class={`name ${type}`}
          href={filesLink(name)}
          tabIndex={isTabStop ? 0 : -1}
          onFocus={() => cursor.value !== name && moveCursor(entry)}
          aria-current={isSelected ? "true" : undefined}
        >
          {displayName}
        </a>
        {badge !== undefined && <small class="public"> {badge}</small>}
      </th>
      {children}
    </tr>
  );
}
