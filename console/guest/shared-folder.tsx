/** What the guest of a link to view sees: the console's grid and viewer, and a button that downloads everything. */

import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { OwnLinkJson } from "../../client/wire/folder-links.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Breadcrumbs } from "../components/breadcrumbs.tsx";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Icon } from "../components/icon.tsx";
import { FailedDownloads } from "../files/actions/failed-downloads.tsx";
import { Viewer } from "../files/details/viewer.tsx";
import { FileGrid } from "../files/grid/file-grid.tsx";
import { ZipTray } from "../files/zip-tray.tsx";
import { dayAndMinute } from "../format.ts";
import { followListing, type Listing, listing, listingError } from "../state/files/listing.ts";
import { totalsOf } from "../state/files/totals.ts";
import { filesLink, replaceRoute, route } from "../state/route.ts";
import { client } from "../state/session.ts";
import { downloadFolder, isZipRunning, totalsUnder } from "../state/transfers/zip-download.ts";
import { text } from "../text/text.ts";

export function SharedFolder({ link, title }: { readonly link: OwnLinkJson; readonly title: string }) {
  useEffect(followListing, []);
  const { folder, file } = route.value.view === "files" ? route.value : { folder: link.folder, file: undefined };
  const shown = listing.value?.folder === folder ? listing.value : undefined;
  const closeViewer = useCloseViewer(folder, file);
  const { isCounting, totals } = useTotals(shown);
  const { guest: strings, files } = text.value;
  return (
    <>
      <div class="toolbar">
        <Breadcrumbs root={title || files.root} top={link.folder} folder={folder} link={filesLink} />
        <Button
          class="primary"
          disabled={isZipRunning.value || isCounting || !shown?.entries.length}
          onClick={() => void downloadFolder(folder)}
        >
          <Icon name="download" />
          {strings.downloadAll}
        </Button>
      </div>
      <p class="link-facts dim">
        {isCounting && <span>{strings.counting}</span>}
        {totals !== undefined && totals.files > 0 && <span>{strings.totals(totals.files, totals.size)}</span>}
        <span>{strings.until(dayAndMinute(link.expiresAt))}</span>
      </p>
      <div class="trays">
        <ZipTray />
        <FailedDownloads />
      </div>
      <Entries shown={shown} />
      {file !== undefined && <Viewer name={file} onClose={closeViewer} />}
    </>
  );
}

/** Counts what *Download all* would fetch, with the subfolders, and counts again when the grid's files change. */
function useTotals(shown: Listing | undefined) {
  const folder = shown?.extent === "coming" ? undefined : shown?.folder;
  const entries = shown?.entries ?? [];
  const key = folder === undefined ? "" : `${entries.length} ${totalsOf(entries).size} ${folder}`;
  const query = useQuery(key, async (signal) => {
    const api = client.peek();
    return api && folder !== undefined ? { folder, ...(await totalsUnder(api, folder, signal)) } : undefined;
  });
  const totals = query.data?.folder === folder ? query.data : undefined;
  return { totals, isCounting: shown !== undefined && totals === undefined && (key === "" || query.key !== key) };
}

function Entries({ shown }: { readonly shown: Listing | undefined }) {
  const { files: strings, loading } = text.value;
  if (shown === undefined)
    return listingError.value === undefined ? (
      <p class="loading">{loading}</p>
    ) : (
      <ErrorMessage error={listingError.value} />
    );
  if (shown.entries.length === 0 && shown.extent !== "coming") return <p class="empty">{strings.empty}</p>;
  return (
    <div key={shown.folder} class="entries">
      <FileGrid shown={shown} opened={undefined} />
      <p class="extent dim" role="status">
        {shown.extent === "coming" && strings.loading(shown.entries.length)}
        {shown.extent === "cut" && strings.truncated(shown.entries.length)}
      </p>
    </div>
  );
}

/** Closing a file that was opened from the grid goes back, so that the browser's next step back leaves the folder. */
function useCloseViewer(folder: string, file: string | undefined): () => void {
  const lastGrid = useRef<string>(undefined);
  useLayoutEffect(() => {
    if (file === undefined) lastGrid.current = folder;
  }, [folder, file]);
  return () => (lastGrid.current === folder ? history.back() : replaceRoute(filesLink(folder)));
}
