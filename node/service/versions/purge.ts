/**
 * Permanently deletes (purges) the version history of a file or a folder. Current files and locked versions are kept.
 *
 * A name's history has three kinds of entries: versions, delete markers and moves. An entry's *position* is the log
 * index that orders it. A *purge* follows a file through its moves (`file-history.ts`): after `a` was moved to `b`,
 * purging `b` also removes that file's versions under `a`, but not those of another file that was called `a`. A
 * *cleanup* frees the space under a prefix instead, so it takes whatever is stored there.
 *
 * Neither removes an *unseen* entry: one that came or changed after the caller looked (`upTo`, `asOf`), or after the
 * first attempt of a retried request.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Version } from "../../base/ids.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { type HistoryEntry, isS3Version } from "../../catalog/versions/history-entries.ts";
import { readVersionAt } from "../../catalog/versions/read-history.ts";
import type { BatchIdempotency } from "../request/batch-idempotency.ts";
import { BatchProposer } from "../request/batch-proposer.ts";
import { type CleanupResult, type CleanupScope, requireOnWhole } from "../request/cleanup.ts";
import { LockedFiles } from "../request/locked-files.ts";
import { requireAction, requireThroughout } from "../request/permissions.ts";
import { proposeAllAs } from "../request/propose.ts";
import { fileNotFound } from "../request/read-record.ts";
import { type ScanScope, scanScope } from "../request/scan-scope.ts";
import type { RequestContext } from "../types.ts";
import { type FileHistory, type OwnEntries, readFileHistory, readFolderHistories } from "./file-history.ts";
import { HistoryReader, type HistoryScope, refOf } from "./history-reader.ts";
import { MoveChains } from "./move-chains.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";

interface PurgeRequest extends Pick<RequestContext, "grant" | "isAborted"> {
  /**
   * Set if the request may be retried. A retry then removes nothing that entered the history after the first attempt.
   */
  readonly idempotency?: BatchIdempotency | undefined;
  /** The newest version that the client has seen. Newer ones are kept, with the markers and moves of their names. */
  readonly upTo?: Version | undefined;
}

/** Without a `version`, the file's whole history is removed. */
export type PurgeNameRequest = PurgeRequest & { readonly name: FileName } & (
    | { readonly version: Version }
    | { readonly version: Version | undefined; readonly ownEntries: OwnEntries }
  );

export interface PurgeFolderRequest extends PurgeRequest {
  readonly prefix: string;
  /** The last name of the previous page. */
  readonly after: FileName | undefined;
}

export interface PurgeFilesRequest extends PurgeFolderRequest {
  readonly ownEntries: OwnEntries;
  readonly isDryRun?: boolean;
}

export interface PurgeFolderResult {
  readonly versions: number;
  readonly bytes: number;
  /** The number of versions kept because they are locked. */
  readonly locked: number;
  readonly next: FileName | undefined;
}

const commandsPerBatch = 256;
const entriesPerPage = 4096;

/**
 * Purges one version, or the whole history of a file as `file-history.ts` finds it.
 * @throws {DepositoError} `file-not-found` if there is nothing to purge; `invalid-query` if the version is current;
 * `forbidden` if some versions are locked or the key lacks permission; `no-quorum`
 */
export async function purgeName(options: VersionOptions, request: PurgeNameRequest): Promise<void> {
  const { grant, name, version } = request;
  const { catalog } = options.replication;
  requireAction(grant, "delete", name);
  const purger = new Purger(options, request);
  if (version !== undefined) {
    const record = readVersionAt(catalog, grant.clientId, name, version);
    if (
      readFile(catalog, grant.clientId, name)?.version === version ||
      (record !== undefined && record.ended === undefined)
    )
      throw new DepositoError("invalid-query", `version ${version} is the current version: delete the file instead`);
    if (record !== undefined) await purger.remove({ type: "version", name, position: version, record });
  } else if ("ownEntries" in request) await purger.purgeFile(request);
  if (purger.found === 0 && !purger.isRetry) throw fileNotFound();
  const refusal = purger.locked.refusal(
    version === undefined ? "all other versions were removed" : "remove it once the lock has ended",
  );
  if (refusal !== undefined) throw refusal;
}

/**
 * Purges the history of each file on one page of names, as `purgeName` would.
 * @throws {DepositoError} `forbidden`, `upload-aborted`, `no-quorum`
 */
export async function purgeFolder(options: VersionOptions, request: PurgeFilesRequest): Promise<PurgeFolderResult> {
  const { grant } = request;
  requireThroughout(grant, ["delete", "list"], request.prefix);
  const scope = scanScope(options.replication.catalog, grant, request.prefix);
  const purger = new Purger(options, request);
  const next = scope && (await purger.purgeFiles(scope, request));
  return { ...purger.removed, locked: purger.locked.count, next };
}

/** Takes one step of a cleanup. @throws as `purgeFolder` */
export async function cleanUpVersions(
  options: VersionOptions,
  request: PurgeFolderRequest & CleanupScope,
): Promise<CleanupResult<FileName>> {
  const { grant, prefix, after } = request;
  requireOnWhole(grant, "list", prefix, "s3:ListBucketVersions");
  requireOnWhole(grant, "delete", prefix, "s3:DeleteObjectVersion");
  const purger = new Purger(options, request);
  const next = await purger.run({ of: { prefix }, after: after && { name: after } }, entriesPerPage);
  const { removed, locked, newer } = purger;
  return { count: removed.versions, bytes: removed.bytes, locked: locked.count, newer, next };
}

/**
 * The names that a file had before its present one, the earliest first. They are purged in this order because a retry
 * finds an earlier name only through the entries of the later one.
 */
function earlierNamesOf(history: FileHistory): readonly FileName[] {
  return [...history.keys()].slice(1).reverse();
}

type Names = Pick<HistoryScope, "of" | "after" | "through">;

/** Carries out one request: selects entries, proposes their removal in batches, and counts what it removed and kept. */
class Purger {
  readonly locked: LockedFiles;
  readonly removed = { versions: 0, bytes: 0 };
  /** The number of entries that were selected for removal, including locked versions. */
  found = 0;
  /** The number of versions that are kept because they are unseen. */
  newer = 0;
  readonly #options: VersionOptions;
  readonly #request: PurgeRequest & Partial<CleanupScope>;
  readonly #proposer: BatchProposer;
  /** On a retry, the log index of the first attempt. Entries that became noncurrent after it are kept. */
  readonly #since: number | undefined;
  #chains: MoveChains;
  #pending: HistoryEntry[] = [];
  /** Names for which the present `run` keeps at least one version. */
  readonly #kept = new Set<FileName>();

  constructor(options: VersionOptions, request: PurgeRequest & Partial<CleanupScope>) {
    this.#options = options;
    this.#request = request;
    this.#chains = new MoveChains(options.replication.catalog);
    this.locked = new LockedFiles(Math.min(options.clock.wallMs(), request.asOf?.at ?? Number.POSITIVE_INFINITY));
    this.#proposer = new BatchProposer(options.replication, request.idempotency);
    this.#since = request.idempotency?.previousAttempt(options.replication.catalog)?.since;
  }

  get isRetry(): boolean {
    return this.#since !== undefined;
  }

  async remove(entry: HistoryEntry): Promise<void> {
    this.#add(entry);
    await this.#flush();
  }

  async purgeFile({ name, ownEntries }: { readonly name: FileName; readonly ownEntries: OwnEntries }): Promise<void> {
    const history = await this.#historyOf(name, ownEntries);
    for (const each of [...earlierNamesOf(history), name]) await this.#purgeUnder(each, history);
  }

  /** Purges the files of one page of names. Returns the page's last name if more remain. */
  async purgeFiles(
    { prefix, catalog }: ScanScope,
    { after, ownEntries }: PurgeFilesRequest,
  ): Promise<FileName | undefined> {
    const scope = { of: { prefix }, after: after && { name: after } };
    const { positions, moved, next } = await readFolderHistories(
      { ...historySourceOf(this.#options), catalog },
      { ...scope, clientId: this.#request.grant.clientId, sizeHint: entriesPerPage },
    );
    // The entries to purge under each name. A name that took part in a move may also hold entries of other files.
    const own = new Map(positions);
    const histories: FileHistory[] = [];
    for (const name of moved) {
      const history = await this.#historyOf(name, ownEntries);
      own.set(name, history.get(name) ?? new Set());
      histories.push(history);
    }
    for (const history of histories) for (const name of earlierNamesOf(history)) await this.#purgeUnder(name, history);
    await this.run({ ...scope, through: next, own }, Number.POSITIVE_INFINITY, catalog);
    // `MoveChains` remembers where moves lead, and the versions there may be gone now.
    this.#chains = new MoveChains(this.#options.replication.catalog);
    await this.#removeTraces({ ...scope, through: next }, catalog);
    // A file's earlier name may lie on a previous page. It still had versions then, so its markers and moves were kept.
    for (const name of new Set(histories.flatMap(earlierNamesOf)))
      if (name.startsWith(prefix) && !own.has(name)) await this.#removeTraces({ of: { name } });
    return next;
  }

  async #historyOf(name: FileName, ownEntries: OwnEntries): Promise<FileHistory> {
    const { grant, upTo = Number.POSITIVE_INFINITY } = this.#request;
    const source = historySourceOf(this.#options);
    const history = await readFileHistory(
      source,
      grant,
      { name, ownEntries, chains: this.#chains },
      Math.min(upTo, this.#since ?? upTo),
    );
    for (const each of history.keys()) requireAction(grant, "delete", each);
    return history;
  }

  async #purgeUnder(name: FileName, own: FileHistory): Promise<void> {
    await this.run({ of: { name }, own }, Number.POSITIVE_INFINITY);
  }

  /**
   * Removes the markers and moves (the *traces*) of each name under which no file has a history any more. If they
   * stayed, they would reveal that the name existed.
   */
  async #removeTraces(scope: Names, catalog?: CatalogReader): Promise<void> {
    const reader = this.#readerOf(scope, catalog);
    const traces: HistoryEntry[] = [];
    const needed = new Set<FileName>();
    for (let entry = await reader.next(); entry !== undefined; entry = await reader.next())
      if (this.#isNeeded(entry)) {
        needed.add(entry.name);
        reader.skipName(entry.name);
      } else traces.push(entry);
    await this.#removeOldestFirst(traces, needed);
  }

  #isNeeded(entry: HistoryEntry): boolean {
    if (entry.type === "version" || this.#isUnseen(entry, entry.type === "moved" ? entry.to.position : 0)) return true;
    // After the moves `a` → `b` → `c`, the file's history leads back to `a` only through the move stored under `b`. So
    // that move is needed while the version at the end of the chain exists.
    if (entry.type === "marker" || entry.movedFrom === undefined) return false;
    return this.#chains.endOf(entry) === "version";
  }

  #readerOf(scope: Names, catalog: CatalogReader = this.#options.replication.catalog): HistoryReader {
    return new HistoryReader(
      { ...historySourceOf(this.#options), catalog },
      { ...scope, clientId: this.#request.grant.clientId, sizeHint: commandsPerBatch, tables: "noncurrent" },
    );
  }

  /**
   * Purges name after name until `maxEntries` entries are read, and never stops in the middle of a name. With `own`, it
   * removes only the entries listed there. Returns the last name purged if more remain.
   */
  async run(
    { own, ...scope }: Names & { readonly own?: FileHistory },
    maxEntries: number,
    catalog?: CatalogReader,
  ): Promise<FileName | undefined> {
    const { grant, upTo, asOf } = this.#request;
    const { clientId } = grant;
    const reader = this.#readerOf(scope, catalog);
    this.#kept.clear();
    // Some entries are removed last, and only if their name keeps no version. One is an S3 delete marker, which hides
    // the older versions. With `upTo` or `asOf` it is every marker and move, because it may belong to a version that
    // stays.
    const goesLast = (entry: HistoryEntry) =>
      entry.type !== "version" && ((upTo ?? asOf) !== undefined || (entry.type === "marker" && isS3Version(entry)));
    const markers: HistoryEntry[] = [];
    let last: FileName | undefined;
    let newerPosition = 0; // of the entry before this one: a name's entries are read from newest to oldest
    let entry = await reader.next();
    for (let read = 0; entry !== undefined && (read < maxEntries || entry.name === last); entry = await reader.next()) {
      read += 1;
      const skipped = this.#skippedFolderOf(entry.name);
      if (skipped !== undefined) {
        reader.skipPrefix(skipped);
        last = entry.name;
        continue;
      }
      if (entry.name !== last)
        newerPosition = readFile(this.#options.replication.catalog, clientId, entry.name)?.version ?? 0;
      const isUnseen = this.#isUnseen(entry, newerPosition);
      [last, newerPosition] = [entry.name, entry.position];
      if (own !== undefined && own.get(entry.name)?.has(entry.position) !== true) this.#leave(entry);
      else if (isUnseen) this.#keepUnseen(entry);
      else if (goesLast(entry)) markers.push(entry);
      else this.#add(entry);
      if (this.#pending.length === commandsPerBatch) await this.#flush();
    }
    await this.#flush();
    await this.#removeOldestFirst(markers, this.#kept);
    return entry === undefined ? undefined : last;
  }

  async #removeOldestFirst(events: readonly HistoryEntry[], exceptOf: ReadonlySet<FileName>): Promise<void> {
    for (const event of events.toReversed()) {
      if (!exceptOf.has(event.name)) this.#add(event);
      if (this.#pending.length === commandsPerBatch) await this.#flush();
    }
    await this.#flush();
  }

  /** Leaves an entry of another file. If S3 lists that file's version, the delete markers must go on hiding it. */
  #leave(entry: HistoryEntry): void {
    if (entry.type === "version" && isS3Version(entry.record)) this.#kept.add(entry.name);
  }

  #keepUnseen({ type, name }: HistoryEntry): void {
    if (type === "version") this.newer += 1;
    this.#kept.add(name);
  }

  #skippedFolderOf(name: FileName): string | undefined {
    const { skipsSubfolders, prefix = "" } = this.#request;
    const slash = skipsSubfolders === true ? name.indexOf("/", prefix.length) : -1;
    return slash === -1 ? undefined : name.slice(0, slash + 1);
  }

  /**
   * Whether the entry came or changed after the caller looked. A version changes when it stops being current. Moves and
   * old versions do not store when that happened (`endedBy`), so `newerPosition`, the position of the next newer entry,
   * stands in for it.
   */
  #isUnseen(entry: HistoryEntry, newerPosition: number): boolean {
    const { upTo = Number.POSITIVE_INFINITY, asOf } = this.#request;
    const lastSeen = Math.min(this.#since ?? Number.POSITIVE_INFINITY, asOf?.index ?? Number.POSITIVE_INFINITY);
    if (entry.type !== "version")
      return Math.max(entry.position, entry.type === "marker" ? 0 : newerPosition) > lastSeen;
    const { position, record } = entry;
    // The dry run did not count a version that was locked then. An edit since may have lifted that lock.
    const isEdited = asOf !== undefined && record.version > asOf.index;
    return isEdited || position > upTo || Math.max(position, record.endedBy ?? newerPosition) > lastSeen;
  }

  #add(entry: HistoryEntry): void {
    this.found += 1;
    if (entry.type === "version" && this.locked.addIfLocked(entry.record)) this.#kept.add(entry.name);
    else this.#pending.push(entry);
  }

  async #flush(): Promise<void> {
    const { grant, isAborted, isDryRun } = this.#request;
    const entries = this.#pending;
    this.#pending = [];
    if (entries.length === 0) return;
    const proposals = entries.map((entry) => ({ ...this.#commandFor(entry), requester: { isAborted } }));
    const outcomes = isDryRun === true ? [] : await proposeAllAs(grant, this.#proposer, proposals);
    for (const [at, entry] of entries.entries()) {
      const outcome = outcomes[at];
      // Another request may have removed it.
      if (outcome?.type === "refused" && outcome.code !== "file-not-found") throw refusalError(outcome);
      if (outcome?.type === "refused" || entry.type !== "version") continue;
      this.removed.versions += 1;
      this.removed.bytes += sizeOf(entry.record);
    }
  }

  #commandFor(entry: HistoryEntry): FileCommand {
    const fields = { clientId: this.#request.grant.clientId, at: this.#options.clock.wallMs() };
    if (entry.type !== "version") return { type: "remove-entry", ...fields, name: entry.name, entry: refOf(entry) };
    // Address the version by its hidden name, so that it survives if it has become current in the meantime.
    return {
      type: "remove",
      ...fields,
      name: entry.record.name,
      preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
    };
  }
}
