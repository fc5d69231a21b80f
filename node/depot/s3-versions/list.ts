import { DepositoError } from "../../base/errors.ts";
import type { ClientId, Version } from "../../base/ids.ts";
import type { Turns } from "../../base/turns.ts";
import { originOf } from "../../catalog/file-changes.ts";
import {
  afterFilePrefix,
  fileKey,
  fileNameAt,
  fileRange,
  type KeyRange,
  keyAfter,
  rangeFrom,
} from "../../catalog/keys.ts";
import { listedFile } from "../../catalog/listed-file.ts";
import {
  type FileName,
  formerName,
  formerNames,
  formerNamesOf,
  nameBefore,
  nameBytesBefore,
} from "../../catalog/names.ts";
import { readRules } from "../../catalog/rules.ts";
import { type Row, readClient } from "../../catalog/tables.ts";
import type { CatalogReader, FileRecord } from "../../catalog/types.ts";
import { groupOf } from "../list.ts";
import type { ListRequest } from "../types.ts";
import { findVersion, History, isOnlyUndo, type ShownVersion } from "./history.ts";
import { Line } from "./line.ts";

/** What a list goes on behind: a group or all versions of a name, or one of them. */
export interface VersionsPlace {
  readonly name: string;
  readonly at?: VersionPlace | undefined;
}

interface VersionPlace {
  readonly version: Version;
  readonly isMarker: boolean;
  /** The version that was the file then, 0 for none; undefined where a client has named the place. */
  readonly file?: number | undefined;
}

export interface ListVersionsRequest extends Pick<ListRequest, "grant" | "prefix" | "delimiter" | "limit" | "hasLeft"> {
  readonly after: VersionsPlace | undefined;
}

/** A line of the list: a version, a delete marker behind one, or a group as in `ListPage`. */
export type ListedVersion =
  | {
      readonly type: "version" | "marker";
      readonly name: FileName;
      readonly record: FileRecord;
      /** Nothing has followed. */
      readonly isLatest: boolean;
    }
  | { readonly type: "group"; readonly prefix: string };

export interface VersionsPage {
  readonly entries: readonly ListedVersion[];
  readonly next: VersionsPlace | undefined;
}

/** Some hundredths of a second of work: what S3 does not show is passed over. */
const mostRows = 20_000;

/**
 * What S3 shows of all names that begin with `prefix`, in their order, the newest of each first. Files and former versions are read side by side:
 *
 *   a          b              d          the files
 *   a a a          c c            e      the former versions
 *
 * A page may be short or empty and still have a next. @throws {DepositoError} `upload-aborted` once the client has left
 */
export async function listShown(
  catalog: CatalogReader,
  turns: Turns,
  request: ListVersionsRequest,
): Promise<VersionsPage> {
  const { grant, after, limit } = request;
  const { clientId } = grant;
  const entries: ListedVersion[] = [];
  const within = grant.within(request.prefix);
  if (within === undefined || limit === 0) return { entries, next: undefined };
  const lines = rangesOf(catalog, request, within).map((range) => new Line(catalog, turns, range, limit + 1));
  const passed = after?.at === undefined ? undefined : after;
  let last = after;
  let name = passed?.name;
  let history = new History(false);
  let file = 0;
  for (let left = mostRows; left > 0; left -= 1) {
    if (left % 1000 === 0 && request.hasLeft?.() === true)
      throw new DepositoError("upload-aborted", "the client went away");
    const row = await nextRow(lines);
    if (row === undefined) return { entries, next: undefined };
    const record = listedFile(clientId, row);
    const its = nameBefore(record.name) ?? record.name;
    const isPresent = its === record.name;
    if (isPresent || its !== name) file = isPresent ? originOf(record).version : 0;
    if (isPresent && passed?.name === its && !hasComeBack(record, passed)) continue;
    if (isPresent || its !== name) history = new History();
    name = its;
    const shown = history.shown(record);
    const group = groupOf(its, request);
    for (const entry of shown === undefined ? [] : entriesOf(shown, its, group)) {
      if (passed?.name === its && (await isPassed(catalog, entry, passed))) continue;
      // One more than asked for tells that there is a next page.
      if (entries.length === limit) return { entries, next: last };
      entries.push(entry);
      last = placeOf(entry, file);
    }
    if (shown === undefined) last = placeOf({ type: "version", name: its, record, isLatest: false }, file);
    if (isOnlyUndo(record)) lines[1]?.leap(afterFilePrefix(clientId, formerNamesOf(its)));
    else if (shown !== undefined && group !== undefined)
      for (const [at, key] of behind(clientId, group).entries()) lines[at]?.leap(key);
  }
  return { entries, next: last };
}

/** Of what is read side by side, the first by name. The file comes before its former versions. */
async function nextRow(lines: readonly Line[]): Promise<Row | undefined> {
  let first: { readonly line: Line; readonly row: Row; readonly name: Uint8Array } | undefined;
  for (const line of lines) {
    const row = await line.head();
    const name = row && nameBytesIn(row.key);
    if (row === undefined || name === undefined) continue;
    if (first === undefined || Buffer.compare(name, first.name) < 0) first = { line, row, name };
  }
  first?.line.pass();
  return first?.row;
}

function nameBytesIn(key: Uint8Array): Uint8Array {
  const { from, to } = nameBytesBefore({
    bytes: Buffer.from(key.buffer, key.byteOffset, key.length),
    from: fileNameAt,
    to: key.length,
  });
  return key.subarray(from, to);
}

function entriesOf(
  { record, isNewest, hasMarker }: ShownVersion,
  name: FileName,
  group: string | undefined,
): readonly ListedVersion[] {
  if (group !== undefined) return [{ type: "group", prefix: group }];
  const version = { type: "version", name, record, isLatest: isNewest && !hasMarker } as const;
  return hasMarker ? [{ type: "marker", name, record, isLatest: isNewest }, version] : [version];
}

function placeOf(entry: ListedVersion, file: number): VersionsPlace {
  if (entry.type === "group") return { name: entry.prefix };
  return { name: entry.name, at: { version: originOf(entry.record).version, isMarker: entry.type === "marker", file } };
}

/** An older version becomes the file when those of the page before are deleted, and is still to be listed then. */
function hasComeBack(file: FileRecord, { at }: VersionsPlace): boolean {
  return at?.file !== undefined && file.earlier !== undefined && originOf(file).version > at.file;
}

/** Whether an entry of the name with which the page before ended was in it, or comes after a newer `null` version that was. */
async function isPassed(catalog: CatalogReader, entry: ListedVersion, { at }: VersionsPlace): Promise<boolean> {
  if (entry.type === "group") return false;
  const { record, name } = entry;
  if (entry.type === "marker") return at?.isMarker === true && originOf(record).version === at.version;
  if (record.s3Version === "own") return false;
  const newest = await findVersion(catalog, { clientId: record.clientId, name }, { type: "null" });
  return newest?.blob.blobId !== record.blob.blobId;
}

/** The keys behind all files of a group, and behind all that were in it. */
function behind(clientId: ClientId, group: string): readonly [Uint8Array, Uint8Array] {
  return [afterFilePrefix(clientId, group), afterFilePrefix(clientId, formerNames(group))];
}

/** Of the files, and of the former versions. */
function rangesOf(catalog: CatalogReader, request: ListVersionsRequest, within: string): readonly KeyRange[] {
  const { grant, after } = request;
  const { clientId } = grant;
  const files = fileRange(clientId, within, undefined);
  const formers = mayHaveVersions(catalog, clientId, within)
    ? fileRange(clientId, formerNames(within), undefined)
    : { from: files.before, before: files.before };
  if (after === undefined) return [files, formers];
  const name = after.name as FileName;
  const group = groupOf(name, request);
  // With a version, the page before ended among rows that S3 does not show, and has not listed their group.
  if (group !== undefined && after.at === undefined) {
    const [nextFile, nextFormer] = behind(clientId, group);
    return [rangeFrom(files, nextFile), rangeFrom(formers, nextFormer)];
  }
  const last = after.at && fileKey(clientId, formerName(name, after.at.version));
  const from = last ?? afterFilePrefix(clientId, formerNamesOf(name));
  // Of a delete marker the version itself comes next.
  const nextFormer = last === undefined || after.at?.isMarker === true ? from : keyAfter(from);
  const file = fileKey(clientId, name);
  return [rangeFrom(files, last === undefined ? keyAfter(file) : file), rangeFrom(formers, nextFormer)];
}

/** Where S3 never had versions switched on, there is only what is there now. */
function mayHaveVersions(catalog: CatalogReader, clientId: ClientId, prefix: string): boolean {
  return readRules(catalog, readClient(catalog, clientId)).some(
    ({ folder, s3Versions }) => s3Versions !== undefined && (folder.startsWith(prefix) || prefix.startsWith(folder)),
  );
}
