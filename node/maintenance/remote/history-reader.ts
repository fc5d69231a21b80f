/**
 * Looks up in the backups which blobs of an object they need. The catalog forgets a blob with its file, but the blob's
 * key needs its id and size. Each backup still has them, in the object's entries of its time.
 *
 * Backups from below level 9 have no index, and are left out.
 */

import { mergeRuns } from "../../backup/merge.ts";
import { encodeRows } from "../../backup/write.ts";
import { asExpectedError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { ObjectEntry, RemoteId, RemoteObject, RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { BlobRow } from "../../catalog/model/types.ts";
import { isDamagedOnRemote } from "../../catalog/placement/remote-replica.ts";
import { type FinishedBackup, isFinished, isRun, mayRefer, stateOf } from "../../catalog/remotes/backups.ts";
import { entryOfRow, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { type KeyRange, table } from "../../catalog/tables/key-space.ts";
import { blobKey, fileKey, keyAfter } from "../../catalog/tables/keys.ts";
import { fileOfRow, type Row, readBlob } from "../../catalog/tables/read-rows.ts";
import { entryRange } from "../../catalog/tables/remote-keys.ts";
import { isBackupDamage, readTwice } from "../../remote/backups/backup-object.ts";
import { openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { RunCache, RunPage } from "../../remote/backups/run-cache.ts";
import { type Run, RunReader } from "../../remote/backups/runs.ts";
import type { RemoteStore } from "../../remote/types.ts";
import { keptBackups } from "../remote-backup/retention.ts";
import { checkBackup } from "./check-backup.ts";
import type { RemoteContext } from "./context.ts";

export type PlacedBackup = FinishedBackup & { readonly remote: RemoteRecord };

export interface Traffic {
  readonly requests: number;
  readonly bytes: number;
}

/** The part of a backup's own object that the lookups need. */
interface Cover {
  /** The last log entry in the backup. */
  readonly index: number;
  readonly runs: readonly Run[];
  readonly lateEntries: RunPage;
  readonly sizeBytes: number;
}

interface BackupRows {
  readonly cover: Cover;
  /** With `late` laid over the runs. */
  readonly rowsIn: (range: KeyRange, late?: readonly Row[]) => Promise<readonly Row[]>;
}

export class HistoryCache {
  readonly pages: RunCache = new RunCache();
  readonly covers: RunCache<Cover> = new RunCache(memoryBudgets().runCacheBytes / 2);
}

/** About what a run takes in a decoded cover. */
const bytesPerRun = 256;

/** The backups with an index, on any remote, for which the object of blobs stays. The oldest is first. */
export function backupsNeeding(
  context: RemoteContext,
  object: RemoteObject,
  remotes = readRemotes(context.options.replication.catalog),
): readonly PlacedBackup[] {
  if (object.state !== "stored" || isRun(object)) return [];
  return remotes
    .filter(({ id }) => id === context.id || context.isActive)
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
  /** How many backups on this remote it has found damaged. */
  damagedBackups = 0;
  readonly cache: HistoryCache;
  readonly #context: RemoteContext;
  readonly #remotes: readonly RemoteRecord[] | undefined;
  /** What cannot be read: backups, and whole remotes. */
  readonly #unread = new Set<string | RemoteId>();
  #traffic = { requests: 0, bytes: 0 };

  /** `remotes` are those whose backups it reads. Default: all in the catalog. */
  constructor(context: RemoteContext, cache: HistoryCache = new HistoryCache(), remotes?: readonly RemoteRecord[]) {
    this.#remotes = remotes;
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
    for (const backup of backupsNeeding(this.#context, object, this.#remotes)) {
      // One that began before that snapshot may have taken its own earlier still.
      if (backup.index > firstSnapshot && !object.isRevived) break;
      await this.#read(backup, async ({ cover, rowsIn }) => {
        const late = cover.lateEntries.rowsIn(range);
        const rows = await rowsIn(range, late);
        for (const entry of rows.map(entryOfRow)) entries.set(entry.offset, entry);
        // Late rows have only the blobs that this backup waited for, or lack those that it has uploaded again.
        if (rows.length > 0 && late.length === 0) firstSnapshot = Math.min(firstSnapshot, cover.index);
      });
    }
    return [...entries.values()].sort((one, other) => one.offset - other.offset);
  }

  /** The object's entries in one backup. None if the backup cannot be read. @throws like `allEntries` */
  async entriesIn(backup: PlacedBackup, { remoteId, objectId }: RemoteObject): Promise<readonly ObjectEntry[]> {
    const range = entryRange(remoteId, objectId);
    const rows = await this.#read(backup, ({ cover, rowsIn }) => rowsIn(range, cover.lateEntries.rowsIn(range)));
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
      if (remote.id !== context.id) {
        const isDamage = isBackupDamage(asExpectedError(error));
        if (!isDamage) this.#unread.add(remote.id);
        if (!isDamage || isKept(remote)) this.skippedRemotes.add(remote.name);
      } else if (!isBackupDamage(error)) throw error;
      else if (!(await checkBackup(context, backup, () => true))) this.damagedBackups += 1;
      // It can be read after all, so the check must not pass without it.
      else if (isKept(context.record())) throw error;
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
      const {
        cover: { index, runs = [] },
        late,
      } = await openRemoteBackup(source, signal);
      const lateEntries = new RunPage(encodeRows(late.filter(({ key }) => key[0] === table.objectEntry)));
      return { index, runs, lateEntries, sizeBytes: lateEntries.sizeBytes + runs.length * bytesPerRun };
    });
    const rowsIn = async (range: KeyRange, late: readonly Row[] = []) => {
      const runs = cover.runs.map((run) => new RunReader(source, run, signal).rowsIn(range));
      return (await Array.fromAsync(mergeRuns([...runs, [late]]))).flat();
    };
    return { cover, rowsIn };
  }
}
