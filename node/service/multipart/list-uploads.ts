/**
 * Lists unfinished S3 multipart uploads, one page at a time, by target and then by start. A page reads only its
 * own range of the sorted uploads. Those from before level 6 are not sorted, so it reads the rows of all of them; there
 * are at most 10,000, and no more are added.
 */

import { DepositoError } from "../../base/errors.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import {
  isSortedId,
  sortedUploadsFolder,
  type UploadRef,
  unsortedUploadsFolder,
  uploadIdIn,
  uploadStartOf,
  uploadTargetName,
} from "../../catalog/model/multipart-names.ts";
import { compareNames } from "../../catalog/model/names.ts";
import type { CatalogReader, FileRecord } from "../../catalog/model/types.ts";
import { afterFilePrefix, fileRange, keyAfter, rangeFrom } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { groupOf } from "../read/list.ts";
import type { Grant } from "../request/grant.ts";

export interface UploadListRequest {
  readonly grant: Grant;
  /** The prefix of the targets' names. */
  readonly prefix: string;
  readonly delimiter: string | undefined;
  /** The last entry of the previous page. Without an id, it stands for all uploads to its target. */
  readonly after: UploadEntry | undefined;
  readonly limit: number;
  /** Finds the target of an upload whose record does not name it. Undefined if the upload is gone. */
  readTarget(id: string): Promise<string | undefined>;
  isAborted?(): boolean;
}

/** An upload or, without an id, a common prefix of targets. */
export interface UploadEntry {
  readonly target: UploadRef["target"];
  readonly id?: UploadRef["id"] | undefined;
}

export interface UploadPage {
  readonly entries: readonly UploadEntry[];
  readonly isTruncated: boolean;
}

interface Source {
  readonly catalog: CatalogReader;
  readonly ticks: TickLimiter;
}

const rowsPerRead = 128;

/** @throws {DepositoError} `upload-aborted` if the client disconnects */
export async function listUploads(source: Source, request: UploadListRequest): Promise<UploadPage> {
  // The sort is stable, so the unsorted uploads to a target, which are the older ones, stay first.
  const entries = [...(await unsortedEntries(source, request)), ...(await sortedEntries(source, request))]
    .sort((one, other) => compareNames(one.target, other.target))
    .filter((entry, at, all) => entry.id !== undefined || entry.target !== all[at - 1]?.target);
  return { entries: entries.slice(0, request.limit), isTruncated: entries.length > request.limit };
}

/** Returns more than `limit` entries, if there are that many. */
async function sortedEntries(source: Source, request: UploadListRequest): Promise<readonly UploadEntry[]> {
  const { grant, prefix, after, limit } = request;
  const { clientId } = grant;
  let range = fileRange(clientId, sortedUploadsFolder + prefix, after && sortedUploadsFolder + positionOf(after));
  const entries: UploadEntry[] = [];
  while (entries.length <= limit) {
    const rows = await source.catalog.range({ ...range, limit: rowsPerRead });
    await pause(source, request);
    let doneGroup: string | undefined;
    for (const file of rows.map((row) => listedFile(clientId, row))) {
      if (grant.pacer) await grant.pacer.next();
      const entry = entryOf(request, file, uploadTargetName(file));
      if (entry === undefined || entry.target === doneGroup) continue;
      doneGroup = entry.id === undefined ? entry.target : undefined;
      if (entry.id !== undefined || after === undefined || compareNames(entry.target, after.target) > 0)
        entries.push(entry);
    }
    const last = rows.at(-1);
    if (last === undefined || rows.length < rowsPerRead) break;
    range = rangeFrom(range, keyAfter(last.key));
    if (doneGroup !== undefined) range = rangeFrom(range, afterFilePrefix(clientId, sortedUploadsFolder + doneGroup));
  }
  return entries;
}

/** The text after which the names of the sorted uploads continue. An id has only ASCII characters below DEL. */
function positionOf({ target, id }: UploadEntry): string {
  return `${target}\0${id === undefined ? "\u007f" : isSortedId(id) ? id : ""}`;
}

async function unsortedEntries(source: Source, request: UploadListRequest): Promise<readonly UploadEntry[]> {
  const { grant, after } = request;
  const { clientId } = grant;
  const found: { readonly entry: UploadEntry; readonly startedAt: number }[] = [];
  const tag = grant.covers(unsortedUploadsFolder) ? "" : grant.tag;
  for await (const rows of rangePages(source, fileRange(clientId, unsortedUploadsFolder + tag, undefined))) {
    await pause(source, request);
    for (const file of rows.map((row) => listedFile(clientId, row))) {
      const target = uploadTargetName(file) || (await request.readTarget(uploadIdIn(file.name)));
      if (grant.pacer) await grant.pacer.next();
      const entry = target === undefined ? undefined : entryOf(request, file, target);
      if (entry !== undefined) found.push({ entry, startedAt: uploadStartOf(file) });
    }
  }
  const entries = found.sort((one, other) => one.startedAt - other.startedAt).map(({ entry }) => entry);
  if (after === undefined) return entries;
  // If the marker's upload is gone, its place is unknown, so all unsorted uploads to its target are listed again.
  const isPastTarget = after.id === undefined || isSortedId(after.id);
  const markerAt = entries.findIndex(({ id }) => id === after.id);
  return entries.filter(({ target, id }, at) =>
    target === after.target
      ? id !== undefined && !isPastTarget && at > markerAt
      : compareNames(target, after.target) > 0,
  );
}

/** Undefined if the request does not show this upload. */
function entryOf(request: UploadListRequest, { name }: FileRecord, target: string): UploadEntry | undefined {
  const { grant, prefix } = request;
  if (!target.startsWith(prefix) || !grant.covers(name) || !grant.covers(target)) return undefined;
  if (!grant.ownsUpload(name) && !grant.may("others-uploads", target)) return undefined;
  const group = groupOf(target, request);
  return group === undefined ? { target, id: uploadIdIn(name) } : { target: group };
}

async function pause({ ticks }: Source, request: UploadListRequest): Promise<void> {
  await ticks.acquire();
  if (request.isAborted?.() === true) throw new DepositoError("upload-aborted", "the client disconnected");
}
