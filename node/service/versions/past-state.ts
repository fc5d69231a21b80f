/**
 * Decides what a name held at a past time, how that differs from the present, and how far back the answer can be
 * trusted. A folder revert acts on this decision and `list-past.ts` reports it, so the two always agree.
 */

import { readDeletedBucket } from "../../catalog/folders/deleted-buckets.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { historyCompleteSince } from "../../catalog/folders/history-completeness.ts";
import { hasPublicAcl } from "../../catalog/folders/public-access.ts";
import { foldersAlong, rulesOf, rulesOfClient } from "../../catalog/folders/read-folders.ts";
import { isSameForReaders, withAttributes } from "../../catalog/model/attributes.ts";
import { compareNames, type FileName, originalName } from "../../catalog/model/names.ts";
import { hasSameContent, sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import { readClient, readFile } from "../../catalog/tables/read-rows.ts";
import type { FileRules } from "../../catalog/tables/rules.ts";
import { type HistoryEntry, historyPeriodMs } from "../../catalog/versions/history-entries.ts";
import { type PointInTimeEntry, PointInTimeFinder } from "../../catalog/versions/point-in-time.ts";
import { followMoves, forgottenOrigin } from "../../catalog/versions/read-history.ts";
import { shownAttributes, shownSha256 } from "../../encryption/digests.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { scanScope } from "../request/scan-scope.ts";
import { HistoryReader } from "./history-reader.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";

export interface PastScope {
  readonly grant: Grant;
  /** The prefix of the names. */
  readonly folder: string;
  /** Only the file whose full name equals `folder`. */
  readonly isExact?: boolean | undefined;
  readonly to: WallMs;
  /** The last name of the previous page. */
  readonly after: FileName | undefined;
}

/** The entry of a name's history that was current at the past time. */
export interface PastName {
  readonly name: FileName;
  readonly past: PointInTimeEntry;
}

export interface PastState {
  /**
   * `lost`: the name had a file whose content is gone. `unknown`: it has a file, and the history is too short to show
   * whether it had one.
   */
  readonly type: "same" | "differs" | "lost" | "unknown";
  /** The version that the name held, wherever it has moved since. */
  readonly source: FileRecord | undefined;
  readonly current: FileRecord | undefined;
}

/** The most names read for one page. */
export const namesPerPage = 20_000;

/** Reads each name after `after` that has a file or a history, in name order. */
export class PastReader {
  readonly #scope: PastScope;
  /** Undefined if the grant may list none of the names. */
  readonly #reader: HistoryReader | undefined;
  /** The first entry of the next name, if it has been read. */
  #next: HistoryEntry | undefined;

  constructor(options: VersionOptions, scope: PastScope) {
    const { grant, folder, after } = scope;
    const allowed = scanScope(options.replication.catalog, grant, folder);
    this.#scope = scope;
    this.#reader =
      allowed &&
      new HistoryReader(
        { ...historySourceOf(options), catalog: allowed.catalog },
        { clientId: grant.clientId, of: { prefix: allowed.prefix }, after: after && { name: after }, sizeHint: 1024 },
      );
  }

  async *names(): AsyncGenerator<PastName> {
    const reader = this.#reader;
    const { grant, folder, isExact, to } = this.#scope;
    if (reader === undefined) return;
    for (let entry = await reader.next(); entry !== undefined; entry = this.#next ?? (await reader.next())) {
      const { name }: HistoryEntry = entry;
      // A name sorts before all longer names that start with it, so no exact match can follow.
      if (isExact === true && name !== folder) return;
      const finder = new PointInTimeFinder(to);
      for (; entry?.name === name; entry = await reader.next()) if (!finder.visit(entry)) reader.skipName(name);
      this.#next = entry;
      if (grant.pacer) await grant.pacer.next();
      yield { name, past: finder.result };
    }
  }

  /** Skips the remaining names that start with `prefix`. */
  skipPrefix(prefix: string): void {
    if (this.#next?.name.startsWith(prefix) === true) this.#next = undefined;
    this.#reader?.skipPrefix(prefix);
  }
}

/**
 * Compares a name's past with its current file. It reads both again, because they may have moved since the scan. A
 * version is lost if it has moved to where the key lacks the action `use`.
 */
export function pastStateOf(
  options: VersionOptions,
  { grant, folder, to }: Pick<PastScope, "grant" | "folder" | "to">,
  { name, past }: PastName,
  use: "list" | "get",
): PastState {
  const { catalog } = options.replication;
  const { clientId } = grant;
  const current = readFile(catalog, clientId, name);
  const source =
    typeof past === "string" ? undefined : followMoves(catalog, clientId, past, (each) => grant.may(use, each));
  if (past !== "none" && source === undefined) return { type: "lost", source, current };
  if (isAsItWas(options, source, current)) return { type: "same", source, current };
  if (source !== undefined) return { type: "differs", source, current };
  const { evictedUpTo = 0 } = readClient(catalog, clientId) ?? {};
  // After `mv a b`, a revert to a time before the move would delete `b` and bring back `a`. If the history of `a` no
  // longer shows the move, the file would end up under neither name. So the state of `b` is then `unknown`.
  const origin = current && forgottenOrigin(catalog, current, to);
  const isUnknown =
    (origin?.startsWith(folder) === true && grant.may("list", origin)) ||
    evictedUpTo > to ||
    options.clock.wallMs() - to >= historyMs(rulesOf(catalog, { clientId, name }));
  return { type: isUnknown ? "unknown" : "differs", source, current };
}

/** Returns the time since which the history is complete, given the shortest retention in the folder or any subfolder. */
export async function completeSinceOf(
  { replication, clock }: VersionOptions,
  { grant, folder, isExact }: PastScope,
): Promise<WallMs> {
  const allowed = grant.narrowPrefix(folder);
  const prefixes = allowed.length === 0 ? [folder] : allowed;
  // The trash of a deleted bucket keeps its periods, and nothing has been stored there since.
  const deleted = [...new Set(prefixes.map(bucketOf))].flatMap((bucket) =>
    readDeletedBucket(replication.catalog, grant.clientId, bucket),
  );
  const all = [...(await foldersAlong(replication.catalog, grant.clientId, prefixes)), ...deleted].sort((one, other) =>
    compareNames(one.prefix, other.prefix),
  );
  const below = isExact === true ? [] : all.filter((each) => prefixes.some((prefix) => each.prefix.startsWith(prefix)));
  const nowMs = clock.wallMs();
  const client = readClient(replication.catalog, grant.clientId);
  const ruled = below
    .filter(({ rules }) => (rules?.s3VersionsMs ?? rules?.trashMs ?? rules?.filtered) !== undefined)
    .map((each) => historyCompleteSince(all, each.prefix, nowMs));
  const buckets = below.filter(({ rules }) => rules?.s3Versions === "suspended");
  const suspended = [...prefixes, ...buckets.map((each) => each.prefix)]
    .map((name) => rulesOfClient(replication.catalog, client, name))
    .filter(({ s3Versions }) => s3Versions === "suspended")
    .map((rules) => nowMs - historyMs(rules));
  return [...ruled, ...suspended].reduce(
    (latest, each) => Math.max(latest, each),
    Math.max(client?.evictedUpTo ?? 0, ...prefixes.map((prefix) => historyCompleteSince(all, prefix, nowMs))),
  );
}

/**
 * Whether a revert has nothing to do. It compares what readers get rather than blob ids, so that a copy made by an
 * earlier revert equals its source. A file that has become public or lost its encryption counts as changed. One that has
 * become private or encrypted does not: a revert may do both, and repeating that revert must find nothing to do.
 */
export function isAsItWas(
  { replication: { catalog }, clusterKeys }: ServiceOptions,
  past: FileRecord | undefined,
  current: FileRecord | undefined,
): boolean {
  if (past === undefined || current === undefined) return past === current;
  const isPublic = (file: FileRecord) =>
    hasPublicAcl(catalog, file.clientId, originalName(file.name) ?? file.name, file);
  if (past.contentType !== current.contentType || (isPublic(current) && !isPublic(past))) return false;
  // Most files have not changed, and need no decryption.
  if (hasSameContent(past.blob, current.blob) && isSameForReaders(past.attributes, current.attributes)) return true;
  const { seal } = past.blob;
  // Encryption may drop the parts' checksums, and shows an absent attribute as undefined.
  const shown = (file: FileRecord) => withAttributes(shownAttributes(clusterKeys, file), { partChecksums: undefined });
  return (
    (seal === undefined || seal.kind === current.blob.seal?.kind) &&
    sizeOf(past) === sizeOf(current) &&
    shownSha256(clusterKeys, past.blob) === shownSha256(clusterKeys, current.blob) &&
    isSameForReaders(shown(past), shown(current))
  );
}

/**
 * How far back a name's history is complete. While versioning is suspended, replaced delete markers expire with the
 * undo history.
 */
function historyMs(rules: FileRules): number {
  const trashMs = historyPeriodMs(rules, {});
  const isTrashOnly = rules.s3Versions === undefined || (rules.s3Versions === "suspended" && trashMs > 0);
  return isTrashOnly ? trashMs : historyPeriodMs(rules, { s3Version: "own" });
}
