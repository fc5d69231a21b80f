/**
 * The sortable table on the Files page. It shows the files and subfolders of one folder, or the search results in it.
 */

import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { mapColumns } from "../../components/replica-map.tsx";
import { cluster, connection } from "../../state/cluster.ts";
import type { SortOrder } from "../../state/files/entries.ts";
import { type Listing, listing, listingError, rows, sortOrder } from "../../state/files/listing.ts";
import { cursor, selectedEntries, setSelection } from "../../state/files/selection.ts";
import { text } from "../../text/text.ts";
import { FileRow, FolderRow } from "./file-row.tsx";
import { applyPendingFocus, focusRow, listenForListKeys } from "./keyboard.ts";
import { useVirtualRows } from "./use-virtual-rows.ts";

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
      <div class="empty">
        <p>{shown.search === "" ? strings.empty : strings.noMatch(escapeUnprintable(shown.search))}</p>
        {shown.search === "" && <p class="dim">{strings.drop}</p>}
      </div>
    );
  return (
    <>
      <Table key={folder} shown={shown} selected={selected} />
      <p class="extent dim" role="status">
        {shown.extent === "coming" && strings.loading(shown.entries.length)}
        {shown.extent === "cut" && strings.truncated(shown.entries.length)}
      </p>
    </>
  );
}

/** Whether the previous table had the focus when it was unmounted. */
let hadFocus = false;

function Table({ shown, selected }: { readonly shown: Listing; readonly selected: string | undefined }) {
  const container = useRef<HTMLDivElement>(null);
  const { virtualRows, beforePx, afterPx, measure, scrolling } = useVirtualRows(rows.value, container);
  useLayoutEffect(() => {
    // Keeps the focus in the list after a folder was opened with the keyboard.
    if (hadFocus && document.activeElement === document.body) focusRow(rows.value[0]);
    hadFocus = false;
    return () => {
      hadFocus = container.current?.contains(document.activeElement) === true;
    };
  }, []);
  useLayoutEffect(applyPendingFocus);
  useEffect(() => listenForListKeys(scrolling), []);
  const entries = rows.value;
  const tabStop = virtualRows.find(({ key }) => key === cursor.value) ?? virtualRows[0];
  return (
    <div ref={container} class="file-rows" style={{ paddingTop: `${beforePx}px`, paddingBottom: `${afterPx}px` }}>
      <table
        class="file-table"
        role="grid"
        aria-label={text.value.files.title}
        aria-multiselectable="true"
        aria-rowcount={shown.extent === "whole" ? entries.length + 1 : -1}
      >
        <Head />
        <tbody>
          {virtualRows.map(({ index }) => {
            const entry = entries[index];
            if (entry === undefined) return null;
            const rowProps = { folder: shown.folder, index, isTabStop: index === tabStop?.index, measure };
            return entry.type === "folder" ? (
              <FolderRow key={entry.name} entry={entry} {...rowProps} />
            ) : (
              <FileRow key={entry.name} entry={entry} isSelected={entry.name === selected} {...rowProps} />
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

function Head() {
  const {
    selection,
    files: { columns },
  } = text.value;
  const entries = rows.value;
  return (
    <thead>
      <tr aria-rowindex={1}>
        <td class="tick">
          <input
            type="checkbox"
            aria-label={selection.all}
            checked={entries.length > 0 && selectedEntries.value.length === entries.length}
            onChange={({ currentTarget }) => setSelection(entries, currentTarget.checked)}
          />
        </td>
        <Column by="name" label={columns.name} />
        <Column by="size" label={columns.size} />
        <th scope="col" class="replicas">
          <span class="map map-head">
            {mapColumns().map((id) => (
              <span key={id} aria-hidden="true" title={id}>
                {cluster.value?.remotes?.some(({ name }) => name === id) ? id.slice(0, 2) : id.slice(-2)}
              </span>
            ))}
            <span>{columns.replicas}</span>
          </span>
        </th>
        <Column by="changed" label={columns.changed} />
      </tr>
    </thead>
  );
}

/**
 * The header of a sortable column. The first click sorts names ascending, and sizes and times descending. Another click
 * reverses the order.
 */
function Column({ by, label }: { readonly by: SortOrder["by"]; readonly label: string }) {
  const current = sortOrder.value;
  const isReversed = current.by === by ? !current.isReversed : by !== "name";
  const direction = current.isReversed ? "descending" : "ascending";
  return (
    <th scope="col" class={by} aria-sort={current.by === by ? direction : undefined}>
      <button
        type="button"
        onClick={() => {
          sortOrder.value = { by, isReversed };
          scrollTo(0, 0);
        }}
      >
        {label}
      </button>
    </th>
  );
}
