/** The columns of the trash's tables. */

import { Author } from "../components/author.tsx";
import { Time } from "../components/time.tsx";
import { bytes } from "../format.ts";
import { lockEndMs } from "../state/files/lock-end.ts";
import { deleterOf, fileCount, keptAmongNewest, type TrashRow } from "../state/history/trash.ts";
import { text } from "../text/text.ts";
import type { Column } from "./pick-table.tsx";

export function trashColumns(showsDeleters: boolean, ended?: Column<TrashRow>): readonly Column<TrashRow>[] {
  const { trash: strings, files } = text.value;
  const deleters: Column<TrashRow> = {
    title: strings.deletedBy,
    kind: "who",
    cell: (row) => {
      const deleter = deleterOf(row.files);
      return deleter === "several" ? strings.severalDeleters : deleter && <Author author={deleter} />;
    },
  };
  return [
    {
      title: files.columns.size,
      kind: "size",
      cell: (row) => (row.name.endsWith("/") ? strings.sum(fileCount(row.files), bytes(row.size)) : bytes(row.size)),
    },
    ended ?? { title: strings.deleted, kind: "time", cell: ({ deletedMs }) => <Time at={deletedMs} /> },
    ...(showsDeleters ? [deleters] : []),
    {
      title: strings.expires,
      kind: "state",
      cell: ({ deletedMs, expiresMs, files: versions }) => {
        const kept = keptAmongNewest(versions);
        return (
          <>
            {kept !== undefined ? (
              strings.afterNewer(kept.count)
            ) : Number.isFinite(expiresMs) ? (
              <Time at={expiresMs} />
            ) : (
              strings.never
            )}
            {kept !== undefined && expiresMs > Math.max(deletedMs, Date.now()) && Number.isFinite(expiresMs) && (
              <em>
                , {strings.notBefore} <Time at={expiresMs} />
              </em>
            )}
            {kept !== undefined && Number.isFinite(kept.atMostMs) && (
              <em>
                , {strings.atLatest} <Time at={kept.atMostMs} />
              </em>
            )}
            {versions.some((each) => lockEndMs(each) > Date.now()) && <em>, {strings.locked}</em>}
          </>
        );
      },
    },
  ];
}
