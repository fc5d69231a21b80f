/**
 * Lists and reads versions for the HTTP API: the version history of one name, the noncurrent versions in a folder, and
 * the trash. `s3-list.ts` is the counterpart for S3.
 */

import { DepositoError } from "../../base/errors.ts";
import { type ClientId, type Version, version } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { assuredPeriodOf } from "../../catalog/versions/expiry.ts";
import { type HistoryEntry, type HistoryEvent, namedAtOf } from "../../catalog/versions/history-entries.ts";
import { entryOf, followMoves } from "../../catalog/versions/read-history.ts";
import type { Grant } from "../request/grant.ts";
import { lackOf } from "../request/missing-right.ts";
import { requireLookup } from "../request/read-record.ts";
import { scanScope } from "../request/scan-scope.ts";
import { HistoryReader, type HistorySource, isCurrent } from "./history-reader.ts";

/** The most entries read for one page: a few tens of milliseconds of work. */
const maxEntries = 20_000;
/** The cursor position that follows a current version. It sorts before all noncurrent entries of the name. */
const beforeAll = version(Number.MAX_SAFE_INTEGER);

/** Identifies one version of a name by its position in the version history. */
export interface VersionRef {
  readonly name: FileName;
  readonly version: Version;
}

export interface VersionsRequest {
  readonly grant: Grant;
  /** Either a name prefix, or a single name. Only the list of a single name includes the current version. */
  readonly of: { readonly prefix: string } | { readonly name: FileName };
  /** Lists the trash: for each name without a file, the newest version that no moved file took along. */
  readonly onlyRemoved: boolean;
  /** Lists only the versions of files that have lost their name since: by a move, or by a deletion. */
  readonly onlyLeftBehind?: boolean | undefined;
  readonly after: VersionRef | undefined;
  readonly limit: number;
  /** Whether the client has disconnected. If omitted, the listing always runs to completion. */
  isAborted?(): boolean;
}
export interface ListedVersion {
  readonly record: FileRecord;
  /** When the version's period ends; undefined for the current version. */
  readonly keptUntil: WallMs | undefined;
  /** The version is kept beyond `keptUntil` while it is among this many newest noncurrent entries of its name. */
  readonly whileAmongNewest?: number | undefined;
  /** When another rule deletes the version even if it is still among the newest. Set only with `whileAmongNewest`. */
  readonly keptAtMostUntil?: WallMs | undefined;
}
export interface VersionsPage {
  readonly versions: readonly ListedVersion[];
  /** The deletions and moves between the versions. Filled only when a single name is listed. */
  readonly events: readonly HistoryEvent[];
  readonly next: VersionRef | undefined;
}

/** Returns the name and history position of a current or noncurrent version. */
export function versionRefOf(record: FileRecord): VersionRef {
  const { name, position } = entryOf(record);
  return { name, version: position };
}

/**
 * Reads a current or noncurrent version of a name, following any later moves and restores.
 * @throws {DepositoError} `file-not-found`, both if the version is not retained and if the key does not cover it;
 * `forbidden`
 */
export function readVersion(catalog: CatalogView, grant: Grant, { name, version }: VersionRef): FileRecord {
  const details = { isVersion: true };
  const current = readFile(catalog, grant.clientId, name);
  const namesCurrent = current?.version === version;
  requireLookup(grant, name, "get", { ...details, isCurrent: namesCurrent });
  if (namesCurrent) return current;
  const found = followMoves(catalog, grant.clientId, { name, position: version }, (each) =>
    grant.may("get", each, details),
  );
  if (found !== undefined) return found;
  throw new DepositoError("file-not-found", `version ${version} of this file does not exist or is no longer kept`);
}

/**
 * Lists versions in name order, newest first within each name. Each page reads a limited number of entries, so it may
 * be short or empty and still have a `next` cursor.
 * @throws {DepositoError} `upload-aborted` if the client disconnects
 */
export async function listVersions(source: HistorySource, request: VersionsRequest): Promise<VersionsPage> {
  const { grant, onlyRemoved, after, limit } = request;
  const { clientId } = grant;
  const versions: ListedVersion[] = [];
  const events: HistoryEvent[] = [];
  const isSingleName = "name" in request.of;
  const allowed = scopeOf(source, request);
  if (allowed === undefined) return { versions, events, next: undefined };
  const { of, catalog } = allowed;
  const entry =
    after === undefined || onlyRemoved ? undefined : ({ type: "version", position: after.version } as const);
  const scope = { clientId, of, after: after && { name: after.name, entry }, sizeHint: limit + 1 };
  const reader = new HistoryReader(
    { ...source, catalog },
    { ...scope, tables: isSingleName ? undefined : "noncurrent" },
  );
  let last = after;
  const trash = new TrashFinder(source.catalog, clientId);
  for (let read = 0; ; read++) {
    if (read % 1000 === 0 && request.isAborted?.() === true)
      throw new DepositoError("upload-aborted", "the client disconnected");
    const entry = await reader.next();
    if (entry === undefined) return { versions, events, next: undefined };
    const { name } = entry;
    if (isCurrent(entry) && after !== undefined) continue;
    // A cursor holds a position (in the trash, only a name), so a page must not end between entries that share it.
    const mayEnd = name !== last?.name || (!onlyRemoved && entry.position !== last.version);
    if (mayEnd && (versions.length + events.length >= limit || read >= maxEntries))
      return { versions, events, next: last };
    last = { name, version: isCurrent(entry) ? beforeAll : entry.position };
    const finding = onlyRemoved ? trash.read(entry) : undefined;
    if (finding === "found" || finding === "none") reader.skipName(name);
    if (
      entry.type === "version" &&
      (!onlyRemoved || finding === "found") &&
      (request.onlyLeftBehind !== true || isLeftBehind(source.catalog, entry))
    )
      versions.push(toListedVersion(source.catalog, entry));
    if (entry.type !== "version" && isSingleName) events.push(entry);
  }
}

/**
 * Finds which version of a name is in the trash. `read` takes the name's noncurrent entries, newest first.
 *
 * The entries of a file that was moved away belong to that file, and are skipped. They reach back to a deletion, or to
 * the move that brought the file to this name (as in `follow-moves.ts`). The next older version is in the trash, also
 * if that move replaced it.
 */
class TrashFinder {
  readonly #catalog: CatalogView;
  readonly #clientId: ClientId;
  #name: FileName | undefined;
  /**
   * What the entry read last says about the next older version. `deleted`: it was deleted, or replaced by a move.
   * `moved`: it belongs to a file that has moved away. `copied`: it is the S3 version that a move leaves behind.
   */
  #next: "unknown" | "deleted" | "copied" | "moved" = "unknown";

  constructor(catalog: CatalogView, clientId: ClientId) {
    this.#catalog = catalog;
    this.#clientId = clientId;
  }

  read(entry: HistoryEntry): "found" | "none" | "undecided" {
    if (entry.name !== this.#name) {
      [this.#name, this.#next] = [entry.name, "unknown"];
      if (readFile(this.#catalog, this.#clientId, entry.name) !== undefined) return "none";
    }
    if (entry.type === "marker") {
      if (entry.movedTo === undefined) this.#next = entry.isMove ? "copied" : "deleted";
      return "undecided";
    }
    if (entry.type === "version") {
      // A deleted file may have no marker, because S3 can delete the marker by id. That makes an S3 version current
      // again, but any other version stays in the trash. So the version's own record is checked too.
      if (this.#next === "deleted" || (this.#next !== "copied" && entry.record.ended?.how === "removed"))
        return "found";
      if (this.#next === "unknown") return "none";
    }
    const { movedFrom } = entry.type === "version" ? entry.record : entry;
    this.#next = movedFrom === undefined ? "moved" : "deleted";
    return "undecided";
  }
}

/** Whether the version is not part of the history of the file that has its name now. */
function isLeftBehind(view: CatalogView, { name, record }: Extract<HistoryEntry, { type: "version" }>): boolean {
  const current = readFile(view, record.clientId, name);
  return current === undefined || record.ended?.how === "removed" || namedAtOf(record) < namedAtOf(current);
}

function scopeOf(
  { catalog }: HistorySource,
  { grant, of }: VersionsRequest,
): (Pick<VersionsRequest, "of"> & Pick<HistorySource, "catalog">) | undefined {
  if ("name" in of) {
    if (grant.may("list", of.name, { isPrefix: false })) return { of, catalog };
    throw lackOf(grant, "list", of.name, { isPrefix: false });
  }
  const scope = scanScope(catalog, grant, of.prefix);
  return scope && { of: { prefix: scope.prefix }, catalog: scope.catalog };
}

function toListedVersion(view: CatalogView, { record }: Extract<HistoryEntry, { type: "version" }>): ListedVersion {
  if (record.ended === undefined) return { record, keptUntil: undefined };
  const { at } = record.ended;
  const { periodMs, amongNewest } = assuredPeriodOf(view, record);
  const keptAtMostUntil = amongNewest?.atMostMs === undefined ? undefined : at + amongNewest.atMostMs;
  return { record, keptUntil: at + periodMs, whileAmongNewest: amongNewest?.count, keptAtMostUntil };
}
