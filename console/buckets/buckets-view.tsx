/** The Buckets page: what uses the space, and whether each bucket is public and backed up. It leads to all settings. */

import { useState } from "preact/hooks";
import { spaceParts } from "../../client/display/space.ts";
import type { FolderSpace, SpaceReport } from "../../client/index.ts";
import { BackupSummary } from "../backup/backup-status.tsx";
import { ActionTable } from "../components/action-table.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { usePolled } from "../components/use-polled.ts";
import { ChooseFolderDialog } from "../files/actions/choose-folder-dialog.tsx";
import { NewFolderDialog } from "../files/actions/new-folder-dialog.tsx";
import { bytes, list } from "../format.ts";
import { describePublic, folderName } from "../rules/describe.ts";
import { SettingsDialog } from "../rules/settings-dialog.tsx";
import { mayAddTo } from "../state/files/own-folders.ts";
import { publicFolders } from "../state/files/public-folders.ts";
import { type BucketRow, bucketRows, readBuckets, readSpace } from "../state/files/space.ts";
import { readSettings, rules } from "../state/rules/rules.ts";
import { owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { BucketLine } from "./bucket-line.tsx";
import { FreeSpaceDialog } from "./free-space-dialog.tsx";

const rowsPerStep = 100;

export function BucketsView() {
  return <Buckets key={owner.value} />;
}

function Buckets() {
  const settings = useQuery("", readSettings);
  const { data, error, reload } = usePolled(async (signal) => {
    const [buckets, space] = await Promise.all([readBuckets(signal), readSpace(signal)]);
    return { space, hasNone: buckets?.length === 0, rows: bucketRows(buckets, space?.folders) };
  });
  const [opened, setOpened] = useState<string>();
  const [isCreating, setCreating] = useState(false);
  const [freed, setFreed] = useState<FolderSpace>();
  const [shownCount, setShownCount] = useState(rowsPerStep);
  const closeFreed = () => {
    setFreed(undefined);
    reload();
  };
  const { bucketsPage: strings, nav, loading, actions } = text.value;
  const { columns } = strings;
  const rows = data?.rows ?? [];
  const isLoaded = data !== undefined && settings.key !== undefined;
  return (
    <div class="buckets">
      <div class="toolbar">
        <h1>{nav.buckets}</h1>
        {mayAddTo("") && (
          <Button class="primary" onClick={() => setCreating(true)}>
            {actions.buckets.create}
          </Button>
        )}
      </div>
      <ErrorMessage error={error ?? settings.error} />
      {!isLoaded && error === undefined && <p class="loading">{loading}</p>}
      {data?.space !== undefined && <SpaceSummary space={data.space} />}
      <BackupSummary />
      {data?.hasNone === true && <p class="dim">{strings.none}</p>}
      {isLoaded && rows.length > 0 && (
        <ActionTable
          label={nav.buckets}
          titles={[columns.bucket, columns.space, text.value.rules.publicAccess, columns.backup]}
        >
          {rows.slice(0, shownCount).map((row) => (
            <BucketLine
              key={row.folder}
              row={row}
              largestBytes={rows[0]?.bytes ?? 0}
              onOpen={setOpened}
              onFree={setFreed}
            />
          ))}
        </ActionTable>
      )}
      {rows.length > shownCount && (
        <Button onClick={() => setShownCount(shownCount + rowsPerStep)}>
          {strings.showMore(rows.length - shownCount)}
        </Button>
      )}
      {isLoaded && <FolderRules rows={rows} onOpen={setOpened} />}
      {opened !== undefined && <SettingsDialog folder={opened} onClose={() => setOpened(undefined)} />}
      {isCreating && <NewFolderDialog parent="" onCreated={reload} onClose={() => setCreating(false)} />}
      {freed !== undefined && <FreeSpaceDialog space={freed} onClose={closeFreed} />}
    </div>
  );
}

function SpaceSummary({ space }: { readonly space: SpaceReport }) {
  const labels = text.value.bucketsPage.space;
  if (!space.isCounted) return <p class="dim">{labels.uncounted}</p>;
  if (space.isPartial === true && space.folders.length === 0) return null;
  const unmeasured = space.disks?.unmeasuredNodes ?? [];
  return (
    <>
      <dl class="space-parts">
        {spaceParts(space).map(([name, size]) => (
          <div key={name}>
            <dt>{labels[name]}</dt>
            <dd>{(size < 0 ? "−" : "") + bytes(Math.abs(size))}</dd>
          </div>
        ))}
      </dl>
      {unmeasured.length > 0 && <p class="dim">{labels.unmeasured(list(unmeasured))}</p>}
    </>
  );
}

interface FolderRulesProps {
  readonly rows: readonly BucketRow[];
  readonly onOpen: (folder: string) => void;
}

/** Leads to the settings that no row has: those for all files, of subfolders, and of the prefixes of lifecycle rules. */
function FolderRules({ rows, onOpen }: FolderRulesProps) {
  const [isChoosing, setChoosing] = useState(false);
  const { rules: strings, bucketsPage, actions } = text.value;
  const listed = new Set(rows.map(({ folder }) => folder));
  const published = new Set(publicFolders.value?.map(({ folder }) => folder));
  const ruled = (rules.value?.folders ?? []).map(({ folder }) => folder);
  const folders = new Set(["", ...[...ruled, ...published].filter((folder) => !listed.has(folder))]);
  return (
    <section>
      <h2>{bucketsPage.folderRules}</h2>
      <div class="folder-rules">
        {[...folders].toSorted(new Intl.Collator().compare).map((folder) => {
          const label = folderName(folder) + (published.has(folder) ? ` (${describePublic(folder)})` : "");
          return (
            <Button key={folder} aria-label={strings.settingsOf(label)} onClick={() => onOpen(folder)}>
              {label}
            </Button>
          );
        })}
        <Button class="quiet" onClick={() => setChoosing(true)}>
          {actions.picker.title}
        </Button>
      </div>
      {isChoosing && (
        <ChooseFolderDialog action={strings.openSettings} onChoose={onOpen} onClose={() => setChoosing(false)} />
      )}
    </section>
  );
}
