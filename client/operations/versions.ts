/** Implements `client.versions`: lists, restores and permanently deletes the noncurrent versions of files. */

import { followMoves } from "../base/follow-moves.ts";
import { encodeName } from "../base/names.ts";
import type { Abortable, Confirm, Connection } from "../connection/connection.ts";
import { markOf, type PartialListener, pagesOf, type Query, queryOf } from "../connection/paging.ts";
import {
  folderReverted,
  pastPage,
  pointList,
  pointSearchPage,
  purged,
  record,
  versionPage,
} from "../connection/response-checks.ts";
import type {
  FileReverted,
  FileVersion,
  FolderReverted,
  HistoryEvent,
  PastPage,
  PointList,
  PointSearchPage,
  Purged,
  VersionPage,
} from "../wire/versions.ts";
import { type PointRevertOptions, type PointRevertResult, revertToPoint } from "./revert-to-point.ts";

export interface FolderRevertOptions extends Abortable {
  /** Revert the files whose names start with this prefix. */
  readonly prefix?: string | undefined;
  /** Must be true in place of a `prefix`, to select all files. */
  readonly all?: boolean | undefined;
  /** Revert only the file whose whole name is `prefix`. */
  readonly exact?: boolean | undefined;
  readonly to: Date;
  /** Report what would happen, and change nothing. */
  readonly dryRun?: boolean | undefined;
  /** Called with the running totals after each request. */
  readonly onProgress?: ((sums: FolderRevertSums) => void) | undefined;
}
export type FolderRevertSums = Pick<FolderReverted, "reverted" | "deleted" | "unchanged" | "lost" | "busy">;

export interface FolderRevertResult
  extends FolderRevertSums,
    Pick<FolderReverted, "buckets" | "plannedAt" | "completeSince" | "isPartial" | "fixedFolders" | "hasWholeFolders"> {
  /** The names of the files behind each total. */
  readonly revertedNames: readonly string[];
  readonly deletedNames: readonly string[];
  readonly lostNames: readonly string[];
  readonly busyNames: readonly string[];
}

export interface PastOptions extends Abortable {
  readonly at: Date;
  /** List this one of `points()`, instead of the history at `at`. */
  readonly point?: string | undefined;
  /** List the names that start with this prefix. Default: all. */
  readonly prefix?: string | undefined;
  /** Group the files in subfolders into `prefixes`. */
  readonly delimiter?: "/" | undefined;
  /** List the names that differ between `at` and the present, instead of the files at `at`. */
  readonly changed?: boolean | undefined;
}

export interface PointSearchOptions extends Abortable {
  /** Search the names that start with this prefix. Default: all. */
  readonly prefix?: string | undefined;
  /** Search only for the file whose whole name is `prefix`. */
  readonly exact?: boolean | undefined;
  /** Words that a name must all contain after `prefix`, separated by spaces. Case and accents are ignored. */
  readonly words?: string | undefined;
  /** Only the states that differ from the present, or only the names that have no file at present. */
  readonly only?: "changed" | "deleted" | undefined;
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
  /** The most names on a page. Default: 1000. */
  readonly limit?: number | undefined;
  /** With `false`, a backup that is away fails the call at once. */
  readonly retry?: boolean | undefined;
}

export interface PurgeOptions extends Abortable {
  /** Keep the versions that are newer than this one, such as those written after a user confirmed the deletion. */
  readonly upTo?: number | undefined;
}

export type PurgeSums = Omit<Purged, "next">;

const nameLists = ["revertedNames", "deletedNames", "lostNames", "busyNames"] as const;

/**
 * The version history of files: their content before they were replaced or removed, as far as the folder's rules keep
 * it.
 */
export class Versions {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Yields the current and noncurrent versions of a file, newest first. */
  history(name: string, options: Abortable = {}): AsyncGenerator<FileVersion> {
    return this.#versions(pathOf(name), {}, options);
  }

  /**
   * Like `history`, but also yields the deletions and moves between the versions. Only those entries have a `type`. With
   * `followMoves`, it includes the entries that the file left under its earlier names; their `name` tells them apart.
   * It then omits the versions of other files that had this name and were moved away.
   */
  entries(
    name: string,
    { followMoves: follows = false, signal }: Abortable & { readonly followMoves?: boolean | undefined } = {},
  ): AsyncGenerator<FileVersion | HistoryEvent> {
    if (!follows) return this.#entries(name, {}, { signal });
    return followMoves(name, (each) => this.#entries(each, { origins: "true" }, { signal }));
  }

  async *#entries(name: string, query: Query, options: Abortable): AsyncGenerator<FileVersion | HistoryEvent> {
    const positionOf = (entry: FileVersion | HistoryEvent) =>
      "ended" in entry && entry.ended === null ? Number.MAX_SAFE_INTEGER : entry.version;
    for await (const { versions, events = [] } of this.#pages(pathOf(name), query, options))
      yield* [...versions, ...events].toSorted((one, other) => positionOf(other) - positionOf(one));
  }

  /**
   * Yields noncurrent versions in name order, newest first within each name. With `deleted`, yields only the last
   * version of each deleted file. With `leftBehind`, yields only the versions of files that were moved or deleted.
   */
  list({
    prefix = "",
    deleted = false,
    leftBehind = false,
    ...options
  }: Abortable &
    PartialListener & {
      readonly prefix?: string | undefined;
      readonly deleted?: boolean | undefined;
      readonly leftBehind?: boolean | undefined;
    } = {}): AsyncGenerator<FileVersion> {
    return this.#versions("/v1/versions", { prefix, deleted, leftBehind: leftBehind || undefined }, options);
  }

  /** Yields the pages of a folder's listing at a past time. A page may be empty. */
  async *pastPages({
    at,
    point,
    prefix = "",
    delimiter,
    changed = false,
    signal,
  }: PastOptions): AsyncGenerator<PastPage> {
    const query = { at: at.toISOString(), point, prefix, changed, ...(delimiter && { delimiter }), limit: 1000 };
    yield* this.#connection.pages({ method: "GET", path: "/v1/past", signal }, query, pastPage);
  }

  /**
   * Restores an earlier version of a file. The current content becomes a noncurrent version. `from` is the name whose
   * history has the version, if the file has been moved since. With `overwrite: false`, the call fails as
   * `precondition-failed` if the name has a file, and needs consent in a public or shared folder. `confirm` replaces
   * the client's option of that name. The result has `buckets` if the file's bucket had been deleted and was restored
   * too.
   */
  async revert(
    name: string,
    version: number,
    {
      from,
      overwrite,
      confirm,
      signal,
    }: Abortable & {
      readonly from?: string | undefined;
      readonly overwrite?: boolean | undefined;
      readonly confirm?: Confirm | undefined;
    } = {},
  ): Promise<FileReverted> {
    const json = { version, from: from === name ? undefined : from, overwrite };
    const request = { method: "POST", path: pathOf(name), json, isChange: true, confirm, signal };
    return await this.#connection.requestJson(request, record);
  }

  /**
   * Restores all files of a folder to their content at the time `to`. If the call is interrupted, repeat it to
   * continue.
   */
  async revertFolder(options: FolderRevertOptions): Promise<FolderRevertResult> {
    const { prefix = "", all, exact, to, dryRun, onProgress, signal } = options;
    let times: Pick<FolderReverted, "plannedAt" | "completeSince"> = {};
    const mark = {};
    // By name, so that each bucket is reported once. A dry run restores no bucket, so every batch reports it again.
    const buckets = new Map<string, NonNullable<FolderReverted["buckets"]>[number]>();
    const names: Record<(typeof nameLists)[number], string[]> = {
      revertedNames: [],
      deletedNames: [],
      lostNames: [],
      busyNames: [],
    };
    const sums = { reverted: 0, deleted: 0, unchanged: 0, lost: 0, busy: 0 };
    const path = `/v1/reverts${dryRun === true ? "?dryRun=true" : ""}`;
    for (let after: string | null | undefined; after !== null;) {
      const json = { prefix, all: all || undefined, exact: exact || undefined, to: to.toISOString(), after };
      const isChange = dryRun !== true;
      const part = await this.#connection.requestJson({ method: "POST", path, json, isChange, signal }, folderReverted);
      for (const kind of Object.keys(sums) as (keyof FolderRevertSums)[]) sums[kind] += part[kind];
      onProgress?.({ ...sums });
      for (const list of nameLists) names[list].push(...part[list]);
      const { plannedAt, completeSince } = part;
      times = { ...(plannedAt !== undefined && { plannedAt }), ...(completeSince !== undefined && { completeSince }) };
      Object.assign(mark, markOf(part));
      for (const bucket of part.buckets ?? []) buckets.set(bucket.name, bucket);
      after = part.next;
    }
    return { ...sums, ...names, ...times, ...mark, ...(buckets.size > 0 && { buckets: [...buckets.values()] }) };
  }

  /** Lists the recovery points of the backup, newest first. It needs an administrator. */
  async points({ signal }: Abortable = {}): Promise<PointList["points"]> {
    return (await this.#connection.requestJson({ method: "GET", path: "/v1/points", signal }, pointList)).points;
  }

  /**
   * Returns one page of what all `points()` have of some files. It may be empty and still have a `next`. It needs an
   * administrator.
   */
  searchPoints(options: PointSearchOptions = {}): Promise<PointSearchPage> {
    const { prefix, exact, words, only, after, limit = 1000, retry = true, signal } = options;
    const path = `/v1/points/files${queryOf({ prefix, exact, words: words || undefined, only, after, limit })}`;
    const request = { method: "GET", path, signal, mayRetry: () => retry };
    return this.#connection.requestJson(request, pointSearchPage);
  }

  /** Yields all pages of `searchPoints`. */
  searchPointPages(options: PointSearchOptions = {}): AsyncGenerator<PointSearchPage> {
    return pagesOf((after) => this.searchPoints({ ...options, after }), options.after);
  }

  /** Brings files back from one of `points()`. If the call is interrupted, repeat it to continue. */
  revertToPoint(options: PointRevertOptions): Promise<PointRevertResult> {
    return revertToPoint(this.#connection, options);
  }

  /** Permanently deletes one noncurrent version of a file, or all that `entries` yields with `followMoves`. */
  async remove(name: string, options: PurgeOptions & { readonly version?: number } = {}): Promise<void> {
    const { version, upTo, signal } = options;
    const path = pathOf(name) + queryOf({ version, upTo });
    await this.#connection.requestNoContent({ method: "DELETE", path, isChange: true, signal });
  }

  /**
   * Does what `remove` does for all names that start with `prefix`. Current files, locked versions and the versions of
   * files that were moved to other names stay. An empty prefix needs `all`. `dryRun` only counts.
   */
  async purge({
    prefix,
    all,
    dryRun,
    upTo,
    signal,
  }: PurgeOptions & {
    readonly prefix: string;
    readonly all?: boolean | undefined;
    readonly dryRun?: boolean;
  }): Promise<PurgeSums> {
    const sums: PurgeSums = { versions: 0, bytes: 0, locked: 0 };
    const request = { method: "POST", path: `/v1/purges${dryRun ? "?dryRun=true" : ""}`, isChange: !dryRun, signal };
    const read = (after?: string) =>
      this.#connection.requestJson({ ...request, json: { prefix, all: all || undefined, after, upTo } }, purged);
    for await (const part of pagesOf(read)) {
      addTo(sums, part);
      Object.assign(sums, markOf(part));
    }
    return sums;
  }

  async *#versions(
    path: string,
    query: Query,
    { onPartial, ...options }: Abortable & PartialListener,
  ): AsyncGenerator<FileVersion> {
    for await (const page of this.#pages(path, query, options)) {
      if (page.isPartial === true) onPartial?.(markOf(page));
      yield* page.versions;
    }
  }

  #pages(path: string, query: Query, options: Abortable): AsyncGenerator<VersionPage> {
    return this.#connection.pages({ method: "GET", path, ...options }, { ...query, limit: 1000 }, versionPage);
  }
}

function addTo(sums: PurgeSums, part: PurgeSums): void {
  for (const kind of ["versions", "bytes", "locked"] as const) sums[kind] += part[kind];
}

function pathOf(name: string): string {
  return `/v1/versions/${encodeName(name)}`;
}
