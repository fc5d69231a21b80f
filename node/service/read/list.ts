/**
 * Lists a client's files by prefix from this node's catalog, one page at a time. With a delimiter it groups names into
 * common prefixes, as S3's ListObjectsV2 does.
 */

import { DepositoError } from "../../base/errors.ts";
import { filterPaced } from "../../base/flow/pacer.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import { invariant } from "../../base/invariant.ts";
import { configuredBuckets } from "../../catalog/folders/read-folders.ts";
import { isHidden } from "../../catalog/model/names.ts";
import type { CatalogReader, FileRecord, KeyGroups } from "../../catalog/model/types.ts";
import { subfolderRuns } from "../../catalog/tables/folder-entries.ts";
import { fileNameOffset, type KeyRange } from "../../catalog/tables/key-space.ts";
import {
  afterFilePrefix,
  fileRange,
  keyAfter,
  parseFileKeyName,
  rangeFrom,
  subfolderOfKey,
  subfolderRange,
} from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { listsWhole, type ScanScope, scanScope } from "../request/scan-scope.ts";
import type { ListPage, ListRequest } from "./list-types.ts";
import { isSearch, type SearchRequest, search } from "./search.ts";

/** A few milliseconds of work. */
const maxRowsPerRead = 1024;
/** With a delimiter, a short first read shows whether files or groups prevail. Each next read is longer. */
const firstGroupedRows = 32;
const readGrowth = 8;
/** Fewer folders in a row are found faster by seeks, because reading their rows splits the scan of the files. */
const minFoldersPerRun = 8;

/** One entry of a listing: a file, or a group of files with a common prefix. */
type ListEntry =
  { readonly type: "record"; readonly record: FileRecord } | { readonly type: "group"; readonly prefix: string };

/**
 * Returns up to `limit` entries after `after`, files and groups together, in UTF-8 byte order.
 *
 * Names that contain the delimiter after `prefix` form a group, named by the text up to and including the delimiter. A
 * group costs one row (`folder-entries.ts`) or else one seek, however many files it has. If more entries
 * follow, `next` is the last entry of the page.
 * Passing a group as `after` skips that whole group.
 * @throws {DepositoError} `upload-aborted` if the client disconnects.
 */
export async function list(catalog: CatalogReader, ticks: TickLimiter, request: SearchRequest): Promise<ListPage> {
  if (isSearch(request)) return await search(catalog, ticks, request);
  const records: FileRecord[] = [];
  const prefixes: string[] = [];
  let last: ListEntry | undefined;
  const files = entriesOf(catalog, ticks, request);
  const isTopLevel = request.delimiter === "/" && !request.prefix.includes("/");
  for await (const chunk of isTopLevel ? withBuckets(catalog, request, files) : files) {
    for (const entry of chunk) {
      // An entry beyond the limit proves that there is a next page.
      if (records.length + prefixes.length === request.limit) return { records, prefixes, next: last && textOf(last) };
      if (entry.type === "record") records.push(entry.record);
      else prefixes.push(entry.prefix);
      last = entry;
    }
  }
  return { records, prefixes, next: undefined };
}

/** The buckets with folder rows that the key may list: more than `limit`, or else all. */
async function shownBuckets(
  catalog: CatalogReader,
  { grant, prefix, after: start, limit }: ListRequest,
): Promise<readonly string[]> {
  const shown: string[] = [];
  // Any number of hidden buckets may come before the next one that is shown.
  for (const allowed of grant.narrowPrefix(prefix).filter((each) => !each.slice(0, -1).includes("/")))
    for (let [after, rows] = [start, limit + 1]; shown.length <= limit; rows = maxRowsPerRead) {
      const read = await configuredBuckets(catalog, grant.clientId, { prefix: allowed, after, limit: rows });
      shown.push(...(await filterPaced(grant.pacer, read, (bucket) => grant.access.reach("list", bucket) !== "none")));
      if (read.length < rows) break;
      after = read.at(-1);
    }
  return shown;
}

/** Merges in the buckets that have folder rows, because they are listed as folders even when empty. */
async function* withBuckets(
  catalog: CatalogReader,
  request: ListRequest,
  files: AsyncIterable<readonly ListEntry[]>,
): AsyncGenerator<readonly ListEntry[]> {
  if (readClient(catalog, request.grant.clientId)?.folders === undefined) return yield* files;
  const buckets = await shownBuckets(catalog, request);
  const pending = buckets.map((bucket): ListEntry => ({ type: "group", prefix: bucket })).reverse();
  for await (const chunk of files) {
    const merged: ListEntry[] = [];
    for (const entry of chunk) {
      for (let next = pending.at(-1); next !== undefined; next = pending.at(-1)) {
        const order = Buffer.compare(Buffer.from(textOf(next)), Buffer.from(textOf(entry)));
        if (order > 0) break;
        if (order < 0) merged.push(next);
        pending.pop();
      }
      merged.push(entry);
    }
    yield merged;
  }
  yield pending.reverse();
}

/** Yields the entries in chunks, each in a separate event loop tick. */
async function* entriesOf(
  catalog: CatalogReader,
  ticks: TickLimiter,
  request: ListRequest,
): AsyncGenerator<readonly ListEntry[]> {
  const { grant, prefix, after } = request;
  const { clientId } = grant;
  const scope: ScanScope | undefined =
    request.withHidden === true && grant.may("list", prefix) ? { prefix, catalog } : scanScope(catalog, grant, prefix);
  if (scope === undefined) return;
  const read: CatalogReader["range"] = async (bounds) => {
    const rows = await scope.catalog.range(bounds);
    await ticks.acquire();
    if (request.isAborted?.() === true) throw new DepositoError("upload-aborted", "the client disconnected");
    return rows;
  };
  const files = fileRange(clientId, scope.prefix, after);
  const startGroup = after && groupOf(after, request);
  const laterGroups = startGroup ? rangeFrom(files, afterFilePrefix(clientId, startGroup)) : files;
  // If the previous page ended with a group, skip the rest of it. Otherwise only its files tell whether any are left.
  let { from } = startGroup === after ? laterGroups : files;
  const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
  const hasFolderRows = request.delimiter === "/" && listsWhole(grant, prefix) && !isHidden(prefix);
  for (const whole of hasFolderRows ? subfolderRuns(catalog, clientId, folder, minFoldersPerRun) : []) {
    const before = Buffer.compare(whole.before, files.before) < 0 ? whole.before : files.before;
    const run = rangeFrom({ from: whole.from, before }, laterGroups.from);
    if (Buffer.compare(run.from, run.before) >= 0) continue;
    yield* scannedEntries(read, request, { from, before: run.from });
    yield* storedFolders(read, request, subfolderRange(folder, run));
    from = run.before;
  }
  yield* scannedEntries(read, request, { from, before: files.before });
}

/** The groups in a range of folder rows. */
async function* storedFolders(
  read: CatalogReader["range"],
  request: ListRequest,
  range: KeyRange,
): AsyncGenerator<readonly ListEntry[]> {
  for await (const rows of rangePages({ catalog: { range: read } }, range, Math.min(request.limit + 1, maxRowsPerRead)))
    yield rows.map(({ key }) => ({ type: "group", prefix: subfolderOfKey(key) }));
}

/** The files and groups in a range of file rows. */
async function* scannedEntries(
  read: CatalogReader["range"],
  request: ListRequest,
  bounds: KeyRange,
): AsyncGenerator<readonly ListEntry[]> {
  const { grant, prefix, delimiter, limit } = request;
  const { clientId } = grant;
  const maxRows = Math.min(limit + 1, maxRowsPerRead);
  let rowsPerRead = delimiter === undefined ? maxRows : Math.min(maxRows, firstGroupedRows);
  let groups: KeyGroups | undefined;
  let from = bounds.from;
  while (Buffer.compare(from, bounds.before) < 0) {
    const rows = await read({ from, before: bounds.before, limit: rowsPerRead, groups });
    const entries: ListEntry[] = [];
    let group: string | undefined;
    for (const row of rows) {
      const name = delimiter === undefined ? undefined : parseFileKeyName(row.key);
      const previous = group;
      group = name && groupOf(name, request);
      if (group === undefined) entries.push({ type: "record", record: listedFile(clientId, row, name) });
      else if (group !== previous) entries.push({ type: "group", prefix: group });
    }
    yield entries;
    const lastKey = rows.at(-1)?.key;
    if (rows.length < rowsPerRead || lastKey === undefined) return;
    from = group === undefined ? keyAfter(lastKey) : afterFilePrefix(clientId, group);
    rowsPerRead = Math.min(maxRows, readGrowth * rowsPerRead);
    // Reading by groups saves time for each row that it omits, and costs time for each file.
    const hasFewFiles = 2 * entries.filter(({ type }) => type === "record").length < rows.length;
    groups = hasFewFiles && delimiter !== undefined ? { headBytes: fileNameOffset, prefix, delimiter } : undefined;
  }
}

/** The group that a name belongs to, or undefined if the name is listed individually. */
export function groupOf(
  name: string,
  { prefix, delimiter }: Pick<ListRequest, "prefix" | "delimiter">,
): string | undefined {
  if (delimiter === undefined || !name.startsWith(prefix)) return undefined;
  invariant(delimiter !== "", () => "cannot group a listing by an empty delimiter");
  const at = name.indexOf(delimiter, prefix.length);
  return at === -1 ? undefined : name.slice(0, at + delimiter.length);
}

function textOf(entry: ListEntry): string {
  return entry.type === "record" ? entry.record.name : entry.prefix;
}
