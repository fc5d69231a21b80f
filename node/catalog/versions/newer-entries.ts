/**
 * Counts the entries that are newer than a noncurrent version, for the rules that keep only a name's newest ones.
 * `decide` cannot scan a history. So the leader walks it and names the newer entries in its command, and `decide`
 * counts those that are still there.
 */
import type { ClientId } from "../../base/ids.ts";
import { compareNames, type FileName, noncurrentPrefixOf } from "../model/names.ts";
import type { CatalogView, FileRecord } from "../model/types.ts";
import type { KeyRange } from "../tables/key-space.ts";
import { fileRange } from "../tables/keys.ts";
import { listedFile } from "../tables/listed-file.ts";
import { type Row, readFile } from "../tables/read-rows.ts";
import type { FolderRules } from "../tables/rules.ts";
import { eventRange } from "../tables/version-keys.ts";
import { type EntryRef, eventOfRow, type HistoryEntry, isS3Version, type S3Entry } from "./history-entries.ts";
import { entryOf, readEntry } from "./read-history.ts";

export function isListedByS3(entry: HistoryEntry): entry is S3Entry {
  if (entry.type !== "version") return entry.type === "marker" && isS3Version(entry);
  return entry.record.ended === undefined || isS3Version(entry.record);
}

/**
 * Returns how many noncurrent entries newer than `version` the references prove. One of the entries may be the name's
 * latest, which is not noncurrent. So three references that still exist prove two.
 */
export function countNewer(view: CatalogView, version: FileRecord, refs: readonly EntryRef[] = []): number {
  const { name, position } = entryOf(version);
  const found = refs.filter((ref) => {
    const entry = ref.position > position ? readEntry(view, version.clientId, name, ref) : undefined;
    return entry !== undefined && isListedByS3(entry);
  });
  return Math.max(0, new Set(found.map((ref) => ref.position)).size - 1);
}

/** Remembers the newest entries of the name that a walk of `noncurrentEntries` has reached. */
export class NewerEntries {
  readonly #view: CatalogView;
  readonly #clientId: ClientId;
  /** The largest `keepsNewest` of any rule. Counting further would change no decision. */
  readonly #maxCount: number;
  #name: FileName | undefined;
  #refs: readonly EntryRef[] = [];

  constructor(view: CatalogView, clientId: ClientId, rules: readonly FolderRules[]) {
    this.#view = view;
    this.#clientId = clientId;
    this.#maxCount = rules
      .flatMap(({ filtered = [] }) => filtered)
      .reduce((most, { keepsNewest = 0 }) => Math.max(most, keepsNewest), 0);
  }

  /** The references for `countNewer`, and what it would return for them now. */
  of({ name }: S3Entry): { readonly refs: readonly EntryRef[]; readonly count: number } {
    if (name !== this.#name) {
      const current = readFile(this.#view, this.#clientId, name);
      this.#name = name;
      this.#refs = current === undefined ? [] : [{ type: "version", position: entryOf(current).position }];
    }
    return { refs: this.#refs, count: Math.max(0, this.#refs.length - 1) };
  }

  /**
   * Call this for each entry that stays. An entry that is about to be deleted must not count as newer, or a rule would
   * delete an older version that it should keep.
   */
  keep(entry: S3Entry): void {
    const { refs, count } = this.of(entry);
    if (count < this.#maxCount && isListedByS3(entry))
      this.#refs = [...refs, { type: entry.type, position: entry.position }];
  }
}

/** The noncurrent versions and the delete markers under a prefix: by name, and then the newest first. */
export async function* noncurrentEntries(
  pagesOf: (range: KeyRange) => AsyncIterable<readonly Row[]>,
  clientId: ClientId,
  prefix: string,
): AsyncGenerator<S3Entry, void> {
  async function* readMarkers(): AsyncGenerator<S3Entry, void> {
    for await (const rows of pagesOf(eventRange(clientId, prefix)))
      yield* rows.map(eventOfRow).filter((event) => event.type === "marker");
  }
  const markers = readMarkers();
  let marker = await markers.next();
  for await (const rows of pagesOf(fileRange(clientId, noncurrentPrefixOf(prefix), undefined)))
    for (const version of rows.map((row) => entryOf(listedFile(clientId, row)))) {
      for (; !marker.done && comesFirst(marker.value, version); marker = await markers.next()) yield marker.value;
      yield version;
    }
  for (; !marker.done; marker = await markers.next()) yield marker.value;
}

function comesFirst(marker: S3Entry, version: S3Entry): boolean {
  return (compareNames(marker.name, version.name) || version.position - marker.position) <= 0;
}
