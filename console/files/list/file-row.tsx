/** A row of the file list. */

import { ReplicaMap } from "../../components/replica-map.tsx";
import { Time } from "../../components/time.tsx";
import { bytes } from "../../format.ts";
import { folderUsage } from "../../state/files/folder-usage.ts";
import { text } from "../../text/text.ts";
import { LockBadge } from "../lock-note.tsx";
import { displayNameOf, EntryLink, EntryTick, type ItemProps, itemAttributes, PublicBadge } from "./entry-parts.tsx";
import { FileIcon } from "./file-icon.tsx";

export function FileRow({ measure, ...props }: ItemProps & { readonly measure: (row: HTMLElement | null) => void }) {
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
      </th>
      <td class="size">{size !== undefined && bytes(size)}</td>
      <td class="replicas">{file && <ReplicaMap record={file.health} />}</td>
      <td class="changed">{changedMs !== undefined && <Time at={changedMs} />}</td>
    </tr>
  );
}
