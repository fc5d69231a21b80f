/**
 * Implements the listing behind S3's ListObjectVersions: pages of versions, delete markers and common prefixes. Entries
 * that belong only to the undo history (noncurrent versions that are hidden from S3) are skipped.
 */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import {
  type EntryRef,
  type HistoryEntry,
  readMarkerPositions,
  type S3Entry,
} from "../../catalog/versions/history-entries.ts";
import { isListedByS3 } from "../../catalog/versions/newer-entries.ts";
import { groupOf } from "../read/list.ts";
import type { ListRequest } from "../read/list-types.ts";
import { scanScope } from "../request/scan-scope.ts";
import { compareEntries, HistoryReader, type HistorySource, isCurrent, refOf } from "./history-reader.ts";
import { predatesVersioning } from "./s3-find.ts";

/** Where a listing resumes: after a common prefix, after all entries of a name, or after one entry. */
export interface S3VersionsCursor {
  readonly name: string;
  readonly entry?: EntryRef | undefined;
  /**
   * The position of the name's current version when the cursor was made, or 0 if it had none. Undefined if the client
   * specified the entry itself.
   */
  readonly current?: number | undefined;
}

export interface S3VersionsRequest extends Pick<ListRequest, "grant" | "prefix" | "delimiter" | "limit" | "isAborted"> {
  readonly after: S3VersionsCursor | undefined;
}

/** One item of the list: a version, a delete marker, or a common prefix (a group, as in `ListPage`). */
export type S3ListItem =
  | { readonly type: "entry"; readonly entry: S3Entry; readonly isLatest: boolean }
  | { readonly type: "group"; readonly prefix: string };

export interface S3VersionsPage {
  readonly items: readonly S3ListItem[];
  readonly next: S3VersionsCursor | undefined;
}

/** The most entries read for one page, including skipped ones: a few tens of milliseconds of work. */
const maxEntries = 20_000;

/**
 * Lists the entries under `prefix` in name order, newest first within each name. A page may be short or empty and still
 * have a `next` cursor.
 * @throws {DepositoError} `upload-aborted` if the client disconnects
 */
export async function listS3Versions(source: HistorySource, request: S3VersionsRequest): Promise<S3VersionsPage> {
  const { grant, after, limit } = request;
  const { clientId } = grant;
  const items: S3ListItem[] = [];
  const scope = scanScope(source.catalog, grant, request.prefix);
  if (scope === undefined || limit === 0) return { items, next: undefined };
  const { prefix, catalog } = scope;
  const tables = mayHaveVersions(source.catalog, clientId, prefix) ? undefined : "current";
  const reader = new HistoryReader(
    { ...source, catalog },
    { clientId, of: { prefix }, after, sizeHint: limit + 1, tables },
  );
  // If the cursor has an entry, the previous page ended on a skipped entry and has not listed its group yet.
  const listedGroup = after === undefined || after.entry !== undefined ? undefined : groupOf(after.name, request);
  if (listedGroup !== undefined) reader.skipPrefix(listedGroup);
  let last = after;
  let listedName = after?.entry === undefined ? undefined : after.name;
  for (let remaining = maxEntries; remaining > 0; remaining -= 1) {
    if (remaining % 1000 === 0 && request.isAborted?.() === true)
      throw new DepositoError("upload-aborted", "the client disconnected");
    const entry = await reader.next();
    if (entry === undefined) return { items, next: undefined };
    const { name } = entry;
    if (isCurrent(entry) && name === after?.name && !isStillToList(entry, after)) continue;
    const current = isCurrent(entry) ? entry.position : name === last?.name ? last.current : 0;
    const cursor = { name, entry: refOf(entry), current };
    if (!isListedByS3(entry)) {
      if (predatesVersioning(entry)) reader.skipName(name);
      last = cursor;
      continue;
    }
    // Finding one item beyond the limit proves that there is a next page.
    if (items.length === limit) return { items, next: last };
    const group = groupOf(name, request);
    if (group !== undefined) reader.skipPrefix(group);
    const isLatest =
      isCurrent(entry) || name !== listedName || (name === after?.name && isLatestMarker(source.catalog, entry));
    items.push(group === undefined ? { type: "entry", entry, isLatest } : { type: "group", prefix: group });
    last = group === undefined ? cursor : { name: group };
    listedName = name;
  }
  return { items, next: last };
}

/**
 * Whether the current version of the cursor's name has not been listed yet. An older version becomes current when the
 * versions on the previous page are deleted; at level 3 it also gets a new position.
 */
function isStillToList(current: HistoryEntry, { entry, current: before }: S3VersionsCursor): boolean {
  if (entry === undefined || current.type !== "version") return false;
  const wasRestored = current.record.earlier !== undefined && before !== undefined && current.position > before;
  return wasRestored || compareEntries(current, entry) > 0;
}

function isLatestMarker(view: CatalogView, entry: S3Entry): boolean {
  if (entry.type !== "marker" || readFile(view, entry.clientId, entry.name) !== undefined) return false;
  return readMarkerPositions(view, entry.clientId, entry.name).latest === entry.position;
}

/** If versioning was never enabled, S3 lists only the current files. */
function mayHaveVersions(view: CatalogView, clientId: ClientId, prefix: string): boolean {
  return bucketOf(prefix) === "" || rulesOf(view, { clientId, name: prefix as FileName }).s3Versions !== undefined;
}
