/** The trash's second table: the kept versions whose names other files have taken. They come back as copies. */

import { useId, useState } from "preact/hooks";
import { Time } from "../components/time.tsx";
import { VersionViewer } from "../files/details/version-viewer.tsx";
import { may } from "../state/access/own-key.ts";
import { maxTrashFiles, type TrashRow } from "../state/history/trash.ts";
import { runTrashJob } from "../state/history/trash-job.ts";
import { filesLink } from "../state/route.ts";
import { text } from "../text/text.ts";
import { type Column, PickTable } from "./pick-table.tsx";
import { TrashActions } from "./trash-actions.tsx";
import { trashColumns } from "./trash-columns.tsx";

interface ReplacedFilesProps {
  readonly folder: string;
  readonly rows: readonly TrashRow[];
  readonly isTruncated: boolean;
}

export function ReplacedFiles({ folder, rows, isTruncated }: ReplacedFilesProps) {
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const [opened, setOpened] = useState<string>();
  const titleId = useId();
  const strings = text.value.trash.replaced;
  if (rows.length === 0 && !isTruncated) return null;
  const viewed = rows.find(({ id }) => id === opened)?.files[0];
  const ended: Column<TrashRow> = {
    title: strings.ended,
    kind: "who",
    cell: ({ deletedMs, files }) => (
      <>
        {strings.how[files[0]?.ended ?? "replaced"]} <Time at={deletedMs} />
      </>
    ),
  };
  const restoreViewed = () => {
    setOpened(undefined);
    if (viewed !== undefined) void runTrashJob("restoreCopy", [viewed]);
  };
  return (
    <section class="replaced-files" aria-labelledby={titleId}>
      <h2 id={titleId}>{strings.title}</h2>
      <p class="dim">{strings.detail}</p>
      {isTruncated && <p class="history-note warning">{strings.truncated(maxTrashFiles)}</p>}
      <TrashActions folder={folder} areVersions rows={rows} picked={picked} onStart={() => setPicked(new Set())} />
      <PickTable
        label={strings.title}
        allLabel={strings.all}
        folder={folder}
        rows={rows}
        columns={trashColumns(false, ended)}
        linkOf={({ name }) => filesLink(name)}
        picked={picked}
        onPick={setPicked}
        onOpen={setOpened}
      />
      {viewed !== undefined && (
        <VersionViewer
          key={opened}
          entry={viewed}
          content={viewed}
          onClose={() => setOpened(undefined)}
          onRestore={may("add", viewed.name) ? restoreViewed : undefined}
        />
      )}
    </section>
  );
}
