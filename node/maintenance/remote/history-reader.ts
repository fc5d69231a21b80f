/**
 * Looks up in the backups which blobs of an object they need. The catalog forgets a blob with its file, but the blob's
 * key needs its id and size. Each backup still has them, in the object's entries of its time.
 *
 * Backups from below level 9 have no index, and are left out.
 */

import type { RowPages } from "../../backup/format.ts";
import { mergeRuns } from "../../backup/merge.ts";
import { encodeRows } from "../../backup/write.ts";
import { asExpectedError, hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { ObjectEntry, ObjectId, RemoteId, RemoteObject, RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { BlobRow } from "../../catalog/model/types.ts";
import { isDamagedOnRemote } from "../../catalog/placement/remote-replica.ts";
import { type FinishedBackup, isFinished, isRun, mayRefer, stateOf } from "../../catalog/remotes/backups.ts";
import { entryOfRow, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { type KeyRange, table } from "../../catalog/tables/key-space.ts";
import { blobKey, fileKey, keyAfter } from "../../catalog/tables/keys.ts";
import { fileOfRow, type Row, readBlob } from "../../catalog/tables/read-rows.ts";
import { entryRange, objectKey, objectRange } from "../../catalog/tables/remote-keys.ts";
import { isBackupDamage, readTwice } from "../../remote/backups/backup-object.ts";
import { openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { RunCache, RunPage } from "../../remote/backups/run-cache.ts";
import { copiesOf, type Run, RunReader } from "../../remote/backups/runs.ts";
import { neededObjects } from "../../remote/backups/stored-points.ts";
import type { RemoteStore } from "../../remote/types.ts";
import { keptBackups } from "../remote-backup/retention.ts";
import { checkBackup, type ReadsRuns } from "./check-backup.ts";
import type { RemoteContext } from "./context.ts";

export type PlacedBackup = FinishedBackup & { readonly remote: RemoteRecord };

/** The store whose points a reader reads. */
export interface PointStore {
  record(): RemoteRecord;
  /** Like `checkBackup`. */
  checkCover(backup: FinishedBackup, readsRuns: ReadsRuns): Promise<boolean>;
}

export interface Traffic {
  readonly requests: number;
  readonly bytes: number;
}

/** The part of a backup's own object that the lookups need. */
interface Cover {
  /** The last log entry in the backup. */
  readonly index: number;
  readonly runs: readonly Run[];
  /** The rows of the objects and entries that were uploaded for the backup after its snapshot. */
  readonly late: RunPage;
  readonly sizeBytes: number;
}

interface BackupRows {
  readonly cover: Cover;
  readonly pagesIn: (range: KeyRange) => RowPages;
  readonly rowsIn: (range: KeyRange) => Promise<readonly Row[]>;
}

export class HistoryCache {
  readonly pages: RunCache = new RunCache();
  readonly covers: RunCache<Cover> = new RunCache(memoryBudgets().runCacheBytes / 2);
}

/** About what a run takes in a decoded cover. */
const bytesPerRun = 256;
const lateTables: readonly unknown[] = [table.remoteObject, table.objectEntry];

/** The backups with an index, on any remote, for which the object of blobs stays. The oldest is first. */
export function backupsNeeding(
  context: RemoteContext,
  object: RemoteObject,
  remotes = readRemotes(context.options.replication.catalog).filter(({ id }) => id === context.id || context.isActive),
): readonly PlacedBackup[] {
  if (object.state !== "stored" || isRun(object)) return [];
  return remotes
    .flatMap((remote) =>
      remote.backups
        .filter(isFinished)
        .filter((backup) => stateOf(backup) !== "legacy" && mayRefer(backup, object))
        .map((backup) => ({ ...backup, remote })),
    )
    .sort((one, other) => one.index - other.index);
}

/** Lives for one stretch of work, in which it asks only once for what it cannot read. */
export class HistoryReader {
  /** The other remotes with backups that could not be read. */
  readonly skippedRemotes: Set<string> = new Set();
  /** The backups in the checked store that this reader has found damaged. */
  readonly damagedIds: Set<string> = new Set();
  readonly cache: HistoryCache;
  readonly #context: RemoteContext;
  readonly #mirror: PointStore | undefined;
  readonly #store: PointStore;
  /** What cannot be read: backups, and whole remotes. */
  readonly #unread = new Set<string | RemoteId>();
  #traffic = { requests: 0, bytes: 0 };

  /** Reads the backups on all remotes. If `mirror` is given, reads only the backups on that mirror. */
  constructor(context: RemoteContext, cache: HistoryCache = new HistoryCache(), mirror?: PointStore) {
    this.#mirror = mirror;
    this.#store = mirror ?? { record: () => context.record(), checkCover: (...read) => checkBackup(context, ...read) };
    this.#context = context;
    this.cache = cache;
  }

  /** What it has downloaded since the last call. */
  takeTraffic(): Traffic {
    const traffic = this.#traffic;
    this.#traffic = { requests: 0, bytes: 0 };
    return traffic;
  }

  hasSkipped({ id, remote }: PlacedBackup): boolean {
    return this.#unread.has(id) || this.#unread.has(remote.id);
  }

  /** The finished backups in the checked store, which is the mirror or else the context's remote. Oldest first. */
  points(): readonly PlacedBackup[] {
    const remote = this.#store.record();
    return remote.backups.filter(isFinished).map((backup) => ({ ...backup, remote }));
  }

  backupsNeeding(object: RemoteObject): readonly PlacedBackup[] {
    return backupsNeeding(this.#context, object, this.#mirror && [this.#mirror.record()]);
  }

  /** Those of `points` whose cover names the run. @throws like `allEntries` */
  async pointsWith(run: RemoteObject): Promise<readonly PlacedBackup[]> {
    const [runId] = copiesOf(run.objectId);
    const points: PlacedBackup[] = [];
    for (const point of this.points().filter((each) => mayRefer(each, run)))
      if (await this.#read(point, async ({ cover }) => cover.runs.some(({ id }) => id === runId))) points.push(point);
    return points;
  }

  /**
   * Up to `limit` of the objects that the backup needs, by id, from `first` on. None if the backup cannot be read.
   * @throws like `allEntries`
   */
  async objectsIn(backup: PlacedBackup, first: ObjectId | undefined, limit: number): Promise<readonly RemoteObject[]> {
    const { id } = this.#context;
    const range = { ...objectRange(id), ...(first && { from: objectKey(id, first) }) };
    const found = await this.#read(backup, async ({ cover, pagesIn }) => {
      const objects: RemoteObject[] = [];
      for await (const object of neededObjects(cover.runs, pagesIn(range))) if (objects.push(object) >= limit) break;
      return objects;
    });
    return found ?? [];
  }

  /**
   * The object's entries in all backups, by offset. Unless a revert has revived it, an object gets its entries at once,
   * and then only loses them. So the first snapshot with any has those of all later ones, and the work does not grow
   * with the number of backups.
   * @throws the errors of this remote's `RemoteStore`, and of `propose`
   */
  async allEntries(object: RemoteObject): Promise<readonly ObjectEntry[]> {
    const range = entryRange(object.remoteId, object.objectId);
    const entries = new Map<number, ObjectEntry>();
    let firstSnapshot = Number.POSITIVE_INFINITY;
    for (const backup of this.backupsNeeding(object)) {
      // One that began before that snapshot may have taken its own earlier still.
      if (backup.index > firstSnapshot && !object.isRevived) break;
      await this.#read(backup, async ({ cover, rowsIn }) => {
        const rows = await rowsIn(range);
        for (const entry of rows.map(entryOfRow)) entries.set(entry.offset, entry);
        // Late rows have only the blobs that this backup waited for, or lack those that it has uploaded again.
        if (rows.length > 0 && cover.late.rowsIn(range).length === 0)
          firstSnapshot = Math.min(firstSnapshot, cover.index);
      });
    }
    return [...entries.values()].sort((one, other) => one.offset - other.offset);
  }

  /** The object's entries in one backup. None if the backup cannot be read. @throws like `allEntries` */
  async entriesIn(backup: PlacedBackup, { remoteId, objectId }: RemoteObject): Promise<readonly ObjectEntry[]> {
    const range = entryRange(remoteId, objectId);
    const rows = await this.#read(backup, ({ rowsIn }) => rowsIn(range));
    return rows?.map(entryOfRow) ?? [];
  }

  /** The blob's row in one backup, which names its file. @throws like `allEntries` */
  async blobIn(backup: PlacedBackup, blobId: BlobId): Promise<BlobRow | undefined> {
    const row = await this.#rowIn(backup, blobKey(blobId));
    return readBlob({ get: () => row?.value }, blobId);
  }

  /** Whether the backup itself lists the blob's replica in this object as lost. @throws like `allEntries` */
  async isLostIn(backup: PlacedBackup, { objectId }: RemoteObject, blobId: BlobId): Promise<boolean> {
    const blob = await this.blobIn(backup, blobId);
    const row = blob && (await this.#rowIn(backup, fileKey(blob.clientId, blob.name)));
    const remote = row && fileOfRow(row).remote;
    return remote?.location?.objectId === objectId && isDamagedOnRemote(remote);
  }

  async #rowIn(backup: PlacedBackup, from: Row["key"]): Promise<Row | undefined> {
    return (await this.#read(backup, ({ rowsIn }) => rowsIn({ from, before: keyAfter(from) })))?.[0];
  }

  async #read<Result>(backup: PlacedBackup, read: (rows: BackupRows) => Promise<Result>): Promise<Result | undefined> {
    if (this.hasSkipped(backup)) return undefined;
    const context = this.#context;
    const { id, remote } = backup;
    try {
      return await readTwice(async () => await read(await this.#open(backup)));
    } catch (error) {
      context.signal.throwIfAborted();
      const isKept = (record: RemoteRecord) =>
        keptBackups(record, context.clock.wallMs()).some((each) => each.id === id);
      if (remote.id !== this.#store.record().id) {
        const isDamage = isBackupDamage(asExpectedError(error));
        if (!isDamage) this.#unread.add(remote.id);
        if (!isDamage || isKept(remote)) this.skippedRemotes.add(remote.name);
      } else if (!isBackupDamage(error)) throw error;
      else if (!(await this.#store.checkCover(backup, () => true))) this.damagedIds.add(id);
      // It can be read after all, so the check must not pass without it.
      else if (isKept(context.record()) || (this.#mirror && !hasCode(error, "remote-not-found"))) throw error;
      this.#unread.add(id);
      return undefined;
    }
  }

  async #open(backup: PlacedBackup): Promise<BackupRows> {
    const { options, signal } = this.#context;
    const { store, keys } = await options.remotes.open(backup.remote);
    const get: RemoteStore["get"] = (key, range, stop) => {
      this.#traffic.requests += 1;
      this.#traffic.bytes += range?.length ?? backup.sizeBytes;
      return store.get(key, range, stop);
    };
    const source = { store: { get }, keys, id: backup.id, cache: this.cache.pages };
    // An awaited backup gets a second cover.
    const cover = await this.cache.covers.page(`${backup.id} ${stateOf(backup)}`, 0, async () => {
      const opened = await openRemoteBackup(source, signal);
      const { index, runs = [] } = opened.cover;
      const late = new RunPage(encodeRows(opened.late.filter(({ key }) => lateTables.includes(key[0]))));
      return { index, runs, late, sizeBytes: late.sizeBytes + runs.length * bytesPerRun };
    });
    const pagesIn = (range: KeyRange) =>
      mergeRuns([
        ...cover.runs.map((run) => new RunReader(source, run, signal).rowsIn(range)),
        [cover.late.rowsIn(range)],
      ]);
    return { cover, pagesIn, rowsIn: async (range) => (await Array.fromAsync(pagesIn(range))).flat() };
  }
}
