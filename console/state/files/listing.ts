/**
 * Loads the listing of the current folder and keeps it up to date. The console fetches all pages and sorts them in the
 * browser, because nodes list names in byte order only.
 */

import { computed, effect, signal, untracked } from "@preact/signals";
import { type DepositoClient, DepositoProblem, type FileRecordJson, type RecordPage } from "../../../client/index.ts";
import { onFileChange, onFileEvent } from "../events.ts";
import { guestLink } from "../guest/credentials.ts";
import { folder, search } from "../route.ts";
import { client, owner, signOutIfUnauthenticated } from "../session.ts";
import { byName, type Entry, entriesOf, folderEntry, type SortOrder, sortEntries } from "./entries.ts";
import { cancelUsageRefresh, folderUsage, refreshFolderUsage } from "./folder-usage.ts";
import { isDropFolder, mayWithin, ownSubfolders } from "./own-folders.ts";
import { nextRefreshAt } from "./refresh-throttle.ts";

export interface Listing {
  readonly folder: string;
  readonly search: string;
  /** Sorted by name. */
  readonly entries: readonly Entry[];
  /** `whole`: complete. `coming`: still loading. `cut`: truncated at `maxShown` entries. */
  readonly extent: "whole" | "coming" | "cut";
  /** The key may not list every name in the folder. */
  readonly isPartial: boolean;
}

const pageSize = 1000;
/** A longer list would exceed the height that browsers can scroll. */
const maxShown = 250_000;
/** A link can have many guests at once. */
const pollMs = guestLink === undefined ? 5000 : 60_000;
/** Changes within this interval are rendered together. */
const debounceMs = 50;

export const listing = signal<Listing | undefined>(undefined);
export const listingError = signal<unknown>(undefined);
export const sortOrder = signal<SortOrder>(byName);
/** The entries in display order. */
export const rows = computed(() => {
  const entries = listing.value?.entries ?? [];
  return sortOrder.value === byName ? entries : sortEntries(entries, sortOrder.value, folderUsage.value);
});

// The next client that signs in must not see the previous client's files.
effect(() => {
  void owner.value;
  listing.value = undefined;
  listingError.value = undefined;
});

/** Known changes by file name: the new record, or undefined for a deleted file. */
type Changes = Map<string, FileRecordJson | undefined>;

interface ListingRead {
  readonly controller: AbortController;
  /** Changes made during the read. They override the pages, which may be older. */
  readonly changes: Changes;
}

let activeRead: ListingRead | undefined;
let nextRefreshMs = 0;

/** Reloads the listing from the first page. An existing listing stays visible until the new one is complete. */
export async function readListing(): Promise<void> {
  activeRead?.controller.abort();
  activeRead = undefined;
  const api = client.peek();
  const scope = { folder: folder.peek(), search: search.peek() };
  if (scope.folder === undefined || api === undefined || isDropFolder.peek()) return;
  const read: ListingRead = { controller: new AbortController(), changes: new Map() };
  activeRead = read;
  const startMs = performance.now();
  try {
    await readInto({ folder: scope.folder, search: scope.search }, api, read);
    listingError.value = undefined;
  } catch (error) {
    if (read.controller.signal.aborted) return;
    if (client.peek() === api) signOutIfUnauthenticated(error);
    listingError.value = error;
  } finally {
    if (activeRead === read) {
      activeRead = undefined;
      nextRefreshMs = nextRefreshAt(startMs);
    }
  }
}

async function readInto(
  scope: Pick<Listing, "folder" | "search">,
  api: DepositoClient,
  { controller: { signal }, changes }: ListingRead,
): Promise<void> {
  const previous = listing.peek();
  const isNew = previous?.folder !== scope.folder || previous.search !== scope.search || previous.extent === "coming";
  const found = new Map<string, Entry>();
  let extent: Listing["extent"] = "coming";
  let shown = 0;
  let isPartial = false;
  const add = (entries: readonly Entry[]) => {
    for (const entry of entries) found.set(entry.name, entry);
  };
  const show = () => {
    listing.value = withChanges(
      { ...scope, entries: sortEntries([...found.values()], byName), extent, isPartial },
      changes,
    );
    shown = found.size;
  };
  /** Folders are displayed first, but may be on the last page. A search for `/` fetches them early. */
  const readFolders = async () => {
    for await (const { entries } of pagesOf({ ...scope, search: "/" }, api, signal)) add(entries);
    show();
  };
  const readPages = async () => {
    for await (const { entries, isFirst, isLast, omitsNames } of pagesOf(scope, api, signal)) {
      isPartial ||= omitsNames;
      add(entries);
      if (isLast) extent = "whole";
      else if (found.size >= maxShown) extent = "cut";
      // Render each time the count doubles, so that all sorts together cost at most twice the last one.
      if (extent !== "coming" || (isNew && found.size >= 2 * shown)) show();
      if (extent !== "coming") return;
      // After a page without files, such as one of many buckets, the early read would mostly repeat the next pages.
      const hasFiles = entries.some(({ type }) => type === "file");
      if (isFirst && isNew && hasFiles && scope.search === "") await readFolders();
    }
  };
  if (scope.search === "") {
    add(ownSubfolders(scope.folder).map((name) => folderEntry(name, scope.folder)));
    // The node would refuse the listing, but the user's rights tell which folders lead further.
    if (found.size > 0 && !mayWithin("list", scope.folder)) {
      extent = "whole";
      return show();
    }
  }
  if (guestLink === undefined) void refreshFolderUsage(scope.folder, api);
  await readPages();
}

async function* pagesOf(
  { folder: prefix, search: searchText }: Pick<Listing, "folder" | "search">,
  api: DepositoClient,
  signal: AbortSignal,
) {
  let after: string | null | undefined;
  while (after !== null) {
    const isFirst = after === undefined;
    const page = await readPage(api, { prefix, delimiter: "/", after, limit: pageSize, signal }, searchText);
    signal.throwIfAborted();
    after = page.next;
    yield { entries: entriesOf(page, prefix), isFirst, isLast: after === null, omitsNames: page.isPartial === true };
  }
}

/** Several words match in any order. If the node refuses them as too many, it searches for the whole text. */
async function readPage(
  api: DepositoClient,
  query: Parameters<DepositoClient["page"]>[0],
  searchText: string,
): Promise<RecordPage> {
  const text = searchText.trim() || searchText;
  try {
    if (/\S\s/.test(text)) return await api.page({ ...query, words: text });
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "invalid-query") throw error;
  }
  return await api.page({ ...query, search: text || undefined });
}

let pendingChanges: Changes = new Map();

/** Updates one file in the listing without a reload. An undefined `record` removes the file. */
export function applyChange(name: string, record: FileRecordJson | undefined): void {
  activeRead?.changes.set(name, record);
  if (pendingChanges.size === 0)
    setTimeout(() => {
      const changes = pendingChanges;
      pendingChanges = new Map();
      if (listing.value !== undefined) listing.value = withChanges(listing.value, changes);
    }, debounceMs);
  pendingChanges.set(name, record);
}

function withChanges(shown: Listing, changes: Changes): Listing {
  const fresh = new Map<string, Entry | undefined>();
  for (const [name, record] of changes) {
    if (!name.startsWith(shown.folder)) continue;
    const [entry] = record === undefined ? [] : entriesOf(asPage(record, shown), shown.folder);
    fresh.set(entry?.name ?? name, entry);
  }
  if (fresh.size === 0) return shown;
  const kept = shown.entries.filter(({ name }) => !fresh.has(name));
  // Only the node can decide whether a new name matches the search, so a search result gains no entries here.
  const known = new Set(shown.search === "" ? [] : shown.entries.map(({ name }) => name));
  const added = [...fresh.values()]
    .filter((entry) => entry !== undefined)
    .filter(({ name }) => shown.search === "" || known.has(name));
  return { ...shown, entries: sortEntries([...kept, ...added], byName) };
}

/** Wraps a record as a listing page that contains either the file or the subfolder that holds it. */
function asPage(
  record: FileRecordJson,
  { folder: prefix, search: searchText }: Listing,
): Parameters<typeof entriesOf>[0] {
  const end = searchText === "" ? record.name.indexOf("/", prefix.length) + 1 : 0;
  return end === 0 ? { records: [record], prefixes: [] } : { records: [], prefixes: [record.name.slice(0, end)] };
}

/** A string, because each refresh of the account brings new objects. */
const ownSubfolderNames = computed(() => JSON.stringify(ownSubfolders(folder.value ?? "")));

let isFollowed = false;
let refreshTimer: ReturnType<typeof setTimeout> | undefined;

/**
 * Schedules a throttled reload while the Files page is open. Call it after changes that `applyChange` did not cover.
 */
export function refreshListing(): void {
  if (!isFollowed) return;
  refreshTimer ??= setTimeout(
    () => {
      refreshTimer = undefined;
      if (activeRead === undefined) void readListing();
      else refreshListing();
    },
    Math.max(debounceMs, nextRefreshMs - performance.now()),
  );
}

/** Keeps the listing in sync with the cluster, by events and by polling. Returns a function that stops doing so. */
export function followListing(): () => void {
  isFollowed = true;
  const changed = new Set<string>();
  let lookupTimer: ReturnType<typeof setTimeout> | undefined;
  const disposers = [
    effect(() => {
      // Subscribe to these signals, so that a change reloads the listing.
      void [folder.value, client.value, search.value, ownSubfolderNames.value, isDropFolder.value];
      untracked(() => void readListing());
    }),
    onFileChange((name) => {
      if (name.startsWith(folder.peek() ?? "")) refreshListing();
    }),
    onFileEvent(({ name }) => {
      changed.add(name);
      lookupTimer ??= setTimeout(() => {
        lookupTimer = undefined;
        const names = [...changed];
        changed.clear();
        // For a few files, individual lookups are faster. For many, reload the listing.
        if (names.length > 8) refreshListing();
        else for (const changedName of names) void refreshRecord(changedName);
      }, 100);
    }),
  ];
  const timer = setInterval(() => {
    if (!document.hidden && activeRead === undefined && performance.now() >= nextRefreshMs) void readListing();
  }, pollMs);
  return () => {
    isFollowed = false;
    activeRead?.controller.abort();
    cancelUsageRefresh();
    clearInterval(timer);
    for (const pending of [lookupTimer, refreshTimer]) clearTimeout(pending);
    refreshTimer = undefined;
    for (const dispose of disposers) dispose();
  };
}

async function refreshRecord(name: string): Promise<void> {
  const isShown = listing.value?.entries.some((entry) => entry.type === "file" && entry.name === name);
  if (isShown !== true) return;
  const record = await client.value?.stat(name).catch(() => undefined); // if deleted, the next poll removes it
  if (record !== undefined) applyChange(name, record);
}
