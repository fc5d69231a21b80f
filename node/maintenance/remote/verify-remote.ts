/**
 * Reads and authenticates every backup in a store, and every blob that a file or a backup needs there, for
 * `remote verify`. Any node can do it. The work is cut into pages, so that no request of the operator runs for hours.
 * The check keeps to the rate limit, but not to the scrub's budget.
 *
 * Remotes and mirrors share this one walk over objects and slices. `CheckedStore` has what differs between them.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { ObjectId, RemoteObject, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { defaultBackup, defaultBackupOf, isFinished, isRun, isUnreadable } from "../../catalog/remotes/backups.ts";
import { readMirror } from "../../catalog/remotes/mirrors.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { listBackupObjects } from "../../remote/backups/backup-object.ts";
import { defaultPoint, readStoredPoints } from "../../remote/backups/stored-points.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { relatedOwner } from "../../remote/owner.ts";
import { CheckedMirror } from "../mirror/checked-mirror.ts";
import type { MaintenanceOptions } from "../options.ts";
import { keptBackups } from "../remote-backup/retention.ts";
import { retryUnreadable } from "./check-backup.ts";
import { type CheckedObject, checkObject } from "./check-object.ts";
import { type CheckedStore, checkedRemote } from "./checked-store.ts";
import { RemoteContext } from "./context.ts";
import { lossesOf } from "./history-damage.ts";
import { HistoryCache, type HistoryReader, type PlacedBackup } from "./history-reader.ts";
import { idInKey } from "./unknown.ts";

export interface VerifiedPage {
  /** The replicas whose check ended in this page, damaged ones included. */
  readonly files: number;
  readonly bytes: number;
  readonly damagedFiles: number;
  /** The first page checks the retained backups. */
  readonly backups: number;
  /** The backups, on any remote, that need something which was damaged or gone, even if it is repaired now. */
  readonly damagedBackups: number;
  readonly damagedBackupIds: readonly string[];
  /** The first page sets it if a restore would take a point that the cluster does not know. */
  readonly otherPoint?: { readonly id: string; readonly at: number } | undefined;
  /** The blobs that only backups need, and whose check ended in this page. */
  readonly historyFiles: number;
  readonly historyBytes: number;
  /** The backups, on any remote, that lack files because of the damage. */
  readonly damagedPoints: readonly PlacedBackup[];
  /** How many files they lack, and the first of those. */
  readonly lostFiles: number;
  readonly losses: readonly LostFile[];
  /** Other remotes with backups that could not be read. The blobs that only those need were not checked. */
  readonly skippedRemotes: readonly string[];
  /** Pass it as `after` for the next page. Undefined after the last. */
  readonly next: string | undefined;
}

interface LostFile {
  readonly clientId: ClientId;
  /** As the newest of `backups` has it. */
  readonly name: FileName;
  /** Oldest first. */
  readonly backups: readonly PlacedBackup[];
}

const maxNamedFiles = 100;
/** What a node's last page has read of the backups, until the next page takes it. */
const caches = new WeakMap<MaintenanceOptions, HistoryCache>();

/**
 * Where the next page starts: an object, and how many of its slices have been found intact. `since` is the last log
 * entry before the first page.
 */
interface Cursor {
  readonly objectId: ObjectId;
  readonly slices: number;
  readonly since: number;
}

/**
 * Verifies one page of a remote or a mirror, repairs what it can, and records the rest in the catalog.
 * @throws {DepositoError} `invalid-request` for a wrong cursor; the errors of `RemoteStore` and of `propose`
 */
export async function verifyRemote(
  options: MaintenanceOptions,
  record: RemoteRecord,
  after: string | undefined,
  signal: AbortSignal,
): Promise<VerifiedPage> {
  const cursor = after === undefined ? undefined : parseCursor(after);
  const backup = readMirror(options.replication.catalog, record.id)?.backup;
  const context = new RemoteContext(options, { id: (backup ?? record).id, name: record.name }, signal);
  const store = backup === undefined ? checkedRemote(context) : new CheckedMirror(context, record.id);
  const cache = caches.get(options) ?? new HistoryCache();
  caches.delete(options);
  const page = new Page(store, store.history(cache), cursor?.since ?? options.replication.applied);
  const first = cursor === undefined ? await page.checkPoints() : undefined;
  const next = await page.checkObjects(cursor);
  if (next !== undefined) caches.set(options, cache);
  return { ...page.result(), backups: 0, ...first, next };
}

class Page {
  readonly #store: CheckedStore;
  readonly #history: HistoryReader;
  readonly #since: number;
  readonly #endMs: number;
  readonly #counts = { files: 0, bytes: 0, damagedFiles: 0, historyFiles: 0, historyBytes: 0, lostFiles: 0 };
  readonly #damagedIds = new Set<string>();
  readonly #damagedPoints = new Map<string, PlacedBackup>();
  readonly #losses: LostFile[] = [];
  /** The unreadable backups that an earlier page has reported. */
  #reportedIds: ReadonlySet<string>;

  constructor(store: CheckedStore, history: HistoryReader, since: number) {
    this.#store = store;
    this.#history = history;
    this.#since = since;
    this.#endMs = store.context.clock.monotonicMs() + store.context.tuning.verifyPageMs;
    this.#reportedIds = this.#unreadableIds();
  }

  /**
   * Reads what a restore reads before any file: `owner`, each point's own object (its cover), and all rows of the point
   * that a restore takes.
   */
  async checkPoints(): Promise<Pick<VerifiedPage, "backups" | "otherPoint">> {
    const store = this.#store;
    const { context } = store;
    const record = store.record();
    // All of a mirror's points are checked, whatever their age, because they stay until the leader deletes them there.
    const isMirror = record.id !== context.id;
    const kept = isMirror ? record.backups.filter(isFinished) : keptBackups(record, context.clock.wallMs());
    const chosen = isMirror ? defaultBackup(kept) : defaultBackupOf(record);
    const backups = kept.length + this.#reportedIds.size;
    this.#reportedIds = new Set();
    // `owner` is not checked on a mirror without points. The first round of copying writes it, and this check should
    // not queue behind that round's transfers.
    if ((!isMirror || kept.length > 0) && !(await checkOwner(store))) this.#noteDamaged(kept);
    if (!isMirror) await retryUnreadable(context, this.#endMs);
    for (const backup of kept)
      if (!(await store.checkCover(backup, () => backup === chosen))) this.#noteDamaged([backup]);
    return { backups, otherPoint: await findOtherPoint(store) };
  }

  /** Checks objects from `cursor` on, until the page's time is up. Returns the next page's cursor, if any are left. */
  async checkObjects(cursor: Cursor | undefined): Promise<string | undefined> {
    const [store, history] = [this.#store, this.#history];
    let reads = 0;
    const mayRead = () => reads++ === 0 || store.context.clock.monotonicMs() < this.#endMs;
    for await (const object of store.objectsFrom(history, cursor?.objectId)) {
      const cursorAt = (slices: number) => `${object.objectId}.${slices}.${this.#since}`;
      if (!mayRead()) return cursorAt(0);
      if (isRun(object)) {
        if (!(await store.checkRun(history, object))) this.#noteDamaged(await history.pointsWith(object));
        continue;
      }
      const first = object.objectId === cursor?.objectId ? cursor.slices : 0;
      const options = { store, first, mayRead: (_: unknown, slices: number) => slices === first || mayRead() };
      const checked = await checkObject(store.context, history, object, options);
      if (checked.type === "paused") return cursorAt(checked.slices);
      if (checked.type === "gone") continue;
      this.#count(object, checked);
      await this.#noteLosses(object, checked);
    }
    return undefined;
  }

  result(): Omit<VerifiedPage, "backups" | "next"> {
    const { damagedIds, skippedRemotes } = this.#history;
    const ids = this.#damagedIds.union(damagedIds).union(this.#unreadableIds().difference(this.#reportedIds));
    return {
      ...this.#counts,
      damagedBackups: ids.size,
      damagedBackupIds: [...ids],
      damagedPoints: [...this.#damagedPoints.values()],
      losses: this.#losses,
      skippedRemotes: [...skippedRemotes],
    };
  }

  /**
   * Adds a checked object to the page's counts. An intact object that was stored after the first page began is left
   * out: a repair or a repack may have moved files into it, and they would be counted twice.
   */
  #count({ storedAtIndex }: RemoteObject, { blobs: { all, live }, found }: Checked): void {
    const counts = this.#counts;
    const { catalog } = this.#store.context.options.replication;
    const liveBlobs = new Set<PackedBlob>(live);
    counts.damagedFiles += found.filter((blob) => liveBlobs.has(blob)).length;
    if ((storedAtIndex ?? 0) > this.#since && found.length === 0) return;
    const earlier = all.filter((blob) => !liveBlobs.has(blob) && readFileByBlob(catalog, blob.blobId) === undefined);
    counts.files += live.length;
    counts.bytes += bytesOf(live);
    counts.historyFiles += earlier.length;
    counts.historyBytes += bytesOf(earlier);
  }

  async #noteLosses(object: RemoteObject, { found, losses }: Checked): Promise<void> {
    const repaired = found.filter(({ blobId }) => !losses.has(blobId));
    for (const backups of (await lossesOf(this.#history, object, repaired)).values()) this.#noteDamaged(backups);
    this.#counts.lostFiles += losses.size;
    for (const [blobId, backups] of losses) {
      this.#noteDamaged(backups);
      for (const backup of backups) this.#damagedPoints.set(backup.id, backup);
      const newest = this.#losses.length < maxNamedFiles ? backups.at(-1) : undefined;
      const row = newest && (await this.#history.blobIn(newest, blobId));
      if (row !== undefined) this.#losses.push({ clientId: row.clientId, name: row.name, backups });
    }
  }

  #noteDamaged(backups: readonly { readonly id: string }[]): void {
    for (const { id } of backups) this.#damagedIds.add(id);
  }

  /**
   * The backups that the catalog lists as unreadable, without those whose loss an operator has acknowledged. Reporting
   * an acknowledged loss for weeks would hide new damage.
   */
  #unreadableIds(): ReadonlySet<string> {
    const { backups } = this.#store.record();
    return new Set(backups.flatMap((each) => (isUnreadable(each) && !each.isAcknowledged ? each.id : [])));
  }
}

type Checked = Extract<CheckedObject, { readonly type: "checked" }>;

function bytesOf(blobs: readonly PackedBlob[]): number {
  return blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/**
 * Checks the store's `owner` object. If it is damaged, or is gone although the store has finished backups, writes it
 * again and returns false.
 * @throws {DepositoError} if `owner` cannot be repaired
 */
async function checkOwner(store: CheckedStore): Promise<boolean> {
  try {
    const owner = await (await store.reader.open()).findOwner(store.context.signal);
    if (owner !== undefined || !store.record().backups.some(isFinished)) return true;
  } catch (error) {
    if (hasCode(error, "remote-foreign")) return true;
    if (!hasCode(error, "remote-damaged")) throw error;
  }
  await store.openOwned();
  return false;
}

/**
 * The point that a restore from this store would take, if the catalog does not know that point. A cluster that was
 * restored to rehearse reports none, because the store's real owner goes on adding points.
 */
async function findOtherPoint(store: CheckedStore): Promise<VerifiedPage["otherPoint"]> {
  const { context } = store;
  const remote = await store.reader.open();
  const stored = await listBackupObjects(remote.store, context.signal);
  const isUnknown = ({ id }: { readonly id: string }) => {
    const { backups, mirrors = [] } = context.record();
    const isPending = mirrors.some(({ pendingIds }) => pendingIds.includes(id));
    return !isPending && [...backups, ...store.record().backups].every((each) => each.id !== id);
  };
  if (context.record().isReadOnly || !stored.some(isUnknown)) return undefined;
  const ownerId = (await relatedOwner(remote.store, remote.keys, context.signal))?.clusterId;
  const taken = defaultPoint((await readStoredPoints(remote, context.signal, { ownerId, stored })).points);
  await context.barrier();
  return taken !== undefined && isUnknown(taken) ? { id: taken.id, at: taken.cover.at } : undefined;
}

function parseCursor(text: string): Cursor {
  const [, id = "", slices, since = Number.MAX_SAFE_INTEGER] = /^(.{36})\.(\d{1,9})(?:\.(\d{1,16}))?$/.exec(text) ?? [];
  const objectId = idInKey("", id);
  if (objectId !== undefined) return { objectId, slices: Number(slices), since: Number(since) };
  throw new DepositoError(
    "invalid-request",
    "the cursor is not one that a verification returned: start again without it",
  );
}
