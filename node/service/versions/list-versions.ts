/** The history of a name, the noncurrent entries of a folder, and the trash, as the HTTP API shows them. */
import { DepositoError } from "../../base/errors.ts";
import { type Version, version } from "../../base/ids.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { type HistoryEntry, type HistoryEvent, historyRetentionMs } from "../../catalog/versions/history-entries.ts";
import { entryOf, followMoves } from "../../catalog/versions/read-history.ts";
import type { Grant } from "../request/grant.ts";
import { fileNotFound } from "../request/read-record.ts";
import { HistoryReader, type HistorySource, isCurrent } from "./history-reader.ts";

/** Some hundredths of a second of work. */
const maxEntries = 20_000;
/** The cursor behind a current version, whatever its position is. */
const beforeAll = version(Number.MAX_SAFE_INTEGER);

/** One of the contents that a name has had: the number is its position in the history. */
export interface VersionRef {
  readonly name: FileName;
  readonly version: Version;
}

export interface VersionsRequest {
  readonly grant: Grant;
  /** What the names begin with; or the one name that is meant, then with its current version. */
  readonly of: { readonly prefix: string } | { readonly name: FileName };
  /** The trash: only the newest version of each name whose last entry is a deletion. */
  readonly onlyRemoved: boolean;
  readonly after: VersionRef | undefined;
  readonly limit: number;
  /** Whether the client has left; left out: the list is always completed. */
  isAborted?(): boolean;
}
export interface ListedVersion {
  readonly record: FileRecord;
  /** By the present rule of its folder; undefined for the current version. */
  readonly keptUntil: WallMs | undefined;
}
export interface VersionsPage {
  readonly versions: readonly ListedVersion[];
  /** The deletions and moves between them; only of the history of one name. */
  readonly events: readonly HistoryEvent[];
  readonly next: VersionRef | undefined;
}

/** Where a version, current or not, is found in the history of its name. */
export function versionRefOf(record: FileRecord): VersionRef {
  const { name, position } = entryOf(record);
  return { name, version: position };
}

/**
 * The version that a name has or had. One that was moved or restored since is found where it is now.
 * @throws {DepositoError} `file-not-found`: the same for one that is not kept, or not open to the key
 */
export function readVersion(catalog: CatalogView, grant: Grant, { name, version }: VersionRef): FileRecord {
  if (!grant.covers(name)) throw fileNotFound();
  const current = readFile(catalog, grant.clientId, name);
  if (current?.version === version) return current;
  const found = followMoves(catalog, grant.clientId, { name, position: version }, (each) => grant.covers(each));
  if (found !== undefined) return found;
  throw new DepositoError("file-not-found", `there is no version ${version} of this file any more`);
}

/**
 * In the order of the names, the newest of each first. A limited number of entries is read, so a page may be short or empty and
 * still have a next. @throws {DepositoError} `upload-aborted` once the client has left
 */
export async function listVersions(source: HistorySource, request: VersionsRequest): Promise<VersionsPage> {
  const { grant, onlyRemoved, after, limit } = request;
  const { clientId } = grant;
  const versions: ListedVersion[] = [];
  const events: HistoryEvent[] = [];
  const isOfName = "name" in request.of;
  const of = scopeOf(request);
  if (of === undefined) return { versions, events, next: undefined };
  const entry =
    after === undefined || onlyRemoved ? undefined : ({ type: "version", position: after.version } as const);
  const scope = { clientId, of, after: after && { name: after.name, entry }, sizeHint: limit + 1 };
  const reader = new HistoryReader(source, { ...scope, tables: isOfName ? undefined : "noncurrent" });
  let last = after;
  let deleted: FileName | undefined;
  for (let read = 0; ; read++) {
    if (read % 1000 === 0 && request.isAborted?.() === true)
      throw new DepositoError("upload-aborted", "the client went away");
    const entry = await reader.next();
    if (entry === undefined) return { versions, events, next: undefined };
    const { name } = entry;
    if (isCurrent(entry) && after !== undefined) continue;
    // A cursor names a position, or in the trash a name, so a page does not end within one.
    const mayEnd = name !== last?.name || (!onlyRemoved && entry.position !== last.version);
    if (mayEnd && (versions.length + events.length >= limit || read >= maxEntries))
      return { versions, events, next: last };
    last = { name, version: isCurrent(entry) ? beforeAll : entry.position };
    if (entry.type === "marker" && entry.movedTo === undefined) deleted = name;
    // Its marker may have been deleted by id, which brings back only a version of S3.
    if (entry.type === "version" && entry.record.ended?.how === "removed") deleted = name;
    if (onlyRemoved && entry.type !== "marker") reader.skipName(name);
    const isInTrash = () => deleted === name && readFile(source.catalog, clientId, name) === undefined;
    if (entry.type === "version" && (!onlyRemoved || isInTrash()))
      versions.push(toListedVersion(source.catalog, entry));
    if (entry.type !== "version" && isOfName) events.push(entry);
  }
}

function scopeOf({ grant, of }: VersionsRequest): VersionsRequest["of"] | undefined {
  if ("name" in of) return grant.covers(of.name) ? of : undefined;
  const prefix = grant.narrowPrefix(of.prefix);
  return prefix === undefined ? undefined : { prefix };
}

function toListedVersion(
  view: CatalogView,
  { name, record }: Extract<HistoryEntry, { type: "version" }>,
): ListedVersion {
  const { clientId, ended } = record;
  return { record, keptUntil: ended && ended.at + historyRetentionMs(rulesOf(view, { clientId, name }), record) };
}
