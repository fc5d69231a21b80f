/**
 * Searches a client's files for those that match. There is no index: each request scans a
 * bounded number of catalog rows. `list.ts` delegates here if a request has a search text or a filter.
 */

import { DepositoError } from "../../base/errors.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogReader, FileRecord } from "../../catalog/model/types.ts";
import { afterFilePrefix, fileRange, keyAfter, parseFileKeyName } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { scanScope } from "../request/scan-scope.ts";
import type { ListPage, ListRequest } from "./list-types.ts";

export interface SearchRequest extends ListRequest {
  /** Whether the part of a name after the prefix is wanted. It is called for each row, so it must be quick. */
  readonly search?: ((name: string) => boolean) | undefined;
  /** Whether a file or folder inside a matching folder is wanted too, by its own name. By default none is. */
  readonly searchInside?: ((segment: string) => boolean) | undefined;
}

export function isSearch(request: SearchRequest): boolean {
  return request.search !== undefined || request.filter !== undefined;
}

/** About a millisecond of work. */
const rowsPerRead = 1024;
/** The most rows that one request scans: a few tenths of a second of work. */
const maxRows = 100_000;

/**
 * Returns a page of the names that match after `prefix`, and whose files pass the filter. A matching folder stands
 * for its contents, except those that match by their own names: given `cats/1.jpg` and `cats/cat.jpg`, a search for
 * `cat` finds `cats/` and `cats/cat.jpg`.
 *
 * A page may be short or empty and still have a `next`.
 * @throws {DepositoError} `upload-aborted` if the client disconnects.
 */
export async function search(
  catalog: CatalogReader,
  ticks: TickLimiter,
  request: SearchRequest,
  rowsInPage = maxRows,
): Promise<ListPage> {
  const { grant, prefix, after, limit } = request;
  const { clientId } = grant;
  const records: FileRecord[] = [];
  const prefixes: string[] = [];
  const page = (next?: string): ListPage => ({ records, prefixes, next });
  const scope = scanScope(catalog, grant, prefix);
  if (scope === undefined) return page();
  const range = fileRange(clientId, scope.prefix, after);
  let { from } = range;
  // A matching folder that is in the result already, and whose remaining rows are skipped.
  let group = after === undefined ? undefined : skippedGroup(after, request);
  // The last name or folder that has been dealt with. The next page starts after it.
  let last = after;
  for (let scanned = 0; scanned < rowsInPage; scanned += rowsPerRead) {
    const rows = await scope.catalog.range({ from, before: range.before, limit: rowsPerRead });
    await ticks.acquire();
    if (request.isAborted?.() === true) throw new DepositoError("upload-aborted", "the client disconnected");
    for (const row of rows) {
      const name = parseFileKeyName(row.key);
      if (group !== undefined && name.startsWith(group)) continue;
      const file = wantedFile(request, row, name);
      group = file && skippedGroup(name, request);
      for (const { path, record } of newEntries(file, name, last, request)) {
        if (records.length + prefixes.length === limit) return page(last);
        if (record === undefined) prefixes.push(path);
        else records.push(record);
        last = path;
      }
      last = group ?? name;
    }
    const lastKey = rows.at(-1)?.key;
    if (rows.length < rowsPerRead || lastKey === undefined) return page();
    const afterGroup = group === undefined ? lastKey : afterFilePrefix(clientId, group);
    from = Buffer.compare(lastKey, afterGroup) < 0 ? afterGroup : keyAfter(lastKey);
  }
  return page(last);
}

/** The file of a row, if its name matches and it passes the filter. */
function wantedFile(
  { grant, prefix, search: matches, filter }: SearchRequest,
  row: Row,
  name: FileName,
): FileRecord | undefined {
  if (matches?.(name.slice(prefix.length)) === false) return undefined;
  const file = listedFile(grant.clientId, row, name);
  return filter?.(file) === false ? undefined : file;
}

interface ResultEntry {
  readonly path: string;
  /** Undefined for a folder. */
  readonly record?: FileRecord;
}

/** Leaves out the folders that `last`, the previous name or entry, has brought into the result already. */
function newEntries(
  file: FileRecord | undefined,
  name: string,
  last: string | undefined,
  request: SearchRequest,
): readonly ResultEntry[] {
  if (file === undefined) return [];
  return entriesOf(file, name, request).filter(
    ({ path, record }) => record !== undefined || last?.startsWith(path) !== true,
  );
}

/** The entries of the result that a matching file gives, in order: the folders around it, and then the file itself. */
function entriesOf(file: FileRecord, name: string, request: SearchRequest): readonly ResultEntry[] {
  const { delimiter, searchInside } = request;
  const group = matchingGroup(name, request);
  if (group === undefined || delimiter === undefined) return [{ path: name, record: file }];
  const entries: ResultEntry[] = [{ path: group }];
  for (let start = group.length; searchInside !== undefined && start < name.length;) {
    const at = name.indexOf(delimiter, start);
    const end = at === -1 ? name.length : at + delimiter.length;
    if (searchInside(name.slice(start, at === -1 ? end : at)))
      entries.push(at === -1 ? { path: name, record: file } : { path: name.slice(0, end) });
    start = end;
  }
  return entries;
}

/** The matching folder around `name`, if nothing inside it can be wanted. */
function skippedGroup(name: string, request: SearchRequest): string | undefined {
  return request.searchInside === undefined ? matchingGroup(name, request) : undefined;
}

/** The outermost folder of `name` that matches the search by itself. */
function matchingGroup(name: string, { prefix, delimiter, search: matches }: SearchRequest): string | undefined {
  if (delimiter === undefined || matches === undefined) return undefined;
  for (let at = name.indexOf(delimiter, prefix.length); at !== -1; at = name.indexOf(delimiter, at + 1)) {
    const end = at + delimiter.length;
    if (matches(name.slice(prefix.length, end))) return name.slice(0, end);
  }
  return undefined;
}
