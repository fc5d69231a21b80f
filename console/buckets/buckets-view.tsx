/** The Buckets page: what uses the space, and whether each bucket is public and backed up. It leads to all settings. */

import { useState } from "preact/hooks";
import { spaceParts } from "../../client/display/space.ts";
import type { DepositoClient, FolderSpace, PageRequest, SpaceReport } from "../../client/index.ts";
import { BackupSummary } from "../backup/backup-status.tsx";
import { ActionTable } from "../components/action-table.tsx";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { usePolled } from "../components/use-polled.ts";
import { ChooseFolderDialog } from "../files/actions/choose-folder-dialog.tsx";
import { NewFolderDialog } from "../files/actions/new-folder-dialog.tsx";
import { bytes, list } from "../format.ts";
import { describePublic, folderName } from "../rules/describe.ts";
import { SettingsDialog } from "../rules/settings-dialog.tsx";
import { mayAddTo } from "../state/files/own-folders.ts";
import { publicFolders } from "../state/files/public-folders.ts";
import { type BucketRow, type BucketRows, readBucketRows, readSpace } from "../state/files/space.ts";
import { readSettings, rules } from "../state/rules/rules.ts";
import { client, owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { BucketLine } from "./bucket-line.tsx";
import { FreeSpaceDialog } from "./free-space-dialog.tsx";

export function BucketsView() {
  return client.value === undefined ? null : <Buckets key={owner.value} api={client.value} />;
}

function Buckets({ api }: { readonly api: DepositoClient }) {
  const [changes, setChanges] = useState(0);
  const [opened, setOpened] = useState<string>();
  const [isCreating, setCreating] = useState(false);
  const [freed, setFreed] = useState<FolderSpace>();
  /** Null if the buckets have several pages, and nobody has asked for their sum. */
  const [total, setTotal] = useState<SpaceReport | null>();
  const [isLoaded, setLoaded] = useState(false);
  const [isWhole, setWhole] = useState(true);
  const adding = useAction();
  const reload = () => setChanges((previous) => previous + 1);
  const read = async (request: PageRequest & { readonly signal: AbortSignal }) => {
    const page = await readBucketRows(api, request).finally(() => setLoaded(true));
    setWhole(page.isWhole);
    setTotal((previous) => (page.isWhole ? page.space : (previous ?? null)));
    return page;
  };
  const closeFreed = () => {
    setFreed(undefined);
    if (!isWhole) setTotal(null);
    reload();
  };
  const { bucketsPage: strings, nav, loading, actions } = text.value;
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
      {!isLoaded && <p class="loading">{loading}</p>}
      {total && <SpaceSummary space={total} />}
      {total === null && (
        <Button disabled={adding.isBusy} onClick={() => void adding.run(async () => setTotal(await readSpace("")))}>
          {strings.addUp}
        </Button>
      )}
      <ErrorMessage error={adding.error} />
      <BackupSummary />
      <PagedList label={nav.buckets} read={read} version={changes} pageSize={50} isPolled>
        {(page) => <BucketTable page={page} onOpen={setOpened} onFree={setFreed} />}
      </PagedList>
      {opened !== undefined && <SettingsDialog folder={opened} onClose={() => setOpened(undefined)} />}
      {isCreating && <NewFolderDialog parent="" onCreated={reload} onClose={() => setCreating(false)} />}
      {freed !== undefined && <FreeSpaceDialog space={freed} onClose={closeFreed} />}
    </div>
  );
}

interface BucketTableProps {
  readonly page: BucketRows;
  readonly onOpen: (folder: string) => void;
  readonly onFree: (space: FolderSpace) => void;
}

function BucketTable({ page: { entries: rows, isWhole, hasNone }, onOpen, onFree }: BucketTableProps) {
  const { bucketsPage: strings, nav, loading } = text.value;
  const { columns } = strings;
  const names = isWhole ? [""] : rows.flatMap(({ folder }) => folder || []).toSorted();
  const key = JSON.stringify(names);
  // Polled like the rows, or a bucket that was published elsewhere would stay "private" beside current figures.
  const settings = usePolled(
    async (signal) => {
      if (names.length > 0) await readSettings(names, signal);
      return key;
    },
    undefined,
    key,
  );
  // Until then, a public bucket would be shown as private.
  if (settings.data !== key && settings.error === undefined) return <p class="loading">{loading}</p>;
  return (
    <>
      <ErrorMessage error={settings.error} />
      {hasNone && <p class="dim">{strings.none}</p>}
      {rows.length > 0 && (
        <ActionTable
          label={nav.buckets}
          titles={[columns.bucket, columns.space, text.value.rules.publicAccess, columns.backup]}
        >
          {rows.map((row) => (
            <BucketLine key={row.folder} row={row} largestBytes={rows[0]?.bytes ?? 0} onOpen={onOpen} onFree={onFree} />
          ))}
        </ActionTable>
      )}
      <FolderRules rows={rows} names={names} onOpen={onOpen} />
    </>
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
  /** The settings around these names are shown. */
  readonly names: readonly string[];
  readonly onOpen: (folder: string) => void;
}

/** Leads to the settings that no row has: those for all files, of subfolders, and of the prefixes of lifecycle rules. */
function FolderRules({ rows, names, onOpen }: FolderRulesProps) {
  const [isChoosing, setChoosing] = useState(false);
  const { rules: strings, bucketsPage, actions } = text.value;
  const listed = new Set(rows.map(({ folder }) => folder));
  const published = new Set(publicFolders.value?.map(({ folder }) => folder));
  const ruled = (rules.value?.folders ?? []).map(({ folder }) => folder);
  const isShown = (folder: string) =>
    !listed.has(folder) && names.some((name) => folder.startsWith(name) || name.startsWith(folder));
  const folders = new Set(["", ...[...ruled, ...published].filter(isShown)]);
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
