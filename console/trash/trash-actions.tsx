/** The bar above a table of the trash, which restores the chosen rows or deletes them for good. */

import { useState } from "preact/hooks";
import type { Action } from "../../client/base/rights.ts";
import type { FileVersion } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { bytes } from "../format.ts";
import { may } from "../state/access/own-key.ts";
import { mayWithin } from "../state/files/own-folders.ts";
import { fileCount, type TrashRow } from "../state/history/trash.ts";
import { runTrashJob, trashJob } from "../state/history/trash-job.ts";
import { text } from "../text/text.ts";

interface TrashActionsProps {
  readonly folder: string;
  /** The rows are replaced versions, whose names belong to other files. */
  readonly areVersions?: boolean;
  readonly rows: readonly TrashRow[];
  readonly picked: ReadonlySet<string>;
  readonly onStart: () => void;
}

export function TrashActions({ folder, areVersions = false, rows, picked, onStart }: TrashActionsProps) {
  const [toPurge, setToPurge] = useState<readonly FileVersion[]>();
  const { trash: strings, history, selection, actions } = text.value;
  const { restore, purge, labels } = areVersions
    ? ({ restore: "restoreCopy", purge: "purgeVersion", labels: strings.replaced } as const)
    : ({ restore: "restore", purge: "purge", labels: { ...strings, restore: history.restore } } as const);
  const chosen = rows.filter(({ id, name }) => picked.has(id ?? name)).flatMap(({ files }) => files);
  const all = rows.flatMap(({ files }) => files);
  const sizeOf = (files: readonly FileVersion[]) => bytes(files.reduce((sum, { size }) => sum + size, 0));
  const isDisabled = (action: Action) =>
    chosen.length === 0 || trashJob.value?.isFinished === false || chosen.some(({ name }) => !may(action, name));
  const start = (...job: Parameters<typeof runTrashJob>) => {
    void runTrashJob(...job);
    onStart();
  };
  return (
    <div class="pick-bar">
      <p class="dim" role="status">
        {chosen.length === 0 && strings.sum(fileCount(all), sizeOf(all))}
        {fileCount(chosen) > 0 && selection.selected(fileCount(chosen), sizeOf(chosen))}
        {chosen.length > 0 && fileCount(chosen) === 0 && actions.onlyFolders.selected(chosen.length)}
      </p>
      {mayWithin("delete", folder) && (
        <Button
          data-key={chosen.length > 0 ? "Delete" : undefined}
          disabled={isDisabled("delete")}
          onClick={() => setToPurge(chosen)}
        >
          {labels.purge}
        </Button>
      )}
      {mayWithin("add", folder) && (
        <Button class="primary" disabled={isDisabled("add")} onClick={() => start(restore, chosen)}>
          {labels.restore}
        </Button>
      )}
      {toPurge !== undefined && (
        <Confirm
          title={
            fileCount(toPurge) === 0
              ? actions.onlyFolders.deleteTitle(toPurge.length)
              : strings.purgeTitle(fileCount(toPurge), sizeOf(toPurge))
          }
          detail={labels.purgeDetail}
          action={strings.purge}
          isDestructive
          onClose={() => setToPurge(undefined)}
          onConfirm={async () => start(purge, toPurge)}
        />
      )}
    </div>
  );
}
