/** The list on the Files page: a sortable table with a row for each file and folder. */

import { useRef } from "preact/hooks";
import { ColumnHead, mapColumns, ReplicaMap } from "../../components/replica-map.tsx";
import { Time } from "../../components/time.tsx";
import { bytes } from "../../format.ts";
import type { SortOrder } from "../../state/files/entries.ts";
import { folderUsage } from "../../state/files/folder-usage.ts";
import { rows } from "../../state/files/listing.ts";
import { cursor } from "../../state/files/selection.ts";
import { text } from "../../text/text.ts";
import { LockBadge } from "../lock-note.tsx";
import {
  displayNameOf,
  EntryLink,
  EntryTick,
  type ItemProps,
  itemAttributes,
  PublicBadge,
  UnlistedBadge,
} from "./entry-parts.tsx";
import { FileIcon } from "./file-icon.tsx";
import { useListKeys } from "./keyboard.ts";
import { useVirtualRows } from "./use-virtual-rows.ts";
import { directionOf, SelectAll, sortBy, type ViewProps } from "./view-parts.tsx";

export function FileTable({ shown, opened }: ViewProps) {
  const container = useRef<HTMLDivElement>(null);
  const entries = rows.value;
  const { virtualRows, beforePx, afterPx, measure, scrolling } = useVirtualRows(entries, container);
  useListKeys(container, scrolling);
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
            return (
              <FileRow
                key={entry.name}
                entry={entry}
                folder={shown.folder}
                index={index}
                isOpened={entry.name === opened}
                isTabStop={index === tabStop?.index}
                measure={measure}
              />
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

function Head() {
  return (
    <thead>
      <tr aria-rowindex={1}>
        <td class="tick">
          <SelectAll />
        </td>
        <Column by="name" />
        <Column by="size" />
        <th scope="col" class="replicas">
          <span class="map map-head">
            {mapColumns().map((id) => (
              <ColumnHead key={id} holder={id} />
            ))}
            <span>{text.value.files.columns.replicas}</span>
          </span>
        </th>
        <Column by="changed" />
      </tr>
    </thead>
  );
}

function Column({ by }: { readonly by: SortOrder["by"] }) {
  return (
    <th scope="col" class={by} aria-sort={directionOf(by)}>
      <button type="button" onClick={() => sortBy(by)}>
        {text.value.files.columns[by]}
      </button>
    </th>
  );
}

/** A row of the file list. */
function FileRow({ measure, ...props }: ItemProps & { readonly measure: (row: HTMLElement | null) => void }) {
  const { entry, index } = props;
  const file = entry.type === "file" ? entry : undefined;
  const sum = file === undefined ? folderUsage.value.get(entry.name) : undefined;
  const size = file?.size ?? sum?.bytes;
  const changedMs = (file ?? sum)?.changedMs;
  return (
    <tr ref={measure} aria-rowindex={index + 2} {...itemAttributes(props)}>
      <td class="tick">
        <EntryTick {...props} />
      </td>
      <th scope="row">
        <FileIcon name={entry.name} contentType={file?.contentType} />
        <EntryLink {...props}>{displayNameOf(props)}</EntryLink>
        <PublicBadge entry={entry} />
        {file && <LockBadge endMs={file.lockEndMs} />}
        {sum && <span class="file-count dim"> {text.value.files.inFolder(sum.files)}</span>}
        <UnlistedBadge entry={entry} />
      </th>
      <td class="size">{size !== undefined && bytes(size)}</td>
      <td class="replicas">{file && <ReplicaMap record={file.health} />}</td>
      <td class="changed">{changedMs !== undefined && <Time at={changedMs} />}</td>
    </tr>
  );
}
